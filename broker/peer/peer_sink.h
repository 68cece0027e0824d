// What replicas see of the links between brokers.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "broker/replica/core/commands.h"
#include "broker/replica/core/peer_messages.h"
#include "broker/replica/core/shard_slot.h"

namespace catamaran::broker {

// The other end of a link.
struct PeerOrigin {
  BrokerId broker = kNoBroker;
  bool is_follower = false;            // of partitions that this broker leads
  ShardSlot lane;                      // the partitions that use the link
  int64_t epoch = 0;                   // a follower's registration
  std::shared_ptr<ReadBudget> budget;  // a follower's: batches on their way to it
  // The same for internal topics. Busy partitions take `budget` as soon as it's given back, so a
  // commit of offsets would wait for seconds.
  std::shared_ptr<ReadBudget> internal_budget;
};

// The replicas of one shard. Called on that shard, also within PeerSender::Send.
class PeerSink {
 public:
  virtual ~PeerSink() = default;
  virtual void OnPeerMessages(PeerOrigin from, std::vector<PeerMessage> messages) = 0;
  // A part of a large message has arrived. Called a few times in a second at most.
  virtual void OnPeerSending(const PeerOrigin& peer) = 0;
  virtual void OnPeerReady(PeerOrigin leader) = 0;
  virtual void OnPeerLost(PeerOrigin peer) = 0;
};

class PeerSender {
 public:
  virtual ~PeerSender() = default;
  // On the executor of `shard`: sends the messages of the partition with this ShardKey().
  virtual void Send(uint32_t shard, uint32_t key, std::vector<OutgoingMessage> messages) = 0;
};

}  // namespace catamaran::broker
