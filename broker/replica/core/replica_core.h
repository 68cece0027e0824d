// The state machine of one replica of a partition. Events are method calls, and TakeOutput()
// returns the effects. The driver (broker/replica/driver/replica_shard.h) runs them and reports
// their completion as events. It has no threads, clock or files. Owned by one shard.
//
// The partition's metadata makes the replica a leader, a follower or neither (SetPartition):
//
//   leader    Produce ... queue while a write is in flight; then all of them are staged together
//             Output.write   ->  OnWriteDone   the log end moves; the batches go to the followers
//             Output.sync    ->  OnSyncDone    the synced end moves
//             high watermark =   the lowest log end in the maximal in-sync set (in_sync.h),
//                                synced (durability=sync) or written (async)
//             moving it answers producers and parked reads
//   follower  asks its leader where their logs diverge, truncates its log there, then copies;
//             if its log lacks the state of earlier producers, it fetches that state first
//
// A produce that isn't staged yet is rejected without effect. Once it is staged, a missed deadline
// or a lost leadership is OUTCOME_UNKNOWN. Answers can come in any order: a caller that needs an
// order must restore it.
#pragma once

#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/replica/core/commands.h"
#include "broker/replica/core/copying.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/pending_acks.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/replica_output.h"
#include "broker/replica/core/replica_phase.h"
#include "broker/replica/core/scrubbing.h"
#include "metadata/image/image.h"
#include "storage/log/partition_log.h"

namespace catamaran::broker {

class ReplicaCore {
 public:
  using Output = ReplicaOutput;

  // `first_session`: the first session number. It must be higher than all that earlier cores of
  // this partition have used since the broker started.
  ReplicaCore(BrokerId self, storage::LogIdentity identity, ReplicaConfig config,
              uint64_t first_session);
  ReplicaCore(const ReplicaCore&) = delete;
  ReplicaCore& operator=(const ReplicaCore&) = delete;

  // ---- requests ----
  void Produce(ProduceCommand command, const Times& now);
  void Read(ReadCommand command, const Times& now);
  // Answers parked reads of this token with no bytes.
  void CancelReads(uint64_t token);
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
  void OnRepairRequest(BrokerId from, bool is_follower, const RepairRequest& request);
  void OnRepairAnswer(RepairAnswer answer, const Times& now);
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
  void OnMaintenanceDone(storage::MaintenanceJob job, const Times& now);
  void OnCopyRead(Output::CopyRead read, absl::StatusOr<storage::ReadResult> result,
                  const Times& now);
  void OnReadTaskDone(Output::ReadTask task, const Times& now);
  // `status` is OK, the controller's rejection, or an unknown outcome.
  void OnProposalAnswered(const InSyncProposal& proposal, const absl::Status& status,
                          const Times& now);

  // ---- time, settings, lifecycle ----
  void Open();  // if not open yet
  // Ends waits whose deadline has passed.
  void Tick(const Times& now);
  // Takes the next maintenance job that is due, if none is in flight.
  void Maintain(const Times& now);
  // Verifies about kScrubStepBytes more of the sealed segments and repairs damage. Returns false
  // when all are verified; the next call starts over.
  bool Scrub(const Times& now);
  void SetConfig(const ReplicaConfig& config, const Times& now);
  // Applies the current metadata, whose epochs never decrease. While this replica isn't the leader,
  // it refers requests to `leader_address`.
  void SetPartition(const metadata::PartitionState& state, std::string leader_address,
                    const Times& now);
  // Call after an external change that might let a follower join the in-sync set.
  void ReconsiderInSync(const Times& now) { MaybePropose(now); }
  // Refuses new requests with `reason`, ends what is in flight, then leaves the log closed cleanly
  // or, with `remove`, deletes its directory. Output.closed says when.
  void Close(bool remove, const absl::Status& reason);

  Output TakeOutput() { return has_output() ? std::move(*std::exchange(output_, {})) : Output(); }
  bool has_output() const { return output_ != nullptr; }

