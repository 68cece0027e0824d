#include "broker/peer/shard_links.h"

#include <algorithm>
#include <deque>
#include <utility>
#include <variant>

#include "base/error.h"
#include "base/periodic.h"
#include "broker/peer/pieces.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {
namespace {

// Small messages that come together go together.
constexpr size_t kFrameBytes = 1 << 20;
// A link whose other side takes nothing is given up when so much waits for it: positions and
// answers beside the copies, which have a bound of their own.
constexpr size_t kBlockedBytesMax = 256u << 20;
constexpr Duration kTellOfSendingEvery = std::chrono::milliseconds(250);
constexpr char kExpressChannelSuffix[] = "-express";

}  // namespace

struct ShardLinks::Link {
  Route route() const { return {peer.broker, peer.lane}; }
  bool beats() const {
    const LinkRef other = twin.lock();
    return ready && (other == nullptr ? !is_express : other->ready);
  }

  // Its silence counts from then on. A link says nothing until its express is open, too.
  bool is_opening() const {
    const LinkRef other = twin.lock();
    return connection->is_opening() ||
           (other != nullptr && other->connection != nullptr && other->connection->is_opening());
  }

  void Flush() {
    if (connection == nullptr) return;
    if (const size_t bytes = outbox.size(); bytes > 0) {
      blocked_bytes += bytes;
      blocked.push_back({outbox.Take(), bytes});
    }
    // After a refusal, on_writable or on_closed follows.
    while (!blocked.empty() && connection->SendParts(blocked.front().frame).ok()) {
      blocked_bytes -= blocked.front().bytes;
      blocked.pop_front();
    }
  }

  // Constant once it's ready: other shards read them.
  uint32_t home = 0;
  PeerOrigin peer;
  bool is_express = false;

  std::weak_ptr<Link> twin;                // a link's express, and the reverse
  Buffer hello;                            // that a follower sends when the leader has its express
  std::unique_ptr<Connection> connection;  // null once it's given up
  bool ready = false;                      // both sides have said who they are
  MonotonicTime heard;
  OutgoingFrame outbox;
  struct Blocked {
    std::vector<Buffer> frame;
    size_t bytes = 0;
  };
  std::deque<Blocked> blocked;
  size_t blocked_bytes = 0;
  PieceSender pieces_out;
  PieceReceiver pieces_in;
  std::optional<MonotonicTime> frame_began = {};  // of one that hasn't arrived whole yet
  MonotonicTime told_of_sending = {};
};

ShardLinks::ShardLinks(const ReplicationHubOptions& options,
                       const std::vector<std::unique_ptr<ShardLinks>>& all, ShardSlot slot)
    : options_(options), all_(all), slot_(slot), executor_(options.shards[slot.index]) {}

ShardLinks::~ShardLinks() { Stop(); }

void ShardLinks::Stop() {
  stopped_ = true;
  listeners_.clear();
  for (const LinkRef& link : links_) link->connection.reset();
  links_.clear();
  leaders_.clear();
  followers_.clear();
}

template <class Action>
void ShardLinks::On(uint32_t shard, Action action) {
  if (stopped_) return;
  ShardLinks* const other = all_[shard].get();
  if (other == this) return action(*this);
  other->executor_->Post([other, action = std::move(action)]() mutable {
    if (!other->stopped_) action(*other);
  });
}

template <class Action>
void ShardLinks::OnShardsOf(ShardSlot lane, const Action& action) {
  if (lane.count == slot_.count) return On(lane.index, action);
  for (uint32_t shard = 0; shard < slot_.count; ++shard) On(shard, action);
}

void ShardLinks::Send(uint32_t key, std::vector<OutgoingMessage> messages) {
  for (OutgoingMessage& outgoing : messages) {
    if (outgoing.to_leader) {
      const Route route = RouteTo(*options_.image(), outgoing.to, key);
      On(route.lane.index % slot_.count,
         [route, message = std::move(outgoing.message)](ShardLinks& home) mutable {
           home.SendToLeader(route, std::move(message));
         });
    } else if (const auto it = followers_.find(outgoing.to); it != followers_.end()) {
      On(it->second->home,
         [link = it->second, message = std::move(outgoing.message)](ShardLinks& home) mutable {
           home.Forward(link, std::move(message));
         });
    }
  }
}

// ---- a link, on its home ----

