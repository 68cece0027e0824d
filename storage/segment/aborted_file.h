// The file with the aborted transactions of a finished segment. All functions are blocking.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// The complete file, framed. The segment must have its index in memory.
std::string EncodeAbortedFile(const Segment& segment);
// OK if the disk is full: a missing file is rebuilt when it's needed.
absl::Status WriteAbortedFileIfThereIsRoom(const SegmentFiles& files, std::string_view content);

// The index of a finished segment of `segment_bytes`: from the cache, from its file, or rebuilt
// from the batches if the file is missing or damaged. kCorruptLog: a batch is damaged, too.
absl::StatusOr<std::shared_ptr<const AbortedIndex>> LoadAbortedIndex(
    const std::shared_ptr<SegmentFiles>& files, uint64_t segment_bytes,
    const TopicPartitionId& partition);

}  // namespace catamaran::storage
