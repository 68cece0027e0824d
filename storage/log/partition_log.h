// The log of one partition replica: segments, their indexes, the history of leader epochs and the
// state of idempotent producers. All methods of PartitionLog work in memory, are fast, and are
// called only by the owning shard. For disk access, a method returns a *job*. The shard runs it on
// a lane of an IoPool, and passes it back when it has finished:
//
// clang-format off
//   shard                              IoPool lane                    shard
//   Stage(batches)  -> WriteJob        kWrite:       job.Run()        FinishWrite(job)
//   TakeSync()      -> SyncTarget      SyncService                    FinishSync(target, status)
//   PlanRead(from)  -> ReadJob         kRead:        job.Run()        (nothing to finish)
//   TakeMaintenance -> MaintenanceJob  kBackground:  job.Run()        FinishMaintenance(job)
// clang-format on
//
// PartitionLog itself appends, reads, truncates and deletes. Its other jobs have a class each:
// damage(), producers() and compactor().
//
// Invariants (CheckInvariants):
//   - log_start <= synced_end <= end.
//   - Segments are contiguous and sorted by base offset. Every batch below end() is in exactly one
//     segment, and its seal matches its place.
//   - The history of leader epochs is the same as a scan of the log would give.
//   - Nothing is visible (end() doesn't move) before its write has succeeded. A failed write
//     leaves no trace in memory or on disk.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/buffer.h"
#include "base/clock.h"
#include "base/file_system.h"
#include "base/ids.h"
#include "storage/log/log_compactor.h"
#include "storage/log/log_config.h"
#include "storage/log/log_damage.h"
#include "storage/log/log_jobs.h"
#include "storage/log/log_part.h"
#include "storage/log/log_producers.h"
#include "storage/log/log_values.h"
#include "storage/segment/destruction.h"

namespace catamaran::storage {

// Limits.
inline constexpr size_t kProducersPerPartitionMax = 100'000;
// At that limit, a new producer replaces one that has been idle for this long. Clients give up
// retrying a batch sooner.
inline constexpr int64_t kProducerIdleMinMs = 600'000;
// A marker that would add a producer is accepted up to this many. Producers with an open
// transaction are known already, so their markers are never rejected.
inline constexpr size_t kProducersWithMarkersMax = kProducersPerPartitionMax * 3 / 2;
inline constexpr size_t kStageBytesMax = 64u << 20;  // of a WriteJob with several batches

// Everything below `offset` is committed, and belongs to no transaction without a committed marker.
struct StableEnd {
  Offset offset{0};
  ProducerId producer = kNoProducerId;  // whose transaction holds it below the high watermark
  bool operator==(const StableEnd&) const = default;
};

// A batch to append, already validated (ValidateProducedBatch) for this topic.
struct StageRequest {
  std::string bytes;  // one batch; the log sets its base offset, epoch (and log-append time)
  TransactionTerms transaction = {};
  // The batch is rejected (kVersionMismatch) unless it begins here, or is a duplicate.
  std::optional<Offset> expected_offset = {};
};

struct StageResult {
  // One per request, in order: the batch's offsets (valid after the write has succeeded, for a
  // duplicate immediately), or the reason for its rejection: kOutOfOrderSequence, kProducerFenced,
  // kStorageFailed (latched), kLimitExceeded (producers per partition), kTransactionPending,
  // kInvalidTransactionState. An outdated marker is a duplicate with the offset of its producer's
  // last marker, or with -1 if there is none.
  std::vector<absl::StatusOr<Appended>> decisions;
  // Absent if there is nothing to write: all batches were rejected or are duplicates.
  std::optional<WriteJob> job;
};

struct LogStats {
  int64_t size_bytes = 0;  // of all segments' log files
  int segments = 0;
  size_t producers = 0;
  int64_t recovered_bytes = 0;  // log data read by Open, or by the last truncation since
  int64_t truncated_bytes = 0;  // torn tail removed by the last Open
  bool has_set_aside = false;   // the last load has: its tail wasn't torn (storage/aside.h)
  int32_t torn_end = 0;         // the number under which it has kept a torn end, or 0
  uint32_t recovery_rules = 0;  // a bit for each RecoveryRule that it has applied
  // Of a compacted topic: bytes that compaction can process, how many of them are new since the
  // last run, and when the oldest of those were appended.
  int64_t cleanable_bytes = 0;
  int64_t dirty_bytes = 0;
  TimestampMs dirty_since = kNoTimestamp;
};

class PartitionLog {
 public:
  // Blocking: run it on an IoPool lane. Loads the log from its directory. A missing directory isn't
  // created: the first WriteJob does that, and an empty partition exists only in the metadata.
  // After a clean stop, no log data is read. After a crash, only the log after the recovery point
  // is read. Errors: kCorruptLog (damage that can't become a hole, or the log isn't converted:
  // nothing is truncated), kTopicIdMismatch (the directory belongs to another incarnation),
  // kStorageFailed. `fs` must outlive the log and all its jobs. The records below `synced_before`
  // are known to have been durable. `between_syncs`: the caller has just synced the whole file
  // system, and does so again before it uses the log.
  static absl::StatusOr<std::unique_ptr<PartitionLog>> Open(FileSystem& fs, LogIdentity identity,
                                                            LogConfig config, TimestampMs now,
                                                            Offset synced_before = Offset(0),
                                                            bool between_syncs = false);
  ~PartitionLog();

