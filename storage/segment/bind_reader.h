// Reads a segment's bind file, and finds batches behind damage with its help. Blocking.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "storage/segment/binding.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Reads entries of a bind file, one block at a time.
class BindReader {
 public:
  explicit BindReader(PooledFile& file) : file_(file) {}

  // nullopt if the file has no such entry, or can't be read there.
  std::optional<BindEntry> At(uint64_t ordinal) {
    if (ordinal < first_ || (ordinal + 1 - first_) * kBindEntryBytes > bytes_.size()) {
      first_ = ordinal;
      bytes_.resize(kBindEntriesPerRead * kBindEntryBytes);
      const auto got = file_.ReadAt(ordinal * kBindEntryBytes, bytes_.data(), bytes_.size());
      status_ = got.status();
      bytes_.resize(got.ok() ? *got : 0);
      if (bytes_.size() < kBindEntryBytes) return std::nullopt;
    }
    return ReadBindEntry(bytes_.data() + (ordinal - first_) * kBindEntryBytes);
  }

  const absl::Status& status() const { return status_; }  // of the last read

 private:
  static constexpr uint64_t kBindEntriesPerRead = 2'048;

  PooledFile& file_;
  absl::Status status_;
  uint64_t first_ = 0;
  std::string bytes_;
};

// The first batch after the one at `damaged` that matches its checksum, and whose offset and epoch
// are those of a later bind entry.
absl::StatusOr<std::optional<IndexEntry>> FindBatchAfter(SegmentFiles& files,
                                                         const IndexEntry& damaged,
                                                         uint64_t segment_bytes);

}  // namespace catamaran::storage
