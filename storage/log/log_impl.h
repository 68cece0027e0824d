// Internal parts of PartitionLog, shared by the files that implement it.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "base/mutex.h"
#include "base/text.h"
#include "storage/compaction/compaction.h"
#include "storage/log/log_state.h"
#include "storage/log/partition_log.h"
#include "storage/log/producer_state.h"
#include "storage/log/replaced_batches.h"
#include "storage/log/scrub.h"
#include "storage/segment/cache_pool.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Maximum log data after the recovery point. Then maintenance moves the recovery point, so that a
// start after a crash reads little.
inline constexpr uint64_t kRecoveryBytesMax = 64u << 20;
// Maximum part of TailPool for one log.
inline constexpr size_t kTailCacheBytesPerLogMax = 4u << 20;
// How often a log removes expired producers.
inline constexpr int64_t kProducerExpiryCheckMs = 600'000;
// Minimum time for which a follower keeps the state of a producer whose batch it copied. The batch
// can be old by its timestamp, which is the client's, and the client might still retry it.
inline constexpr int64_t kCopiedProducerMinMs = 600'000;

// Recent batches of a log, so that consumers that keep up don't read from disk. Contiguous. Owned
// by the shard, and stored in TailPool, which can drop it at any time.
struct TailCache {
  struct Entry {
    Offset base{0};
    Offset next{0};
    Buffer bytes;
  };
  std::deque<Entry> entries;
  size_t bytes = 0;
};

// What a log has written since its last sync was taken, if that is little.
struct UnsyncedAppends {
  std::vector<JournalEntry> entries;
  size_t bytes = 0;
  bool is_whole = true;  // otherwise there are no entries (J1 in storage/journal/README.md)
};

struct WriteJob::State {
  // Consecutive batches that go to one segment.
  struct Extent {
    std::shared_ptr<SegmentFiles> files;
    bool create = false;
    bool is_created = false;  // by ShareSyncs()
    uint64_t position = 0;    // in the log file
    uint64_t bytes = 0;
    std::vector<std::string_view> parts;  // into `batches`
    uint64_t bind_position = 0;
    std::string bind;
  };
  struct Batch {
    BatchHeader header;
    Buffer bytes;
    size_t extent = 0;
    TransactionStep step;
  };
  // The log's last batch before this write.
  struct Predecessor {
    std::shared_ptr<SegmentFiles> files;  // null: it isn't confirmed
    uint64_t bind_position = 0;
    LeaderEpoch epoch{0};
    std::string bind;  // its entry, once that is confirmed
  };

  FileSystem* fs = nullptr;
  std::string directory;
  TopicPartitionId partition;
  bool create_directory = false;
  bool unmark_clean = false;
  bool check_batches = false;                // copied from another broker: Run() checks their CRCs
  std::shared_ptr<SegmentFiles> must_exist;  // set once a second
  Predecessor predecessor;
  std::vector<Batch> batches;
  std::vector<Extent> extents;
  ProducerOverlay producers;
  TimestampMs now{0};
  Offset known_before{0};  // as in StageCopies()
  absl::Status status;

  absl::Status shared;  // of the syncs of ShareSyncs()

  // Progress of Run(), for Undo().
  size_t extents_begun = 0;
  bool unmarked = false;  // the clean mark is gone from the disk

  absl::Status CheckBatches() const;
  absl::Status CheckName() const;
  absl::Status ConfirmPredecessor();
  absl::Status Write();
  absl::Status WriteExtent(Extent& extent);
  absl::Status PrepareDirectory();
  absl::Status Undo();
};

struct ReadJob::State {
  // From memory.
  bool in_memory = false;
  ReadResult result;
  // From disk.
  TopicPartitionId partition;
  std::shared_ptr<SegmentFiles> files;
  bool use_segment_index = false;  // of a finished segment: `begin` isn't known yet
  IndexEntry begin;
  uint64_t length = 0;  // to read from `begin` on: enough to find and return the requested batches
  uint64_t segment_bytes = 0;
  int64_t index_interval = 0;
  Offset from{0};
  Offset limit{0};
  size_t max_bytes = 0;
  int64_t bytes_behind = 0;
  ReplacedBatches replaced;
  bool tries_strays = false;  // at damage: segments that the log doesn't know
  // If the read lists aborted transactions: those that the shard had in memory and that might
  // overlap it, and whether the segment's file has more.
  std::vector<AbortedTransaction> aborted;
  bool use_aborted_file = false;

