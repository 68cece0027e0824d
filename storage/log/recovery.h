// Loads a partition's directory. After a clean stop, this is immediate. After a crash, it scans the
// log after the recovery point (recovery_scan.h), decides what becomes of it (recovery_rules.h),
// and only then changes its segments.
#pragma once

#include "absl/status/statusor.h"
#include "base/file_system.h"
#include "storage/log/log_state.h"

namespace catamaran::storage {

struct LoadOptions {
  Offset synced_before{0};     // a break below it is damage, and no torn end
  bool ends_there = false;     // the first break from there on ends the log
  bool between_syncs = false;  // as for PartitionLog::Open
  // This process has seen the syncs of all batches below it succeed, so they aren't written again.
  Offset durable_before{0};
};

// Blocking. A crash while it runs does no harm. See PartitionLog::Open for the errors.
absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now,
                                 const LoadOptions& options = {});

}  // namespace catamaran::storage
