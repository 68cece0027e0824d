// A leader's produces, from their admission to their answer:
//
//   queued    while a write is in flight, or they gather; then all of them are staged together
//   writing   until the write is done. From here on, a failure is an unknown outcome
//   awaiting  the leader's own sync, the sync of all in-sync replicas, or the high watermark
#pragma once

#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/pending_acks.h"
#include "broker/replica/core/producer_charges.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

// Produces that aren't staged yet, so they can be rejected without effect.
struct ProduceQueue {
  absl::Status CheckRoom(const ReplicaState& replica, const ProduceCommand& command) const;
  void Push(ReplicaState& replica, ProduceCommand&& command);
  void Expire(ReplicaState& replica);
  void RefuseAll(ReplicaState& replica, const absl::Status& status);
  void CheckInvariants(const ReplicaState& replica) const;

  std::vector<ProduceCommand> commands;
  size_t bytes = 0;  // Invariant: sum of their batches; within the bounds of replica_limits.h
};

class Produces {
 public:
  Produces(ReplicaState& replica, InSync& in_sync)
      : replica_(replica), log_(*replica.log), in_sync_(in_sync) {}

  void Add(ProduceCommand&& command);
  // The write might be an earlier role's. Then no produce waits for it.
  void OnWriteDone(const absl::Status& status);
  void OnTick();
  // Answers the produces that the syncs have passed, or lets them wait for the high watermark.
  void ReleaseSynced();
  // Answers the produces that the high watermark has passed, and stages the next.
  void Advance();

  void RefuseQueued(const absl::Status& status) { queue_.RefuseAll(replica_, status); }
  void FailAwaiting(const absl::Status& status);
  void FailStaged(const absl::Status& status);  // writing or awaiting

  bool has_queued() const { return !queue_.commands.empty(); }
  bool wants_own_sync() const { return wants_followers_synced() || !awaiting_sync_.empty(); }
  bool wants_followers_synced() const {
    return replica_.config.sync || !awaiting_sync_by_all_.empty();
  }
  void CheckInvariants() const;

 private:
  absl::Status Admit(const ProduceCommand& command) const;
  // The log's health. If the log failed and another replica can lead, reports a coming failover.
  absl::Status CheckHealth() const;
  // OK, or kProducerFenced if the batch's producer has continued under another id on this
  // partition. `staged` has the producer ids of the earlier batches that are staged with this one.
  // Adds this batch's id to it.
  absl::Status CheckSuccessors(const ProduceCommand& command,
                               absl::flat_hash_set<ProducerId>* staged) const;
  // Whether the queued batches wait until the log's earlier ones are committed.
  bool Gathers() const;
  bool Waits() const { return log_.producers().lacks_producers() || Gathers(); }
  void Stage();
  // These two are in mirrored_writes.cc.
  absl::Status CheckWriter(const ProduceCommand& command) const;
  void StageMirrored();
  void Settle(PendingAck waiter);
  void Release(PendingAcks& awaiting, Offset bound);
  void Acknowledge(PendingAck& waiter);
  void FailWhatTheLogCannotTake();
  void Expire(PendingAck& waiter);

  ReplicaState& replica_;
  storage::PartitionLog& log_;
  InSync& in_sync_;
  ProducerCharges charges_{replica_};
  ProduceQueue queue_;                // Invariant: empty, unless a write is in flight or it waits
  std::vector<PendingAck> writing_;   // Invariant: empty, unless a write is in flight
  PendingAcks awaiting_sync_;         // the leader's own
  PendingAcks awaiting_sync_by_all_;  // of the maximal in-sync set, on an async topic
  PendingAcks awaiting_high_watermark_;
};

}  // namespace catamaran::broker
