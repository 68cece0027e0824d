// Takes the committed batches from the answer to a fetch, and counts batches. Pure.
#pragma once

#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "client/cli/backup/manifest.h"

namespace catamaran::v1 {
class PartitionData;
}

namespace catamaran::cli::backup {

// All committed records from the end of the previous frame up to `next`, as whole batches.
struct Frame {
  Offset next{0};
  std::string batches;
};

struct Committed {
  Frame frame;
  Offset first{-1};                    // the base offset of its first batch; -1: it has none
  LeaderEpoch epoch = kNoLeaderEpoch;  // of the answer's last batch
  bool has_uncompressed = false;       // most of its bytes are
  int64_t given_up = 0;                // offsets whose records the topic has lost
};

// `data` answers a read of committed records from `position`. Its batches are moved. Records before
// `position` are removed from a batch that contains it. kCorruptBatch.
absl::StatusOr<Committed> TakeCommitted(v1::PartitionData* data, Offset position);

// Removes the records before `start` from whole batches. kCorruptBatch.
absl::Status DropRecordsBefore(Offset start, std::string* batches);

// Of one whole batch: its offsets, timestamps and records.
uint32_t DigestOf(std::string_view batch);

// Adds those that begin before `end` to the tally, and to what else `partition` knows of its
// batches. kCorruptBatch.
absl::Status CountBatches(std::string_view batches, SavedPartition* partition,
                          Offset end = Offset(INT64_MAX));

}  // namespace catamaran::cli::backup
