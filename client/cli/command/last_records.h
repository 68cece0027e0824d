// Runs a BackwardSearch in each partition.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "client/cli/command/session.h"

namespace catamaran::cli {

// For each of `partitions`, the offset from which its `bounds` contain `count` records, or their
// start if they have fewer. Reads those records. Where one can't be read, the search ends before
// it, so that the caller's own read reports the error.
absl::StatusOr<std::vector<Offset>> FindLastRecords(const GlobalOptions& global,
                                                    const std::string& topic,
                                                    client::IsolationLevel isolation,
                                                    const std::vector<PartitionIndex>& partitions,
                                                    const std::vector<PartitionBounds>& bounds,
                                                    int64_t count);

}  // namespace catamaran::cli
