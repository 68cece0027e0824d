// Reads the segments that no checkpoint vouches for, and says what is in them. It changes no file.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/recovery/rules.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// A file that has the same offsets as another one, which no crash explains: somebody has put an
// older file into the directory. It's copied aside whole, and never merged with the other one.
struct Stray {
  std::shared_ptr<SegmentFiles> files;
  Offset end{0};                        // of its last intact batch, or else its base offset
  std::optional<uint64_t> cut_at = {};  // the log keeps the bytes before it. None: it keeps none
};

struct LogScan {
  std::vector<SegmentView> segments;  // those that stay of the given ones
  // No stretch of batches reaches across the start of an epoch in the history.
  std::vector<Stretch> stretches;
  std::vector<Stray> strays;
  std::vector<SegmentName> merged;  // by compaction, into an earlier segment
  absl::Status read_error;          // of the first unreadable stretch
};

// Whether the view's key proves one of the segment's last batches. Blocking.
bool EndsSealed(const SegmentView& segment);

// The end of the file's last intact batch, or else its base offset. Blocking.
absl::StatusOr<Offset> EndOfBatches(const SegmentView& segment);

// Blocking. `segments` ascend, and have the sizes of their files; their ends are set here. The scan
// of the first one begins at `from`. A log without a history has an empty one.
absl::StatusOr<LogScan> ScanLog(std::vector<SegmentView> segments, const IndexEntry& from,
                                const LogHistory& history);

}  // namespace catamaran::storage
