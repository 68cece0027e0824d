#include "storage/segment/bind_reader.h"

#include <algorithm>

#include "base/error.h"
#include "storage/segment/batch_scanner.h"

namespace catamaran::storage {
namespace {

constexpr size_t kMagicByte = 16;
constexpr int64_t kOffsetsPerSegmentMax = int64_t{1} << 40;

// Moves `ordinal` to the batch's entry, or to where it should be. Passes one wrong entry at a time.
bool SeekEntry(BindReader& bindings, const BatchHeader& header, uint64_t* ordinal) {
  for (;; ++*ordinal) {
    const std::optional<BindEntry> entry = bindings.At(*ordinal);
    if (!entry.has_value()) return false;
    if (entry->base_offset == header.base_offset) return entry->leader_epoch == header.leader_epoch;
    if (entry->base_offset < header.base_offset) continue;
    const std::optional<BindEntry> next = bindings.At(*ordinal + 1);
    if (!next.has_value() || next->base_offset > entry->base_offset) return false;
  }
}

}  // namespace

absl::StatusOr<std::optional<IndexEntry>> FindBatchAfter(SegmentFiles& files,
                                                         const IndexEntry& damaged,
                                                         uint64_t segment_bytes) {
  BatchScanner scanner(files.log, 0, segment_bytes, BatchScanner::Check::kCrc);
  BindReader bindings(files.bind);
  uint64_t ordinal = damaged.ordinal + 1;
  for (uint64_t at = damaged.position + 1;; ++at) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, scanner.Peek(at, 4 << 10));
    if (bytes.size() < kBatchHeaderBytes) break;
    const size_t skipped = std::min(bytes.find(kBatchMagic, kMagicByte), bytes.size()) - kMagicByte;
    if (skipped > 0) {
      at += skipped - 1;
      continue;
    }
    // The checksum comes last, since other bytes can claim to be a large batch.
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(bytes);
    if (!header.ok() || header->base_offset <= damaged.offset ||
        header->base_offset - damaged.offset > kOffsetsPerSegmentMax ||
        !SeekEntry(bindings, *header, &ordinal)) {
      continue;
    }
    scanner.Seek(at);
    CATAMARAN_ASSIGN_OR_RETURN(const BatchScanner::Step step, scanner.Next());
    if (step == BatchScanner::Step::kBatch) return IndexEntry{header->base_offset, at, ordinal};
  }
  if (ReasonOf(bindings.status()) == Reason::kLimitExceeded) return bindings.status();
  return std::nullopt;
}

}  // namespace catamaran::storage
