#include "tests/metadata/sim/cluster.h"

#include <algorithm>
#include <chrono>
#include <cinttypes>
#include <cstdio>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/partition_rules.h"
#include "raft/core/membership.h"

namespace catamaran::metasim {

using metadata::ImageRef;
using metadata::MetadataImage;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr int kWatchers = 3;
constexpr Duration kInspectInterval = milliseconds(200);
constexpr Duration kFoundingMax = seconds(60);
// From the last fault until all is well. Half-open connections are noticed after ten seconds, dead
// voters after up to fifteen, one after the other.
constexpr Duration kRecoveryMax = seconds(120);
constexpr Duration kCommandsMax = seconds(30);
constexpr Duration kCalm = seconds(15);
// Who has been gone for so long under one undisturbed controller must be fenced.
constexpr int kSessionsToFence = 2;

std::string Describe(const raft::Membership& membership) {
  std::string text;
  const auto list = [&text](const char* kind, const std::vector<raft::Member>& members) {
    if (members.empty()) return;
    text += Cat(text.empty() ? "" : ", ", kind);
    for (const raft::Member& member : members) {
      text +=
          Cat(" ", member.id.node.value(), "/", member.id.directory.uuid.ToString().substr(0, 4));
    }
  };
  list("voters", membership.voters);
  list("outgoing voters", membership.outgoing_voters);
  list("learners", membership.learners);
  return text;
}

}  // namespace

Cluster::Cluster(const Plan& plan, bool verbose)
    : plan_(plan),
      verbose_(verbose),
      random_(plan.seed * 4 + 3),
      world_(plan.seed),
      network_(world_) {
  checker_ = std::make_unique<Checker>(
      plan_, &result_.coverage, [this](const std::string& what) { Violate(what); },
      [this](int node, MonotonicTime since) { return Undisturbed(node, since); });
  for (int i = 1; i <= plan_.nodes; ++i) nodes_.push_back(std::make_unique<Node>(*this, i));
  for (int i = 0; i < kWatchers; ++i) {
    watchers_.push_back(std::make_unique<Watcher>(
        checker_.get(), &result_.coverage, [this](const std::string& what) { Violate(what); }));
  }
  if (verbose_) {
    std::printf("%d nodes, %d of them founders, %lld s of turmoil\n", plan_.nodes, plan_.founders,
                static_cast<long long>(plan_.turmoil / seconds(1)));
  }
  world_.AddObserver([this] { AfterEvent(); });
}

Cluster::~Cluster() = default;

std::vector<raft::FounderSeed> Cluster::founders() const {
  std::vector<raft::FounderSeed> founders;
  for (int i = 1; i <= plan_.founders; ++i) {
    founders.push_back({BrokerId(i), {"h" + std::to_string(i) + ":raft"}});
  }
  return founders;
}

void Cluster::Violate(const std::string& what) {
  if (result_.violation.empty() && !quorum_lost_) {
    result_.violation = Cat(what, " [at ", world_.Now().since_start / milliseconds(1), " ms]");
  }
}

void Cluster::Say(const std::string& what) {
  world_.Trace(what);
  if (!verbose_) return;
  std::printf("%9.3f  %s\n", static_cast<double>(world_.Now().since_start.count()) / 1e9,
              what.c_str());
}

Node* Cluster::Leader() {
  Node* best = nullptr;
  for (auto& node : nodes_) {
    if (!node->leads()) continue;
    if (best == nullptr ||
        node->service()->leadership().term > best->service()->leadership().term) {
      best = node.get();
    }
  }
  return best;
}

Node* Cluster::AnyUp() {
  std::vector<Node*> up;
  for (auto& node : nodes_) {
    if (node->up() && !node->life()->stopping) up.push_back(node.get());
  }
  return up.empty() ? nullptr : up[random_.Below(up.size())];
}

int Cluster::Down() const {
  return static_cast<int>(
      std::count_if(nodes_.begin(), nodes_.end(), [](const auto& node) { return !node->up(); }));
}

