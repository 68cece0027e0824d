// Decides whether this broker's wall clock is accurate enough to delete by age. A core without
// clocks and timers: README.md has its rules, C1 to C6.
//
// Owner: a ClockWatch, on its executor.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"

namespace catamaran::broker {

// In the unit of wall clocks.
inline constexpr int64_t ToMillis(Duration duration) {
  return duration / std::chrono::milliseconds(1);
}

struct ClockLimits {
  // Clocks that differ by no more than this agree. A smaller step of the wall clock is ignored.
  Duration tolerance = std::chrono::minutes(5);
  // After a start, nothing is deleted by age for this long, so that the clock can be set.
  Duration settle = std::chrono::minutes(10);
  // Used instead of `settle` if the clock is more than `leap` past the last believed time.
  Duration settle_after_leap = std::chrono::hours(1);
  Duration leap = std::chrono::hours(24);
  // How often the other brokers are asked, and how long their answers count.
  Duration round_interval = std::chrono::seconds(30);
  Duration first_round_interval = std::chrono::seconds(1);  // while no other broker has answered
  Duration round_kept = std::chrono::minutes(5);
};

enum class ClockState : uint8_t { kSettling, kContradicted, kConfirmed, kConfirmedByOperator };

struct ClockVerdict {
  ClockState state = ClockState::kSettling;
  Duration settles_in{0};  // if kSettling
  // In the last round: the clocks that were read, and those that agree. Both include this broker's.
  int32_t asked = 1;
  int32_t agreeing = 1;
  int64_t ahead_ms = 0;  // relative to the median of the other clocks

  // Since the start, and since the clock was set, another broker has answered, or there is none.
  bool is_compared = false;

  // Whether queues can go by this clock. Unlike may_age(), it doesn't wait for the clock to settle.
  bool is_trusted() const { return may_age() || (is_compared && state == ClockState::kSettling); }
  bool may_age() const {
    return state == ClockState::kConfirmed || state == ClockState::kConfirmedByOperator;
  }
};

class ClockJudge {
 public:
  // Call it when the broker starts. `believed`: the last time that an earlier run believed;
  // nullopt: unknown.
  ClockJudge(ClockLimits limits, MonotonicTime now, TimestampMs wall,
             std::optional<TimestampMs> believed);

  // Returns true if the wall clock was set since the last call. Call it more often than clocks are
  // set.
  bool Look(MonotonicTime now, TimestampMs wall);
  // The other brokers were asked. `ahead_ms`: by how many milliseconds this clock is ahead of each
  // clock that answered. `others`: the number of other brokers.
  void OnRound(std::vector<int64_t> ahead_ms, size_t others, MonotonicTime now);
  void OnOperatorsWord() { trusted_ = true; }

  ClockVerdict VerdictAt(MonotonicTime now) const;

 private:
  const ClockLimits limits_;
  MonotonicTime looked_;
  TimestampMs looked_wall_;
  MonotonicTime settled_;  // nothing is deleted by age before this time
  bool trusted_ = false;
  MonotonicTime round_;  // end of the last round
  bool asked_yet_ = false;
  bool is_compared_ = false;
  int32_t asked_ = 1;
  int32_t agreeing_ = 1;  // Invariant: 1 <= agreeing_ <= asked_
  int64_t ahead_ms_ = 0;
};

}  // namespace catamaran::broker
