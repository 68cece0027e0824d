// Finds a record by its timestamp.
#pragma once

#include "storage/log/partition_log.h"

namespace catamaran::storage {

// The first record in [from, limit) with at least this timestamp. `bytes` is exactly one batch.
absl::StatusOr<std::optional<OffsetAndTimestamp>> SearchBatch(std::string_view bytes,
                                                              TimestampMs timestamp, Offset from,
                                                              Offset limit);

}  // namespace catamaran::storage
