// The state of one read of records over HTTP: where each partition stands, what to fetch next, and
// the bytes of the answer. A core: get_records.cc fetches, waits and sends.
//
// Invariants:
// - Each record between a partition's first offset and its `next` was offered to the filter once
//   and in order, or is counted as skipped.
// - The id of an event is never ahead of the records before it.
// - Only the format `events` skips records, since only it can say so.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "broker/front/http_api/record_lines.h"
#include "broker/front/http_api/record_query.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// What the leaders say about a partition.
struct ScanBounds {
  int32_t partition = 0;
  int64_t log_start = 0;
  int64_t log_end = 0;
  // The offsets of the query's points: of the last records, and of a time in `from`. -1: the end.
  int64_t at_from = -1;
  int64_t at_until = -1;
  int64_t written_end = 0;  // above `log_end` only because of an open transaction
};

// An open transaction that hides records which the query asks for.
struct ScanHold {
  size_t cursor = 0;
  int32_t partition = 0;
  int64_t offset = 0;  // of its first record
  int64_t producer_id = -1;
  std::string transactional_id;  // empty: not known
};

class RecordScan {
 public:
  struct Read {
    size_t cursor = 0;
    PartitionIndex partition{0};
    Offset offset{0};
    LeaderEpoch last_epoch = kNoLeaderEpoch;
    int64_t bytes_max = 0;
    int64_t matches_max = 0;  // its share of the query's limit
  };

  using Decode = std::function<DecodedRecord(const Record&)>;

  RecordScan(std::string topic, RecordQuery query, const Clock* clock)
      : topic_(std::move(topic)), query_(std::move(query)), clock_(clock) {}
  const RecordQuery& query() const { return query_; }

  // Call it once, before the other methods. Fails with kInvalidArgument or kOffsetOutOfRange.
  absl::Status Begin(const std::vector<ScanBounds>& bounds);
  // Begin finds them, and the caller can add the ids. OnEnds removes those that have ended.
  std::vector<ScanHold>& holds() { return holds_; }
  // Returns reads of different partitions, which take turns. Returns none if all are at their ends.
  std::vector<Read> NextReads(size_t count_max);
  // Takes records from the answer to a read, until a limit is reached or some time has passed.
  // Fails with kLeaderUnknown if the answer has no records.
  absl::Status Scan(const Read& read, const storage::ReadResult& batches,
                    size_t decompressed_bytes_max, const Decode& decode = nullptr);
  // Whether the scan can continue after this error of a read, because it skips deleted records.
  bool SkipsDeleted(const Read& read, const absl::Status& error);
  // Updates the ends while the scan follows: one for each partition, as in Begin. Further ends
  // belong to new partitions.
  void OnEnds(const std::vector<int64_t>& ends);

  // Why the scan has ended: "end", "limit" or "scan_bytes". Empty while it continues.
  std::string_view end_reason() const;
  int64_t scanned_bytes() const { return scanned_bytes_; }
  // The next bytes of the answer, with the events that are due. Can be empty.
  std::string TakeOutput();
  // The same for an answer that ends with `error`.
  std::string TakeOutput(const absl::Status& error);

 private:
  struct Cursor {
    int32_t partition = 0;
    int64_t next = 0;
    int64_t until = 0;
    LeaderEpoch epoch = kNoLeaderEpoch;  // of the batch before `next`, if it's known
  };

  bool has_events() const { return query_.format == RecordQuery::Format::kEvents; }
  // Records aren't necessarily in the order of their timestamps, so all must be checked.
  bool ends_at_time() const { return query_.until.kind == QueryPoint::Kind::kTime; }
  int64_t Remaining() const;
  void KeepNewest();
  void SkipTo(int64_t offset, Cursor* cursor);
  bool Accepts(const Record& record, const DecodedRecord& decoded) const;
  void Write(const Record& record, const DecodedRecord& decoded, PartitionIndex partition,
             LeaderEpoch epoch);
  std::string Positions() const;
  void WriteProgress(std::string_view end_reason);

  const std::string topic_;
  const RecordQuery query_;
  const Clock* const clock_;
  std::vector<Cursor> cursors_;
  std::vector<ScanHold> holds_;
  size_t turn_ = 0;  // in cursors_
  int64_t scanned_records_ = 0;
  int64_t scanned_bytes_ = 0;
  int64_t matched_ = 0;
  int64_t skipped_ = 0;
  std::string output_;
  bool has_news_ = true;  // since the last progress event
  MonotonicTime progress_at_;
};

}  // namespace catamaran::broker
