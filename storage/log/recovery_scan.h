// Reads the segments that no checkpoint vouches for, and says what is in them. It changes no file.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/log/recovery_rules.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// The proven batches that a file has past the next segment's base offset. They can't stay in the
// log.
struct Surplus {
  std::shared_ptr<SegmentFiles> files;
  std::vector<Stretch> batches;  // at least one
};

struct LogScan {
  // Those that were given, without any that compaction has merged into an earlier one.
  std::vector<SegmentView> segments;
  // No stretch of batches reaches across the start of an epoch in the history.
  std::vector<Stretch> stretches;
  std::vector<Surplus> surplus;  // not among the stretches
  bool has_seals = false;
  Offset plain_end{0};      // of the last plain batch
  absl::Status read_error;  // of the first unreadable one
};

// Blocking. `segments` ascend, and have the sizes of their files; their ends are set here. The scan
// of the first one begins at `from`.
absl::StatusOr<LogScan> ScanLog(std::vector<SegmentView> segments, const IndexEntry& from,
                                const EpochHistory& history);

}  // namespace catamaran::storage
