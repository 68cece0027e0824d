// Reads a segment that can have plain batches, and says what speaks for each. It changes no file.
#pragma once

#include "absl/status/statusor.h"
#include "migrate/bind_file.h"
#include "migrate/segment_plan.h"
#include "storage/log/log_state.h"

namespace catamaran::migrate {

// What the log's other files say.
struct ScanFacts {
  storage::LogKey key;                                 // the scan ends at its `sealed_from`
  const storage::EpochHistory* history = nullptr;      // null: it has none
  const storage::LogCheckpoint* checkpoint = nullptr;  // null: none fits the segments
  bool follows_lost_history = false;  // an earlier batch has a seal, and the log has no history
  bool takes_any = false;             // each whole batch counts, if only for a person to look at
};

// Blocking. Errors are those of FileWindow.
absl::StatusOr<SegmentPlan> ScanSegment(storage::PooledFile& log, BindFile& binds,
                                        const storage::SegmentName& name, uint64_t bytes,
                                        const ScanFacts& facts);

}  // namespace catamaran::migrate
