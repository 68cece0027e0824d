// Decides when idle groups go, and keeps the clock by which their times are stored. A part of a
// GroupCoordinator.
//
// Invariants:
// - No group with members or pending offsets expires.
// - While the coordinator runs, neither a step of the wall clock nor a clock that isn't confirmed
//   makes a group older.
#pragma once

#include <cstdint>

#include "base/times.h"
#include "broker/coordinator/group/group_table.h"

namespace catamaran::broker {

class GroupExpiry {
 public:
  explicit GroupExpiry(GroupTable& table) : table_(table) {}

  // Call it when the table has its image, before the groups are finished.
  void Begin(const Times& now);
  // Gives all groups time to come back before any of them expires.
  void PutOff(MonotonicTime now);

  // The time to store in records. Advances steadily even if the machine's clock is set.
  TimestampMs WallTime(const Times& now) const;
  // Since then, the coordinator has run with the same clock.
  MonotonicTime steady_since() const { return loaded_.mono; }
  // Call it first in each tick.
  void HandleClockStep(const Times& now);

  // Stores when the group became empty. Call it before the record that removes the last member. If
  // only a part of the records were stored, the group would otherwise seem to have been empty for a
  // long time.
  void WriteEmptySince(Group& group, const Times& now);
  // Makes an empty group undated if the wall clock isn't confirmed. Call it after storing offsets.
  void NoteIdle(Group& group, const Times& now);

  // Removes the groups whose time is over.
  void Tick(const Times& now);
  // See GroupCoordinator::IsSpare().
  bool IsSpare(const Group& group) const;

 private:
  void DateIdleGroups(const Times& now);
  void RemoveVacantGroups();
  void ExpireGroups(const Times& now);
  int64_t OffsetsKeptMs() const;
  bool IsIdleSince(const Group& group, TimestampMs time) const;
  bool WasMirroredSince(const Group& group, TimestampMs time) const;

  GroupTable& table_;
  Times loaded_;  // or when the clock was last set
  // Groups that were idle by this time can make room. kNoTimestamp: none can yet.
  TimestampMs spare_before_ = kNoTimestamp;
  MonotonicTime expiry_at_;
  MonotonicTime vacant_look_at_;
  bool undated_ = true;  // DateIdleGroups() might find groups
};

}  // namespace catamaran::broker