void Cluster::After(Duration min, Duration max, const char* name, std::function<void()> what) {
  world_.Schedule(world_.Now() + Duration(random_.Between(min.count(), max.count())), name,
                  std::move(what));
}

// While there is turmoil.
void Cluster::Every(Duration mean, const char* name, std::function<void()> what) {
  if (mean == Duration(0)) return;
  After(Duration(0), mean * 2, name, [this, mean, name, what = std::move(what)] {
    if (!turmoil_) return;
    what();
    Every(mean, name, what);
  });
}

// ---- after every event --------------------------------------------------------------------------

void Cluster::AfterEvent() {
  for (auto& node : nodes_) {
    if (!node->up()) continue;
    if (const raft::Raft* core = node->core()) {
      NoteDecided(*node, *core);
      if (core->commit() > checker_->committed()) TakeCommitted(*node, *core);
    }
  }
  for (auto& node : nodes_) {
    if (!node->up()) continue;
    ImageRef image = node->service()->image();
    if (image != node->checked && image->revision() > MetadataRevision(0)) {
      checker_->OnImage(image, *node->life());
      node->checked = std::move(image);
    }
    if (node->disk().crashed()) {
      Saw("fault torn write");
      Die(*node, true);
    }
  }
  for (Reply& reply : std::exchange(replies_, {})) {
    checker_->OnAnswer(reply.operation, reply.answer, reply.image);
  }
}

void Cluster::TakeCommitted(Node& node, const raft::Raft& core) {
  while (checker_->committed() < core.commit() && result_.violation.empty()) {
    const raft::LogIndex next = checker_->committed() + 1;
    if (next < core.log().first()) return Violate("an entry was compacted before anybody saw it");
    const raft::Entry& entry = core.log().At(next);
    const auto it = origins_.find(next);
    const bool known = it != origins_.end() && it->second.term == entry.term;
    checker_->OnCommitted(entry, known ? it->second : Origin{}, world_.Now());
    world_.Trace(Cat("committed ", next.value(), " at ", node.number(), " ",
                     checker_->image()->revision().value()));
  }
}

// When the leader took an entry into its log: then it was decided.
void Cluster::NoteDecided(Node& node, const raft::Raft& core) {
  if (core.role() != raft::RoleName::kLeader) {
    noted_.erase(node.number());
    leading_since_.erase(node.number());
    return;
  }
  auto [it, begins] = noted_.try_emplace(
      node.number(),
      Noted{core.term(), core.log().last(), core.membership_index(), core.log().last()});
  if (begins) {
    Say(Cat("node ", node.number(), " leads in term ", core.term().value()));
  }
  // A controller's sessions begin then, which a slow store of another voter can delay.
  if (core.commit() >= it->second.first) leading_since_.try_emplace(node.number(), world_.Now());
  for (raft::LogIndex i = it->second.last + 1; i <= core.log().last(); i = i + 1) {
    origins_[i] = Origin{core.term(), node.number(), world_.Now()};
  }
  it->second.last = core.log().last();
  if (std::exchange(it->second.membership, core.membership_index()) == core.membership_index()) {
    return;
  }
  Say(Cat("node ", node.number(), " proposes ", Describe(core.membership())));
  CheckQuorumSurvives(node, core);
}

// A change must not leave the quorum without a majority. Nobody can know of a directory that was
// lost a moment ago, or while the leader's messages were held up: then only an operator can help
// (docs/troubleshoot/quorum-recovery.md), and the run ends.
void Cluster::CheckQuorumSurvives(const Node& leader, const raft::Raft& core) {
  const auto exists = [this](const raft::ReplicaId& voter) { return Exists(voter); };
  if (raft::HasQuorum(core.membership(), exists)) return;
  const MonotonicTime since = world_.Now() - core.config().election_timeout_min;
  if (lost_at_ < since && Undisturbed(leader.number(), since)) {
    return Violate("a change of the quorum leaves it without a majority, as its leader could know");
  }
  Saw("quorum lost unnoticed");
  quorum_lost_ = true;
}

