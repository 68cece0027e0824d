// What the jobs of a PartitionLog (log_jobs.h) take along. The shard fills it in, one I/O thread
// runs the job, and the shard reads the result.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/mutex.h"
#include "storage/compaction/compaction.h"
#include "storage/log/aside_copy.h"
#include "storage/log/log_part.h"
#include "storage/log/log_state.h"
#include "storage/log/producer_state.h"
#include "storage/log/scrub.h"

namespace catamaran::storage {

// What a write stores in the log's history, before its batches.
struct HistoryWrite {
  uint64_t position() const { return end.position - entries.size(); }

  std::shared_ptr<PooledFile> file;
  bool replaces = false;    // the file with `whole`. Otherwise `entries` are appended
  bool is_written = false;  // by ShareSyncs()
  LogHistory whole;
  std::string entries;
  HistoryEnd end;  // afterwards
  uint32_t directory_salt = 0;
};

struct WriteJob::State {
  // Consecutive batches that go to one segment.
  struct Extent {
    std::shared_ptr<SegmentFiles> files;
    bool create = false;
    bool is_created = false;  // by ShareSyncs() or Run()
    uint64_t position = 0;    // in the log file
    uint64_t bytes = 0;
    std::vector<std::string_view> parts;  // into `batches`
  };
  struct Batch {
    BatchHeader header;
    Buffer bytes;
    size_t extent = 0;
    TransactionStep step;
    SealedHead head;
  };

  FileSystem* fs = nullptr;
  std::string directory;
  TopicPartitionId partition;
  bool create_directory = false;
  bool unmark_clean = false;
  bool check_batches = false;                // copied from another broker: Run() checks their CRCs
  bool has_large = false;                    // a batch above kUsualBatchBytesMax
  std::shared_ptr<SegmentFiles> must_exist;  // set once a second
  std::unique_ptr<HistoryWrite> history;     // null: it stays as it is
  std::vector<Batch> batches;
  std::vector<Extent> extents;
  ProducerOverlay producers;
  TimestampMs now{0};
  bool is_now_confirmed = true;       // when it was staged, which can be long before it ends
  Offset known_before{0};             // as in StageCopies()
  std::optional<SegmentDates> dates;  // likewise
  absl::Status status;

  absl::Status shared;  // of the syncs of ShareSyncs()

  // Progress of Run(), for Undo().
  size_t extents_begun = 0;
  bool unmarked = false;  // the clean mark is gone from the disk

  absl::Status CheckBatches() const;
  absl::Status CheckName() const;
  absl::Status WriteHistory();
  absl::Status Write();
  absl::Status WriteExtent(Extent& extent);
  absl::Status PrepareDirectory();
  absl::Status Undo();
};

struct ReadJob::State {
  absl::Status refusal;  // it's the job's result, so that the replica treats it as any damage

  // From memory.
  bool in_memory = false;
  ReadResult result;
  // From disk.
  SegmentView segment;
  bool use_segment_index = false;  // of a finished segment: `begin` isn't known yet
  IndexEntry begin;
  uint64_t length = 0;  // to read from `begin` on: enough to find and return the requested batches
  Offset from{0};
  Offset limit{0};
  size_t max_bytes = 0;
  int64_t bytes_behind = 0;
  // If the read lists aborted transactions: those that the shard had in memory and that might
  // overlap it, and whether the segment's file has more.
  std::vector<AbortedTransaction> aborted;
  bool use_aborted_file = false;
  Offset log_start{0};

  IndexEntry indexed;  // the index's entry for `from`. `begin` is that, or an earlier read's end
  uint64_t stretch_bytes = 0;  // from `begin` to the index's next entry
  bool stops_at_large = false;

