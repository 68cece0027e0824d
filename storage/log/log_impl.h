// What PartitionLog and its parts share, for the files that implement them.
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
#include "storage/log/generation.h"
#include "storage/log/job_states.h"
#include "storage/log/log_state.h"
#include "storage/log/partition_log.h"
#include "storage/log/producer_state.h"
#include "storage/log/recovery_budget.h"
#include "storage/segment/cache_pool.h"
#include "storage/segment/index_files.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Maximum log data after the recovery point. Then maintenance moves the recovery point, so that a
// start after a crash reads little.
inline constexpr uint64_t kRecoveryBytesMax = 64u << 20;
// It also moves when a log has had no append for a while, and has at least so much after it.
inline constexpr int64_t kIdleCheckpointAfterMs = 30'000;
inline constexpr uint64_t kIdleCheckpointBytesMin = 1u << 20;
// Maximum part of the tail cache for one log.
inline constexpr size_t kTailCacheBytesPerLogMax = 4u << 20;
// How often a log removes expired producers.
inline constexpr int64_t kProducerExpiryCheckMs = 600'000;
// Minimum time for which a follower keeps the state of a producer whose batch it copied. The batch
// can be old by its timestamp, which is the client's, and the client might still retry it.
inline constexpr int64_t kCopiedProducerMinMs = 600'000;

// Recent batches of a log, so that consumers that keep up don't read from disk. Contiguous. Owned
// by the shard, and stored in a CachePool, which can drop it at any time.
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

// Owned by the PartitionLog, and used only on its shard.
struct LogImpl {
  LogImpl(FileSystem& file_system, LogIdentity log_identity, LogConfig log_config,
          LogState log_state)
      : fs(file_system),
        identity(std::move(log_identity)),
        config(log_config),
        state(std::move(log_state)),
        budget(log_config.recovery_budget),
        tail_pool(log_config.tail_cache),
        tail(tail_pool != nullptr ? *tail_pool : TailPool()) {}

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
  int32_t stale_torn_end = 0;            // likewise
  bool checkpoint_wanted = false;        // the last one is outdated
  bool roll_pending = false;             // the next batch begins a new segment
  bool may_age = true;                   // see SetAging()
  bool undated = true;                   // there might be stamps for DateByConfirmedClock()
  std::optional<TimestampMs> clock_set;  // to this time, since the last maintenance job
  TimestampMs producers_checked{0};
  TimestampMs producers_searched{INT64_MIN / 2};  // for idle ones, in vain
  uint64_t unchecked_bytes = 0;                   // appended since the recovery point last moved
  std::shared_ptr<Mutex> maintenance_running;     // null before the first job
  TimestampMs last_append{0};
  RecoveryBudget::Share budget;                // has `unchecked_bytes` as of the last maintenance
  const std::shared_ptr<CachePool> tail_pool;  // outlives `tail`
  CacheSlot tail;
  UnsyncedAppends unsynced;
  // The current run, also between its steps. Null: none.
  std::shared_ptr<Compaction> compaction;
  TimestampMs compaction_failed{INT64_MIN / 2};  // when a run last failed
  int32_t generation = 0;                        // the highest one that any segment file has had
  int32_t copies_generation = 0;  // for compacted batches that are copied; 0: none since loading
  std::vector<std::shared_ptr<SegmentFiles>> unfinished;  // files that stopped runs left on disk

