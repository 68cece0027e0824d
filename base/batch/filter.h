// Removes records from batches for log compaction, and creates the empty batches that replace
// removed ones (docs/formats.md, "Compacted segments").
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"

namespace catamaran {

struct FilteredRecord {
  Offset offset{0};
  std::optional<std::string_view> key;
  bool has_value = false;  // false: a tombstone
};

// One owner. Keeps its buffers for the next batch.
class BatchFilter {
 public:
  using Keep = absl::FunctionRef<bool(const FilteredRecord&)>;
  enum class Kept : uint8_t { kAll, kSome, kNone };

  explicit BatchFilter(size_t decompressed_bytes_max)
      : decompressed_bytes_max_(decompressed_bytes_max) {}

  // Calls `keep` for each record of `batch`, in order. `batch` is exactly one batch with a valid
  // CRC. kCorruptBatch, kRecordTooLarge (over the limit), kUnsupportedCompression: it can't be
  // read.
  absl::StatusOr<Kept> Run(std::string_view batch, Keep keep);

  // After kSome: the batch with the kept records. Its offsets, epochs, producer, sequence numbers,
  // codec and the bytes of each record are unchanged. The max timestamp is that of the kept
  // records. Valid until the next Run().
  const std::string& batch() const { return batch_; }

 private:
  struct Selection {
    int32_t count = 0;
    int64_t max_timestamp = kNoTimestamp.value();
  };
  // Copies the kept records to *out, unless all are kept.
  absl::StatusOr<Selection> Select(const BatchHeader& header, std::string_view section, Keep keep,
                                   std::string* out) const;
  absl::Status Write(const BatchHeader& header, const Selection& selection);

  const size_t decompressed_bytes_max_;
  std::string section_;   // decompressed
  std::string selected_;  // records of a compressed batch
  std::string batch_;
};

// The header that remains of a batch without records. It keeps the offsets, epoch, producer and
// sequence numbers, and a log-append time. It isn't part of a transaction anymore.
std::string MakeEmptiedBatch(const BatchHeader& header);

// An empty batch for the offsets from `from` to before `next`, which are at most kFillerOffsetsMax
// apart.
inline constexpr int64_t kFillerOffsetsMax = INT32_MAX;
std::string MakeFillerBatch(Offset from, Offset next, LeaderEpoch epoch);
// The same for offsets that never had records in this log. Its base timestamp says so.
inline constexpr TimestampMs kSkipTimestamp{-2};
std::string MakeSkipBatch(Offset from, Offset next, LeaderEpoch epoch);

// Whether a compaction has removed records from it.
inline bool IsThinned(const BatchHeader& header) {
  const bool is_skip = header.record_count == 0 && header.base_timestamp == kSkipTimestamp;
  return header.record_count <= header.last_offset_delta && !is_skip;
}

// The batch with its records in another codec, and all else unchanged. `batch` is exactly one valid
// batch. The errors of Compress and Decompress.
absl::StatusOr<std::string> Recompress(std::string_view batch, Codec codec,
                                       std::optional<int> level, size_t decompressed_bytes_max);

// Also computes the CRC again.
void PatchMaxTimestamp(std::string* batch, TimestampMs max_timestamp);

}  // namespace catamaran
