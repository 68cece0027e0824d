// Hands a peer's message to a core, as a shard does.
#pragma once

#include <memory>
#include <utility>

#include "broker/replica/core/replica_core.h"

namespace catamaran::broker {

inline void DeliverTo(ReplicaCore& core, BrokerId from, bool from_follower, PeerMessage message,
                      const std::shared_ptr<ReadBudget>& budget, const Times& now,
                      int64_t broker_epoch = 1) {
  if (auto* follow = std::get_if<FollowRequest>(&message.body)) {
    core.OnFollow(from, broker_epoch, *follow, budget, now);
  } else if (auto* position = std::get_if<FollowerPosition>(&message.body)) {
    core.OnPosition(from, *position, now);
  } else if (auto* answer = std::get_if<FollowAnswer>(&message.body)) {
    core.OnFollowAnswer(from, *answer, now);
  } else if (auto* ask = std::get_if<ProducersRequest>(&message.body)) {
    core.OnProducersRequest(from, *ask);
  } else if (auto* producers = std::get_if<ProducersAnswer>(&message.body)) {
    core.OnProducers(from, *producers, now);
  } else if (auto* wanted = std::get_if<BatchRequest>(&message.body)) {
    core.OnBatchRequest(from, from_follower, *wanted, now);
  } else if (auto* found = std::get_if<BatchAnswer>(&message.body)) {
    core.OnBatchAnswer(from, std::move(*found), now);
  } else if (auto* copies = std::get_if<CopiedBatches>(&message.body)) {
    core.OnCopies(from, std::move(*copies), now);
  } else if (auto* end = std::get_if<SessionEnd>(&message.body)) {
    core.OnSessionEnd(from, from_follower, end->session, now);
  } else if (auto* request = std::get_if<RebuildRequest>(&message.body)) {
    core.OnRebuildRequest(from, broker_epoch, *request, now);
  } else if (auto* granted = std::get_if<RebuildAnswer>(&message.body)) {
    core.OnRebuildAnswer(from, *granted);
  }
}

}  // namespace catamaran::broker