  // Makes it a read from the disk.
  void Aim(const TopicPartitionId& of, const Segment& segment, int64_t interval, Offset first,
           Offset below, size_t bytes);
  // Sets `begin` and `length`.
  void Begin(const SparseIndex& index, const IndexEntry& segment_begin);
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
  std::vector<std::pair<std::shared_ptr<SegmentFiles>, SparseIndex>> indexes;
  std::vector<std::pair<std::shared_ptr<SegmentFiles>, std::string>> aborted_files;
  std::string checkpoint;
  bool keeps_producers = false;   // afterwards, no producer state is missing
  bool leaves_checkpoint = true;  // false: everything is synced, but the next start reads the log
  Offset end{0};                  // also kTruncate
  uint64_t covered_bytes = 0;     // of Impl::unchecked_bytes when the job was taken

  // kMoveLogStart: the new start, then segments that end at or before it.
  bool move_log_start = false;
  Offset log_start{0};
  std::vector<std::shared_ptr<SegmentFiles>> to_remove;
  bool removes_last_row = false;  // the last of them is the last one that the checkpoint names
  std::vector<DeletedSegment> deleted;
  bool directory_ready = true;

  // kTruncate, kReset, kReload.
  std::optional<LogState> reloaded;
  // kScrub. For kTruncate, the last records that stay; null if none does.
  std::unique_ptr<ScrubWork> scrub;
  // kFillHole: the hole as it is, and then as it has become.
  bool ends_at_hole = false;
  size_t hole_index = 0;
  LogHole hole;
  std::vector<Buffer> batches;
  // kCompact, kSwap.
  std::shared_ptr<Compaction> compaction;
  CompactionProgress progress;
  bool unmark_clean = false;
  bool unmarked = false;  // the clean mark is gone from the disk

  absl::Status SyncForCheckpoint();
  absl::Status RunCheckpoint(std::string_view name);
  absl::Status RunMoveLogStart();
  absl::Status RunTruncate();
  absl::StatusOr<bool> KeepFittingCheckpoints();
  absl::Status RunReset();
  absl::Status RemoveInOrder(SegmentFiles& files) const;
  absl::Status RemoveCheckpoints();
  void CloseRemoved();
  absl::Status RunDelete();
  absl::Status RunKeepAside();
  absl::Status RunFillHole();
  absl::Status RunReload();
  absl::Status RunCompact();
  absl::Status RunSwap();
  absl::Status PrepareSwap(const SegmentSwap& swap);
  absl::Status CommitSwap(const SegmentSwap& swap);
  absl::Status RemoveSwapped(const SegmentSwap& swap);
};

// The first segments, which a compaction run can rewrite, and how much of them is new since the
// last run (dirty).
struct DirtyPart {
  size_t segments = 0;
  uint64_t bytes = 0;
  uint64_t dirty_bytes = 0;
  Offset from{0};        // everything below it is clean
  TimestampMs since{0};  // when the oldest dirty batch was appended; only with dirty_bytes
  double ratio() const {
    return bytes == 0 ? 0 : static_cast<double>(dirty_bytes) / static_cast<double>(bytes);
  }
};
// Ignores everything at or above `stable`.
DirtyPart FindDirtyPart(const LogState& state, const LogConfig& config, TimestampMs now,
                        Offset stable);

struct PartitionLog::Impl {
  Impl(FileSystem& file_system, LogIdentity log_identity, LogConfig log_config, LogState log_state)
      : fs(file_system),
        identity(std::move(log_identity)),
        config(log_config),
        state(std::move(log_state)),
        tail(TailPool()) {}

  FileSystem& fs;
  const LogIdentity identity;
  LogConfig config;
  LogState state;
  absl::Status health;
  bool only_damaged = false;  // `health` is from ReportCorruption()
  bool write_in_flight = false;
  bool expects_readers = true;  // as of the last write
  bool maintenance_in_flight = false;
  bool closed = false;
  bool had_checkpoint = false;  // one was tried since segments were last removed
  TimestampMs name_checked{0};
  bool has_stale_cut_file = false;       // see ForgetCut()
  bool checkpoint_wanted = false;        // the last one is outdated
  bool roll_pending = false;             // the next batch begins a new segment
  bool may_age = true;                   // see SetAging()
  bool undated = true;                   // there might be stamps for DateByConfirmedClock()
  std::optional<TimestampMs> clock_set;  // to this time, since the last maintenance job
  TimestampMs producers_checked{0};
  TimestampMs producers_searched{INT64_MIN / 2};  // for idle ones, in vain
  uint64_t unchecked_bytes = 0;                   // appended since the recovery point last moved
  std::shared_ptr<Mutex> maintenance_running;     // null before the first job
  CacheSlot tail;
  UnsyncedAppends unsynced;
  // The current run, also between its steps. Null: none.
  std::shared_ptr<Compaction> compaction;
  TimestampMs compaction_failed{INT64_MIN / 2};  // when a run last failed
  int32_t generation = 0;                        // the highest one that any segment file has had
  std::vector<std::shared_ptr<SegmentFiles>> unfinished;  // files that stopped runs left on disk

