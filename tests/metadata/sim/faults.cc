// What breaks, and what mends it.
#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "raft/core/membership.h"
#include "tests/metadata/sim/cluster.h"

namespace catamaran::metasim {

using ::catamaran::sim::SimBreak;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kRestartMin = milliseconds(50);
constexpr Duration kCutMin = milliseconds(100);
constexpr Duration kCutMax = seconds(8);
constexpr Duration kPauseMin = milliseconds(50);
constexpr Duration kPauseMax = seconds(6);
constexpr Duration kStoreTroubleMax = seconds(8);
// A connection that one end lost is noticed by the other when it is silent.
constexpr Duration kHalfOpenMax = seconds(12);
constexpr int64_t kWritesToCrashMax = 30;

}  // namespace

void Cluster::BeginFaults() {
  BeginNodeFaults();
  BeginLinkFaults();
  BeginStoreFaults();
}

Node* Cluster::Victim() {
  if (Down() >= plan_.down_nodes_max) return nullptr;
  Node* node = AnyUp();
  return node;
}

void Cluster::BeginNodeFaults() {
  const FaultPlan& faults = plan_.faults;
  Every(faults.crash, "crash", [this] {
    if (Node* node = Victim()) {
      Saw("fault crash");
      Die(*node, false);
    }
  });
  Every(faults.crash_leader, "crash of the controller", [this] {
    Node* node = Leader();
    if (node == nullptr || Victim() == nullptr) return;
    Saw("fault crash of the controller");
    Die(*node, false);
  });
  Every(faults.power_loss, "power loss", [this] {
    if (Node* node = Victim()) {
      Saw("fault power loss");
      Die(*node, true);
    }
  });
  Every(faults.clean_stop, "clean stop", [this] {
    Node* node = Victim();
    if (node == nullptr) return;
    Saw(node->leads() ? "fault clean stop of the controller" : "fault clean stop");
    Say(Cat("node ", node->number(), " is stopped"));
    Disturb(node->number(), kForever);
    node->StopCleanly();
  });
  Every(faults.wipe, "wipe", [this] { MaybeWipe(); });
  Every(faults.pause, "pause", [this] {
    Node* node = AnyUp();
    if (node == nullptr) return;
    const Duration time(random_.Between(kPauseMin.count(), kPauseMax.count()));
    Saw(node->leads() ? "fault pause of the controller" : "fault pause");
    Say(Cat("node ", node->number(), " is paused for ", time / milliseconds(1), " ms"));
    Disturb(node->number(), time);
    node->Pause(time);
  });
}

void Cluster::BeginLinkFaults() {
  const FaultPlan& faults = plan_.faults;
  Every(faults.cut_node, "cut off", [this] {
    CutNode(*nodes_[random_.Below(nodes_.size())], "fault cut off", [](int) { return true; });
  });
  Every(faults.cut_controller, "cut from the controller", [this] {
    Node* leader = Leader();
    if (leader == nullptr) return;
    CutNode(*nodes_[random_.Below(nodes_.size())], "fault cut from the controller only",
            [leader](int other) { return other == leader->number(); });
  });
  Every(faults.cut_some, "cut from some", [this] {
    CutNode(*nodes_[random_.Below(nodes_.size())], "fault cut from some",
            [this](int) { return random_.OneIn(2); });
  });
  Every(faults.cut_one_way, "cut one way", [this] { CutOneWay(); });
  const auto pair = [this] {
    const int first = AnyBroker().value();
    const int second = AnyBroker().value();
    return std::make_pair(first, second);
  };
  Every(faults.reset, "reset", [this, pair] {
    const auto [first, second] = pair();
    Saw("fault connection reset");
    Disturb(first, seconds(1));
    Disturb(second, seconds(1));
    network_.Break(At(first).host(), At(second).host(), SimBreak::kReset);
  });
  Every(faults.half_open, "half open", [this, pair] {
    const auto [first, second] = pair();
    Saw("fault half-open connection");
    Disturb(first, kHalfOpenMax);
    Disturb(second, kHalfOpenMax);
    network_.Break(At(first).host(), At(second).host(), SimBreak::kHalfOpen);
  });
  Every(faults.clog, "clog", [this, pair] {
    const auto [first, second] = pair();
    const Duration time(random_.Between(kCutMin.count(), kCutMax.count()));
    Saw("fault messages held back");
    Disturb(first, time);
    Disturb(second, time);
    network_.Clog(At(first).host(), At(second).host(), time);
  });
}

