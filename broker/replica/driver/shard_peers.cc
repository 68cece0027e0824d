// ReplicaShard: messages of other brokers' replicas, and changes of the in-sync set.
#include <algorithm>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

// Maximum number of in-sync changes that a shard sends to the controller at the same time. Others
// wait.
constexpr size_t kProposalsInFlightMax = 100;
// While a follower is fenced, as during its start, all its partitions repeat their proposals. They
// also do that as soon as it serves, so the pause can grow with their number.
constexpr size_t kRepeatedProposalsPerMs = 10;

int64_t SizeOf(const CopiedBatches& copies) {
  size_t bytes = 0;
  for (const Buffer& run : copies.runs) bytes += run.size();
  return static_cast<int64_t>(bytes);
}

// The brokers that the controller accepts as in-sync replicas. It would reject a whole set because
// of one other broker, such as one that has just started and is copying but is still fenced.
// `draining`: includes draining brokers.
std::vector<InSyncProposal::Member> WhoMayBeInSync(const InSyncProposal& proposal,
                                                   const metadata::MetadataImage& image,
                                                   bool draining) {
  std::vector<InSyncProposal::Member> members = proposal.members;
  std::erase_if(members, [&](const auto& member) {
    const auto it = image.brokers().find(member.broker);
    return member.broker_epoch != 0 &&
           (it == image.brokers().end() || it->second.fenced || (it->second.draining && !draining));
  });
  return members;
}

// Adds a follower with a full or slow disk to the in-sync set only if there are too few others.
// Otherwise, the controller would remove it again.
void LeaveOutSlowDisks(const ReplicaConfig& config, const metadata::MetadataImage& image,
                       std::vector<InSyncProposal::Member>* members) {
  for (const bool also_slow : {false, config.sync}) {
    const auto hinders = [&](const InSyncProposal::Member& member) {
      const auto it = image.brokers().find(member.broker);
      return it != image.brokers().end() &&
             (it->second.full_disk || (also_slow && it->second.slow_disk));
    };
    const auto others =
        std::ssize(*members) - std::count_if(members->begin(), members->end(), hinders);
    if (others < config.min_insync_replicas) return;
    std::erase_if(*members,
                  [&](const auto& member) { return member.broker_epoch != 0 && hinders(member); });
  }
}

absl::Status FollowerCannotJoin(size_t pause_ms) {
  return MakeError(Reason::kNotEnoughReplicas, "A follower that caught up is fenced, slow or full.",
                   {{"retry_delay_ms", Cat(pause_ms)}});
}

bool Changes(const std::vector<InSyncProposal::Member>& members, const InSync& in_sync) {
  const metadata::BrokerList& now = in_sync.committed().in_sync_replicas;
  return members.size() != now.size() || !in_sync.unresolved().empty() ||
         std::any_of(members.begin(), members.end(),
                     [&now](const auto& member) { return !metadata::Holds(now, member.broker); });
}

}  // namespace

// ---- messages ----

void ReplicaShard::OnPeerMessages(PeerOrigin from, std::vector<PeerMessage> messages) {
  executor_->Post([self = shared_from_this(), from = std::move(from),
                   messages = std::move(messages)]() mutable {
    for (PeerMessage& message : messages) self->Deliver(from, std::move(message));
  });
}

// Hands a message to the replica's core. A type of message without a method here doesn't compile.
struct ReplicaShard::PeerMessageHandler {
  ReplicaShard& shard;
  const ReplicaRef& replica;
  const PeerOrigin& from;
  const Times now;

  ReplicaCore& core() const { return replica->core; }

  bool FitReserve(const CopiedBatches& copies) const {
    for (const Buffer& run : copies.runs) {
      for (std::string_view rest = run.view(); !rest.empty();) {
        const auto header = ParseBatchHeader(rest);
        const std::string_view batch = rest.substr(0, header.ok() ? header->size_bytes() : 0);
        if (batch.empty() || !shard.TakeReserve(core().identity().partition, batch)) return false;
        rest.remove_prefix(batch.size());
      }
    }
    return true;
  }