// ---- now and then -------------------------------------------------------------------------------

void Cluster::Inspect() {
  for (auto& node : nodes_) {
    if (!node->up()) continue;
    if (const absl::Status health = node->service()->health(); !health.ok()) {
      // A node that begins while its disk is full can't, as one whose disk fails can't go on.
      const Reason reason = ReasonOf(health);
      if (reason != Reason::kStorageFailed && reason != Reason::kStorageFull) {
        Violate(Cat("node ", node->number(), " stopped itself: ", FromAbsl(health.message())));
      }
      Say(Cat("node ", node->number(), " stopped itself"));
      Saw("node stopped itself");
      Die(*node, false);
      continue;
    }
    if (node->service()->state_differs()) Violate("a node says that its state differs");
    TellLogEnds(*node);
  }
  ReplaceRemoved();
  if (!turmoil_) EndDecommissions();
  for (auto& watcher : watchers_) {
    Node* node = random_.OneIn(20) ? AnyUp() : nullptr;
    if (node == nullptr) node = &At(1 + static_cast<int>(&watcher - watchers_.data()));
    if (node->up()) watcher->Pull(*node);
  }
  const Duration patience = plan_.sessions.timeout * kSessionsToFence;
  Node* leader = Leader();
  const bool settled = leader != nullptr && leading_since_.contains(leader->number()) &&
                       world_.Now() - leading_since_.at(leader->number()) > patience &&
                       Undisturbed(leader->number(), world_.Now() - patience);
  for (auto& node : nodes_) {
    const std::optional<MonotonicTime> down = troubles_[node->number()].down_since;
    if (!settled || !down || world_.Now() - *down < patience) continue;
    const auto it = checker_->image()->brokers().find(node->broker());
    if (it != checker_->image()->brokers().end() && !it->second.fenced) {
      Violate(Cat("broker ", node->number(), " has been gone for long and isn't fenced"));
    }
  }
  After(kInspectInterval, kInspectInterval, "inspect", [this] { Inspect(); });
}

// As brokers do of partitions without a leader.
void Cluster::TellLogEnds(Node& node) {
  const ImageRef image = node.service()->image();
  const auto self = image->brokers().find(node.broker());
  if (!node.has_session() || self == image->brokers().end()) return;
  metadata::ReportLogEndsCommand command{node.broker(), node.life()->epoch, {}};
  for (const metadata::TopicRef& topic : image->stored_topics()) {
    int32_t index = 0;
    for (const metadata::PartitionState& state : topic->partitions) {
      const PartitionIndex partition(index++);
      if (!Counts(node.broker(), state) || state.leader != kNoBroker) continue;
      const metadata::LogEnd end = Checker::LogEndOf(self->second, partition);
      if (command.logs.size() == metadata::kLogEndsPerReport) break;
      command.logs.push_back({{topic->id, partition}, end.last_epoch, end.end});
      command.logs.back().has_waited = true;
    }
  }
  if (command.logs.empty() || self->second.epoch != command.epoch) return;
  node.service()->Submit(std::move(command), {}, [](const absl::StatusOr<metadata::Answer>&) {});
}

// An operator takes the machine of a removed broker away, and puts a new one in its place.
void Cluster::ReplaceRemoved() {
  const auto& brokers = checker_->image()->brokers();
  for (auto& node : nodes_) {
    const auto it = brokers.find(node->broker());
    if (it != brokers.end()) {
      registered_[node->number()] = it->second.directory;
      continue;
    }
    const auto removed = registered_.find(node->number());
    const bool was_registered =
        removed != registered_.end() && removed->second == node->id().directory;
    // Or it took the place of a directory that was lost, and was gone itself when that one went.
    const bool was_told = node->up() && node->service()->node() != nullptr &&
                          node->service()->node()->status().removed;
    if (!was_registered && !was_told) continue;
    registered_.erase(node->number());
    Say(Cat("node ", node->number(), " was removed and is replaced"));
    if (node->up()) Die(*node, false);
    node->Replace();
  }
}

