// All connections of one node: links to peers by lane, inbound connections, the known endpoints of
// replicas, and the handshake that proves the sender's identity.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/random.h"
#include "base/transport.h"
#include "raft/driver/link.h"
#include "raft/driver/start_history.h"
#include "raft/driver/store_queue.h"

namespace catamaran::raft {

inline constexpr size_t kInboundMax = 8'192;
inline constexpr Duration kInboundSilentMax = std::chrono::seconds(10);
inline constexpr Duration kAskInterval = std::chrono::milliseconds(300);
inline constexpr Duration kOwnSeedSkipped = std::chrono::seconds(5);
// If a link to a member is down for this long, the node asks the seeds for the member's endpoints.
inline constexpr Duration kDiscoverAfter = std::chrono::seconds(1);
// A link is closed after this long without a message to send.
inline constexpr Duration kLinkIdleMax = std::chrono::seconds(60);
static_assert(kInboundSilentMax > kPingInterval * 4, "a live link is heard several times");

struct PeerNetworkConfig {
  ReplicaId self;
  ClusterId cluster;  // nil: none yet
  uint64_t start_counter = 0;
  uint64_t run = 0;  // Greeting::run
  // Of this directory, including the current start. nullopt: every start up to it was this
  // directory's.
  std::optional<StartHistory> history;
  std::string listen_endpoint;
  std::vector<std::string> advertised;  // endpoints where others reach this node
  std::vector<std::string> seeds;       // addresses of nodes that might know the cluster
};

// Events for the node. Called on the executor; the node must not destroy the network within a call.
class PeerEvents {
 public:
  virtual ~PeerEvents() = default;
  // Returns false if the connection should be closed.
  virtual bool OnRaftMessage(const ReplicaId& from, Buffer message) = 0;
  virtual void OnUserMessage(const ReplicaId& from, Buffer message) = 0;
  virtual void OnStreamClosed(const ReplicaId& peer) = 0;
  // A link for appends is up again. Messages that were sent before might be lost.
  virtual void OnBulkUp(const ReplicaId& peer) = 0;
  virtual Report MakeReport() = 0;
  virtual void OnReport(const Greeting& from, const Report& report) = 0;
  virtual Report OnPledge(const Greeting& from, const Pledge& pledge) = 0;
  virtual void OnJoin(Join join) = 0;
  // A peer knows a later start of this directory: this process must end.
  virtual void OnFenced(const Refusal& refusal) = 0;
};

// Owner: a RaftNode, on its executor.
class PeerNetwork : public LinkOwner {
 public:
  PeerNetwork(PeerEvents* events, Transport* transport, Executor* executor, Clock* clock,
              StoreQueue* store, Random random, PeerNetworkConfig config);
  ~PeerNetwork() override;

  absl::Status Listen();
  // The start numbers from the store.
  void SetStarts(std::map<ReplicaId, uint64_t> starts) {
    starts_ = starts;
    stored_starts_ = std::move(starts);
  }
  void SetCluster(ClusterId cluster) { config_.cluster = cluster; }
  // Whether Raft messages are accepted: true when the core runs.
  void SetReady(bool ready) { ready_ = ready; }
  void SetMembers(const Membership& membership);
  // Whether to ask the seeds all the time, not only when members are missing.
  void SetSeeking(bool seeking) { seeking_ = seeking; }

  // Rejects this directory permanently, now and at its next start. `why`: a sentence for people.
  void ShutOut(const ReplicaId& id, std::string why);
  bool IsShutOut(const ReplicaId& id) const;
  // Whether a peer has accepted this process as the directory's owner, on a lane where that counts.
  bool WasAccepted() const { return was_accepted_; }

  void Send(const ReplicaId& to, Lane lane, const Frame& frame);
  // Connects unless connected: the handshake tells each side the other's endpoints.
  void Greet(const ReplicaId& to);
  // Sends to all nodes that discovery found, or to one replica among them.
  void SendToSeeds(const Frame& frame);
  void SendToSeed(const ReplicaId& to, const Frame& frame);
  void Tick();
  // The endpoints that a replica reported in a handshake, or that others reported. Empty: none.
  std::vector<std::string> EndpointsOf(const ReplicaId& id) const;
  std::vector<PeerHint> hints() const;
  bool Connected(const ReplicaId& id) const;
  bool AllLinksUp() const;
  const std::string& last_refusal() const { return last_refusal_; }
  LinkStats stats() const;
  // The endpoints where others reach this node. A port 0 is replaced by the actual port.
  const std::vector<std::string>& advertised() const { return config_.advertised; }
  // Closes everything.
  void Close();

