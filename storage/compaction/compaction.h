// One run of compaction over one log. It first reads the part that wasn't compacted yet, to find
// the last record of each key. Then it rewrites the segments without obsolete records, starting
// with the first one. It works in steps, so that other maintenance can run between them. After each
// group of segments, the log replaces the old segments with the new one (`swap`). A run can end
// after any step: finished segments are kept, and the next run starts over.
//
// It removes records whose key has a later record below `covered`, tombstones and the markers of
// transactions without records when their time has come, and records of aborted transactions.
// Offsets don't change, and none is left out: an empty filler batch replaces removed ones.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "base/batch/filter.h"
#include "storage/compaction/offset_map.h"
#include "storage/compaction/segment_writer.h"
#include "storage/compaction/transaction_outcomes.h"
#include "storage/segment/segment.h"
#include "storage/segment/segment_cursor.h"

namespace catamaran::storage {

// Maximum number of segments that are joined: their files stay open until the new one has replaced
// them.
inline constexpr size_t kJoinedSegmentsMax = 32;

struct CompactionPlan {
  FileSystem* fs = nullptr;
  std::string directory;
  LogKey key;
  EpochHistory epochs;
  // Finished segments, beginning with the log's first one, without their indexes.
  std::vector<Segment> segments;
  // The segments after them, up to the high watermark. Only searched for transaction markers.
  std::vector<Segment> later;
  Offset high_watermark{0};
  Offset log_start{0};
  Offset dirty_from{0};          // everything below it was compacted before
  Offset tombstones_before{0};   // tombstones below it can be removed. Invariant: <= dirty_from
  Offset markers_before{0};      // the same for transaction markers
  bool only_tombstones = false;  // due tombstones have started the run: it needs no new records
  // Base offsets of the batches by which retries are recognized: their headers stay. Also those of
  // the producers' last markers, which stay whole.
  std::vector<Offset> remembered;
  // Producers that also wrote after `segments`. Those batches might still be truncated, so the last
  // one before them stays known, too.
  absl::flat_hash_set<ProducerId> went_on;
  // Files that stopped runs have left. Removed at the beginning.
  std::vector<std::shared_ptr<SegmentFiles>> unfinished;
  int32_t generation = 0;  // of the new segments
  int64_t segment_bytes = 0;
  int64_t index_interval_bytes = 0;
};

// A replacement that the log must make before the run continues.
struct SegmentSwap {
  std::vector<std::shared_ptr<SegmentFiles>> old;  // none: nothing to replace
  Segment made;                                    // written and synced, with temporary names
  SparseIndex index;                               // of `made`
  Offset missing_before{0};                        // see CleanHistory::tombstones_complete_from
  std::optional<Offset> clean_end;  // set if the run is over: everything below it is clean
};

// Used by either the shard or the current job, never by both at the same time.
class Compaction {
 public:
  Compaction(CompactionPlan plan, std::unique_ptr<OffsetMap> map);

  // Blocking. Reads about `bytes`, or less if a swap is due or the run is over.
  absl::Status Step(uint64_t bytes);

  // The swap that is due, or null.
  const SegmentSwap* swap() const { return swap_.has_value() ? &*swap_ : nullptr; }
  void SwapDone() { swap_.reset(); }
  bool done() const { return phase_ == Phase::kDone && !swap_.has_value(); }
  // The log now begins at `front`, and earlier segments are deleted. False: the run can't continue.
  bool GoOnFrom(const Segment& front);
  // Keeps tombstones from `offset` on: another replica is copying the log and hasn't received them
  // yet. Call it between two steps.
  void KeepDeletionsFrom(Offset offset) {
    plan_.tombstones_before = std::min(plan_.tombstones_before, offset);
    plan_.markers_before = std::min(plan_.markers_before, offset);
  }
  // Ends the run: the next step removes its unfinished files.
  void Abandon() { abandoned_ = true; }
  // Blocking. Ends the run in place of a step or a swap, and removes its unfinished files.
  void Discard() {
    Abandon();
    Step(0).IgnoreError();
  }
  bool abandoned() const { return abandoned_; }
  // The new segment's files, until the log uses them. Null: none.
  std::shared_ptr<SegmentFiles> unfinished() const;

  uint64_t bytes_read() const { return bytes_read_; }
  // After the last swap: a later run finds no tombstone to remove below this offset.
  Offset tombstones_wait_from() const { return std::min(first_waiting_, covered_); }

 private:
  // reading --a marker is needed--> finding markers --> reading --> writing --> done
  enum class Phase : uint8_t { kReading, kFindingEnds, kWriting, kDone };

  absl::Status StepOnce();
  absl::Status ReadOne();
  void ReadKeys();
  void NoteWriter(const BatchHeader& header);
  void EndReading(Offset covered);
  absl::Status FindEndOnce();
  absl::Status WriteOne();
  absl::Status BeginGroup();
  absl::Status EndGroup();
  absl::Status Rewrite(std::string_view batch, const BatchHeader& header);
  absl::Status RewriteRecords(std::string_view batch, const BatchHeader& header);
  absl::Status Keep(std::string_view batch, const BatchHeader& header);
  absl::Status Replace(std::string_view batch);
  absl::Status Drop(std::string_view batch, const BatchHeader& header);
  absl::Status EndFiller();
  bool KeepsRecord(const FilteredRecord& record);
  bool KeepsMarker(const BatchHeader& header);
  bool IsRemembered(const BatchHeader& header) const;
  bool IsAborted(const BatchHeader& header) const;
  SegmentView ViewOf(const Segment& segment) const;
  absl::StatusOr<bool> NextBatch(const std::vector<Segment>& segments);

  CompactionPlan plan_;
  const HashSecret secret_;
  const std::unique_ptr<OffsetMap> map_;
  BatchFilter filter_;
  Phase phase_ = Phase::kReading;
  bool abandoned_ = false;
  uint64_t bytes_read_ = 0;

  // Progress: segments before `next_` are done, and `walk_` reads `next_`.
  size_t next_ = 0;
  std::unique_ptr<SegmentCursor> walk_;
  bool read_again_ = false;  // the current batch, now that its transaction's outcome is known

  TransactionOutcomes outcomes_;
  bool ends_found_ = false;
  size_t ends_next_ = 0;
  std::unique_ptr<SegmentCursor> ends_scan_;

  std::vector<std::pair<KeyHash, Offset>> keys_;          // of the current batch
  absl::flat_hash_map<ProducerId, Offset> last_written_;  // of the producers in `went_on`
  Offset covered_{0};  // the map knows the last record of each key in [dirty_from, covered)

  // The group that is being written: segments [group_, group_end_).
  size_t group_ = 0;
  size_t group_end_ = 0;
  std::unique_ptr<SegmentWriter> writer_;
  // Consecutive removed batches of one leader epoch.
  struct Filler {
    Offset from{0};
    Offset next{0};
    LeaderEpoch epoch{0};
    bool same = false;  // the old segment has the same filler
  };
  std::optional<Filler> filler_;
  // Producers with records of a transaction whose marker comes later.
  absl::flat_hash_set<ProducerId> in_transaction_;
  // A batch couldn't be read. It might have older values, so all later tombstones are kept.
  bool unreadable_ = false;
  Offset first_waiting_{INT64_MAX};  // the first tombstone that was kept because it isn't due
  Offset missing_before_{0};
  std::optional<SegmentSwap> swap_;
};

}  // namespace catamaran::storage
