// How much a return does at a time, and for how long it retries.
#pragma once

#include <functional>
#include <optional>

#include "base/semaphore.h"

namespace catamaran::broker::mirror {

inline constexpr size_t kReturnedAtOnce = 16;  // partitions, groups or commands

class Retries {
 public:
  // The pause before the next try. nullopt: the failures have lasted for 30 s, or keep coming back.
  std::optional<Duration> Next(MonotonicTime now) {
    using namespace std::chrono_literals;
    if (last_ == kNever || now - last_ > 20s) {
      since_ = now;
      ++spells_;
    }
    last_ = now;
    if (now - since_ > 30s || spells_ > kSpellsMax) return std::nullopt;
    return std::clamp<Duration>(now - since_, 20ms, 1s);
  }

 private:
  static constexpr int kSpellsMax = 3;

  int spells_ = 0;
  MonotonicTime last_ = kNever;  // failure
  MonotonicTime since_;
};

}  // namespace catamaran::broker::mirror
