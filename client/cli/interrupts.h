// Handles signals that end a command, and waits for files until a signal arrives. One thread.
#pragma once

#include <cstdint>

#include "base/clock.h"

namespace catamaran::cli {

// What SIGINT, SIGTERM and SIGHUP do. SIGPIPE is always ignored.
enum class InterruptMode : uint8_t {
  kExit,    // exit immediately with code 130
  kFinish,  // the first sets Interrupted(), one after kSameInterrupt exits immediately
};

// A signal within this time after the first one counts as the same signal: timeout(1) sends SIGTERM
// to the process and to its group, and a service manager can do the same.
inline constexpr Duration kSameInterrupt = std::chrono::milliseconds(500);
// After a signal, output waits this long for a reader that reads nothing. Shorter than
// kSameInterrupt, so that one signal is enough.
inline constexpr Duration kStalledReaderWait = std::chrono::milliseconds(200);
static_assert(kStalledReaderWait < kSameInterrupt);

void SetInterruptMode(InterruptMode mode);
bool Interrupted();

// While it exists, a signal that makes this process exit kills a process group first. Thread-safe.
class KillGroupAtExit {
 public:
  static constexpr int kGroupsMax = 500;  // at once

  explicit KillGroupAtExit(int group);
  ~KillGroupAtExit();
  KillGroupAtExit(const KillGroupAtExit&) = delete;
  KillGroupAtExit& operator=(const KillGroupAtExit&) = delete;

 private:
  int slot_ = 0;
};

// The maximum time between two checks for signals and progress, and the pause before a command asks
// a broker again whether a change is complete.
inline constexpr Duration kTick = std::chrono::milliseconds(50);
inline constexpr Duration kLookAgainAfter = std::chrono::milliseconds(100);

// Waits until `fd` can be read, a signal arrives, or `timeout` has passed. True: it can be read, or
// the input has ended.
bool WaitReadable(int fd, Duration timeout);
// Waits until `fd` can be written or has failed. False: a signal arrived, and then the reader read
// nothing for kStalledReaderWait.
bool WaitWritable(int fd);
// Waits for `timeout`, or until a signal arrives.
void WaitInterruptible(Duration timeout);

}  // namespace catamaran::cli