// In the end all brokers are there, and stay.
void Cluster::EndDecommissions() {
  for (const auto& [id, broker] : checker_->image()->brokers()) {
    Node* leader = Leader();
    if (!broker.decommissioning || leader == nullptr) continue;
    leader->service()->Submit(metadata::DecommissionBrokerCommand{id, false}, {},
                              [](const absl::StatusOr<metadata::Answer>&) {});
  }
}

// ---- phases -------------------------------------------------------------------------------------

RunResult Cluster::Run() {
  Found();
  if (result_.violation.empty()) {
    turmoil_ = true;
    BeginWorkload();
    BeginFaults();
    Await([] { return false; }, plan_.turmoil);
    Heal();
    AwaitLiveness();
  }
  result_.trace_hash = world_.trace_hash();
  result_.events = world_.events_run();
  result_.steps = checker_->steps();
  result_.virtual_time = world_.Now().since_start;
  for (auto& node : nodes_) {
    if (node->up()) node->Kill();
  }
  return result_;
}

bool Cluster::Await(const std::function<bool()>& done, Duration limit) {
  const MonotonicTime end = world_.Now() + limit;
  while (!IsOver() && world_.Now() < end) {
    if (done()) return true;
    world_.RunUntil([this] { return IsOver(); },
                    std::min<Duration>(milliseconds(100), end - world_.Now()));
  }
  return !IsOver() && done();
}

void Cluster::Found() {
  for (auto& node : nodes_) {
    troubles_[node->number()].down_since = world_.Now();
    After(Duration(0), milliseconds(500), "start", [this, number = node->number()] {
      NoteStart(number);
      At(number).Start();
    });
  }
  After(kInspectInterval, kInspectInterval, "inspect", [this] { Inspect(); });
  const auto serves = [this](const auto& node) {
    const auto it = checker_->image()->brokers().find(node->broker());
    return it != checker_->image()->brokers().end() && !it->second.fenced;
  };
  const bool founded =
      Await([&] { return std::all_of(nodes_.begin(), nodes_.end(), serves); }, kFoundingMax);
  if (!founded) Violate("the cluster didn't come up");
}

void Cluster::Heal() {
  Say("---- all faults end");
  turmoil_ = false;
  network_.HealAll();
  cuts_.clear();
  for (auto& node : nodes_) {
    node->disk().SetFull(false);
    node->disk().FailNext(0);
    node->disk().SetCrashAfter(0);
    node->SlowDown(world_.Now());
    if (!node->up()) RestartLater(node->number());
  }
}

void Cluster::AwaitLiveness() {
  if (!Await([this] { return WhatIsMissing().empty(); }, kRecoveryMax)) {
    return Violate(Cat("after the last fault: ", WhatIsMissing()));
  }
  const auto recovered = world_.Now();
  AwaitCommands();
  Say(Cat("recovered; commands were served after ", (world_.Now() - recovered) / milliseconds(1),
          " ms"));
  AwaitCalm();
}

std::string Cluster::WhatIsMissing() {
  Node* leader = Leader();
  if (Down() > 0) return Cat(Down(), " nodes are down");
  if (leader == nullptr) return "no controller";
  for (auto& node : nodes_) {
    // A clean stop that began under the faults still goes on, or the broker isn't registered yet.
    const std::string missing = WhatIsMissingAt(*node, *leader);
    if (!node->has_session()) return Cat("node ", node->number(), " has no session: ", missing);
    if (!missing.empty()) return missing;
  }
  const raft::Membership& membership = leader->core()->membership();
  if (membership.is_joint()) return "a change of membership isn't finished";
  for (const raft::Member& voter : membership.voters) {
    if (!Exists(voter.id))
      return Cat("a voter of node ", voter.id.node.value(), " is gone and still votes");
  }
  for (const auto& [id, broker] : checker_->image()->brokers()) {
    if (broker.decommissioning) return Cat("broker ", id.value(), " is on its way out");
  }
  for (const metadata::TopicRef& topic : checker_->image()->stored_topics()) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      const bool hopeless = state.in_sync_replicas.empty() &&
                            state.eligible_leader_replicas.empty() &&
                            state.last_known_eligible.empty();
      if (state.leader == kNoBroker && !hopeless) {
        return Cat("partition ", i, " of ", topic->name, " has no leader");
      }
    }
  }
  return "";
}