ShardLinks::LinkRef ShardLinks::AddLink(PeerOrigin peer, bool is_express) {
  if (!beating_) executor_->Post([this] { OnBeat(); });
  beating_ = true;
  const auto link = std::make_shared<Link>(Link{slot_.index, std::move(peer), is_express});
  link->heard = options_.clock->Now();
  return links_.emplace_back(link);
}

// Events end with the connection, which the link owns.
ConnectionEvents ShardLinks::EventsOf(const LinkRef& link) {
  const std::weak_ptr<Link> weak = link;
  ConnectionEvents events;
  events.on_message = [this, weak](const Buffer& frame) { OnFrame(weak.lock(), frame); };
  events.on_progress = [this, weak] {
    const LinkRef busy = weak.lock();
    busy->heard = options_.clock->Now();
    // Of a follower's frames, only an answer to a repair takes that long.
    if (!busy->frame_began.has_value()) busy->frame_began = busy->heard;
    if (busy->peer.is_follower && busy->heard >= *busy->frame_began + kTellOfSendingEvery)
      TellOfSending(*busy);
  };
  events.on_writable = [weak] { weak.lock()->Flush(); };
  events.on_closed = [this, weak](const absl::Status&) { Drop(weak.lock()); };
  return events;
}

void ShardLinks::OnFrame(const LinkRef& link, const Buffer& frame) {
  link->heard = options_.clock->Now();
  link->frame_began.reset();
  if (!link->ready) return link->peer.is_follower ? OnHello(link, frame) : OnAnswer(link, frame);
  absl::StatusOr<std::vector<LinkMessage>> messages = ParseFrame(frame);
  if (const absl::Status valid = messages.ok() ? OnPieces(link, &*messages) : messages.status();
      !valid.ok()) {
    options_.warn(std::string(valid.message()));
    return Drop(link);
  }
  // The follower sends nothing on an express before its link is ready, so this one has missed it.
  const LinkRef whole = link->is_express ? link->twin.lock() : link;
  whole == nullptr ? Drop(link) : Distribute(whole, *std::move(messages));
}

// Replaces each last piece with its message.
absl::Status ShardLinks::OnPieces(const LinkRef& link, std::vector<LinkMessage>* messages) {
  for (LinkMessage& message : *messages) {
    if (link->connection == nullptr) return absl::CancelledError("A link to a broker is blocked.");
    if (const Piece* const piece = std::get_if<Piece>(&message)) {
      CATAMARAN_ASSIGN_OR_RETURN(std::optional<PeerMessage> whole, link->pieces_in.Add(*piece));
      TellOfSending(*link);
      if (whole.has_value()) message = *std::move(whole);
      Append(link, PieceTaken{});
    } else if (std::holds_alternative<PieceTaken>(message)) {
      CATAMARAN_RETURN_IF_ERROR(link->pieces_out.OnTaken());
      SendPieces(link);
    }
  }
  return absl::OkStatus();
}

void ShardLinks::TellOfSending(Link& link) {
  if (!link.ready || link.heard < link.told_of_sending + kTellOfSendingEvery) return;
  link.told_of_sending = link.heard;
  OnShardsOf(link.peer.lane,
             [peer = link.peer](ShardLinks& shard) { shard.sink_->OnPeerSending(peer); });
}

void ShardLinks::Distribute(const LinkRef& link, std::vector<LinkMessage> messages) {
  const metadata::ImageRef image = link->peer.lane == slot_ ? nullptr : options_.image();
  std::map<uint32_t, std::vector<PeerMessage>> by_shard;
  for (LinkMessage& any : messages) {
    auto* const message = std::get_if<PeerMessage>(&any);
    if (message == nullptr) continue;
    // For a topic that is deleted, or not known here yet, any shard gives the right answer.
    const TopicPartitionId& id = message->partition;
    const metadata::TopicRef topic = image == nullptr ? nullptr : image->FindTopic(id.topic);
    const uint32_t key =
        topic == nullptr ? slot_.index : ShardKey(topic->directory(), id.partition);
    by_shard[key % slot_.count].push_back(std::move(*message));
  }
  for (auto& entry : by_shard) {
    On(entry.first, [link, its = std::move(entry.second)](ShardLinks& shard) mutable {
      if (link->peer.is_follower && !shard.Uses(link)) return;
      shard.sink_->OnPeerMessages(link->peer, std::move(its));
    });
  }
}