  // Distributes the batches of one write over segments.
  struct WritePlan {
    std::unique_ptr<WriteJob::State> job;
    Offset next{0};  // offset of the next batch
    // The segment of the next batch, as it will be when the job's earlier batches are written.
    std::shared_ptr<SegmentFiles> files;
    uint64_t bytes = 0;
    uint64_t batches = 0;
    size_t aborted = 0;  // transactions, or more
    TimestampMs created{0};
    bool takes_more = false;
    bool begin_extent = true;
  };
  WritePlan BeginWrite(TimestampMs now);
  // Forgets the producers that were idle longest, if the one of this batch has no place.
  void MakeRoomForProducer(const BatchHeader& header, const WriteJob::State& job);
  // As ProducerOverlay::Check(), for any batch.
  absl::StatusOr<std::optional<Appended>> CheckProducer(const BatchHeader& header,
                                                        const StageRequest& request,
                                                        const WriteJob::State& job);
  // `header` is the header of the stamped batch `bytes`.
  void AddToWrite(const BatchHeader& header, Buffer bytes, WritePlan* plan);
  std::optional<WriteJob> EndWrite(WritePlan plan);  // nullopt: nothing to write

  // The stamp for something that happens `now`.
  TimestampMs Stamp(TimestampMs now) {
    undated |= !may_age;
    return may_age ? now : kUndated;
  }
  void DateStamps(TimestampMs now);
  // The time of a producer's last batch, for a batch of `job`.
  TimestampMs HeardAt(const BatchHeader& header, const WriteJob::State& job);
  void Latch(const absl::Status& status) {
    if (health.ok() || only_damaged) health = status;
    only_damaged = false;
  }
  // First segment whose end is past `offset`; segments.size() when none.
  size_t SegmentOf(Offset offset) const;
  bool ReadFromTail(Offset from, size_t max_bytes, Offset limit, ReadResult* result);
  // Appends the aborted transactions that overlap the offsets from `from` to before `to`. False: a
  // segment has more of them in its file.
  bool FindAborted(Offset from, Offset to, std::vector<AbortedTransaction>* found) const;
  // Before the batch counts for its segment.
  void KeepForJournal(const Segment& segment, const Buffer& batch);
  void AddToTail(std::vector<WriteJob::State::Batch>& batches);
  void DropFromTail(Offset before);
  std::unique_ptr<MaintenanceJob::State> NewMaintenance(MaintenanceJob::State::Kind kind);
  // Verifies [from, to) as far as it's in one segment.
  std::unique_ptr<ScrubWork> PlanScrub(Offset from, Offset to, size_t bytes_max) const;
  void FillCheckpoint(MaintenanceJob::State* job, bool seals_last = false);
  // Also removes the first `segments`.
  void MoveLogStart(Offset start, size_t segments, MaintenanceJob::State* job);
  void BeginCompaction(TimestampMs now, const CompactionBounds& bounds);
  void FillSwap(MaintenanceJob::State* job);
  // Replaces the old segments with the new one. Returns the old ones.
  std::vector<Segment> TakeSwap(const SegmentSwap& swap, TimestampMs now);
  void FinishCompaction(const MaintenanceJob::State& job);
};

inline std::string PathIn(const LogIdentity& identity, std::string_view name) {
  return Cat(identity.directory, "/", name);
}
inline absl::Status RemoveIfThere(FileSystem& fs, const std::string& path) {
  const absl::Status status = fs.Remove(path);
  return absl::IsNotFound(status) ? absl::OkStatus() : status;
}

// Blocking. Makes the directory of a log with its identity, names synced.
absl::Status MakeLogDirectory(FileSystem& fs, const std::string& directory,
                              const TopicPartitionId& partition);

// Blocking. Removes the clean-shutdown marker, before the log is changed. OK if there is none.
absl::Status UnmarkCleanStop(FileSystem& fs, const std::string& directory);
absl::Status RenameCleanCheckpoint(FileSystem& fs, const std::string& directory);  // unsynced
// Blocking. The two steps of RemoveLogDirectory(), unsynced. The first one leaves the identity, and
// is NotFound if there is no such directory.
absl::Status EmptyLogDirectory(FileSystem& fs, const std::string& directory);
absl::Status RemoveEmptiedDirectory(FileSystem& fs, const std::string& directory);
// Converts the error of a read whose segment was removed by retention after planning.
absl::Status ReadError(const SegmentFiles& files, const absl::Status& status);

// Blocking. Removes the segment's files, including its indexes.
absl::Status RemoveSegment(SegmentFiles& files);
// OK if the disk is full: a missing index is rebuilt when it's needed.
absl::Status WriteIndexIfThereIsRoom(const SegmentFiles& files, const SparseIndex& index);

// Returns `status` with a message for the user. Keeps kStorageFull, and turns any other error into
// kStorageFailed.
absl::Status StorageError(const absl::Status& status, std::string_view doing);

}  // namespace catamaran::storage
