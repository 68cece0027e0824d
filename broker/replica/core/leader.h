// The role of a partition's leader, for one leader epoch. It appends produces, sends the batches to
// its followers, and moves the high watermark: the lowest log end in the maximal in-sync set
// (in_sync.h), synced (durability=sync) or written (async).
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "broker/replica/core/copying.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/producer_search.h"
#include "broker/replica/core/produces.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Scrubber;

class Leader {
 public:
  // `deleting_to`: the log start that a running job of an earlier role sets, or 0.
  Leader(ReplicaState& replica, Scrubber& scrubber, Offset deleting_to);
  Leader(const Leader&) = delete;
  Leader& operator=(const Leader&) = delete;

  // ---- requests ----
  void Produce(ProduceCommand&& command);
  void DeleteRecords(DeleteRecordsCommand command);

  // ---- followers ----
  // These return false if the follower has no session or gets none. The caller tells it so.
  bool OnFollow(BrokerId from, int64_t broker_epoch, const FollowRequest& request,
                std::shared_ptr<ReadBudget> budget);
  bool OnProducersRequest(BrokerId from, const ProducersRequest& request);
  bool OnProducers(BrokerId from, const ProducersAnswer& answer);
  bool OnPosition(BrokerId from, const FollowerPosition& position);
  void OnRebuildRequest(BrokerId from, int64_t broker_epoch, const RebuildRequest& request);
  void OnSessionEnd(BrokerId from, uint64_t session);
  void NoteDamaged(BrokerId follower) { damaged_[follower] = replica_.now.mono; }
  void OnFollowerLost(BrokerId follower) { EndCopying(follower); }

  // ---- completed effects, which an earlier role might have started ----
  void OnWriteDone(const absl::Status& status) { produces_.OnWriteDone(status); }
  // It is unknown what is on disk. The log has latched, and waiting produces get that outcome.
  void OnSyncFailed(const absl::Status& status) { produces_.FailAwaiting(status); }
  // False: the read's session has ended.
  bool OnCopyRead(const ReplicaOutput::CopyRead& read, absl::StatusOr<storage::ReadResult> result);
  // Compaction removed the tombstones below `forgotten`, if that isn't 0.
  void OnMaintenanceDone(JobKind kind, const absl::Status& status, Offset forgotten);
  void OnProposalRefused(const InSyncProposal& proposal) { in_sync_.OnRefused(proposal); }
  void OnProposalUnknown() { in_sync_.OnUnknown(); }

  // ---- metadata, time, maintenance ----
  void OnPartitionChanged();  // in the same leader epoch
  // Call before the topic becomes async: what was acknowledged so far was promised as synced.
  void OnAsyncNow() { in_sync_.PromiseSynced(replica_.high_watermark); }
  void OnTick();
  // Makes the next Advance() check the in-sync set. Not every event does, or a rejected proposal
  // would be repeated without a pause.
  void ReconsiderInSync() { reconsider_ = true; }
  void DeleteBefore(Offset start) { wanted_log_start_ = std::max(wanted_log_start_, start); }
  void SendDigest(Offset from, Offset to, uint32_t digest);

  // ---- the end ----
  void DismissFollowers();  // they ask again
  // Ends the sessions, and all requests but staged produces.
  void StopServing(const absl::Status& reason);
  void FailStaged(const absl::Status& status) { produces_.FailStaged(status); }
  // Answers everything. Call it before the role is destroyed.
  void End(const absl::Status& reason);

  // Does what is due after an event.
  void Advance();
  bool wants_sync() const { return produces_.wants_own_sync(); }
  Offset LogStartDue() const;  // up to where this log can delete now; 0: nothing
  Offset SentToAll() const;    // the high watermark at most

  const InSync& in_sync() const { return in_sync_; }
  Offset wanted_log_start() const { return wanted_log_start_; }
  Offset requested_start() const { return requested_start_; }
  // Records count as deleted if it, or an earlier leader, has started to delete them.
  Offset inherited_log_start() const { return inherited_log_start_; }
  // False while the previous leader's high watermark might have been higher.
  bool knows_end() const { return replica_.high_watermark >= first_offset_; }
  // It has lately asked in vain to copy its log again, or couldn't read a batch.
  bool IsDamaged(BrokerId follower) const;
  bool AreSuccessorsDamaged() const;
  bool is_idle() const;
  void CheckInvariants() const;

 private:
  // In leader.cc.
  void RaiseHighWatermark();
  void ProposeInSync();
  void ReleaseDeletions();
  void StartDeletion(DeleteRecordsCommand command);
  void AnswerDeletions();
  void ExpireDeletions();
  void GiveUpDeletions();

  // In leader_sessions.cc.
  Copying* FindCopying(BrokerId to, uint64_t session);
  void EndCopying(BrokerId to);
  void DismissFollower(const Copying& copying);  // EndCopying(), and tells the follower
  void DismissFollowersIf(absl::FunctionRef<bool(const Copying&)> ends);
  Agreement AgreeWith(BrokerId follower, const LogOutline& log);
  bool KnowsDamage(BrokerId follower);
  bool IsVerifiedFor(BrokerId follower);
  bool HasForgotten(BrokerId follower, const LogOutline& log) const;
  void OnDeletionsForgotten(Offset before);
  void CopyMore();
  bool IsThrottled(BrokerId follower) const;
  bool IsPaused(BrokerId follower) const;
  bool CopyOnce(Copying* copying);
  void SendCopies(Copying* copying, storage::ReadResult result, int64_t reserved);
  CopiedBatches MakeCopies(Copying* copying);
  bool MustSync(const Copying& copying) const;
  bool HasNews(const Copying& copying) const;
  void Tell(Copying* copying);
  MonotonicTime WhenToTell(const Copying& copying) const;

  ReplicaState& replica_;
  storage::PartitionLog& log_;
  Scrubber& scrubber_;
  const Offset first_offset_;  // the log end when the role began
  const Offset inherited_log_start_;

  InSync in_sync_;
  bool reconsider_ = true;
  Produces produces_;
  ProducerSearch producer_search_;
  std::vector<Copying> followers_;  // one per follower at most
  // Followers that copied their whole log in this epoch and their present registration, each with
  // the offset from which compaction has removed no tombstone since that follower started over.
  std::map<BrokerId, Offset> began_anew_;
  std::map<BrokerId, MonotonicTime> rebuilds_;  // since when these followers would delete their log
  std::map<BrokerId, MonotonicTime> damaged_;   // when they last showed damage

  // The target log start offset. In-sync followers move to it before this replica does, so that no
  // later leader serves deleted records (P15 in docs/invariants.md). Invariant: only rises once
  // followers might have received it.
  Offset wanted_log_start_;
  Offset requested_start_{0};  // by delete-records. With a tier, it's committed first
  // The partition epoch from which followers know that the tier has begun. A follower without that
  // knowledge would tell its readers that released records are deleted.
  std::optional<int32_t> tiered_at_;
  std::vector<DeleteRecordsCommand> deletions_;  // wait for the log start to reach them
  struct HeldDeletion {
    DeleteRecordsCommand command;
    Offset stable_end;  // the last stable offset that it waits for
    MonotonicTime until;
  };
  std::vector<HeldDeletion> held_deletions_;  // wait for markers
};

}  // namespace catamaran::broker