void ShardLinks::Forward(const LinkRef& link, PeerMessage message) {
  const LinkRef express = link->twin.lock();
  const metadata::TopicRef topic =
      express == nullptr ? nullptr : options_.image()->FindTopic(message.partition.topic);
  if (topic != nullptr && topic->internal) return Append(express, std::move(message));
  if (!HasLargeBatch(message) && !link->pieces_out.Holds(message.partition))
    return Append(link, std::move(message));
  if (link->connection == nullptr) return;
  link->pieces_out.Add(std::move(message));
  SendPieces(link);
}

void ShardLinks::SendPieces(const LinkRef& link) {
  while (const std::optional<LinkMessage> next = link->pieces_out.Next()) Append(link, *next);
}

// Goes out when the executor has done what is posted by now, together with what that adds.
void ShardLinks::Append(const LinkRef& link, const LinkMessage& message) {
  if (link->connection == nullptr) return;
  if (link->outbox.size() == 0) executor_->Post([link] { link->Flush(); });
  AppendMessage(message, &link->outbox);
  if (link->outbox.size() >= kFrameBytes) link->Flush();
  if (link->blocked_bytes > kBlockedBytesMax) Drop(link);
}

// Tells the replicas only of links that they have heard of.
void ShardLinks::Drop(LinkRef link) {
  if (link->connection == nullptr) return;
  link->connection.reset();
  link->pieces_out = {};  // other shards can keep the link for a while
  link->pieces_in = {};
  std::erase(links_, link);
  if (const LinkRef twin = link->twin.lock()) Drop(twin);
  if (link->is_express) return;
  if (link->peer.is_follower) {
    if (link->ready) OnShardsOf(link->peer.lane, [link](ShardLinks& shard) { shard.Forget(link); });
    return;
  }
  leaders_.erase(link->route());
  link->ready ? TellLost(link->route()) : ConnectLater(link->route());
}

void ShardLinks::OnBeat() {
  const MonotonicTime now = options_.clock->Now();
  for (const LinkRef& link : std::vector<LinkRef>(links_)) {
    if (link->connection == nullptr) continue;  // it has ended with its twin
    if (link->is_opening()) link->heard = now;
    // The other half of a follower's link can be waiting for its turn.
    const int patience = link->peer.is_follower && !link->beats() ? 3 : 1;
    if (link->heard < now - patience * options_.silence_max) {
      if (link->ready) {
        options_.warn(Cat("the connection to broker ", link->peer.broker.value(),
                          " fell silent and was closed. Check that broker and the network."));
      }
      Drop(link);
    } else if (link->beats()) {
      Append(link, Heartbeat{});
    }
  }
  beating_ = !links_.empty();
  if (!beating_) return;
  executor_->PostAt(NextPeriod(now, options_.heartbeat_interval), [this] { OnBeat(); });
}

// ---- as a follower ----

void ShardLinks::SendToLeader(const Route& route, PeerMessage message) {
  const auto it = leaders_.find(route);
  if (it == leaders_.end()) return Connect(route);
  if (it->second->ready) Forward(LinkRef(it->second), std::move(message));
}

void ShardLinks::Connect(const Route& route) {
  if (stopped_ || leaders_.contains(route)) return;
  const metadata::ImageRef image = options_.image();
  if (RouteTo(*image, route.leader, route.lane.index) != route) {
    attempts_.erase(route);  // the leader has other shards now, so its followers ask again
    return TellLost(route);
  }
  const MonotonicTime now = options_.clock->Now();
  Attempt& attempt = attempts_[route];
  if (now < attempt.next) return ConnectLater(route);
  attempt.wait = std::clamp(attempt.wait * 2, options_.reconnect_min, options_.reconnect_max);
  attempt.next = now + attempt.wait;
  const auto leader = image->brokers().find(route.leader);
  if (self_.epoch == 0 || leader == image->brokers().end() ||
      !leader->second.endpoints.contains(kReplicationEndpoint)) {
    return ConnectLater(route);
  }
  const std::string endpoint =
      EndpointOfShard(leader->second.endpoints.at(kReplicationEndpoint), route.lane);
  const auto dial = [&](const std::string& to, bool is_express) {
    const LinkRef link = AddLink({route.leader, false, route.lane}, is_express);
    link->connection = options_.transport->Connect(to, executor_, EventsOf(link));
    return link;
  };
  const LinkRef link = leaders_[route] = dial(endpoint, /*is_express=*/false);
  link->hello = EncodeHello(self_, leader->second);
  const LinkRef express = dial(Cat(endpoint, kExpressChannelSuffix), /*is_express=*/true);
  link->twin = express;
  express->twin = link;
  (void)express->connection->Send(link->hello);
}

