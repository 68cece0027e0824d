// The limits and times of a GroupCoordinator and its parts.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>

#include "base/budget.h"
#include "base/times.h"

namespace catamaran::broker {

struct GroupOptions {
  // A group that has had no members and no commits for this long is deleted with its committed
  // offsets. Negative: never.
  Duration offsets_retention = std::chrono::milliseconds(-1);
  Duration spare_after = std::chrono::hours(24 * 7);  // see kCrowdedPercent
  // Limit for the memory of all committed and pending offsets: about a million without metadata.
  int64_t position_bytes_max = 128 << 20;
  // Limit for the memory of all classic members together.
  int64_t classic_bytes_max = 128 << 20;
  // Limit for the memory of all queues together.
  int64_t queue_bytes_max = 128 << 20;
  std::shared_ptr<BudgetBook> budgets = std::make_shared<BudgetBook>();
};

// Heartbeats that change nothing need no record. But after this time without a record, the
// coordinator writes one to prove that it still leads the partition. Otherwise members could keep
// sending heartbeats to a coordinator that was replaced.
inline constexpr Duration kProofInterval = std::chrono::seconds(3);
// Upper limit of the heartbeat interval.
inline constexpr Duration kHeartbeatIntervalMax = std::chrono::seconds(5);
// The heartbeat interval of a Kafka member that waits for partitions. It's short, since the
// heartbeats of such members are answered at once.
inline constexpr Duration kHeartbeatIntervalWhileMoving = std::chrono::milliseconds(500);
// The heartbeat interval, and the time that a heartbeat can wait for a new assignment, are this
// fraction of the session timeout. A member that waits, pauses and waits again must still be within
// its session.
inline constexpr int kHeartbeatsPerSession = 4;
// How often the coordinator looks for expired groups.
inline constexpr Duration kExpiryInterval = std::chrono::minutes(1);
// A group is removed when this many consecutive checks find it without members and offsets. The
// wall clock doesn't matter, since nothing is lost with such a group.
inline constexpr int kVacantLooksMax = 3;
// No other group expires within this time after it was loaded, or within its retention time if that
// is shorter. This gives groups time to come back after the whole cluster was off or started with a
// wrong clock.
inline constexpr Duration kExpiryAfterLoadMax = std::chrono::hours(12);
// Offsets that never expire would fill every limit with groups of throwaway names. So from this
// part of a limit on, a group can go that has been idle for `spare_after` and has nothing unread.
inline constexpr int64_t kCrowdedPercent = 95;
// The wall clock counts as set when it differs by this much from what the monotonic clock predicts.
inline constexpr int64_t kGroupClockStepMs = 60'000;
// Group::empty_since of a group that became idle while the wall clock wasn't confirmed. The group
// gets a real time once a clock is confirmed. Until then it doesn't expire, since this value is far
// in the future.
inline constexpr TimestampMs kUndated{INT64_MAX / 4};
// The time between ticks: kTickInterval while a group or queue has members or a fetch waits, and
// kIdleTickInterval otherwise.
inline constexpr Duration kTickInterval = std::chrono::milliseconds(100);
inline constexpr Duration kIdleTickInterval = std::chrono::seconds(20);
// If the time between two ticks is longer, the excess doesn't count for timeouts, because no
// heartbeat could arrive in it.
inline constexpr Duration kTickPauseMax = std::chrono::seconds(1);

}  // namespace catamaran::broker