void Cluster::BeginStoreFaults() {
  const FaultPlan& faults = plan_.faults;
  Every(faults.torn_write, "torn write", [this] {
    if (Node* node = Victim()) {
      node->disk().SetCrashAfter(static_cast<uint64_t>(random_.Between(1, kWritesToCrashMax)));
    }
  });
  Every(faults.failed_write, "failed write", [this] {
    if (Node* node = Victim()) {
      Saw("fault failed write");
      Disturb(node->number(), kForever);
      node->disk().FailNext();
    }
  });
  Every(faults.slow_store, "slow store", [this] {
    Node& node = *nodes_[random_.Below(nodes_.size())];
    const Duration time(random_.Between(0, kStoreTroubleMax.count()));
    Saw("fault slow store");
    Say(Cat("the store of node ", node.number(), " is slow for ",
            time / std::chrono::milliseconds(1), " ms"));
    Disturb(node.number(), time);
    node.SlowDown(world_.Now() + time);
  });
  Every(faults.full_store, "full store", [this] {
    Node& node = *nodes_[random_.Below(nodes_.size())];
    const Duration time(random_.Between(0, kStoreTroubleMax.count()));
    Saw(node.leads() ? "fault full store of the controller" : "fault full store");
    Disturb(node.number(), time);
    node.disk().SetFull(true);
    After(time, time, "space",
          [this, number = node.number()] { At(number).disk().SetFull(false); });
  });
}

// ---- lives --------------------------------------------------------------------------------------

void Cluster::Die(Node& node, bool power) {
  Say(Cat("node ", node.number(), power ? " loses power" : " dies"));
  node.disk().SetCrashAfter(0);
  node.disk().FailNext(0);
  troubles_[node.number()].down_since = world_.Now();
  if (power) {
    node.LosePower();
  } else {
    node.Kill();
  }
  RestartLater(node.number());
}

void Cluster::OnStopped(int node) {
  Say(Cat("node ", node, " has stopped"));
  Saw("clean stop done");
  Die(At(node), false);
}

void Cluster::RestartLater(int node) {
  Trouble& trouble = troubles_[node];
  if (std::exchange(trouble.restart_pending, true)) return;
  After(kRestartMin, plan_.down_max, "start", [this, node] {
    troubles_[node].restart_pending = false;
    if (At(node).up()) return;
    Say(Cat("node ", node, " starts"));
    NoteStart(node);
    At(node).Start();
  });
}

void Cluster::NoteStart(int node) {
  troubles_[node].down_since.reset();
  troubles_[node].until = world_.Now();
}

// The directory is lost. Only while the quorum survives it, by what every node believes.
void Cluster::MaybeWipe() {
  Node* victim = Victim();
  if (victim == nullptr || Down() > 0) return;
  if (!SurvivesWithout(*victim)) return;
  Saw("fault directory lost");
  Say(Cat("node ", victim->number(), " loses its directory"));
  Die(*victim, false);
  victim->Wipe();
  lost_at_ = world_.Now();
}

bool Cluster::Exists(const raft::ReplicaId& replica) const {
  return std::any_of(nodes_.begin(), nodes_.end(),
                     [&](const auto& node) { return node->id() == replica; });
}

bool Cluster::SurvivesWithout(const Node& victim) {
  return std::all_of(nodes_.begin(), nodes_.end(), [&](const auto& node) {
    const raft::Raft* core = node->core();
    if (core == nullptr) return false;
    // A node that was wiped itself and hasn't joined yet believes nothing.
    if (core->membership().voters.empty()) return false;
    return raft::HasQuorum(core->membership(), [&](const raft::ReplicaId& voter) {
      return voter != victim.id() && Exists(voter);
    });
  });
}

// ---- links --------------------------------------------------------------------------------------

void Cluster::CutNode(Node& node, const char* name, const std::function<bool(int)>& whom) {
  const Duration time(random_.Between(kCutMin.count(), kCutMax.count()));
  Saw(name);
  for (auto& other : nodes_) {
    if (other->number() == node.number() || !whom(other->number())) continue;
    Cut(node.number(), other->number(), time);
    Cut(other->number(), node.number(), time);
  }
}

void Cluster::CutOneWay() {
  const int from = AnyBroker().value();
  const int to = AnyBroker().value();
  if (from == to) return;
  Saw("fault cut one way");
  Cut(from, to, Duration(random_.Between(kCutMin.count(), kCutMax.count())));
}

void Cluster::Cut(int from, int to, Duration duration) {
  Say(Cat("cut ", from, " > ", to, " for ", duration / milliseconds(1), " ms"));
  network_.Cut(At(from).host(), At(to).host());
  MonotonicTime& until = cuts_[{from, to}];
  until = std::max(until, world_.Now() + duration);
  Disturb(from, duration);
  Disturb(to, duration);
  After(duration, duration, "heal", [this, from, to] {
    const auto it = cuts_.find({from, to});
    if (it == cuts_.end() || it->second > world_.Now()) return;
    cuts_.erase(it);
    network_.Heal(At(from).host(), At(to).host());
  });
}

// ---- who had a fair chance ----------------------------------------------------------------------

void Cluster::Disturb(int node, Duration duration) {
  MonotonicTime& until = troubles_[node].until;
  until = duration == kForever ? kNever : std::max(until, world_.Now() + duration);
}

bool Cluster::Undisturbed(int node, MonotonicTime since) const {
  const Trouble& trouble = troubles_.at(node);
  return !trouble.down_since && trouble.until <= since;
}

}  // namespace catamaran::metasim
