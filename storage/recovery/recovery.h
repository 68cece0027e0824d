// The second half of loading a log: it carries out what the survey (survey.h) has decided.
#pragma once

#include "storage/recovery/survey.h"

namespace catamaran::storage {

// Blocking. A crash while it runs does no harm: the next survey decides the same, or finds the sign
// of loss. See PartitionLog::Open for the errors.
absl::StatusOr<LogState> LoadLog(FileSystem& fs, const LogIdentity& identity,
                                 const LogConfig& config, TimestampMs now,
                                 const LoadOptions& options = {});

}  // namespace catamaran::storage
