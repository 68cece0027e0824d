// Reads the segments that no checkpoint vouches for, and says what is in them. It changes no file.
#pragma once

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "storage/log/recovery_rules.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// Where two files have the same offsets, the batches of the one that yields.
struct Surplus {
  enum class Kind : uint8_t {
    kCutOff,    // past the next segment's base offset, or past a compacted one that they begin in
    kCopy,      // of a file that the scan leaves out, since the segment before it has them, too
    kReplaced,  // of one that the history refutes. But that can be an older copy itself
  };

  std::shared_ptr<SegmentFiles> files;
  std::vector<Stretch> batches;  // at least one
  Kind kind = Kind::kCutOff;
};

struct LogScan {
  // Those that were given, without strays, and any that compaction has merged into an earlier one.
  std::vector<SegmentView> segments;
  // No stretch of batches reaches across the start of an epoch in the history.
  std::vector<Stretch> stretches;
  std::vector<Surplus> surplus;  // not among the stretches
  absl::Status read_error;       // of the first unreadable one
};

// Whether the view's key proves one of the segment's last batches. Blocking.
bool EndsSealed(const SegmentView& segment);

// The history names the batch's epoch, or was written before that epoch began.
bool IsBackedBy(const LogHistory& history, const BatchHeader& batch);

// Blocking. `segments` ascend, and have the sizes of their files; their ends are set here. The scan
// of the first one begins at `from`. A log without a history has an empty one.
absl::StatusOr<LogScan> ScanLog(std::vector<SegmentView> segments, const IndexEntry& from,
                                const LogHistory& history);

}  // namespace catamaran::storage
