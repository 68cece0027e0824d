#include "storage/segment/bind_reader.h"

#include "base/error.h"
#include "storage/segment/batch_scanner.h"

namespace catamaran::storage {

absl::StatusOr<std::optional<IndexEntry>> FindBatchAfter(SegmentFiles& files,
                                                         const IndexEntry& damaged,
                                                         uint64_t segment_bytes) {
  constexpr size_t kMagicPosition = 16;
  BatchScanner scanner(files.log, 0, segment_bytes, BatchScanner::Check::kCrc);
  BindReader bindings(files.bind);
  uint64_t ordinal = damaged.ordinal + 1;
  for (uint64_t at = damaged.position + 1; at + kBatchHeaderBytes <= segment_bytes; ++at) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, scanner.Peek(at, kBatchHeaderBytes));
    if (head.size() < kBatchHeaderBytes) break;
    if (head[kMagicPosition] != kBatchMagic) continue;
    scanner.Seek(at);
    CATAMARAN_ASSIGN_OR_RETURN(const BatchScanner::Step step, scanner.Next());
    const BatchHeader& header = scanner.header();
    if (step != BatchScanner::Step::kBatch || header.base_offset <= damaged.offset) continue;
    // Each batch in between has taken at least a header's bytes.
    const uint64_t last = damaged.ordinal + (at - damaged.position) / kBatchHeaderBytes;
    for (uint64_t i = ordinal; i <= last; ++i) {
      const std::optional<BindEntry> entry = bindings.At(i);
      if (!entry.has_value() || entry->base_offset > header.base_offset) break;
      if (entry->base_offset == header.base_offset && entry->leader_epoch == header.leader_epoch) {
        return IndexEntry{header.base_offset, at, i};
      }
      if (entry->base_offset == Offset(0)) ordinal = i + 1;  // zeros aren't looked at twice
    }
  }
  if (ReasonOf(bindings.status()) == Reason::kLimitExceeded) return bindings.status();
  return std::nullopt;
}

}  // namespace catamaran::storage
