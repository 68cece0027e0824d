// Adds a partition's new records to its copy, or finds that the copy can't be continued (K3).
#pragma once

#include "client/cli/backup/leaders.h"
#include "client/cli/backup/record_files.h"

namespace catamaran::cli::backup {

struct SaveOrder {
  PartitionName name;
  FileSet files;
  Codec codec = Codec::kNone;
  Offset target{0};                    // the high watermark when the run began
  Offset log_start{0};                 // likewise
  bool minds_deletions = true;         // of records that it hasn't saved yet
  MonotonicTime waits_until = kNever;  // for transactions that were open then
  Duration patience{0};                // with other fetches that bring nothing
  // Gets each state whose files are all synced.
  std::function<void(const SavedPartition&)> publish;
};

struct SaveOutcome {
  Ending ending = Ending::kNone;
  absl::Status read;   // why the copy doesn't reach the target
  absl::Status write;  // of the folder
};

// Blocks. It ends early, and without an error, if `activity` stops.
SaveOutcome SavePartition(Leaders* leaders, Activity* activity, const SaveOrder& order,
                          SavedPartition saved);

}  // namespace catamaran::cli::backup
