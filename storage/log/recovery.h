// Loads a partition's directory. After a clean stop, this is immediate. After a crash, it reads the
// log after the recovery point.
#pragma once

#include "absl/status/statusor.h"
#include "storage/log/log_state.h"

namespace catamaran::storage {

// Blocking. Truncates a torn tail, but nothing if it finds damage (see PartitionLog::Open for the
// errors). A crash while it runs does no harm. `ends_there`: the first invalid batch from
// `synced_before` on ends the log. `between_syncs`: as for PartitionLog::Open.
absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now,
                                 Offset synced_before = Offset(0), bool ends_there = false,
                                 bool between_syncs = false);

}  // namespace catamaran::storage
