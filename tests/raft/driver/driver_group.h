// A group of RaftNodes in the simulated world: machines with a disk each, processes on them, and
// clients that propose and read through whoever leads. Everything from one seed.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "raft/driver/raft_node.h"
#include "tests/raft/driver/log_machine.h"
#include "tests/raft/store/sim_store.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_network.h"

namespace catamaran::raft {

// A disk that may hang: nobody hears that anything is done meanwhile.
class HangingPool final : public IoPool {
 public:
  explicit HangingPool(std::unique_ptr<IoPool> pool) : pool_(std::move(pool)) {}

  void Submit(IoLane lane, Task job, Executor* reply_to, Task done) override {
    pool_->Submit(lane, std::move(job), reply_to,
                  [this, reply_to, done = std::move(done)]() mutable {
                    if (!hangs_) return done();
                    held_.push_back({reply_to, std::move(done)});
                  });
  }
  void Hang(bool hangs) {
    hangs_ = hangs;
    if (hangs_) return;
    for (Held& held : std::exchange(held_, {})) held.reply_to->Post(std::move(held.done));
  }

 private:
  struct Held {
    Executor* reply_to;
    Task done;
  };
  const std::unique_ptr<IoPool> pool_;
  std::vector<Held> held_;
  bool hangs_ = false;
};

// One machine: its disk and its process. Addressed by where it stands in the group.
struct SimReplica {
  BrokerId node;
  ReplicaId id;
  std::string host;
  std::unique_ptr<SimStoreDisk> disk;
  bool disk_used = false;  // a store was made on it
  std::string starts;      // its StartHistory, beside the store
  std::vector<FounderSeed> founders;
  std::vector<std::string> seeds;

  std::unique_ptr<sim::SimNode> process;
  std::unique_ptr<Transport> transport;
  std::unique_ptr<Executor> executor;
  std::unique_ptr<HangingPool> pool;
  std::unique_ptr<LogMachine> machine;
  std::unique_ptr<RaftNode> raft;  // null while it's down
  absl::Status failure;
  ClusterId noted;                      // outside of the store, as the broker does
  std::vector<Leadership> leaderships;  // as it was told, in this life
  std::vector<std::string> messages;    // as they came: "<node>: <message>"

  bool up() const { return raft != nullptr; }
};

class DriverGroup {
 public:
  explicit DriverGroup(uint64_t seed);
  ~DriverGroup();

  // Machines that aren't started yet. `founders` of a list; a machine outside of it has seeds only.
  void AddFounders(int count);
  SimReplica& AddReplica(int node, std::vector<FounderSeed> founders,
                         std::vector<std::string> seeds);
  void StartAll();

  void Start(SimReplica& replica);
  // The process dies; its kernel closes its connections.
  void Kill(SimReplica& replica);
  // The machine loses power: connections stay half-open, an unfinished write is cut.
  void PowerCut(SimReplica& replica);
  void Wipe(SimReplica& replica);             // while it's down: an empty directory
  void Move(SimReplica& replica);             // while it's down: a new address
  SimReplica& Clone(const SimReplica& from);  // a copy of its disk on another machine
  void PutBack(SimReplica& replica, const SimReplica& copy);  // while it's down: a copy of its disk
  void Isolate(const SimReplica& replica, bool isolated);     // from all others, both ways

  // Runs until it holds; false after `limit` of virtual time.
  bool Await(const std::function<bool()>& done, Duration limit = std::chrono::seconds(60));
  SimReplica* Leader();  // of the highest term
  bool AwaitLeader() {
    return Await([&] { return Leader() != nullptr; });
  }
  // Every replica that is up has applied the same, and that is all that was committed.
  bool Converged();
  std::string Describe();  // where each replica stands

  // Clients: a proposal or a read at a replica, whose outcome is checked at the end.
  void Propose(SimReplica& replica);
  void Read(SimReplica& replica);
  // Proposes until one is committed.
  bool AwaitProgress(Duration limit = std::chrono::seconds(60));
  // Whatever was acknowledged is there, once; what was rejected isn't.
  void CheckOutcomes();

  sim::World world;
  sim::SimNetwork network;
  std::vector<std::unique_ptr<SimReplica>> replicas;
  SimReplica& at(int index) { return *replicas[static_cast<size_t>(index)]; }
  CommittedLog committed;
  Config core;
  QuorumKeeperConfig keeper;
  bool automatic_quorum = false;
  std::function<bool(const ReplicaId& old, const ReplicaId& by)> is_superseded;
  bool keeps_starts = true;  // else as version 0.1.0
  int acknowledged = 0, rejected = 0, unknown = 0, reads = 0;

 private:
  void Boot(SimReplica& replica);
  void TearDown(SimReplica& replica);

  int last_command_ = 0;
  int last_host_ = 0;
  LogIndex acknowledged_through_;  // the highest index that a client was told
  std::set<std::string> acked_;
  std::set<std::string> refused_;
};

}  // namespace catamaran::raft
