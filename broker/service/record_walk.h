// Reads the records of stored batches, for the calls that answer with single records.
#pragma once

#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/buffer.h"
#include "base/error.h"
#include "broker/replica/core/hidden_batches.h"
#include "broker/service/limits.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// Which headers a walk decodes. A stored record can have too many (kDecodedHeadersMax).
enum class WalkedHeaders : uint8_t {
  kAll,            // it ends before such a record, or fails if that is its first one
  kUnlessTooMany,  // it visits such a record without headers
  kNone,
};

// What a walk can return.
struct RecordLimits {
  Offset from{0};  // records below it are left out
  int32_t records_max = kFetchRecordsDefault;
  int64_t bytes_max =
      kFetchBytesDefault;  // with kStoredRecordOverheadBytes for records and headers
  size_t decompressed_bytes_max = 64u << 20;
  WalkedHeaders headers = WalkedHeaders::kAll;
};

// Where the next read begins.
struct WalkEnd {
  Offset offset{0};
  LeaderEpoch epoch = kNoLeaderEpoch;  // of the data just before `offset`, if a batch shows it
};

// The size of the record's key, value and headers.
inline int64_t PayloadBytesOf(const Record& record) {
  size_t bytes = record.key.value_or("").size() + record.value.value_or("").size();
  for (const RecordHeader& header : record.headers) {
    bytes += header.key.size() + header.value.value_or("").size();
  }
  return static_cast<int64_t>(bytes);
}

// Whether a walk might take too long for a shard: the batches are large, or compressed.
bool NeedsPool(const std::vector<Buffer>& runs);

// kOffsetOutOfRange if the read from `from` has met records that a person has given up. As after a
// deletion, its `log_start` is where the reader can continue.
absl::Status CheckNotGivenUp(const storage::ReadResult& data, Offset from);

// Calls visit(const Record&, LeaderEpoch) for the records of `data`, until a limit is reached, but
// for at least one record. Skips HiddenBatches.
template <class Visit>
absl::StatusOr<WalkEnd> WalkRecords(const storage::ReadResult& data, const RecordLimits& limits,
                                    Visit visit) {
  HiddenBatches hidden(data.aborted);
  int32_t count = 0;
  int64_t bytes = 0;
  LeaderEpoch epoch = kNoLeaderEpoch;
  Record record;
  for (const Buffer& run : data.batches_runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      CATAMARAN_ASSIGN_OR_RETURN(const BatchHeader header, ParseBatchHeader(rest));
      const std::string_view batch = rest.substr(0, header.size_bytes());
      rest.remove_prefix(batch.size());
      const LeaderEpoch before = std::exchange(epoch, header.leader_epoch);
      if (hidden.Hides(header)) continue;
      CATAMARAN_ASSIGN_OR_RETURN(const BatchRecords records,
                                 BatchRecords::Open(batch, limits.decompressed_bytes_max));
      RecordIterator iterator = records.begin_reading();
      const auto end_before_record = [&] {
        return WalkEnd{record.offset, record.offset == header.base_offset ? before : epoch};
      };
      while (iterator.NextWithoutHeaders(&record)) {
        if (record.offset < limits.from) continue;
        const bool has_too_many = iterator.has_too_many_headers();
        const bool decodes =
            iterator.header_count() > 0 && (has_too_many ? limits.headers == WalkedHeaders::kAll
                                                         : limits.headers != WalkedHeaders::kNone);
        if (decodes && has_too_many && count > 0) return end_before_record();
        if (decodes && !iterator.DecodeHeaders(&record)) break;
        bytes += PayloadBytesOf(record) +
                 kStoredRecordOverheadBytes * static_cast<int64_t>(1 + record.headers.size());
        if (count >= limits.records_max || (count > 0 && bytes > limits.bytes_max))
          return end_before_record();
        ++count;
        visit(record, epoch);
      }
      CATAMARAN_RETURN_IF_ERROR(iterator.status());
    }
  }
  return WalkEnd{data.next_offset, epoch};
}

}  // namespace catamaran::broker