  void operator()(const FollowRequest& request) const {
    if (!core().leading()) shard.Refresh(replica);
    core().OnFollow(from.broker, from.epoch, request,
                    replica->is_internal ? from.internal_budget : from.budget, now);
  }
  void operator()(const FollowAnswer& answer) const {
    core().OnFollowAnswer(from.broker, answer, now);
  }
  void operator()(const ProducersRequest& request) const {
    core().OnProducersRequest(from.broker, request);
  }
  void operator()(const ProducersAnswer& answer) const {
    core().OnProducers(from.broker, answer, now);
  }
  void operator()(const FollowerPosition& position) const {
    core().OnPosition(from.broker, position, now);
  }
  void operator()(CopiedBatches& copies) const {
    const bool fits =
        copies.runs.empty() || shard.space_->Take(SizeOf(copies)) || FitReserve(copies);
    if (!fits) copies.runs.clear();
    const uint64_t session = copies.session;
    core().OnCopies(from.broker, std::move(copies), now);
    if (!fits) core().StopCopying(session, now);
  }
  void operator()(const SessionEnd& end) const {
    core().OnSessionEnd(from.broker, from.is_follower, end.session, now);
  }
  void operator()(const RepairRequest& request) const {
    core().OnRepairRequest(from.broker, from.is_follower, request);
  }
  void operator()(RepairAnswer& answer) const { core().OnRepairAnswer(std::move(answer), now); }
  void operator()(const BatchRequest& request) const {
    core().OnBatchRequest(from.broker, from.is_follower, request, now);
  }
  void operator()(BatchAnswer& answer) const {
    core().OnBatchAnswer(from.broker, std::move(answer), now);
  }
  void operator()(const LogDigest& digest) const { core().OnLogDigest(from.broker, digest); }
  void operator()(const RebuildRequest& request) const {
    core().OnRebuildRequest(from.broker, from.epoch, request, now);
  }
  void operator()(const RebuildAnswer& answer) const {
    core().OnRebuildAnswer(from.broker, answer);
  }
};

void ReplicaShard::Deliver(const PeerOrigin& from, PeerMessage message) {
  ReplicaRef replica;
  if (auto it = by_id_.find(message.partition); it != by_id_.end()) {
    replica = it->second;
  } else if (std::holds_alternative<FollowRequest>(message.body)) {
    if (auto made = FindOrCreate(message.partition); made.ok()) replica = *made;
  }
  if (replica == nullptr) {
    const uint64_t session =
        std::visit([](const auto& body) { return body.session; }, message.body);
    const bool of_session = !std::holds_alternative<SessionEnd>(message.body) &&
                            !std::holds_alternative<RepairRequest>(message.body) &&
                            !std::holds_alternative<RepairAnswer>(message.body) &&
                            !std::holds_alternative<BatchRequest>(message.body) &&
                            !std::holds_alternative<BatchAnswer>(message.body);
    if (seams_.peers == nullptr || !of_session) return;
    seams_.peers->Send(
        slot_.index, from.lane.index,
        {{from.broker, !from.is_follower, {message.partition, SessionEnd{session}}}});
    return;
  }
  std::visit(PeerMessageHandler{*this, replica, from, Now()}, message.body);
  Drain(replica);
}

void ReplicaShard::OnPeerReady(PeerOrigin leader) {
  executor_->Post([self = shared_from_this(), leader] {
    for (const auto& [id, replica] : self->replicas_) {
      if (!leader.lane.Owns(replica->key)) continue;
      replica->core.OnPeerReady(leader.broker, self->Now());
      if (replica->core.has_output()) self->Drain(replica);
      self->Arm(replica);
    }
  });
}

