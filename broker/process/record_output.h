// What the offline commands of `catamarand` print with.
#pragma once

#include <cstdio>
#include <string_view>

#include "absl/status/status.h"
#include "base/ids.h"

namespace catamaran::broker {

// Also flushes, so that a full disk is an error.
absl::Status PrintOutput(std::string_view text, std::FILE* out);

struct RecordSelection {
  PartitionIndex partition;
  Offset from{0};
  Offset to{INT64_MAX};               // exclusive
  std::string_view transaction = {};  // a further member of each line, unless it's empty
};
// Prints records of one batch as lines for `catamaran produce --json`.
absl::Status PrintJsonRecords(std::string_view batch, const RecordSelection& selection,
                              std::FILE* out);

}  // namespace catamaran::broker
