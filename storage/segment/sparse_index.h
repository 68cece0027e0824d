// Finds the place in a segment's file from which to search for an offset or timestamp. It has one
// entry per index interval among the latest, and fewer before those: about 1,300 for a segment of
// 1 GiB. It is only a hint that the reader checks, and can always be rebuilt from the log (S5 in
// docs/invariants.md).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "base/ids.h"

namespace catamaran::storage {

struct IndexEntry {
  Offset offset{0};                                 // base offset of the batch at `position`
  uint64_t position = 0;                            // in the segment's log file
  uint64_t ordinal = 0;                             // number of batches before it in the segment
  TimestampMs max_timestamp_before = kNoTimestamp;  // largest of all batches before it
  bool operator==(const IndexEntry&) const = default;
};

// The largest index interval.
inline constexpr uint64_t kIndexStrideBytesMax = 1 << 20;

// Invariants: offsets, positions and ordinals rise strictly; max_timestamp_before never falls. An
// intact batch begins at most kIndexStrideBytesMax behind its entry. The beginning of the segment
// needs no entry.
class SparseIndex {
 public:
  // Adds an entry for a batch unless the last one is less than `interval` bytes before it.
  void MaybeAdd(const IndexEntry& entry, int64_t interval);
  // The last entry at or before `offset`; `segment_begin` when there is none.
  IndexEntry FloorOffset(Offset offset, const IndexEntry& segment_begin) const;
  // Where the last batch at or before `position` begins. That is a guess if no entry is within
  // `interval` bytes: the batches between two entries are taken to have one size.
  uint64_t FloorPosition(uint64_t position, int64_t interval) const;
  // Of the first entry past `position`, but at most `end`.
  uint64_t PositionAfter(uint64_t position, uint64_t end) const;
  // The last entry before which every batch is older than `timestamp`.
  IndexEntry FloorTimestamp(TimestampMs timestamp, const IndexEntry& segment_begin) const;
  // Removes entries at or after `position`.
  void TrimBack(uint64_t position);
  void Clear() {
    entries_.clear();
    entries_.shrink_to_fit();
  }

  const std::vector<IndexEntry>& entries() const { return entries_; }
  size_t memory_bytes() const { return entries_.capacity() * sizeof(IndexEntry); }

  // Bodies of `.index` and `.timeindex`.
  std::string EncodeOffsets() const;
  std::string EncodeTimes() const;
  // kCorruptLog if they are malformed, not in rising order, don't belong together or point outside
  // a segment of `segment_bytes` that begins at `base`.
  static absl::StatusOr<SparseIndex> Decode(std::string_view offsets, std::string_view times,
                                            Offset base, uint64_t segment_bytes);

 private:
  void Thin();

  std::vector<IndexEntry> entries_;
};

}  // namespace catamaran::storage
