// How programs with real brokers report what went wrong, and how they wait.
#pragma once

#include <atomic>
#include <functional>
#include <string>

#include "base/clock.h"

namespace catamaran::cluster {

inline constexpr Duration kPatience = std::chrono::seconds(90);

// What went wrong; each is printed when it's found. Thread-safe.
extern std::atomic<int> problems;
void Problem(const std::string& text);
// Ends the process with code 77, which ctest reports as skipped. Only for a lack of rights.
[[noreturn]] void Skip(const std::string& reason);

void Pause(Duration duration);
bool Await(const std::function<bool()>& done, Duration patience = kPatience);

inline double Milliseconds(Duration d) { return static_cast<double>(d.count()) / 1e6; }

}  // namespace catamaran::cluster
