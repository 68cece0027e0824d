// One partition of a table, without threads, clock or files. README.md has the design.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

#include "base/times.h"
#include "broker/table/key_map.h"
#include "broker/table/records.h"
#include "broker/table/request_ids.h"

namespace catamaran::broker {

// Of a leader's log, once it knows its end.
struct LogBounds {
  Offset start{0};
  Offset tombstones_from{0};  // compaction has removed none from here on
  Offset stable_end{0};       // of what a reader of committed records gets
  Offset end{0};              // of all that is written
};

// The result of one read of the log, from TableCore::position.
struct LogStretch {
  std::vector<TableRecord> records;
  Offset next{0};
  bool lacks_records = false;  // compaction has removed some records of it
  LogBounds bounds;            // after the read
};

// The state that a partition's committed log gives. Only the log changes its keys: a TableRound
// decides what to append, and the core learns the result by reading it. LedTable owns it.
//
// Invariant K3: while it is whole, its keys are those of a replay of the log up to its position.
class TableCore {
 public:
  TableCore(const TableShape& shape, const LogBounds& bounds);

  enum class Learned : uint8_t {
    kRecords,
    kLostKeys,  // also keys without a new record have changed
    kOutdated,  // it might have missed a tombstone. Start again with a new core
  };
  [[nodiscard]] Learned Learn(LogStretch stretch, MonotonicTime now);
  // Renewals couldn't be stored, so no lease ends within a lifetime from now.
  void RestartLifetimes(MonotonicTime now) { keys_.RestartLifetimes(now); }
  void ForgetOldIds(MonotonicTime now) { ids_.ForgetOld(now); }

  Offset position() const { return position_; }
  const LogBounds& bounds() const { return bounds_; }
  // Nothing may be answered or decided before this is true.
  bool is_whole() const { return position_ >= whole_at_; }
  const KeyMap& keys() const { return keys_; }
  const RequestIds& ids() const { return ids_; }
  // Of keys and ids together.
  int64_t bytes() const { return keys_.counts().bytes + ids_.size() * RequestIds::kBytesEach; }

 private:
  friend class TableRound;

  KeyMap keys_;
  RequestIds ids_;
  LogBounds bounds_;
  Offset position_;
  Offset whole_at_;
  bool expiries_wait_ = false;  // requests filled the last round
};

}  // namespace catamaran::broker