  const LogIdentity& identity() const;
  const LogConfig& config() const;
  void SetConfig(const LogConfig& config);

  LogDamage& damage() { return damage_; }
  const LogDamage& damage() const { return damage_; }
  LogProducers& producers() { return producers_; }
  const LogProducers& producers() const { return producers_; }
  LogCompactor& compactor() { return compactor_; }
  const LogCompactor& compactor() const { return compactor_; }

  // ---- bounds ----
  Offset log_start() const;   // first offset that can be read
  Offset synced_end() const;  // everything below it is durable
  Offset end() const;         // log end offset: the next record gets it
  // The high watermark of the last checkpoint, or the one passed to TakeMaintenance or
  // SetHighWatermark since: a lower bound of the real one. Close() stores it.
  Offset known_high_watermark() const;
  void SetHighWatermark(Offset to);
  LeaderEpoch last_epoch() const;
  LogStats stats() const;
  // Of the segment with that record. nullopt: there is none, or no confirmed clock has dated it.
  std::optional<SegmentDates> DatesAt(Offset offset) const;
  LogPart PartFrom(Offset from, int64_t dated_bytes) const;  // dates at least about so many
  // OK, or the latched I/O error (kStorageFailed) or damage (kCorruptLog). The log then rejects
  // appends until it is opened again.
  const absl::Status& health() const;
  // The last stable offset, in [log_start(), `high_watermark`]. The high watermark must not be
  // below known_high_watermark(). Transactions whose marker is below that one cost no memory.
  StableEnd LastStable(Offset high_watermark) const;

  // ---- append ----
  bool write_in_flight() const;
  // Prepares a write of client batches, with offsets from end() on. No write can be in flight.
  // One, or at most kStageBytesMax in all. A duplicate is stored once its last offset is below
  // end(), and durable below synced_end(): its first append might be in the same job, or not synced
  // yet.
  StageResult Stage(std::vector<StageRequest> requests, LeaderEpoch epoch, TimestampMs now);
  // Prepares a write of batches copied from the leader, with the leader's offsets and epochs. Each
  // run is a concatenation of whole batches, and the first one begins at end(). The batches are
  // checked and sealed for this log. None can have an epoch above `epoch_max`. kCorruptBatch (here
  // or from FinishWrite) changes nothing. No write can be in flight. Batches below `known_before`
  // were in the leader's log for an unknown time. `as_fed`: see as_fed_from(). `dates`: of the
  // leader's segment, so that the copies keep their age. Without them, they arrive `now`.
  absl::StatusOr<WriteJob> StageCopies(const std::vector<Buffer>& runs, LeaderEpoch epoch_max,
                                       TimestampMs now, Offset known_before = Offset(0),
                                       bool as_fed = false,
                                       std::optional<SegmentDates> dates = std::nullopt);
  // Call it after job.Run(). OK: end() has moved, and the decisions are final. kStorageFull:
  // nothing was written, and later writes can succeed. Any other error latches (health()).
  // `expects_readers`: keeps the batches in the tail cache, which all logs of the process share.
  absl::Status FinishWrite(WriteJob job, bool expects_readers = true);

  // ---- durability ----
  bool needs_sync() const { return synced_end() < end(); }
  SyncTarget TakeSync();  // each must be synced, and in this order
  void FinishSync(const SyncTarget& target, const absl::Status& status);  // an error latches

  // ---- read ----
  // Reads whole batches, beginning with the one that contains `from`: at least one, then as many as
  // fit into `max_bytes`, all below `limit` (high watermark or last stable offset).
  // kOffsetOutOfRange (metadata: log_start, log_end) if `from` is outside [log_start, limit]. At
  // exactly `limit`, the job is empty. `lists_aborted`: fills in ReadResult::aborted.
  absl::StatusOr<ReadJob> PlanRead(Offset from, size_t max_bytes, Offset limit,
                                   bool lists_aborted = false);
  // Finds the first record with a timestamp of at least `timestamp` in [from, limit). Markers don't
  // count. nullopt: there is none. The returned job is blocking: it reads and decompresses one
  // batch.
  absl::AnyInvocable<absl::StatusOr<std::optional<OffsetAndTimestamp>>()> PlanTimestampLookup(
      TimestampMs timestamp, Offset limit, Offset from = Offset(0));
  // The largest epoch <= `epoch`, and its end offset (Kafka's OffsetForLeaderEpoch).
  EpochStart EndOfEpoch(LeaderEpoch epoch) const;
  const std::vector<EpochStart>& epochs() const;
  LeaderEpoch EpochAt(Offset offset) const;  // kNoLeaderEpoch: the record was deleted
  // Whether the log has the records before `mark`, or has deleted them.
  bool Has(const LogMark& mark) const;

