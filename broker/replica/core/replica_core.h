// The state machine of one replica of a partition. Events are method calls, and TakeOutput()
// returns the effects. The driver (broker/replica/driver/replica_shard.h) runs them and reports
// their completion as events. It has no threads, clock or files. Owned by one shard.
//
// The partition's metadata makes the replica a leader, a follower or neither (SetPartition). This
// class only passes each event to the role or the part that takes it (replica_parts.h).
//
// A produce that isn't staged yet is rejected without effect. Once it is staged, a missed deadline
// or a lost leadership is OUTCOME_UNKNOWN. Answers can come in any order: a caller that needs an
// order must restore it.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/replica_output.h"
#include "broker/replica/core/replica_phase.h"
#include "broker/replica/core/scrubbing.h"
#include "metadata/image/commands.h"
#include "storage/committed_marks.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

struct ReplicaParts;

class ReplicaCore {
 public:
  using Output = ReplicaOutput;

  // `first_session`: the first session number. It must be higher than all that earlier cores of
  // this partition have used since the broker started.
  ReplicaCore(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
              uint64_t first_session);
  ~ReplicaCore();

  // ---- requests ----
  void Produce(ProduceCommand command, const Times& now);
  void Read(ReadCommand command, const Times& now);
  // Answers parked reads of this token with no bytes.
  void CancelReads(uint64_t token);
  // Answers all parked reads with an error, and fires the watches.
  void RejectParkedReads(const absl::Status& reason);
  void ListOffset(OffsetCommand command);
  void DeleteRecords(DeleteRecordsCommand command, const Times& now);

