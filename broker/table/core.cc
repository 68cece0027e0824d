#include "broker/table/core.h"

#include <algorithm>
#include <utility>

namespace catamaran::broker {

TableCore::TableCore(const TableShape& shape, const LogBounds& bounds)
    : keys_(shape), bounds_(bounds), position_(bounds.start), whole_at_(bounds.stable_end) {}

TableCore::Learned TableCore::Learn(LogStretch stretch, MonotonicTime now) {
  const LogBounds before = std::exchange(bounds_, stretch.bounds);
  const bool lost_tombstones = bounds_.tombstones_from > before.tombstones_from;
  // A value that it has might have been deleted by one of them.
  if (lost_tombstones && bounds_.tombstones_from > position_) return Learned::kOutdated;
  const bool was_whole = is_whole();
  // A record is missing because a later one has replaced it. Until that is read, too, the key has
  // an older value or none.
  if (stretch.lacks_records) whole_at_ = std::max(whole_at_, bounds_.stable_end);
  for (TableRecord& record : stretch.records) {
    if (record.id.has_value()) {
      ids_.ForgetBelow(record.ids_from);
      ids_.Add(*record.id, record.state.version, now);
    }
    keys_.Set(std::move(record.key), std::move(record.state), now);
  }
  position_ = stretch.next;
  if (!was_whole) keys_.RestartLifetimes(now);  // no holder could renew
  const bool log_shrank = lost_tombstones || bounds_.start > before.start;
  return log_shrank && keys_.DropBelow(bounds_.start, bounds_.tombstones_from) ? Learned::kLostKeys
                                                                               : Learned::kRecords;
}

}  // namespace catamaran::broker