  bool leading() const { return state_.leader == self_; }
  bool following() const { return state_.leader != kNoBroker && !leading() && is_replica_; }
  const InSync& in_sync() const { return in_sync_; }
  // This replica's log end, if the partition has no leader, this replica might have the longest
  // log, and the metadata doesn't show that log end yet.
  std::optional<metadata::LogEnd> LogEndToTell(int64_t broker_epoch) const;
  // The partition's epoch, if its move waits for a replica that stays to be verified, and this one
  // is.
  std::optional<int32_t> VerifiedAt() const;
  // What clients can't read, since no other replica serves it either. Only a leader has any.
  std::optional<Unreadable> unreadable() const;
  // The log is damaged, and the leader confirmed that the partition doesn't depend on it. The
  // driver must delete the log, so that it is copied again.
  bool needs_rebuild() const;
  // Another broker leads, and this replica isn't in sync, eligible or last known eligible.
  bool is_dispensable() const;
  // A follower that copies what its leader stores.
  bool copying() const { return follow_.phase == FollowPhase::kCopying; }
  // All replicas are in sync and connected, and no job is running. Until the next event, Maintain()
  // has only work that depends on the age of records.
  bool is_idle() const;
  uint64_t follow_session() const { return follow_.session; }

  // A lower bound of the time at which Tick must run; kNever when nothing waits.
  MonotonicTime next_deadline() const { return next_deadline_; }
  ReplicaPhase phase() const { return phase_; }
  const storage::LogIdentity& identity() const { return identity_; }
  const ReplicaConfig& config() const { return config_; }
  PartitionView view() const;
  const storage::PartitionLog* log() const { return log_.get(); }  // null unless open
  size_t queued_bytes() const { return queued_bytes_; }
  size_t parked_reads() const { return parked_.size(); }
  int64_t produced_records() const { return produced_records_; }
  bool removed() const { return remove_; }  // closed, or closing, to delete the directory
  // In kClosed: false if every record that was ever exposed is durable, so that the next start can
  // keep the leader epoch (P11 in docs/invariants.md). A log that failed, or that couldn't be
  // opened or closed, might come back shorter.
  bool closed_uncleanly() const { return might_lose_tail_ && !remove_; }

  void CheckInvariants() const;

 private:
  using Waiter = PendingAck;

  absl::Status CheckEpoch(std::optional<LeaderEpoch> expected) const;
  absl::Status AboutToLead() const;
  absl::Status NotLeading() const;
  absl::Status Overloaded(std::string_view what, size_t limit) const;
  // True if the request was rejected, or queued until the log is open.
  template <class Command>
  bool DeferOrRefuse(Command* command);
  void Keep(ProduceCommand command);
  void Keep(ReadCommand command);
  void Keep(OffsetCommand command);
  void Keep(DeleteRecordsCommand command);
  void Refuse(ProduceCommand* command, const absl::Status& status);
  void Refuse(ReadCommand* command, const absl::Status& status);
  void Refuse(OffsetCommand* command, const absl::Status& status);
  void Refuse(DeleteRecordsCommand* command, const absl::Status& status);

  absl::Status AdmitProduce(const ProduceCommand& command, const Times& now) const;
  // The log's health. If the log failed and another replica can lead, reports a coming failover.
  absl::Status CheckHealth() const;
  void MaybeStage(const Times& now);
  // OK, or kProducerFenced if the batch's producer has continued under another id on this
  // partition. `staged` has the producer ids of the earlier batches that are staged with this one.
  // Adds this batch's id to it.
  absl::Status CheckSuccessors(const ProduceCommand& command,
                               absl::flat_hash_set<ProducerId>* staged) const;
  void Settle(Waiter waiter);  // after the write: answers, or queues in a PendingAcks
  void ReleaseSynced(const Times& now);
  void AnswerProduce(Waiter* waiter);
  void FailProduce(Waiter* waiter, const absl::Status& status);
  void FailWaiting(const absl::Status& status);
  void FailWhatNoSyncFollows();
  void Expire(Waiter* waiter, const Times& now);
  void ExpireQueue(std::vector<ProduceCommand>* queue, const Times& now);
  // ---- roles ----
  void BeginRole(const Times& now);
  void EndRole(const absl::Status& reason);
  bool is_replicated() const { return state_.replicas.size() > 1; }

  // ---- as a leader (replica_copies.cc) ----
  Copying* FindCopying(BrokerId to, uint64_t session);
  void EndCopying(BrokerId to);
  void EndOldCopying();
  bool IsThrottled(BrokerId follower) const;
  void CopyMore(const Times& now);
  bool CopyOnce(Copying* copying, const Times& now);
  void SendCopies(Copying* copying, storage::ReadResult result, int64_t reserved, const Times& now);
  void MaybeTell(Copying* copying, const Times& now);
  MonotonicTime WhenToTell(const Copying& copying) const;
  CopiedBatches MakeCopies(Copying* copying, const Times& now);
  void MaybePropose(const Times& now);
  void Propose(std::optional<InSyncProposal> proposal);
  void MaybeMoveLogStart();
  void MaybeCompact(const Times& now);
  void OnDeletionsForgotten(Offset before);
  Agreement AgreeWith(BrokerId follower, const LogOutline& log);
  bool HasForgotten(BrokerId follower, const LogOutline& log) const;