void ShardLinks::ConnectLater(const Route& route) {
  Attempt& attempt = attempts_[route];
  if (std::exchange(attempt.later, true)) return;
  executor_->PostAt(attempt.next, [this, route] {
    const auto it = attempts_.find(route);
    if (it == attempts_.end()) return;
    it->second.later = false;
    Connect(route);
  });
}

// After a refusal, the attempts go on: most pass when the metadata has arrived everywhere.
void ShardLinks::OnAnswer(const LinkRef& link, const Buffer& frame) {
  if (const absl::Status answer = CheckAnswer(frame); !answer.ok()) {
    options_.warn(Cat("broker ", link->peer.broker.value(),
                      " doesn't yet allow this broker to copy its partitions: ", answer.message()));
    return Drop(link);
  }
  link->ready = true;
  if (link->is_express) {
    const LinkRef whole = link->twin.lock();
    return whole->connection->Send(whole->hello).IgnoreError();
  }
  attempts_.erase(link->route());
  OnShardsOf(link->peer.lane, [link](ShardLinks& shard) { shard.sink_->OnPeerReady(link->peer); });
}

void ShardLinks::TellLost(const Route& route) {
  OnShardsOf(route.lane, [route](ShardLinks& shard) {
    shard.sink_->OnPeerLost({route.leader, false, route.lane});
  });
}

// ---- as a leader ----

absl::StatusOr<std::string> ShardLinks::Listen(const std::string& address, PeerSink* sink) {
  sink_ = sink;
  std::string chosen = address;
  for (const bool is_express : {false, true}) {
    auto accept = [this, is_express](std::unique_ptr<Connection> connection) {
      const LinkRef link = AddLink({kNoBroker, true, slot_}, is_express);
      link->connection = std::move(connection);
      return EventsOf(link);
    };
    const std::string at =
        Cat(EndpointOfShard(chosen, slot_), is_express ? kExpressChannelSuffix : "");
    CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Listener> listener,
                               options_.transport->Listen(at, executor_, accept));
    chosen = listeners_.emplace_back(std::move(listener))->endpoint();
    chosen.resize(chosen.rfind('/'));
  }
  return chosen;
}

void ShardLinks::OnHello(const LinkRef& link, const Buffer& frame) {
  const auto follower = CheckHello(frame, self_, *options_.image());
  (void)link->connection->Send(EncodeAnswer(self_, follower));
  if (!follower.ok()) return Drop(link);
  link->peer.broker = follower->broker;
  link->peer.epoch = follower->epoch;
  link->ready = true;
  if (link->is_express) return;
  FindExpress(link);
  const int64_t bytes =
      std::max(options_.copies_in_flight_max / link->peer.lane.count, kCopyWindowBytes);
  link->peer.budget = std::make_shared<ReadBudget>(bytes);
  link->peer.internal_budget = std::make_shared<ReadBudget>(bytes);
  OnShardsOf(link->peer.lane, [link](ShardLinks& shard) { shard.Adopt(link); });
}

// If it finds one of an earlier attempt, the follower has closed that, so the link ends soon.
void ShardLinks::FindExpress(const LinkRef& link) {
  const auto express = std::find_if(links_.rbegin(), links_.rend(), [&link](const LinkRef& each) {
    return each->is_express && each->twin.expired() && each->peer.broker == link->peer.broker &&
           each->peer.epoch == link->peer.epoch;
  });
  if (express == links_.rend()) return;
  link->twin = *express;
  (*express)->twin = link;
}

// Of two links of a follower, the one of the newer process stays, or else the later one. The other
// is closed, so that the follower notices the end of its sessions there.
void ShardLinks::Adopt(const LinkRef& link) {
  if (const auto it = followers_.find(link->peer.broker); it != followers_.end()) {
    const LinkRef loser = it->second->peer.epoch > link->peer.epoch ? link : it->second;
    Forget(loser);
    // Posted even on its home, where the other shards might not have been told of the link yet.
    ShardLinks* const home = all_[loser->home].get();
    home->executor_->Post([home, loser] { home->Drop(loser); });
    if (loser == link) return;
  }
  followers_[link->peer.broker] = link;
}

void ShardLinks::Forget(const LinkRef& link) {
  if (!Uses(link)) return;
  followers_.erase(link->peer.broker);
  sink_->OnPeerLost(link->peer);
}

bool ShardLinks::Uses(const LinkRef& link) const {
  const auto it = followers_.find(link->peer.broker);
  return it != followers_.end() && it->second == link;
}

}  // namespace catamaran::broker
