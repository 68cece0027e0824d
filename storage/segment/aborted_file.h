// The file with the aborted transactions of a finished segment. All functions are blocking.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "storage/segment/index_files.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// The frame for WriteIndexFrame(). The segment must have its index in memory.
std::string EncodeAbortedFile(const Segment& segment);
// The index of a finished segment: from the cache, from its file, or rebuilt from the batches if
// the file is missing or damaged. kCorruptLog: a batch from `log_start` on is damaged, too.
absl::StatusOr<std::shared_ptr<const AbortedIndex>> LoadAbortedIndex(const SegmentView& segment,
                                                                     Offset log_start);

}  // namespace catamaran::storage
