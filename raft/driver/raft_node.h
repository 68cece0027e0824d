// A running replica: the core with its disk, its peers, its state machine and the steps that take
// it into a cluster. The entry point for users of the Raft library.
//
//   RaftNode node(options, &machine);
//   node.Start();
//   node.Propose(bytes, [](absl::StatusOr<LogPosition> committed) { ... });
//
// Call everything on the options' executor. All callbacks run there, too, but never within the call
// that they belong to. Destroy the node on the executor but not within one of its callbacks, or
// when the executor no longer runs anything.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/executor.h"
#include "base/transport.h"
#include "raft/core/config.h"
#include "raft/core/membership.h"
#include "raft/core/quorum_keeper.h"
#include "raft/core/raft.h"
#include "raft/driver/founding.h"
#include "raft/driver/leadership.h"
#include "raft/driver/state_machine.h"
#include "raft/store/log_store.h"

namespace catamaran::raft {

// The current leader, as far as this node knows.
struct RaftNodeOptions {
  ReplicaId self;
  std::string listen_endpoint;
  // Endpoints where others reach this node, sent in each handshake. Empty: listen_endpoint. Port 0:
  // the actual port.
  std::vector<std::string> advertised_endpoints;
  // For the first start: the fixed list of a new cluster's voters, the same on each of them.
  // Ignored once this node is part of a cluster. See founding.h.
  std::vector<FounderSeed> founders;
  // Addresses of nodes that might know the cluster, in addition to the founders.
  std::vector<std::string> seeds;
  ClusterId expected_cluster;  // nil: any

  Config core;  // cluster and self are filled in
  QuorumKeeperConfig keeper;
  // Whether a leader automatically replaces dead voters and grows the quorum to its target size.
  bool automatic_quorum = true;
  // Whether to remove a member permanently that hasn't been heard for a long time, because its node
  // is back with another directory. Empty: always.
  std::function<bool(const ReplicaId& old)> may_replace;
  // Whether the cluster has already decided that the node continues with the directory of `by`.
  // Then `old` can be removed after a short silence. Can be empty.
  std::function<bool(const ReplicaId& old, const ReplicaId& by)> is_superseded;

  uint64_t random_seed = 0;
  // Runs on the pool. The store's identity must be `self`.
  std::function<absl::StatusOr<std::unique_ptr<LogStore>>()> open_store;
  // Runs on the pool once the store belongs to a cluster, now or since an earlier start, and before
  // this node promises or votes anything there. Code that records the cluster outside of the store
  // can then detect a lost store. The node stops if it returns an error. Can be empty.
  std::function<absl::Status(ClusterId)> on_cluster;
  // These run on the pool. They read and durably replace the text of this directory's StartHistory,
  // outside of the store. Without them, an older copy of the directory that was started several
  // times can't be detected. Set both or none.
  std::function<std::string()> load_starts;
  std::function<absl::Status(const std::string&)> save_starts;
  // The same for the last committed entry, which needn't be durable. Without them, a node that was
  // restarted can't tell that the quorum has lost committed entries. Set both or none.
  std::function<std::string()> load_committed;
  std::function<void(const std::string&)> save_committed;
  // Called once if the node has stopped because of an error.
  std::function<void(const absl::Status&)> on_failed;
  // Called at each change, before anything of the new term is applied. Can be empty.
  std::function<void(const Leadership&)> on_leadership;
  // Called with messages that members sent with RaftNode::Send. Can be empty.
  std::function<void(const ReplicaId& from, Buffer message)> on_message;
  // Called when a connection to a member was closed, by it or by the network: the member might have
  // failed. Can be empty.
  std::function<void(const ReplicaId& peer)> on_stream_closed;

  // All must outlive the node.
  Executor* executor = nullptr;
  IoPool* pool = nullptr;
  Clock* clock = nullptr;
  Transport* transport = nullptr;
};

enum class NodeState : uint8_t {
  kOpening,   // the store
  kFounding,  // in no cluster yet
  kRunning,
  kFailed,  // stopped by itself: the disk failed, or another process has taken over this directory
  kStopped,
};
const char* ToString(NodeState state);

struct MemberView {
  Member member;
  bool voter = false;
  // Of a leader only:
  LogIndex match;
  int64_t lag_entries = 0;
  Duration lag_time{0};                // approximate age of the leader's entry after `match`
  std::optional<Duration> silent_for;  // nullopt: no message ever arrived
  bool caught_up = false;
  // Rejected permanently: it has lost entries that it had confirmed, or runs on an older copy.
  bool shut_out = false;
  std::string phase;
  bool connected = false;  // to this node
};

struct RaftNodeStatus {
  NodeState state = NodeState::kOpening;
  absl::Status failure;
  ReplicaId self;
  ClusterId cluster;
  uint64_t start_counter = 0;
  std::string founding;                 // what founding is waiting for
  std::vector<std::string> advertised;  // where others are told to connect; empty before it listens
  bool removed = false;                 // the group has removed it
  // It failed because its directory is an older copy or has lost entries that it had confirmed. No
  // peer accepts it anymore.
  bool outdated = false;
  // It failed because it has committed entries that the leader lacks.
  bool ahead = false;
  bool storage_full = false;
  Term term;
  RoleName role = RoleName::kFollower;
  std::optional<ReplicaId> leader;
  LogIndex commit, applied, last, durable, snapshot;
  bool joint = false;
  std::vector<MemberView> members;  // including this one
  std::string last_refusal;         // of or by a peer; empty: none since the last handshake
  uint64_t frames_dropped = 0;
};

class RaftNode {
 public:
  // OK: committed, and applied on this node. Otherwise OutcomeOf says whether the proposal was
  // rejected or its outcome is unknown. If another node leads, the error's metadata names it:
  // leader_id, leader_endpoint.
  using ProposeDone = absl::AnyInvocable<void(absl::StatusOr<LogPosition>)>;
  // OK: everything that was committed before the call is applied on this node.
  using ReadDone = absl::AnyInvocable<void(absl::StatusOr<LogIndex>)>;

  // `machine` must outlive the node. It's called on the node's executor.
  RaftNode(RaftNodeOptions options, StateMachine* machine);
  ~RaftNode();

  void Start();
  // Answers pending calls with an unknown outcome, closes connections and store, then calls
  // `stopped`.
  void Stop(absl::AnyInvocable<void()> stopped);

  void Propose(Buffer payload, ProposeDone done);
  void ChangeMembership(MembershipChange change, ProposeDone done);
  void ReadIndex(ReadDone done);
  // Moves leadership to `target`, or to the most up-to-date voter if none is given. OK: started;
  // status() shows the result.
  absl::Status TransferLeadership(std::optional<ReplicaId> target);

  // Sends to another member, at most kUserMessageBytesMax. The message arrives once or never, in no
  // fixed order with other messages. If you need an answer, set a deadline. Messages use the
  // connection for appends, so they never delay heartbeats.
  void Send(const ReplicaId& to, Buffer message);

  RaftNodeStatus status() const;
  bool storage_full() const;     // the last write found no free space
  bool storage_stalled() const;  // a call of the store is taking very long: the disk hangs
  // The core, for reading only. Null before it runs. For tests and metrics.
  const Raft* core() const;

 private:
  class Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace catamaran::raft