 private:
  struct Inbound {
    std::unique_ptr<Connection> connection;
    Greeting peer;
    std::optional<uint64_t> to_prove;  // the start that the peer must confirm
    bool observing = false;
    bool up = false;
    MonotonicTime last_heard;
  };

  // ---- LinkOwner ----
  Greeting MakeGreeting(Lane lane, const ReplicaId& to) override;
  std::string NextEndpoint(Link& link) override;
  std::optional<Refusal> CheckWelcome(Link& link, const Greeting& greeting) override;
  std::optional<uint64_t> StartToProve(const Greeting& greeting) const override;
  TellStart OnAskStart(const AskStart& ask) const override;
  Refusal MakeCopyRefusal(const Greeting& greeting) const override;
  void ObserveStart(const Greeting& greeting,
                    absl::AnyInvocable<void(std::optional<Refusal>)> done) override;
  void OnUp(Link& link) override;
  void OnDown(Link& link) override;
  void OnRefused(Link& link, const Refusal& refusal) override;
  void OnFrame(Link& link, Frame frame) override;

  // ---- inbound ----
  ConnectionEvents Accept(std::unique_ptr<Connection> connection);
  void OnInboundMessage(uint64_t id, Buffer bytes);
  void OnHello(uint64_t id, const Greeting& hello);
  std::optional<Refusal> CheckHello(const Greeting& hello) const;
  void ObserveInbound(uint64_t id);
  void OnInboundUp(uint64_t id);
  void ServeInbound(uint64_t id, Frame frame);
  void OnInboundClosed(uint64_t id);
  void RefuseInbound(uint64_t id, Refusal refusal);
  void DropOlder(uint64_t keep, const Greeting& peer);

  bool WasInStart(uint64_t start) const;
  std::optional<Refusal> CheckStart(const Greeting& greeting) const;
  // Whether this process must end because of `refusal`.
  bool Fences(const Refusal& refusal) const;
  Refusal MakeRefusal(RefusalReason reason, std::string text) const;
  void LearnHint(PeerHint hint);
  void TickSeeds(MonotonicTime now);
  std::unique_ptr<Link> MakeLink(Lane lane, const ReplicaId& to, std::string endpoint);

  PeerEvents* const events_;
  Transport* const transport_;
  Executor* const executor_;
  Clock* const clock_;
  StoreQueue* const store_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);

  PeerNetworkConfig config_;
  Random random_;
  bool ready_ = false;
  bool seeking_ = false;
  std::unique_ptr<Listener> listener_;
  std::map<std::pair<ReplicaId, Lane>, std::unique_ptr<Link>> links_;
  std::map<std::string, std::unique_ptr<Link>> seeds_;  // by endpoint
  // Seed endpoints that led to this node itself, and until when to skip them: a name can resolve to
  // several nodes.
  std::map<std::string, MonotonicTime> own_endpoints_;
  std::map<uint64_t, Inbound> inbound_;
  uint64_t last_inbound_ = 0;
  std::map<ReplicaId, uint64_t> starts_;         // the highest known
  std::map<ReplicaId, uint64_t> stored_starts_;  // Invariant: durable, at most as in starts_
  std::map<ReplicaId, uint64_t> runs_;           // the process that had this start number
  std::map<ReplicaId, std::string> shut_out_;    // the reason, as far as this process knows it
  std::map<ReplicaId, PeerHint> hints_;          // Invariant: at most kHintsMax
  std::map<ReplicaId, std::vector<std::string>> members_;
  MonotonicTime ask_at_;
  std::string last_refusal_;
  bool was_accepted_ = false;
  LinkStats closed_stats_;  // of closed links
};

}  // namespace catamaran::raft
