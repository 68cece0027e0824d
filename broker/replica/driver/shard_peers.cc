// ReplicaShard: messages of other brokers' replicas.
#include <utility>
#include <variant>

#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {
namespace {

int64_t SizeOf(const CopiedBatches& copies) {
  size_t bytes = 0;
  for (const Buffer& run : copies.runs) bytes += run.size();
  return static_cast<int64_t>(bytes);
}

}  // namespace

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

}  // namespace catamaran::broker
