// The files with the sparse indexes of a finished segment. All functions are blocking.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// The unsealed frame in one of the segment's index files. Its checksum is wrong if the file is
// another segment's.
absl::StatusOr<std::string> ReadIndexFrame(const SegmentView& segment, std::string_view suffix);
// OK if the disk is full: a missing index is rebuilt when it's needed.
absl::Status WriteIndexFrame(const SegmentView& segment, std::string_view suffix,
                             std::string frame);

// From memory, from its files, or rebuilt from the batches if those are missing or damaged.
absl::StatusOr<std::shared_ptr<const SparseIndex>> LoadSegmentIndex(const SegmentView& segment);
// Writes `.index` and `.timeindex`, if there is room.
absl::Status WriteSegmentIndex(const SegmentView& segment, const SparseIndex& index);

}  // namespace catamaran::storage
