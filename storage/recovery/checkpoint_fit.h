// Whether an intact checkpoint describes the files beside it. Either can be an older copy. Both
// functions only read.
#pragma once

#include "storage/log/log_state.h"
#include "storage/recovery/log_directory.h"

namespace catamaran::storage {

enum class CheckpointFit : uint8_t {
  kFits,         // but for segments before its last, which can be repaired in place
  kEndIsGone,    // its last segment is missing or shorter
  kOfOtherFiles  // it's older than a compaction or a truncation, or a file was restored since
};

// Whether the log's last file is the checkpoint's last segment, and has just its size.
bool EndsAsCheckpoint(const LogDirectory& directory, const LogCheckpoint& checkpoint);

struct CheckpointContext {
  LogKey key;
  Offset log_start{0};
  const LogHistory* history = nullptr;  // null: it's lost
  bool is_untouched = false;            // since a clean stop, so no segment is read
};
// Blocking.
absl::StatusOr<CheckpointFit> FitOf(const LogDirectory& directory, const LogCheckpoint& checkpoint,
                                    const CheckpointContext& log);

}  // namespace catamaran::storage
