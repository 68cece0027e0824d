// Sends a partition's saved records to its new log, and counts what has arrived.
#pragma once

#include "client/cli/backup/leaders.h"
#include "client/cli/backup/record_files.h"

namespace catamaran::cli::backup {

struct RestoreOrder {
  PartitionName name;  // of the new topic
  FileSet files;
  SavedPartition saved;
  bool accepts_loss = false;  // of the records in damaged files
  bool sends = true;  // false: an earlier command has finished the topic, so a lack is no error
  bool counts = true;
  bool is_new = false;  // this command has created the log
};

struct RestoreOutcome {
  absl::Status status;
  int64_t records = 0;                // that the log has
  int64_t saved_records = 0;          // that it should have
  TimestampMs oldest = kNoTimestamp;  // of those, as in SavedPartition
  int64_t log_bytes = 0;              // with the empty batches for its unused offsets
  std::vector<absl::Status> damages;  // that were accepted, at most kDamagesShownMax
};

// Blocks. It continues at the log's end. `activity` gets each byte twice: sent, and counted.
RestoreOutcome RestorePartition(Leaders* leaders, Activity* activity, const RestoreOrder& order);

}  // namespace catamaran::cli::backup