  // ---- maintenance ----
  bool maintenance_in_flight() const;
  // Whether data is deleted by age; initially true. While it's false, because the clock isn't
  // confirmed, retention.ms removes no segments, the expiry removes no producers, and
  // delete.retention.ms removes no tombstones, whatever `now` is. A job that was taken before might
  // still do it. Everything else continues: retention.bytes, DeleteRecordsBefore(), compaction of
  // replaced values, rolling. The age of data that arrives in the meantime counts from the first
  // `now` after it's true again.
  void SetAging(bool may_age);
  // The wall clock was set to `now`, forward by `step_ms` or back. Data that was stamped before
  // keeps its age, and its stamps are never in the future.
  void OnClockStep(TimestampMs now, int64_t step_ms);
  // After a crash, Open reads the log from this offset.
  Offset recovery_point() const;
  // The next job that is due, if any (none while one is in flight): apply retention, roll by age,
  // finish full segments (sync, write indexes and producer snapshot), move the recovery point,
  // delete files of removed segments. Retention stops at the last stable offset. Without
  // `apply_retention`, only segments below log_start() are removed: the leader sets a follower's
  // log start.
  std::optional<MaintenanceJob> TakeMaintenance(TimestampMs now, Offset high_watermark,
                                                bool apply_retention = true);
  // Whether a segment has no readable record. The next jobs of TakeMaintenance() remove it.
  bool has_deleted_segments() const;
  // The log start offset that retention would set. nullopt: the current one.
  std::optional<Offset> RetentionStart(TimestampMs now, Offset high_watermark,
                                       const LogConfig* instead = nullptr);
  absl::Status FinishMaintenance(MaintenanceJob job);
  // Raises log_start (delete-records). This is durable when the returned job has run. A leader must
  // stop at its last stable offset. A follower that lags can pass its own.
  // kOffsetOutOfRange above `high_watermark`; kOverloaded while another maintenance job is in
  // flight: retry after it has finished.
  absl::Status CheckDeletable(Offset offset, Offset high_watermark) const;
  absl::StatusOr<MaintenanceJob> DeleteRecordsBefore(Offset offset, Offset high_watermark);
  // Truncates the log to `end`. Also removes a batch that contains `end`. No write can be in
  // flight, and no read of the removed part. The log is loaded again, and all scanned records count
  // as appended `now`. If damage hides the place, the job changes nothing and fails with
  // kCorruptLog: repair TakeSuspect() first.
  // `is_loss`: the records might be acknowledged, so is_cut() holds from then on.
  absl::StatusOr<MaintenanceJob> TruncateTo(Offset end, TimestampMs now, Cause cause,
                                            bool is_loss = false);
  // Copies the records from `from` on into a log of their own (storage/aside.h). Nothing else can
  // be in flight. A failure changes nothing in this log.
  MaintenanceJob KeepAside(Offset from);
  // Deletes everything and starts over at `start`, which can be inside the next batch to copy.
  // Nothing else can be in flight.
  absl::StatusOr<MaintenanceJob> ResetTo(Offset start, TimestampMs now, Cause cause);
  // Before the job of Close() or Delete() runs, all other jobs must have finished, including reads
  // and lookups: a job finds its files by path, and another log might use the same path afterwards.
  //
  // Syncs everything and writes the clean-shutdown marker, unless producer state is missing that
  // another replica might have (`may_learn_producers`). The log then rejects appends.
  MaintenanceJob Close(bool may_learn_producers = false);
  // Removes the directory of a replica that this broker no longer has. No other method can be
  // called afterwards.
  MaintenanceJob Delete();

  void CheckInvariants() const;

 private:
  explicit PartitionLog(std::unique_ptr<LogImpl> impl);

  const std::unique_ptr<LogImpl> impl_;
  LogDamage damage_{impl_.get()};
  LogProducers producers_{impl_.get()};
  LogCompactor compactor_{impl_.get()};
};

// Blocking. The partition whose log is in the directory. nullopt: there is no log. kCorruptLog: the
// partition can't be determined.
absl::StatusOr<std::optional<TopicPartitionId>> ReadLogDirectoryIdentity(
    FileSystem& fs, const std::string& directory);

}  // namespace catamaran::storage