  // ---- other replicas ----
  // As a leader. `budget` limits the bytes in flight to that broker, over all partitions.
  void OnFollow(BrokerId from, int64_t broker_epoch, const FollowRequest& request,
                std::shared_ptr<ReadBudget> budget, const Times& now);
  void OnProducersRequest(BrokerId from, const ProducersRequest& request);
  void OnPosition(BrokerId from, const FollowerPosition& position, const Times& now);
  void OnRebuildRequest(BrokerId from, int64_t broker_epoch, const RebuildRequest& request,
                        const Times& now);
  // As a follower.
  void OnFollowAnswer(BrokerId from, const FollowAnswer& answer, const Times& now);
  void OnProducers(BrokerId from, const ProducersAnswer& answer, const Times& now);
  void OnCopies(BrokerId from, CopiedBatches copies, const Times& now);
  // There is no room for this session's batches. The follower asks its leader again after a pause.
  void StopCopying(uint64_t session, const Times& now);
  void OnLogDigest(BrokerId from, const LogDigest& digest);
  void OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer);
  // In either role. `is_follower`: the sender follows this replica.
  void OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request,
                      const Times& now);
  void OnBatchAnswer(BrokerId from, BatchAnswer answer, const Times& now);
  // In either role: the peer has ended the session. The follower numbers the sessions, so two
  // brokers that have followed each other might have used the same number.
  void OnSessionEnd(BrokerId from, bool is_follower, uint64_t session, const Times& now);
  // A connection to a leader or from a follower broke; a connection to a leader is up (again).
  void OnPeerLost(BrokerId peer, bool was_leader, const Times& now);
  void OnPeerReady(BrokerId peer, const Times& now);

  // ---- completed effects ----
  // `as_of`: the time with which the log was opened, if not `now`.
  void OnOpened(absl::StatusOr<std::unique_ptr<storage::PartitionLog>> log, const Times& now,
                std::optional<Times> as_of = std::nullopt);
  void OnWriteDone(storage::WriteJob job, const Times& now);
  void OnSyncDone(const storage::SyncTarget& target, const absl::Status& status, const Times& now);
  void OnReadDone(Output::Read read, absl::StatusOr<storage::ReadResult> result, const Times& now);
  void OnLookupDone(Output::Lookup lookup,
                    absl::StatusOr<std::optional<storage::OffsetAndTimestamp>> result,
                    const Times& now);
  void OnColdRead(ColdRead read, absl::StatusOr<storage::ReadResult> result);
  void OnColdLookup(ColdLookup lookup, LookupResult result);
  void OnMaintenanceDone(storage::MaintenanceJob job, const Times& now);
  void OnCopyRead(Output::CopyRead read, absl::StatusOr<storage::ReadResult> result,
                  const Times& now);
  void OnReadTaskDone(Output::ReadTask task, const Times& now);
  // `status` is OK, the controller's rejection, or an unknown outcome.
  void OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status,
                          const Times& now);

  // ---- time, settings, lifecycle ----
  // What this broker knew to be committed before this core was made. Call it before Open().
  void Remember(const storage::CommittedMark& mark);
  void Open();  // if not open yet
  // Ends waits whose deadline has passed.
  void Tick(const Times& now);
  // Takes the next maintenance job that is due, if none is in flight.
  void Maintain(const Times& now);
  // No step of compaction starts before then. It can be kNever.
  void DelayCompaction(MonotonicTime until);
  // Verifies about kScrubStepBytes more of the committed records and repairs damage. Returns false
  // when all are verified; the next call starts over.
  bool Scrub(const Times& now);
  // How far the current round has come. After a restart, it can continue there.
  Offset scrubbed_to() const;
  void ContinueScrubAt(Offset offset);
  // Starts a maintenance job that verifies about kScrubStepBytes of [from, to), apart from the
  // rounds of Scrub(), and repairs nothing. LogDamage::TakeScrub() explains `skips`. False: no
  // job was started, since the log is busy, has failed, or doesn't have these offsets.
  bool Verify(Offset from, Offset to, bool skips, const Times& now);
  // Treats the batch at `at` as a read does that has found it damaged. Does nothing without a role.
  void RepairAt(Offset at, const Times& now);
  void SetConfig(const ReplicaConfig& config, const Times& now);
  // Applies the current metadata, whose epochs never decrease. While this replica isn't the leader,
  // it refers requests to `leader_address`.
  void SetPartition(const metadata::PartitionState& state, std::string leader_address,
                    const Times& now);
  // Call after an external change that might let a follower join the in-sync set.
  void ReconsiderInSync(const Times& now);
  // Refuses new requests with `reason`, ends what is in flight, then leaves the log closed cleanly
  // or, with `remove`, deletes its directory. Output.closed says when.
  void Close(bool remove, const absl::Status& reason);

  Output TakeOutput();
  bool has_output() const;

  bool leading() const;
  bool is_replicated() const;
  const InSync& in_sync() const;  // a follower's is empty
  // What the controller must hear about this log, if anything. A report that the metadata doesn't
  // show after a pause is returned again. `has_waited`: this broker has served for kAbsentAfter.
  std::optional<metadata::ReportLogEndsCommand::Log> TakeReport(int64_t broker_epoch,
                                                                bool has_waited, const Times& now);
  bool might_have_report() const;
  void RepeatReport();  // without a pause, since brokers have changed
  // What this broker knows to be committed and durable, whether the log has it or not.
  storage::CommittedMark committed() const;
  // The log's offsets of such records. Cheap; committed() changes only with them.
  std::pair<Offset, Offset> committed_offsets() const;
  // What clients can't read, since no other replica serves it either. Only a leader has any.
  std::optional<Unreadable> unreadable() const;
  // The log is damaged, and the leader confirmed that the partition doesn't depend on it. The
  // driver must delete the log, so that it is copied again.
  bool needs_rebuild() const;
  // Another broker leads, and this replica isn't in sync, eligible or last known eligible.
  bool might_be_last_copy() const;  // then a rebuild sets the log aside
  bool truncating() const;          // its maintenance job loads the log again
  bool is_rival() const;            // it has other batches than its leader, in the same epochs
  bool is_dispensable() const;
  bool maintaining() const;  // a maintenance job is in flight
  bool repairing() const;    // a repair runs, or waits for other replicas
  // Why the log didn't open, has failed or is being closed. Otherwise OK.
  const absl::Status& failure() const;
  // A follower that copies what its leader stores.
  bool copying() const;
  // All replicas are in sync and connected, and no job is running. Until the next event, Maintain()
  // has only work that depends on the age of records.
  bool is_idle() const;
  bool suspects_damage() const;  // that isn't repaired yet
  uint64_t follow_session() const;

  // A lower bound of the time at which Tick must run; kNever when nothing waits.
  MonotonicTime next_deadline() const;
  ReplicaPhase phase() const;
  const storage::LogIdentity& identity() const;
  const ReplicaConfig& config() const;
  PartitionView view() const;
  const metadata::TierRef& tier() const;
  const storage::PartitionLog* log() const;  // null unless open
  size_t parked_reads() const;
  int64_t produced_records() const;
  bool removed() const;  // closed, or closing, to delete the directory
  // In kClosed: false if every record that was ever exposed is durable, so that the next start can
  // keep the leader epoch (P11 in docs/invariants.md). A log that failed, or that couldn't be
  // opened or closed, might come back shorter.
  bool closed_uncleanly() const;

  void CheckInvariants() const;

 private:
  const std::unique_ptr<ReplicaParts> parts_;
};

}  // namespace catamaran::broker