void ReplicaShard::OnPeerLost(PeerOrigin peer) {
  if (!peer.is_follower) catalog_->NoteLostLeader(peer.broker, seams_.clock->Now());
  executor_->Post([self = shared_from_this(), peer] {
    for (const auto& [id, replica] : self->replicas_) {
      if (!peer.lane.Owns(replica->key)) continue;
      replica->core.OnPeerLost(peer.broker, !peer.is_follower, self->Now());
      self->Drain(replica);
    }
  });
}

// ---- the in-sync set ----

void ReplicaShard::StartProposal(const ReplicaRef& replica, InSyncProposal proposal) {
  waiting_proposals_.push_back({replica, std::move(proposal)});
  StartWaitingProposals();
}

void ReplicaShard::StartWaitingProposals() {
  // The metadata service might stop before they are sent.
  if (stopping_) waiting_proposals_.clear();
  while (!waiting_proposals_.empty() && proposals_in_flight_ < kProposalsInFlightMax) {
    const ReplicaRef replica = std::move(waiting_proposals_.front().first);
    const InSyncProposal proposal = std::move(waiting_proposals_.front().second);
    waiting_proposals_.pop_front();
    const metadata::ImageRef image = catalog_->service()->image();
    // A controller of an earlier version rejects a set that adds a draining broker. Omit that
    // broker, so that the others don't have to wait for it.
    std::vector<InSyncProposal::Member> members = WhoMayBeInSync(proposal, *image, false);
    LeaveOutSlowDisks(replica->core.config(), *image, &members);
    bool changes = !proposal.lost.empty() || Changes(members, replica->core.in_sync());
    if (!changes) {
      members = WhoMayBeInSync(proposal, *image, true);
      LeaveOutSlowDisks(replica->core.config(), *image, &members);
      changes = Changes(members, replica->core.in_sync());
    }
    if (members.size() != proposal.members.size() && !changes) {
      executor_->Post([self = shared_from_this(), replica, proposal, image] {
        // The core might have missed meanwhile that the follower serves.
        const bool is_current = self->catalog_->service()->image() == image;
        const size_t pause_ms = is_current ? self->replicas_.size() / kRepeatedProposalsPerMs : 0;
        replica->core.OnProposalAnswered(proposal, FollowerCannotJoin(pause_ms), self->Now());
        self->Drain(replica);
      });
      continue;
    }
    const auto epoch_of = [&image](BrokerId broker) {
      const auto it = image->brokers().find(broker);
      return it == image->brokers().end() ? 0 : it->second.epoch;
    };
    metadata::AlterPartitionCommand command;
    command.broker = catalog_->self();
    command.epoch = epoch_of(command.broker);
    command.partition = replica->core.identity().partition;
    command.leader_epoch = proposal.leader_epoch;
    command.partition_epoch = proposal.partition_epoch;
    for (const InSyncProposal::Member& member : members) {
      const int64_t epoch =
          member.broker_epoch == 0 ? epoch_of(member.broker) : member.broker_epoch;
      command.in_sync.push_back({member.broker, epoch});
    }
    command.lost = proposal.lost;
    ++proposals_in_flight_;
    seams_.metadata->Submit(std::move(command), {},
                            [self = shared_from_this(), replica,
                             proposal](const absl::StatusOr<metadata::Answer>& answer) {
                              self->AnswerProposal(replica, proposal, answer.status());
                              self->executor_->Post([self] {
                                --self->proposals_in_flight_;
                                self->StartWaitingProposals();
                              });
                            });
  }
}

// In a task of its own, since the caller might be carrying out the output of this replica, or of
// another one.
void ReplicaShard::AnswerProposal(const ReplicaRef& replica, const InSyncProposal& proposal,
                                  const absl::Status& status) {
  executor_->Post([self = shared_from_this(), replica, proposal, status] {
    replica->core.OnProposalAnswered(proposal, status, self->Now());
    self->Drain(replica);
  });
}

}  // namespace catamaran::broker
