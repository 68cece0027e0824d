// The handshake on both sides, and inbound connections.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "raft/driver/greeting.h"
#include "raft/driver/peer_network.h"

namespace catamaran::raft {

Greeting PeerNetwork::MakeGreeting(Lane lane, const ReplicaId& to) {
  Greeting greeting;
  greeting.lane = lane;
  greeting.cluster = config_.cluster;
  greeting.from = config_.self;
  greeting.to = to;
  greeting.start_counter = config_.start_counter;
  greeting.run = config_.run;
  greeting.endpoints = config_.advertised;
  return greeting;
}

bool PeerNetwork::Fences(const Refusal& refusal) const {
  if (refusal.from.node == config_.self.node) return false;  // sent by this node
  if (refusal.reason == RefusalReason::kTwin) return true;
  return refusal.reason == RefusalReason::kOldStart && !WasInStart(refusal.start_counter_seen);
}

bool PeerNetwork::WasInStart(uint64_t start) const {
  return config_.history ? config_.history->Includes(start) : start <= config_.start_counter;
}

Refusal PeerNetwork::MakeRefusal(RefusalReason reason, std::string text) const {
  return Refusal{reason, config_.cluster, config_.self, 0, std::move(text)};
}

// ---- checks ----

std::optional<Refusal> PeerNetwork::CheckWelcome(Link& link, const Greeting& greeting) {
  if (greeting.version != kProtocolVersion) {
    return MakeRefusal(RefusalReason::kUnsupportedVersion,
                       absl::StrCat("This node speaks version ", kProtocolVersion, ", not ",
                                    greeting.version, "."));
  }
  if (greeting.from.node == config_.self.node) {
    return MakeRefusal(RefusalReason::kWrongSender,
                       absl::StrCat("Both sides are node ", config_.self.node.value(), "."));
  }
  const bool discovery = link.lane() == Lane::kDiscovery;
  const bool open = discovery && (greeting.cluster.uuid.is_nil() || config_.cluster.uuid.is_nil());
  if (greeting.cluster != config_.cluster && !open) {
    return MakeRefusal(RefusalReason::kWrongCluster,
                       absl::StrCat("This node is in cluster ", config_.cluster.uuid.ToString(),
                                    ", not in ", greeting.cluster.uuid.ToString(), "."));
  }
  if ((!discovery && greeting.from != link.to()) || greeting.to != config_.self) {
    return MakeRefusal(
        RefusalReason::kWrongAddressee,
        absl::StrCat(NameOfPeer(link.to()), " was expected, not ", NameOfPeer(greeting.from), "."));
  }
  return std::nullopt;
}

std::optional<Refusal> PeerNetwork::CheckHello(const Greeting& hello) const {
  if (auto refusal = CheckGreeting(hello, config_.cluster, config_.self)) return refusal;
  if (hello.lane == Lane::kBatches) {
    return MakeRefusal(RefusalReason::kWrongAddressee, "This port is for the metadata quorum.");
  }
  const bool discovery = hello.lane == Lane::kDiscovery;
  if (!discovery && (!ready_ || config_.cluster.uuid.is_nil())) {
    return MakeRefusal(RefusalReason::kNotReady, "This node isn't part of a cluster yet.");
  }
  return std::nullopt;
}

// ---- the start numbers of peers ----

std::optional<uint64_t> PeerNetwork::StartToProve(const Greeting& greeting) const {
  const auto seen = starts_.find(greeting.from);
  if (seen == starts_.end() || greeting.start_counter <= seen->second) return std::nullopt;
  if (greeting.lane == Lane::kDiscovery || !AnswersAskStart(greeting)) return std::nullopt;
  return seen->second;
}

TellStart PeerNetwork::OnAskStart(const AskStart& ask) const {
  return {ask.start, WasInStart(ask.start)};
}

Refusal PeerNetwork::MakeCopyRefusal(const Greeting& greeting) const {
  Refusal refusal = MakeRefusal(
      RefusalReason::kOldStart,
      absl::StrCat(NameOfPeer(greeting.from),
                   " is an older copy of that directory: it lacks what the node has confirmed "
                   "since. The node has to join again as a new replica."));
  refusal.start_counter_seen = starts_.at(greeting.from);
  return refusal;
}

std::optional<Refusal> PeerNetwork::CheckStart(const Greeting& greeting) const {
  const auto known = starts_.find(greeting.from);
  if (known == starts_.end() || greeting.start_counter > known->second) return std::nullopt;
  const uint64_t seen = known->second;
  if (seen == UINT64_MAX) {
    const auto why = shut_out_.find(greeting.from);
    Refusal refusal = MakeRefusal(
        RefusalReason::kOldStart,
        why != shut_out_.end()
            ? why->second
            : absl::StrCat(NameOfPeer(greeting.from),
                           " was excluded: it had lost what it had confirmed, or the quorum was "
                           "recovered without it. The node has to join again as a new replica."));
    refusal.start_counter_seen = seen;
    return refusal;
  }
  if (greeting.start_counter < seen) return MakeCopyRefusal(greeting);
  const auto run = runs_.find(greeting.from);
  if (run == runs_.end() || run->second == greeting.run) return std::nullopt;
  Refusal refusal = MakeRefusal(
      RefusalReason::kTwin,
      absl::StrCat("Another process is running with a copy of the directory of ",
                   NameOfPeer(greeting.from), ". Start one of them with an empty directory."));
  refusal.start_counter_seen = seen;
  return refusal;
}

void PeerNetwork::ObserveStart(const Greeting& greeting,
                               absl::AnyInvocable<void(std::optional<Refusal>)> done) {
  if (std::optional<Refusal> refusal = CheckStart(greeting)) {
    done(std::move(refusal));
    return;
  }
  if (greeting.lane == Lane::kDiscovery) {
    // Nothing is promised on this lane, and a node that only asks for addresses doesn't have to be
    // remembered permanently.
    done(std::nullopt);
    return;
  }
  uint64_t& seen = starts_[greeting.from];
  if (greeting.start_counter > seen) {
    seen = greeting.start_counter;
    // Connections from an earlier start belong to a process that has ended.
    for (auto& [key, link] : links_) {
      if (key.first != greeting.from) continue;
      if (link->up() && link->peer().start_counter < seen) link->Reset(clock_->Now());
      link->RetryNow();
    }
  }
  runs_[greeting.from] = greeting.run;
  if (store_->full()) {
    // The write would wait for space, and the peer with it. So the start is remembered only for
    // this run.
    done(std::nullopt);
    return;
  }
  // Otherwise a slow disk would delay each new connection, and appends with it.
  const auto stored = stored_starts_.find(greeting.from);
  if (stored != stored_starts_.end() && stored->second == seen) {
    done(std::nullopt);
    return;
  }
  const auto durable = std::make_shared<bool>(false);
  store_->Submit(
      StoreWork::kWrite,
      [durable, from = greeting.from, counter = greeting.start_counter](LogStore& store) {
        const absl::Status observed = store.ObservePeer(from, counter);
        *durable = observed.ok();
        // If the disk is full, the start is remembered only for this run, and written when the peer
        // connects again. Otherwise one full disk would reject every peer that restarts.
        const bool full = !observed.ok() && ReasonOf(observed) == Reason::kStorageFull;
        return full ? absl::OkStatus() : observed;
      },
      [this, durable, from = greeting.from, counter = greeting.start_counter, alive = alive_,
       done = std::move(done)](const absl::Status& status) mutable {
        if (!*alive) return;
        if (*durable) {
          uint64_t& highest = stored_starts_[from];
          highest = std::max(highest, counter);
        }
        if (status.ok()) {
          done(std::nullopt);
          return;
        }
        const bool old = ReasonOf(status) == Reason::kDirectoryMismatch;
        done(MakeRefusal(old ? RefusalReason::kOldStart : RefusalReason::kNotReady,
                         std::string(status.message())));
      });
}

void PeerNetwork::ShutOut(const ReplicaId& id, std::string why) {
  if (IsShutOut(id)) return;
  starts_[id] = UINT64_MAX;
  shut_out_[id] = std::move(why);
  store_->Submit(
      StoreWork::kWrite, [id](LogStore& store) { return store.ObservePeer(id, UINT64_MAX); },
      [](const absl::Status&) {});
  std::vector<uint64_t> connected;
  for (const auto& [number, inbound] : inbound_) {
    if (inbound.peer.from == id) connected.push_back(number);
  }
  // The peer gets the reason. On outgoing links, it gets it when they are connected again.
  for (uint64_t number : connected) {
    RefuseInbound(number, *CheckStart(inbound_.at(number).peer));
  }
  for (auto& [key, link] : links_) {
    if (key.first == id) link->Reset(clock_->Now());
  }
}

bool PeerNetwork::IsShutOut(const ReplicaId& id) const {
  const auto seen = starts_.find(id);
  return seen != starts_.end() && seen->second == UINT64_MAX;
}

// ---- inbound connections ----

ConnectionEvents PeerNetwork::Accept(std::unique_ptr<Connection> connection) {
  if (inbound_.size() >= kInboundMax) return ConnectionEvents();  // closes the connection
  const uint64_t id = ++last_inbound_;
  Inbound& inbound = inbound_[id];
  inbound.connection = std::move(connection);
  inbound.last_heard = clock_->Now();
  ConnectionEvents events;
  events.on_message = [this, id](Buffer bytes) { OnInboundMessage(id, std::move(bytes)); };
  events.on_closed = [this, id](const absl::Status&) { OnInboundClosed(id); };
  return events;
}

void PeerNetwork::OnInboundMessage(uint64_t id, Buffer bytes) {
  auto it = inbound_.find(id);
  if (it == inbound_.end()) return;
  it->second.last_heard = clock_->Now();
  absl::StatusOr<Frame> frame = DecodeFrame(bytes);
  if (!frame.ok()) {
    RefuseInbound(id,
                  MakeRefusal(RefusalReason::kMalformed, std::string(frame.status().message())));
    return;
  }
  if (const auto* refusal = std::get_if<Refusal>(&*frame)) {
    last_refusal_ = absl::StrCat(RefusalName(refusal->reason), ": ", refusal->text);
    const Refusal copy = *refusal;
    // Only from peers that have identified themselves. Otherwise any sender could stop this node
    // with one frame.
    const bool counts =
        it->second.up && copy.cluster == config_.cluster && copy.from == it->second.peer.from;
    inbound_.erase(id);
    if (counts && Fences(copy)) events_->OnFenced(copy);
    return;
  }
  if (it->second.up) {
    ServeInbound(id, *std::move(frame));
    return;
  }
  if (const auto* told = std::get_if<TellStart>(&*frame); told != nullptr && it->second.to_prove) {
    it->second.to_prove.reset();
    if (!told->was_in_it) return RefuseInbound(id, MakeCopyRefusal(it->second.peer));
    ObserveInbound(id);
    return;
  }
  const auto* hello = std::get_if<Hello>(&*frame);
  if (hello == nullptr || it->second.observing || it->second.to_prove) {
    RefuseInbound(id, MakeRefusal(RefusalReason::kMalformed, "A hello comes first, and once."));
    return;
  }
  OnHello(id, hello->greeting);
}

void PeerNetwork::OnHello(uint64_t id, const Greeting& hello) {
  if (std::optional<Refusal> refusal = CheckHello(hello)) {
    RefuseInbound(id, *std::move(refusal));
    return;
  }
  Inbound& inbound = inbound_[id];
  inbound.peer = hello;
  inbound.to_prove = StartToProve(hello);
  if (!inbound.to_prove) return ObserveInbound(id);
  (void)inbound.connection->Send(EncodeFrame(AskStart{*inbound.to_prove}));
}

void PeerNetwork::ObserveInbound(uint64_t id) {
  Inbound& inbound = inbound_[id];
  inbound.observing = true;
  ObserveStart(inbound.peer, [this, id](std::optional<Refusal> refusal) {
    if (!inbound_.contains(id)) return;
    if (refusal) {
      RefuseInbound(id, *std::move(refusal));
    } else {
      OnInboundUp(id);
    }
  });
}

void PeerNetwork::OnInboundUp(uint64_t id) {
  Inbound& inbound = inbound_[id];
  inbound.up = true;
  const Greeting& peer = inbound.peer;
  LearnHint({peer.from, peer.start_counter, peer.endpoints});
  (void)inbound.connection->Send(EncodeFrame(Welcome{MakeGreeting(peer.lane, peer.from)}));
  if (peer.lane == Lane::kDiscovery) return;
  DropOlder(id, peer);
  for (auto& [key, link] : links_) {
    if (key.first == peer.from) link->RetryNow();
  }
}

// Closes older connections of a peer that has connected again on the same lane, or in a later
// start.
void PeerNetwork::DropOlder(uint64_t keep, const Greeting& peer) {
  std::erase_if(inbound_, [&](const auto& entry) {
    const Greeting& other = entry.second.peer;
    if (entry.first == keep || !entry.second.up || other.from != peer.from) return false;
    return other.lane == peer.lane || other.start_counter < peer.start_counter;
  });
}

void PeerNetwork::ServeInbound(uint64_t id, Frame frame) {
  Inbound& inbound = inbound_[id];
  const Greeting peer = inbound.peer;
  if (const auto* raft = std::get_if<RaftFrame>(&frame)) {
    if (peer.lane == Lane::kDiscovery || !events_->OnRaftMessage(peer.from, raft->message)) {
      RefuseInbound(id, MakeRefusal(RefusalReason::kMalformed,
                                    "A message broke the rules of this connection."));
    }
  } else if (auto* user = std::get_if<UserFrame>(&frame)) {
    if (peer.lane == Lane::kBulk) events_->OnUserMessage(peer.from, std::move(user->message));
  } else if (const auto* ask = std::get_if<AskStart>(&frame)) {
    (void)inbound.connection->Send(EncodeFrame(OnAskStart(*ask)));
  } else if (const auto* ping = std::get_if<Ping>(&frame)) {
    (void)inbound.connection->Send(EncodeFrame(Pong{ping->number}));
  } else if (std::holds_alternative<Ask>(frame)) {
    (void)inbound.connection->Send(EncodeFrame(events_->MakeReport()));
  } else if (const auto* pledge = std::get_if<Pledge>(&frame)) {
    (void)inbound.connection->Send(EncodeFrame(events_->OnPledge(peer, *pledge)));
  } else if (auto* join = std::get_if<Join>(&frame)) {
    events_->OnJoin(std::move(*join));
  }
}

void PeerNetwork::OnInboundClosed(uint64_t id) {
  auto it = inbound_.find(id);
  if (it == inbound_.end()) return;
  const Greeting peer = it->second.peer;
  const bool was_up = it->second.up;
  inbound_.erase(it);
  if (was_up && peer.lane == Lane::kControl) events_->OnStreamClosed(peer.from);
}

void PeerNetwork::RefuseInbound(uint64_t id, Refusal refusal) {
  auto it = inbound_.find(id);
  if (it == inbound_.end()) return;
  if (refusal.reason != RefusalReason::kNotReady && refusal.reason != RefusalReason::kWrongSender) {
    last_refusal_ = absl::StrCat(RefusalName(refusal.reason), ": ", refusal.text);
  }
  (void)it->second.connection->Send(EncodeFrame(refusal));
  it->second.connection->Close();  // messages that were already queued are still sent
  inbound_.erase(it);
}

}  // namespace catamaran::raft
