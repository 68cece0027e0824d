// The part of a log (PartitionLog::compactor()) that plans the steps of compaction
// (compaction/compaction.h), and says what it has removed. Threads and jobs are as in
// partition_log.h.
#pragma once

#include <optional>

#include "storage/log/log_jobs.h"

namespace catamaran::storage {

// The limits of compaction, as the replica knows them.
struct CompactionBounds {
  Offset high_watermark{0};
  Offset last_stable{0};
  // Tombstones from here on are kept, because another replica is copying this log and doesn't have
  // them yet.
  Offset copied{0};
};

class LogCompactor {
 public:
  explicit LogCompactor(LogImpl* impl) : impl_(impl) {}

  // The next step of compaction, if one is due (cleanup.policy=compact) and no maintenance is in
  // flight. Pass it to PartitionLog::FinishMaintenance(). A full disk ends the run, and a new one
  // starts later.
  std::optional<MaintenanceJob> TakeCompaction(TimestampMs now, const CompactionBounds& bounds);
  bool compacting() const;  // a run is in progress: more steps follow
  // Ends the run, to free its memory if its next step might not come soon.
  void StopCompaction();

  // Whether compaction has removed records below the high watermark that later ones below it
  // replaced. Without those later ones, the log would be incomplete.
  bool is_compacted() const;
  // No tombstone is missing from this offset on. A reader that is below it might have values that
  // were deleted since.
  Offset tombstones_complete_from() const;
  // From this offset on, no replica has compacted this log's batches. If they lack tombstones, a
  // mirror has brought them like that. The cost grows with the number of segments from there on.
  Offset as_fed_from() const;

 private:
  LogImpl* const impl_;
};

}  // namespace catamaran::storage
