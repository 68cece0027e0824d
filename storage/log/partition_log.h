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
#include "storage/log/log_config.h"
#include "storage/log/log_jobs.h"
#include "storage/log/log_part.h"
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
inline constexpr size_t kProducersPerPage = 4'000;   // at most 876 KB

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

// The limits of compaction, as the replica knows them.
struct CompactionBounds {
  Offset high_watermark{0};
  Offset last_stable{0};
  // Tombstones from here on are kept, because another replica is copying this log and doesn't have
  // them yet.
  Offset copied{0};
};

// A part of the idempotent producers' state, in the format of a checkpoint.
struct ProducerPage {
  std::string producers;
  ProducerId next = kNoProducerId;  // more producers follow after this one; kNoProducerId: none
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

  // ---- bounds ----
  Offset log_start() const;   // first offset that can be read
  Offset synced_end() const;  // everything below it is durable
  Offset end() const;         // log end offset: the next record gets it
  // The high watermark of the last checkpoint, or the one passed to TakeMaintenance or
  // SetHighWatermark since: a lower bound of the real one. Close() stores it.
  Offset known_high_watermark() const;
  void SetHighWatermark(Offset high_watermark);
  LeaderEpoch last_epoch() const;
  LogStats stats() const;
  // Of the segment with that record. nullopt: there is none, or no confirmed clock has dated it.
  std::optional<SegmentDates> DatesAt(Offset offset) const;
  LogPart PartFrom(Offset from, int64_t dated_bytes) const;  // dates at least about so many
  // OK, or the latched I/O error (kStorageFailed) or damage (kCorruptLog). The log then rejects
  // appends until it is opened again.
  const absl::Status& health() const;

  // ---- transactions ----
  // The last stable offset, in [log_start(), `high_watermark`]. The high watermark must not be
  // below known_high_watermark(). Transactions whose marker is below that one cost no memory.
  StableEnd LastStable(Offset high_watermark) const;
  bool has_open_transactions() const;
  bool HasOpenTransaction(ProducerId id) const;
  std::vector<OpenTransaction> OpenTransactions() const;       // by first offset
  std::vector<ProducerDescription> DescribeProducers() const;  // by id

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
  // After a read from `from` has failed: finds where reads succeed again. nullopt: there already.
  // The returned job is blocking.
  absl::AnyInvocable<std::optional<DamagedRange>()> PlanDamageSurvey(Offset from) const;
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
  // Makes the next maintenance job move the recovery point to the end. Needed for a damaged batch
  // that can't be repaired: after a crash, Open would reject the log there, or take the batch for a
  // torn tail and truncate everything after it.
  void MoveRecoveryPoint();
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
  // The next step of compaction, if one is due (cleanup.policy=compact) and no maintenance is in
  // flight. Pass it to FinishMaintenance, too. A full disk ends the run, and a new one starts
  // later.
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

  // ---- scrub ----
  // The readable offsets of the first finished segment that ends above `from` and not above
  // `limit`.
  std::optional<std::pair<Offset, Offset>> NextFinished(Offset from, Offset limit) const;
  // Verifies batches, beginning with the one that contains `from`, within its segment and below
  // `to`, until `bytes_max` are read. nullopt: there is nothing to verify (anymore), or the log is
  // busy. Unless it `skips`, damage on the way to `from` is the result.
  std::optional<MaintenanceJob> TakeScrub(Offset from, Offset to, size_t bytes_max, uint32_t digest,
                                          bool skips = false);
  // Repairs the damage at `place` with another replica's batches, the first of which begins there.
  // The logs must be identical byte for byte, so compacted ones need `must_be_proven`: it takes
  // only batches that match their seal or stored bytes, or that neither log has
  // changed. nullopt as above. The job fails with kCorruptLog if the first doesn't fit.
  std::optional<MaintenanceJob> RepairFrom(const ScrubResult& place, std::vector<Buffer> batches,
                                           bool must_be_proven = false);

  // Reports a damaged batch that can't be repaired: latches kCorruptLog.
  void ReportCorruption(const absl::Status& status);
  // Clears that error, as a restart would, for example if no other replica has a complete log. An
  // I/O error stays latched. False: there was nothing to clear.
  bool ServeDamaged();

  // ---- damage that loading has found ----
  // Whether the log shows a sign that it has lost its end, now or at an earlier start. A power
  // failure leaves the same signs, so only other replicas can tell whether that matters.
  bool is_cut() const;
  // The log is known to have all committed records. Maintenance removes the sign from the disk.
  // `with_torn_end`: no acknowledged record can be missing either. So it also removes the torn end
  // that was cut since the log was opened, unless that has intact batches.
  void ForgetCut(bool with_torn_end = false);
  // What was committed according to a checkpoint whose records are gone.
  LogMark once_committed() const;
  // Offsets among which some are damaged. A scrub finds and repairs them.
  std::optional<DamagedRange> TakeSuspect();
  // While there are any, the log takes no appends and does no maintenance.
  const std::vector<LogHole>& holes() const;
  // Writes another replica's batches to the beginning of a hole, which shrinks. Once it's empty,
  // the log must be reloaded. kCorruptLog, here or from the job: they don't fit. Nothing can be in
  // flight. `must_be_proven`: only as far as the hole's remains show that it had these batches.
  absl::StatusOr<MaintenanceJob> FillHole(size_t hole, std::vector<Buffer> batches,
                                          bool must_be_proven = false);
  // Loads the log again, without the records below `start`, and those from the hole at `end` on.
  // No job or read can be in flight.
  MaintenanceJob Reload(Offset start, TimestampMs now, std::optional<Offset> end = std::nullopt);
  // No replica has the holes' batches: they become ordinary damage.
  void AcceptHoles();
  // A transaction that was open at such a hole has no known outcome. So reads of committed records
  // fail from its first offset up to the hole. Returns that range, if it has `offset`.
  std::optional<DamagedRange> UndecidedAt(Offset offset) const;

  // Whether the log has state of this producer, which expires after producer_expiry_ms. A write
  // counts when it's finished.
  bool KnowsProducer(ProducerId id) const;
  // True if producer state might be missing: the log start was raised, by retention or by the
  // leader, above batches whose producers aren't in this log's state. Before this log counts as a
  // replica, it can get the state from another one (ProducersPast there, LearnProducers here, page
  // by page). Until KeepProducers() has made that durable, or TrustProducers() says that no other
  // replica knows more, a checkpoint would hide the lack.
  bool lacks_producers() const;
  // The state of the producers after `after`, sorted by id, as a log that ends at `end` would have
  // it.
  ProducerPage ProducersPast(ProducerId after, Offset end) const;
  // kCorruptLog, kLimitExceeded: nothing was changed.
  absl::Status LearnProducers(std::string_view producers);
  // Makes the learned state durable. Nothing else can be in flight.
  MaintenanceJob KeepProducers();
  void TrustProducers();
  // The idempotent producers' state. Equal bytes mean equal behavior (for tests and for comparing
  // replicas).
  std::string EncodeProducerState() const;

  void CheckInvariants() const;

 private:
  struct Impl;
  explicit PartitionLog(std::unique_ptr<Impl> impl);
  std::unique_ptr<Impl> impl_;
};

// Blocking. The partition whose log is in the directory. nullopt: there is no log. kCorruptLog: the
// partition can't be determined.
absl::StatusOr<std::optional<TopicPartitionId>> ReadLogDirectoryIdentity(
    FileSystem& fs, const std::string& directory);

}  // namespace catamaran::storage