  // Distributes the batches of one write over segments.
  struct WritePlan {
    std::unique_ptr<WriteJob::State> job;
    Offset next{0};  // offset of the next batch
    LeaderEpoch epoch_before = kNoLeaderEpoch;
    // The segment of the next batch, as it will be when the job's earlier batches are written.
    std::shared_ptr<SegmentFiles> files;
    uint64_t bytes = 0;
    uint64_t batches = 0;
    size_t aborted = 0;  // transactions, or more
    TimestampMs created{0};
    bool takes_more = false;
    bool begin_extent = true;
    CompactedBy compactor = CompactedBy::kAnyone;  // of the copies that are compacted
  };
  WritePlan BeginWrite(TimestampMs now);
  // Forgets the producers that were idle longest, if the one of this batch has no place.
  void MakeRoomForProducer(const BatchHeader& header, const WriteJob::State& job);
  void ForgetCopiedProducers();
  // As ProducerOverlay::Check(), for any batch.
  absl::StatusOr<std::optional<Appended>> CheckProducer(const BatchHeader& header,
                                                        const StageRequest& request,
                                                        const WriteJob::State& job);
  // `header` is the header of the stamped batch `bytes`.
  void AddToWrite(const BatchHeader& header, Buffer bytes, WritePlan* plan);
  std::optional<WriteJob> EndWrite(WritePlan plan);  // nullopt: nothing to write
  void PlanHistory(WriteJob::State* job);
  void FinishHistory(HistoryWrite& write);  // before the write's batches count

  // The stamp for something that happens `now`, or that began then.
  TimestampMs Stamp(TimestampMs now, bool was_confirmed = true) {
    const bool is_dated = may_age && was_confirmed;
    undated |= !is_dated;
    return is_dated ? now : kUndated;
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
  SegmentView ViewOf(const Segment& segment) const {
    return {segment.files,
            state.key,
            segment.end,
            segment.bytes,
            state.epochs.Within(segment.base, segment.end),
            config.index_interval_bytes};
  }
  // For the seal of a repaired batch: the epoch before `offset`, if a history or a seal has shown
  // it.
  LeaderEpoch ProvenEpochBefore(Offset offset) const;
  bool ReadFromTail(Offset from, size_t max_bytes, Offset limit, ReadResult* result);
  // Appends the aborted transactions that overlap the offsets from `from` to before `to`. False: a
  // segment has more of them in its file.
  bool FindAborted(Offset from, Offset to, std::vector<AbortedTransaction>* found) const;
  // Before the batch counts for its segment.
  void KeepForJournal(const Segment& segment, const WriteJob::State::Batch& batch);
  void AddToTail(std::vector<WriteJob::State::Batch>& batches);
  void DropFromTail(Offset before);
  std::unique_ptr<MaintenanceJob::State> NewMaintenance(MaintenanceJob::State::Kind kind);
  // Verifies [from, to) as far as it's in one segment.
  std::unique_ptr<ScrubWork> PlanScrub(Offset from, Offset to, size_t bytes_max) const;
  bool IsRecoveryTooLong(TimestampMs now) const;
  void FillCheckpoint(MaintenanceJob::State* job, bool finishes_last = false);
  // Also removes the first `segments`.
  void MoveLogStart(Offset start, size_t segments, MaintenanceJob::State* job);
  int32_t NextGeneration(TimestampMs now, CompactedBy compactor);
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
  return IfThere(fs.Remove(path));
}

// Blocking. Makes the directory of a log with its identity, names synced.
absl::Status MakeLogDirectory(FileSystem& fs, const std::string& directory,
                              const TopicPartitionId& partition);

// Blocking. Removes the clean-shutdown marker, before the log is changed. OK if there is none.
absl::Status UnmarkCleanStop(FileSystem& fs, const std::string& directory);
absl::Status RenameCleanCheckpoint(FileSystem& fs, const std::string& directory);  // unsynced
// Converts the error of a read whose segment was removed by retention after planning.
absl::Status ReadError(const SegmentFiles& files, const absl::Status& status);

// Blocking. Truncates the segment's log file, and syncs that.
absl::Status CutSegment(SegmentFiles& files, uint64_t bytes, Cause cause);

// Returns `status` with a message for the user. Keeps kStorageFull, and turns any other error into
// kStorageFailed.
absl::Status StorageError(const absl::Status& status, std::string_view doing);

}  // namespace catamaran::storage
