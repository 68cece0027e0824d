// What a shard's replicas tell the controller: the ends of their logs, for an election, and their
// proposals for in-sync sets.
#pragma once

#include <deque>
#include <utility>

#include "broker/replica/driver/shard_replica.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

class ReplicaShard;

// A part of `shard`, on its thread. It bounds the commands that are under way: one with reports,
// and kProposalsInFlightMax proposals. The others wait here.
class ControllerReports {
 public:
  explicit ControllerReports(ReplicaShard* shard) : shard_(*shard) {}

  // The replica might have a report. Lost ones are repeated after its next event, at the latest its
  // maintenance.
  void MaybeReport(const ShardReplicaRef& replica);
  void OnBrokersChanged(const metadata::MetadataImage& image);
  // The core gets the answer in a task of its own, unless the shard stops.
  void Propose(const ShardReplicaRef& replica, InSyncProposal proposal);

 private:
  void SendReports();
  void RepeatReports();
  void StartWaitingProposals();
  void Submit(const ShardReplicaRef& replica, const InSyncProposal& proposal,
              const std::vector<InSyncProposal::Member>& members,
              const metadata::MetadataImage& image);

  ReplicaShard& shard_;
  std::deque<ShardReplicaRef> reporting_;  // those with `awaits_report`
  bool sends_reports_ = false;             // a task or command for them is running
  MonotonicTime has_waited_at_ = kNever;   // see ReplicaCore::TakeReport()
  std::deque<std::pair<ShardReplicaRef, InSyncProposal>> waiting_proposals_;
  size_t proposals_in_flight_ = 0;
};

}  // namespace catamaran::broker