  // ---- as a follower (replica_follow.cc) ----
  void MaybeFollow(const Times& now);
  void FollowAgain(Duration after, const Times& now);
  void MaybeTruncate(const Times& now);
  bool MustKeepAside() const;
  void OnTruncated(const absl::Status& status, const Times& now);
  void MaybeKeepProducers();
  void BeginCopying();
  void MaybeStageCopies(const Times& now);
  void OnCopiesWritten(const absl::Status& status, const Times& now);
  void SendPosition();
  // Send on the connection for followers' messages or on that for leaders' messages, regardless of
  // the recipient's and this replica's current role.
  void SendToLeader(BrokerId leader, decltype(PeerMessage::body) body);
  void SendToFollower(BrokerId follower, decltype(PeerMessage::body) body);

  // ---- scrub (replica_scrub.cc) ----
  void AddReadTask(absl::AnyInvocable<void()> read, absl::AnyInvocable<void(const Times&)> then);
  void BeginScrub(Offset from, Offset to, bool urgent);
  void ScrubOn(const Times& now);
  void MaybeVerifyForMove(const Times& now);
  void Survey(Offset at);
  absl::Status FinishScrubJob(storage::MaintenanceJob job);
  void FinishScrub();
  void EndScrub();
  bool DiffersFromOthers() const;
  bool CanRepair(Offset damaged) const;
  absl::Status DamageAt(Offset offset) const;
  void NoteDamage();
  void GiveUpIfOthersHaveIt(const absl::Status& damage);
  absl::Status WhyRefused() const;
  absl::Status RetryLater(std::string_view what) const;
  bool IsDamaged() const;
  bool IsUnreadable() const;
  bool MayOpenAgain() const;
  void MaybeAskForRebuild();
  // Handles a failed read from `at`: starts a repair if the cause is damage, and returns the status
  // for the reader. Unless `anywhere` is set, the damage is in the segment of `at`.
  absl::Status RepairAfterRead(Offset at, const absl::Status& status, const Times& now,
                               bool anywhere = false);
  void AskForBatches(const Times& now);
  std::vector<BrokerId> HoldersOf(Offset offset) const;  // followers that have it
  bool IsSomebodyAway() const;

  void BoundUnsynced(const Times& now);
  void MaybeSync();
  bool WantsSync() const;
  void AdvanceHighWatermark(const Times& now);
  bool MayServeReaders() const;
  void RejectWaitingReads();
  bool IsStartKnown() const;
  void ServeRead(ReadCommand command, const Times& now);
  absl::Status WhyNotReadable(Offset offset, const absl::Status& why) const;
  absl::Status CheckLastRead(Offset offset, LeaderEpoch epoch) const;
  void FinishRead(Output::Read read, absl::StatusOr<storage::ReadResult> result, const Times& now);
  void AnswerRead(ReadCommand* command, const absl::Status& status, storage::ReadResult data);
  void WakeReads(const Times& now);
  void ServeOffset(OffsetCommand command);
  void AnswerDeletions();
  void ExpireDeletions(const Times& now);
  void GiveUpDeletions();
  bool HandleClockStep(const Times& now);
  void TakeMaintenanceJob(storage::MaintenanceJob job);
  void StartServing(const Times& now);
  void FailOpening(const absl::Status& status);
  void RefuseWaiting(const absl::Status& status);
  void MaybeFinishClosing();
  void WakeBy(MonotonicTime deadline);
  Offset ReadLimit(bool read_committed) const;
  void Become(ReplicaPhase phase);
  void Answer(absl::AnyInvocable<void()> call);
  Output& Out();

  const BrokerId self_;
  const storage::LogIdentity identity_;
  ReplicaConfig config_;
  metadata::PartitionState state_;  // the latest metadata; epochs only rise
  std::string leader_address_;
  bool is_replica_ = false;
  LeaderEpoch epoch_{0};     // Invariant: state_.leader_epoch
  bool role_begun_ = false;  // in this epoch, with an open log
  ReplicaPhase phase_ = ReplicaPhase::kUnopened;
  absl::Status refusal_;  // Invariant: not OK in kFailed, kClosing, kClosed
  bool remove_ = false;
  bool might_lose_tail_ = false;  // from the opening on, until a clean close
  int failed_openings_ = 0;       // consecutive, caused by disk errors

