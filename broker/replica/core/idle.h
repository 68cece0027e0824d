// The role of a replica that neither leads nor follows: the partition has no leader, or the log
// isn't ready. If the metadata makes it the leader, it keeps requests until its log is open, and
// resigns if the log can't be opened.
#pragma once

#include <utility>
#include <vector>

#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/produces.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Idle {
 public:
  struct Requests {
    ProduceQueue produces;
    std::vector<ReadCommand> reads;
    std::vector<OffsetCommand> offsets;
    std::vector<DeleteRecordsCommand> deletions;
  };

  explicit Idle(ReplicaState& replica) : replica_(replica), in_sync_(replica.self) {}

  // Takes the request, or leaves it to the caller and returns why.
  template <class Command>
  absl::Status Keep(Command& command) {
    const auto& [produces, reads, offsets, deletions] = waiting_;
    if (produces.commands.size() + reads.size() + offsets.size() + deletions.size() >=
        kWaitingForOpenMax) {
      return replica_.Overloaded("requests while its log is being opened", kWaitingForOpenMax);
    }
    return Add(command);
  }
  Requests TakeWaiting() { return std::exchange(waiting_, {}); }
  std::vector<ReadCommand>& waiting_reads() { return waiting_.reads; }
  void OnTick() { waiting_.produces.Expire(replica_); }

  // Asks the controller for another leader.
  void Resign() {
    in_sync_.Commit(replica_.partition, Offset(0), replica_.now.mono);
    if (auto proposal = in_sync_.Resign()) replica_.Out().proposal = std::move(proposal);
  }
  void OnProposalRefused(const InSyncProposal& proposal) { in_sync_.OnRefused(proposal); }
  void OnProposalUnknown() { in_sync_.OnUnknown(); }
  const InSync& in_sync() const { return in_sync_; }

  void CheckInvariants() const {
    const auto& [produces, reads, offsets, deletions] = waiting_;
    produces.CheckInvariants(replica_);
    const bool none =
        produces.commands.empty() && reads.empty() && offsets.empty() && deletions.empty();
    CATAMARAN_CHECK(none || replica_.phase == ReplicaPhase::kOpening, replica_.name());
  }

 private:
  auto& ListOf(const ReadCommand&) { return waiting_.reads; }
  auto& ListOf(const OffsetCommand&) { return waiting_.offsets; }
  auto& ListOf(const DeleteRecordsCommand&) { return waiting_.deletions; }
  absl::Status Add(ProduceCommand& command) {
    absl::Status room = waiting_.produces.CheckRoom(replica_, command);
    if (room.ok()) waiting_.produces.Push(replica_, std::move(command));
    return room;
  }
  template <class Command>
  absl::Status Add(Command& command) {
    ListOf(command).push_back(std::move(command));
    return absl::OkStatus();
  }

  ReplicaState& replica_;
  Requests waiting_;  // Invariant: empty unless the log is being opened
  InSync in_sync_;    // only to resign
};

}  // namespace catamaran::broker
