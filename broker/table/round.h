// Decides the next batch of a `write` table.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/times.h"
#include "broker/table/core.h"

namespace catamaran::broker {

struct RoundLimits {
  size_t batch_bytes = 1 << 20;     // of its records, by BatchBytesOf
  int64_t table_bytes = 64 << 20;   // table.bytes: of the partition's keys
  int64_t broker_room = INT64_MAX;  // what is left of limits.table_bytes. It can be negative
  // Of the partition's request ids, with and without room at the broker. Renewals and deletions can
  // always have a quarter more than `ids`, so that other writes end no lease.
  int64_t ids = INT64_MAX / 2;
  int64_t ids_without_room = 10'000;
};

// A part of the core, which lives while one batch is put together. Each decision sees the core's
// keys and the round's earlier records. The decisions are true only if the batch is committed at
// base(). If there are no records, they are true if this broker still leads afterwards.
class TableRound {
 public:
  // `core` must be whole, and must not change while the round exists.
  TableRound(TableCore* core, const RoundLimits& limits, const Times& now);

  // False: the write must wait for the next round.
  bool HasRoomFor(const TableWrite& write) const;
  // Errors: kVersionMismatch for a condition; kLimitExceeded for growth; kOverloaded for an id.
  absl::StatusOr<WriteReceipt> Decide(const TableWrite& write);
  // Deletes the leases that have run out, and that no write of the round has renewed or replaced.
  // Call it last. Returns their number.
  int64_t AddExpiries();

  Offset base() const { return core_->position(); }
  const std::vector<TableRecord>& records() const { return records_; }

 private:
  Offset next() const { return base() + std::ssize(records_); }
  const KeyState* ValueOf(std::string_view key) const;  // null: there is no such key
  std::optional<Offset> EarlierOffsetOf(const WriteId& id) const;
  absl::Status CheckConditions(const TableWrite& write) const;
  int64_t GrowthOf(const TableWrite& write) const;
  absl::Status CheckRoom(const TableWrite& write, int64_t growth) const;
  void Add(TableRecord record);

  TableCore* const core_;
  const RoundLimits limits_;
  const Times now_;
  std::vector<TableRecord> records_;
  std::map<std::string, size_t, std::less<>> last_of_key_;  // indexes of `records_`
  std::map<WriteId, Offset> ids_;
  size_t batch_bytes_ = 0;
  int64_t growth_ = 0;
};

}  // namespace catamaran::broker