std::string Cluster::WhatIsMissingAt(const Node& node, const Node& leader) {
  const raft::Leadership leadership = node.service()->leadership();
  if (leadership.leader != leader.id()) {
    const raft::RaftNodeStatus status = node.service()->node()->status();
    std::string seen = "not among its members";
    const raft::RaftNodeStatus leading = leader.service()->node()->status();
    for (const raft::MemberView& view : leading.members) {
      if (view.member.id != node.id()) continue;
      seen = Cat(view.voter ? "voter " : "learner ", view.phase, " at ", view.match.value(),
                 view.connected ? ", connected" : ", not connected");
    }
    return Cat("the leader (term ", leading.term.value(), ", ", leading.last_refusal, ") sees a ",
               seen, "; node ", node.number(), " doesn't follow node ", leader.number(), ": it is ",
               raft::ToString(status.state), " ", status.founding, ", term ", status.term.value(),
               " of ", leadership.term.value(), ", log to ", status.last.value(), ", ",
               status.members.size(), " members", status.removed ? ", removed" : "", "; ",
               status.last_refusal);
  }
  const ImageRef image = node.service()->image();
  if (image->revision() != checker_->image()->revision() ||
      image->StateHash() != checker_->image()->StateHash()) {
    return Cat("node ", node.number(), " hasn't the last image");
  }
  const auto it = image->brokers().find(node.broker());
  if (it == image->brokers().end() || it->second.incarnation != node.life()->incarnation) {
    return Cat("broker ", node.number(), " isn't registered");
  }
  if (it->second.fenced) return Cat("broker ", node.number(), " is fenced");
  return "";
}

void Cluster::AwaitCommands() {
  auto left = std::make_shared<int>(0);
  const auto ask = [&](Node& node, metadata::Command command) {
    ++*left;
    const std::string what = Cat(NameOf(command), " at node ", node.number());
    node.service()->Submit(std::move(command), {},
                           [this, left, what](const absl::StatusOr<metadata::Answer>& answer) {
                             --*left;
                             if (answer.ok()) return;
                             Violate(Cat("with nothing broken, ", what,
                                         " was refused: ", std::string(answer.status().message())));
                           });
  };
  for (auto& node : nodes_) ask(*node, metadata::DrainBrokerCommand{node->broker(), {}, false});
  const auto done = [left] { return *left == 0; };
  if (!Await(done, kCommandsMax)) return Violate("commands aren't answered");
  for (auto& node : nodes_) {
    metadata::CreateTopicCommand create;
    create.name = Cat("last-", node->number());
    ask(*node, create);
    ask(*node, metadata::AllocateProducerIdsCommand{node->broker()});
  }
  if (!Await(done, kCommandsMax)) Violate("commands aren't answered");
}

// No session flaps, no leader changes; once the sessions are over that the last faults have
// shortened, e.g. of a broker that was paused until a moment ago.
void Cluster::AwaitCalm() {
  Await([] { return false; }, plan_.sessions.timeout);
  if (!Await([this] { return WhatIsMissing().empty(); }, kRecoveryMax)) {
    return Violate(Cat("a session after it had recovered: ", WhatIsMissing()));
  }
  Node* leader = Leader();
  if (leader == nullptr) return Violate("the controller is lost though nothing is broken");
  const raft::Term term = leader->service()->leadership().term;
  checker_->ForbidFencing();
  Await([] { return false; }, kCalm);
  if (Leader() != leader || leader->service()->leadership().term != term) {
    Violate("the controller changed though nothing is broken");
  }
}

}  // namespace catamaran::metasim