  // Sets `indexed`, `begin`, `length` and `stretch_bytes`.
  void Begin(const SparseIndex& index);
  // From the cursor's batch on.
  ReadResult Collect(SegmentCursor& cursor) const;
  absl::StatusOr<ReadResult> ReadSegment();
  absl::StatusOr<ReadResult> ReadFrom(const IndexEntry& place) const;
};

struct MaintenanceJob::State {
  enum class Kind : uint8_t {
    kCheckpoint,
    kMoveLogStart,
    kTruncate,
    kReset,
    kClose,
    kDelete,
    kScrub,
    kCompact,
    kSwap,
    kKeepAside,
    kFillHole,
    kReload,
    kForgetCut
  };
  Kind kind = Kind::kCheckpoint;
  FileSystem* fs = nullptr;
  LogIdentity identity;
  LogConfig config;
  LogKey key;
  bool might_lack_salt = false;  // no write has stored the log's history yet
  Offset synced_end{0};
  TimestampMs now{0};
  // Held during Run(), so that only one job of a log runs at a time.
  std::shared_ptr<Mutex> running;
  absl::Status status;
  std::optional<absl::Status> shared;  // the result, if ShareSyncs() has done all the work
  bool changed_nothing = false;        // the job failed, and left the log as it was
  bool removing = false;               // the removal of deleted segments has begun
  bool in_pieces = false;              // the files on disk are between the old and the new state
  bool named = false;                  // a new segment has its final name, or might have it

  // kCheckpoint, kClose, kSwap: files to sync, indexes to write, then the checkpoint.
  std::vector<std::shared_ptr<SegmentFiles>> to_sync;
  std::vector<std::pair<std::shared_ptr<SegmentFiles>, uint64_t>> to_uncache;  // up to there
  std::vector<std::pair<SegmentView, SparseIndex>> indexes;
  std::vector<std::pair<SegmentView, std::string>> aborted_files;
  std::shared_ptr<PooledFile> history;  // null: it's synced
  std::string checkpoint;
  bool keeps_older = false;       // the present checkpoint becomes the older one
  bool keeps_producers = false;   // afterwards, no producer state is missing
  bool leaves_checkpoint = true;  // false: everything is synced, but the next start reads the log
  Offset end{0};                  // also kTruncate
  uint64_t covered_bytes = 0;     // of LogImpl::unchecked_bytes when the job was taken

  // kMoveLogStart: the new start, then segments that end at or before it.
  bool move_log_start = false;
  Offset log_start{0};
  std::vector<std::shared_ptr<SegmentFiles>> to_remove;
  std::vector<uint64_t> bytes_to_remove;  // of each of those, as the log knows them
  bool removes_last_row = false;  // the last of them is the last one that the checkpoint names
  std::vector<DeletedSegment> deleted;
  bool directory_ready = true;

  // The torn ends to remove: for kMoveLogStart those of the segments below an offset, and for
  // kForgetCut that with a number.
  Offset torn_before{0};
  int32_t torn_end = 0;

  Cause cause = Cause::kReplaced;  // of kTruncate and kReset
  // kTruncate, kReset, kReload.
  std::optional<LogState> reloaded;
  // kScrub. For kTruncate, the last records that stay; null if none does.
  std::unique_ptr<ScrubWork> scrub;
  bool is_loss = false;               // see PartitionLog::TruncateTo()
  bool outdates_checkpoints = false;  // the repair brings back transactions that they lack
  // kKeepAside.
  std::optional<AsideCopy> aside;

  // kFillHole: the hole as it is, and then as it has become.
  bool ends_at_hole = false;
  size_t hole_index = 0;
  LogHole hole;
  EpochHistory hole_epochs;
  LeaderEpoch epoch_before = kNoLeaderEpoch;  // of the batch before it
  BoundBatches batches;
  bool must_be_proven = false;  // see LogDamage::FillHole()
  // kCompact, kSwap.
  std::shared_ptr<Compaction> compaction;
  CompactionProgress progress;
  bool unmark_clean = false;
  bool unmarked = false;  // the clean mark is gone from the disk

  absl::Status KeepSaltFirst();
  absl::Status SyncForCheckpoint();
  absl::Status KeepOlderCheckpoint();
  absl::Status RunCheckpoint(std::string_view name);
  void RemoveTornEnds(Cause why) const;
  absl::Status RunMoveLogStart();
  absl::Status RunTruncate();
  absl::StatusOr<bool> KeepFittingCheckpoints();
  absl::Status RunReset();
  absl::Status RemoveInOrder(SegmentFiles& files, Cause why) const;
  absl::Status RemoveCheckpoints();
  void CloseRemoved();
  absl::Status RunDelete();
  absl::Status LoadAgain(Offset synced_before = Offset(0));
  absl::Status RunFillHole();
  absl::Status RunReload();
  absl::Status RunCompact();
  absl::Status RunSwap();
  absl::Status PrepareSwap(const SegmentSwap& swap);
  absl::Status CommitSwap(const SegmentSwap& swap);
  absl::Status RemoveSwapped(const SegmentSwap& swap);
};

}  // namespace catamaran::storage
