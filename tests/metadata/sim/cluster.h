// A run: the world, the nodes, what clients want, what breaks, and who watches. cluster.cc has its
// phases, workload.cc the commands, faults.cc what breaks.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/random.h"
#include "tests/metadata/sim/checker.h"
#include "tests/metadata/sim/node.h"
#include "tests/metadata/sim/plan.h"
#include "tests/metadata/sim/watcher.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_network.h"

namespace catamaran::metasim {

struct RunResult {
  std::string violation;  // empty: all held
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  uint64_t steps = 0;
  uint64_t answers = 0, refusals = 0, unknowns = 0;
  Duration virtual_time{0};
  Coverage coverage;
};

class Cluster {
 public:
  Cluster(const Plan& plan, bool verbose);
  ~Cluster();

  RunResult Run();

  // ---- for nodes ----
  ::catamaran::sim::World& world() { return world_; }
  ::catamaran::sim::SimNetwork& network() { return network_; }
  const Plan& plan() const { return plan_; }
  Checker& checker() { return *checker_; }
  std::vector<raft::FounderSeed> founders() const;
  void Violate(const std::string& what);
  void Saw(const std::string& what) { ++result_.coverage[what]; }
  void Say(const std::string& what);
  // The subscriber of `node` sees a registration; its broker may not have seen it yet.
  void OnRegistrationSeen(Node& node, const metadata::BrokerInfo& broker);
  void OnStopped(int node);
  void NoteStart(int node);

 private:
  using Command = metadata::Command;
  using PartitionState = metadata::PartitionState;

  // ---- cluster.cc ----
  void AfterEvent();
  void TakeCommitted(Node& node, const raft::Raft& core);
  void NoteDecided(Node& node, const raft::Raft& core);
  void CheckQuorumSurvives(const Node& leader, const raft::Raft& core);
  void Inspect();
  void TellLogEnds(Node& node);
  void ReplaceRemoved();
  void EndDecommissions();
  void Found();
  void Heal();
  void AwaitLiveness();
  std::string WhatIsMissing();
  std::string WhatIsMissingAt(const Node& node, const Node& leader);
  void AwaitCommands();
  void AwaitCalm();
  bool Await(const std::function<bool()>& done, Duration limit);
  bool IsOver() const { return quorum_lost_ || !result_.violation.empty(); }
  Node& At(int node) { return *nodes_[static_cast<size_t>(node - 1)]; }
  Node* Leader();
  Node* AnyUp();
  int Down() const;
  void Every(Duration mean, const char* name, std::function<void()> what);
  void After(Duration min, Duration max, const char* name, std::function<void()> what);

  // ---- workload.cc ----
  void BeginWorkload();
  void Ask(Node& node, Operation operation);
  void OnReply(const Operation& operation, absl::StatusOr<metadata::Answer> answer);
  void AskSomething();
  void AskAboutTopic(Node& node);
  void AskOfBrokers(Node& node);
  void AskForMoves(Node& node);
  void AskAboutSecurity(Node& node);
  void AskAboutSchemas(Node& node);  // schemas.cc
  void AskAboutTrash(Node& node);    // mistakes.cc
  void Create(Node& node);
  void Update(Node& node);
  void Report();
  metadata::AlterPartitionCommand MakeReport(Node& node, const metadata::TopicState& topic,
                                             size_t index);
  metadata::CommandOptions SomeOptions(const std::string& request_id);
  std::string NewToken() { return std::to_string(++last_token_); }
  metadata::TopicRef AnyTopic(Node& node);
  BrokerId AnyBroker();

  // ---- faults.cc ----
  void BeginFaults();
  void BeginNodeFaults();
  void BeginLinkFaults();
  void BeginStoreFaults();
  Node* Victim();  // null: enough are down
  void Die(Node& node, bool power);
  void RestartLater(int node);
  void StopCleanly(Node& node);
  void MaybeWipe();
  bool SurvivesWithout(const Node& victim);
  bool Exists(const raft::ReplicaId& replica) const;
  void CutNode(Node& node, const char* name, const std::function<bool(int)>& whom);
  void CutOneWay();
  void Cut(int from, int to, Duration duration);
  void Disturb(int node, Duration duration);
  bool Undisturbed(int node, MonotonicTime since) const;

  const Plan plan_;
  const bool verbose_;
  RunResult result_;
  Random random_;
  ::catamaran::sim::World world_;
  ::catamaran::sim::SimNetwork network_;
  std::unique_ptr<Checker> checker_;
  std::vector<std::unique_ptr<Node>> nodes_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  bool turmoil_ = false;      // faults happen, clients ask
  MonotonicTime lost_at_;     // when the last directory was lost
  bool quorum_lost_ = false;  // by a loss that nobody could know of

  // Of the logs.
  struct Noted {
    raft::Term term;
    raft::LogIndex last;
    raft::LogIndex membership;
    raft::LogIndex first;  // its last entry when it began
  };
  std::map<int, Noted> noted_;  // per node, while it leads
  std::map<raft::LogIndex, Origin> origins_;
  std::map<int, MonotonicTime> leading_since_;  // of those who lead, from their first commit

  // Answers that came during the event, to be checked after it.
  struct Reply {
    Operation operation;
    absl::StatusOr<metadata::Answer> answer;
    metadata::ImageRef image;  // of the node that answered
  };
  std::vector<Reply> replies_;
  uint64_t last_token_ = 1'000'000;
  uint64_t last_request_ = 0;

  struct Trouble {
    MonotonicTime until;  // the end of the last disturbance
    std::optional<MonotonicTime> down_since;

    bool restart_pending = false;
  };
  std::map<int, Trouble> troubles_;
  std::map<std::pair<int, int>, MonotonicTime> cuts_;  // until when
  std::map<int, DirectoryId> registered_;              // by node, as last seen
};

}  // namespace catamaran::metasim
