// Makes the segments behind the checkpoint what the survey has planned, and adds them to the log.
#pragma once

#include "storage/recovery/survey.h"

namespace catamaran::storage {

// Continues `survey.checked` to the log's end. The sign of loss is stored, and the strays are
// copied aside. Blocking.
absl::Status RecoverTail(LogSurvey& survey, const LogConfig& config, TimestampMs now,
                         const LoadOptions& options);

}  // namespace catamaran::storage
