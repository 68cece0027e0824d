// One shard's part of the ReplicationHub (hub.h).
//
// A link has a home: the shard that owns its connection. Where two brokers have the same number of
// shards, the partitions that use a link are on its home on both sides. Otherwise their messages
// are posted between the shards.
//
// Internal topics use a link's second connection, its express, so that a commit of offsets doesn't
// wait behind megabytes of records. The two begin and end together, and replicas see one link.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/peer/frames.h"
#include "broker/peer/hub.h"
#include "broker/peer/route.h"

namespace catamaran::broker {

// Use it on its shard.
class ShardLinks {
 public:
  ShardLinks(const ReplicationHubOptions& options,
             const std::vector<std::unique_ptr<ShardLinks>>& all, ShardSlot slot);
  ~ShardLinks();

  ShardSlot slot() const { return slot_; }

  // Returns `address` with the port that the system chose.
  absl::StatusOr<std::string> Listen(const std::string& address, PeerSink* sink);
  void Register(const LinkIdentity& self) { self_ = self; }
  void Stop();
  void Send(uint32_t key, std::vector<OutgoingMessage> messages);

 private:
  struct Link;
  using LinkRef = std::shared_ptr<Link>;

  // Runs `action` with a shard, on that shard, unless it has stopped. Immediately if it's this one.
  template <class Action>
  void On(uint32_t shard, Action action);
  // The same for each shard that can have partitions of the lane.
  template <class Action>
  void OnShardsOf(ShardSlot lane, const Action& action);

  // On the link's home.
  LinkRef AddLink(PeerOrigin peer, bool is_express);
  ConnectionEvents EventsOf(const LinkRef& link);
  void OnFrame(const LinkRef& link, const Buffer& frame);
  absl::Status OnPieces(const LinkRef& link, std::vector<LinkMessage>* messages);
  void TellOfSending(Link& link);
  void Distribute(const LinkRef& link, std::vector<LinkMessage> messages);
  void Forward(const LinkRef& link, PeerMessage message);
  void SendPieces(const LinkRef& link);
  void Append(const LinkRef& link, const LinkMessage& message);
  void Drop(LinkRef link);
  void OnBeat();

  // As a follower, on the link's home.
  void SendToLeader(const Route& route, PeerMessage message);
  void Connect(const Route& route);
  void ConnectLater(const Route& route);
  void OnAnswer(const LinkRef& link, const Buffer& frame);
  void TellLost(const Route& route);

  // As a leader.
  void OnHello(const LinkRef& link, const Buffer& frame);
  void FindExpress(const LinkRef& link);
  // On each shard that uses the link.
  void Adopt(const LinkRef& link);
  void Forget(const LinkRef& link);
  bool Uses(const LinkRef& link) const;

  const ReplicationHubOptions& options_;
  const std::vector<std::unique_ptr<ShardLinks>>& all_;
  const ShardSlot slot_;
  Executor* const executor_;
  PeerSink* sink_ = nullptr;
  LinkIdentity self_;
  bool stopped_ = false;

  std::vector<std::unique_ptr<Listener>> listeners_;
  std::vector<LinkRef> links_;             // all whose home this is
  std::map<Route, LinkRef> leaders_;       // those of them that this broker made
  std::map<BrokerId, LinkRef> followers_;  // the links that this shard's partitions send on
  struct Attempt {
    MonotonicTime next;
    Duration wait{0};
    bool later = false;  // a timer is set
  };
  std::map<Route, Attempt> attempts_;  // wanted, and without a link that is ready
  bool beating_ = false;               // a timer is set
};

}  // namespace catamaran::broker