  std::unique_ptr<storage::PartitionLog> log_;  // Invariant: set in kServing and kClosing
  Offset high_watermark_{0};                    // Invariant: only rises; <= log end; >= log start

  std::vector<ProduceCommand> queue_;  // Invariant: only non-empty while a write is in flight
  size_t queued_bytes_ = 0;            // Invariant: sum of queue_'s batches
  int64_t produced_records_ = 0;       // that this core has appended as the leader
  std::vector<Waiter> writing_;        // Invariant: only non-empty while a write is in flight
  PendingAcks awaiting_sync_;          // the leader's own
  PendingAcks awaiting_sync_by_all_;   // of the maximal in-sync set, on an async topic
  PendingAcks awaiting_high_watermark_;
  bool write_in_flight_ = false;
  int syncs_in_flight_ = 0;   // Invariant: <= kSyncsInFlightMax
  Offset sync_requested_{0};  // end of the newest sync target issued
  Offset flush_before_{0};    // what the bounds of an async topic want to be synced
  MonotonicTime flush_at_ = kNever;
  size_t reads_in_flight_ = 0;  // from disk, look-ups too. Invariant: 0 from the closing job on
  bool maintenance_in_flight_ = false;
  bool closing_job_in_flight_ = false;
  std::vector<ReadCommand> parked_;
  // Delete-records requests that wait for the log start to reach them.
  std::vector<DeleteRecordsCommand> deletions_;
  // The target log start offset. In-sync followers move to it before this replica does, so that no
  // later leader serves deleted records (P15). Invariant: only rises within an epoch once followers
  // might have received it.
  Offset wanted_log_start_{0};
  bool made_room_ = false;        // by the last Maintain()
  bool deletion_failed_ = false;  // the next Maintain() tries again
  bool turned_away_ = false;      // a scrub job blocked Maintain()
  Offset deleting_to_{0};         // the log start that the running maintenance job sets; 0: none
  Offset inherited_start_{0};     // `deleting_to_` when this replica became the leader

  InSync in_sync_;
  std::vector<Copying> followers_;  // one per follower at most
  // Followers that copied their whole log in this epoch, each with the offset from which compaction
  // has removed no tombstone since that follower started over.
  std::map<BrokerId, Offset> began_anew_;
  MonotonicTime compact_again_;
  Following follow_;
  uint64_t last_session_;
  bool writing_copies_ = false;  // the write in flight has batches from a leader
  Offset leadership_start_{0};   // as a leader: the log end offset when it became the leader
  Times looked_at_clock_;
  bool truncating_ = false;     // the maintenance job in flight truncates: don't touch the log
  bool keeping_aside_ = false;  // the maintenance job in flight copies what is truncated next
  std::optional<Offset> kept_aside_from_;  // until the log is truncated

  std::unique_ptr<Scrubbing> scrub_;  // null: nothing is being verified
  bool scrub_job_in_flight_ = false;  // the maintenance job in flight is a scrub
  Offset scrubbed_to_{0};             // in this round
  LostPlace lost_;                    // the latest damage that couldn't be repaired
  Offset damaged_before_{0};          // unrepaired damage is somewhere below it; 0: none known
  bool met_damage_ = false;           // in this round
  std::optional<storage::DamagedRange> unreadable_;  // the first that is known
  bool surveying_ = false;
  bool verified_for_move_ = false;  // since the partition's present move began
  MonotonicTime verify_again_;

  // The first and the last RebuildRequest sent to this epoch's leader. 0: none was sent.
  uint64_t rebuild_first_asked_ = 0;
  uint64_t rebuild_asked_ = 0;
  bool rebuild_granted_ = false;
  bool nobody_takes_over_ = false;  // no other replica can replace this leader: retry opening

  // Requests that came before the log was open. Invariant: empty in kServing.
  struct Waiting {
    std::vector<ProduceCommand> produces;
    std::vector<ReadCommand> reads;
    std::vector<OffsetCommand> offsets;
    std::vector<DeleteRecordsCommand> deletions;
    size_t size() const {
      return produces.size() + reads.size() + offsets.size() + deletions.size();
    }
  };
  std::unique_ptr<Waiting> waiting_;

  MonotonicTime next_deadline_ = kNever;
  std::unique_ptr<Output> output_;  // null between events, since most replicas are idle
};

}  // namespace catamaran::broker
