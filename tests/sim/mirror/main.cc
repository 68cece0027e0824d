// Runs seeds of two clusters with a mirror, under the faults of tests/sim/README.md on both sides.
#include <cstdio>

#include "absl/strings/str_join.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/replica/driver/replica_shard.h"
#include "tests/sim/harness/campaign.h"
#include "tests/sim/mirror/checker.h"
#include "tests/sim/mirror/verify.h"
#include "tests/sim/mirror/way_back.h"
#include "tests/sim/replica_checker.h"
#include "tests/sim/sim_mover.h"
#include "tests/sim/vandal.h"

namespace catamaran::sim {
namespace {

using namespace std::chrono_literals;
using metadata::FeedStop;

constexpr std::string_view kMustBeSeenOfMirrors[] = {
    "mirror: promoted cleanly",      "mirror: promoted by force",
    "mirror: promoted under faults", "mirror: a dry run",
    "mirror: a loss accepted",       "mirror: diverged",
    "mirror: a transaction aborted", "mirror: offsets copied",
    "mirror: verified as equal",     "mirror: verified as different",
    "mirror: verified under faults", "mirror: the target took a write"};

constexpr std::string_view kMustBeSeenOnWayBack[] = {
    "mirror: rewound", "mirror: a record set aside", "mirror: promoted cleanly"};

Plan PlanOfSide(uint64_t seed, int brokers, bool is_source = true) {
  Plan plan = MakePlan(seed, Sabotage::kNone, brokers);
  plan.topics.clear();
  plan.kafka.members = 0;
  plan.is_source = is_source;
  return plan;
}

// The faults of one cluster.
struct SideFaults {
  SideFaults(World* world, SimCluster* cluster, Coverage* coverage, std::vector<std::string> hosts)
      : side(*cluster),
        history(*world, side.plan),
        vandal(world, &side.brokers, &drivers, coverage, side.plan),
        mover(world, &side.brokers, coverage, side.plan) {
    std::vector<SimClock*> clocks;
    for (const auto& each : side.brokers) {
      clocks.push_back(&each->node().clock());
      hosts.push_back(each->host());
    }
    for (const auto& each : side.brokers) {
      std::vector<std::string> others = hosts;
      std::erase(others, each->host());
      drivers.push_back(std::make_unique<FaultDriver>(world, &side.network, each.get(), &history,
                                                      coverage, side.plan, others, clocks));
      drivers.back()->SetAll(&drivers);
    }
  }

  void Begin() {
    for (const auto& each : side.brokers) each->Die(SimBroker::Death::kProcessOnly);
    for (const auto& driver : drivers) driver->Begin();
    vandal.Begin();
    if (side.plan.brokers > 3) mover.Begin();
  }
  // Spikes of the network end, too: a clean promotion needs some seconds without an election.
  void End() {
    vandal.End();
    mover.End();
    for (const auto& driver : drivers) driver->End();
    side.network.EndSpikes();
  }
  void AfterEvent() {
    for (const auto& driver : drivers) driver->AfterEvent();
  }
  void CheckReplicas() {
    if (const std::string wrong = side.plan.brokers > 1 ? replicas.Check(side.brokers, vandal) : "";
        !wrong.empty())
      history.Violate(wrong);
    CheckShards();
  }
  void CheckShards() {
    for (const auto& each : side.brokers) {
      if (each->broker_node() == nullptr) continue;
      for (const auto& shard : each->broker_node()->replicas().shards()) shard->CheckInvariants();
      each->broker_node()->context().mirrors->CheckInvariants();
    }
  }

  SimCluster& side;
  History history;
  std::vector<std::unique_ptr<FaultDriver>> drivers;
  Vandal vandal;
  SimMover mover;
  ReplicaChecker replicas;
};

class MirrorRun {
 public:
  MirrorRun(uint64_t seed, int sources, int targets, bool goes_back, bool verbose)
      : random_(seed),
        goes_back_(goes_back),
        both_(PlanOfSide(seed, sources),
              PlanOfSide(seed ^ (uint64_t{1} << 62), targets, goes_back)) {
    if (verbose) world_.SetTraceSink([](std::string_view line) { std::puts(Cat(line).c_str()); });
    world_.AddObserver([this] {
      for (SideFaults& faults : later_faults_) faults.AfterEvent();
      const bool checks = world_.events_run() % 1'024 == 0;
      if (!later_faults_.empty()) return checks ? of_source_.CheckShards() : void();
      for (SideFaults* faults : {&of_source_, &of_target_}) faults->AfterEvent();
      if (checks) of_target_.CheckReplicas();
      checker_.Observe();
    });
  }

  campaign::SeedResult Run() {
    SetUp();
    for (SideFaults* faults : {&of_source_, &of_target_}) faults->Begin();
    for (const MonotonicTime end = world_.Now() + both_.source.plan.safety + 5s; world_.Now() < end;
         world_.RunFor(2s)) {
      TendStops();
      PollVerify();
    }
    absl::Status promoted = Repeat(12s, [this] { return Promote(); });
    if (promoted.ok()) ++coverage_["mirror: promoted under faults"];
    for (SideFaults* faults : {&of_source_, &of_target_}) faults->End();
    if (!promoted.ok()) Require("the promotion", [this] { return Promote(); });
    ++coverage_[is_forced_ ? "mirror: promoted by force" : "mirror: promoted cleanly"];
    world_.RunFor(2s);
    load_.Stop();
    Require("the comparison", [this] { return Compare(); });
    if (!load_.intruded[{"latest", 0}].empty()) ++coverage_["mirror: the target took a write"];
    if (goes_back_ && violation().empty()) GoBack();
    for (SimCluster* side : {&both_.target, &both_.source}) side->KillAll();
    return {violation(), world_.trace_hash(), world_.events_run(), world_.Now().since_start, {},
            coverage_};
  }

 private:
  std::string violation() const {
    std::string all = of_source_.history.violation() + of_target_.history.violation();
    for (const SideFaults& faults : later_faults_) all += faults.history.violation();
    return all;
  }
  void Violate(const std::string& what) { of_target_.history.Violate(what); }

  absl::Status Repeat(Duration limit, const std::function<absl::Status()>& attempt) {
    for (const MonotonicTime end = world_.Now() + limit; violation().empty();
         world_.RunFor(500ms)) {
      const absl::Status status = attempt();
      if (status.ok() || world_.Now() >= end) return status;
      world_.Trace(Cat("! the operator gets: ", status.message()));
    }
    return absl::AbortedError("");
  }
  void Require(std::string_view what, const std::function<absl::Status()>& attempt) {
    const absl::Status status = Repeat(600s, attempt);
    if (!status.ok() && violation().empty())
      Violate(Cat("without faults, ", what, " fails: ", status.message()));
  }

  void SetUp() {
    both_.source.StartAll();
    // No older copy of a disk is put back where a topic is async.
    for (const char* name :
         {"in", "out", "latest", "purged", random_.OneIn(2) ? "unsynced" : "late"}) {
      Require("a creation", [&] {
        return both_.source.image()->FindTopic(name)
                   ? absl::OkStatus()
                   : both_.source.Change(MirrorLoad::TopicNamed(name));
      });
    }
    load_.Begin();
    world_.RunFor(1s * random_.Between(0, 5));
    both_.target.StartAll();
    v1::CreateMirrorRequest request;
    if (random_.OneIn(4)) request.set_bytes_per_second(random_.Between(8'000, 40'000));
    Require("the mirror's creation", [&] { return both_.Create(request); });
    world_.RunFor(1ms * random_.Between(0, 2'000));
  }

  // As a person would. Only the source's own faults can be a reason for a stop.
  void TendStops() {
    const metadata::ImageRef image = both_.target.image();
    for (const auto& [name, topic] : image->topics()) {
      for (const metadata::PartitionState& partition : topic->partitions) {
        if (!topic->mirror || !topic->mirror->follows() ||
            partition.feed->stop.reason == FeedStop::kNone)
          continue;
        const metadata::FeedState& state = *partition.feed;
        const bool has_reason =
            name == "purged" ? state.stop.reason == FeedStop::kOvertaken ||
                                   (state.stop.reason == FeedStop::kInDoubt && !state.can_skip())
                             : name == "unsynced" && state.stop.reason == FeedStop::kDiverged;
        if (!has_reason)
          Violate(Cat(name, " has stopped without a reason: ", static_cast<int>(state.stop.reason),
                      " at ", state.stop.from.value()));
        state.can_skip() ? Accept(name, state) : GiveUp(name, state);
      }
    }
  }

  void Accept(const std::string& topic, const metadata::FeedState& state) {
    ++coverage_["mirror: a loss accepted"];
    checker_.NoteAccepted({topic, 0}, state.stop.from, state.stop.to);
    v1::ResumeMirrorRequest request;
    request.set_source(kMirrorName);
    request.set_topic(topic);
    request.set_accept_loss_revision(state.revision);
    both_.target.Call(&broker::MirrorApi::ResumeMirror, request).IgnoreError();
  }

  void GiveUp(const std::string& topic, const metadata::FeedState& state) {
    if (state.stop.reason == FeedStop::kDiverged) ++coverage_["mirror: diverged"];
    v1::PromoteMirrorRequest request;
    request.add_topics(topic);
    request.set_force(true);
    both_.Promote(request).IgnoreError();
  }

  // The other writers keep trying.
  absl::Status Promote() {
    v1::PromoteMirrorRequest request;
    request.set_force(is_forced_);
    if (random_.OneIn(3)) {
      v1::PromoteMirrorRequest dry_run = request;
      dry_run.set_validate_only(true);
      if (both_.Promote(dry_run).ok()) ++coverage_["mirror: a dry run"];
    }
    if (!is_forced_) {
      load_.StopJob();
      TendStops();
      CATAMARAN_RETURN_IF_ERROR(
          both_.source.Change(metadata::UpdateConfigCommand{.set = {{"topic.writes", "off"}}}));
    }
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, both_.Promote(request));
    return response.obstacles().empty()
               ? absl::OkStatus()
               : absl::UnavailableError(absl::StrJoin(response.obstacles(), " "));
  }

  absl::Status Compare() {
    const metadata::ImageRef image = both_.source.image();
    for (const auto& [name, topic] : image->topics()) {
      const metadata::TopicRef copy = both_.target.image()->FindTopic(name);
      for (int i = 0; !topic->internal && i < std::ssize(topic->partitions); ++i) {
        CATAMARAN_ASSIGN_OR_RETURN(const LogContent theirs, both_.source.Read(name, i));
        if (theirs.view.last_stable < theirs.view.log_end)
          return absl::UnavailableError("the source isn't at rest");
        if (copy == nullptr || i >= std::ssize(copy->partitions)) {
          if (!is_forced_ && !theirs.records.empty())
            Violate(Cat("N3: ", name, "-", i, " is missing"));
          continue;
        }
        const auto& written = load_.intruded[{topic->name, i}];
        const size_t written_before = written.size();
        CATAMARAN_ASSIGN_OR_RETURN(const LogContent ours, both_.target.Read(name, i));
        if (ours.view.high_watermark < ours.view.log_end || written.size() > written_before)
          return absl::UnavailableError("the target isn't at rest");
        checker_.Compare({name, i}, theirs, ours);
        CATAMARAN_RETURN_IF_ERROR(CheckVerify(*copy, i, theirs, ours));
        if (copy->partitions[static_cast<size_t>(i)].feed->seal.aborted > 0)
          ++coverage_["mirror: a transaction aborted"];
      }
    }
    CATAMARAN_ASSIGN_OR_RETURN(const std::string theirs, both_.source.OffsetsOf(kMirroredJob));
    CATAMARAN_ASSIGN_OR_RETURN(const std::string ours, both_.target.OffsetsOf(kMirroredJob));
    if (!is_forced_ && ours != theirs)
      Violate(Cat("N3: the job is at ", ours, " and not at ", theirs));
    if (is_forced_ && !ours.empty()) ++coverage_["mirror: offsets copied"];
    return absl::OkStatus();
  }

  absl::Status CheckVerify(const metadata::TopicState& copy, int index, const LogContent& theirs,
                           const LogContent& ours) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto verified, Verify(both_, copy.name, index));
    if (verified.unreadable()) return absl::UnavailableError(verified.ShortDebugString());
    CATAMARAN_ASSIGN_OR_RETURN(const LogContent later, both_.source.Read(copy.name, index));
    if (later.view.log_start != theirs.view.log_start ||
        later.view.high_watermark != theirs.view.high_watermark)
      return absl::UnavailableError("the source has changed during the comparison");
    ++coverage_[verified.differences().empty() ? "mirror: verified as equal"
                                               : "mirror: verified as different"];
    checker_.CompareVerdict({copy.name, index}, theirs, ours, verified);
    return absl::OkStatus();
  }

  // Asks once for the comparison of a partition that loses no records, under faults and while
  // clients write. If that says equal, it has read all that was acknowledged before it began. That
  // holds only for a source with one broker, since a leader that is cut off can name an old end.
  void PollVerify() {
    if (!verifying_.has_value()) {
      const int index = static_cast<int>(random_.Below(2));
      verifying_.emplace();
      verifying_->set_source(kMirrorName);
      verifying_->set_topic("out");
      verifying_->set_partition(index);
      verifying_->set_attempt(world_.Now().since_start.count());
      records_to_verify_ =
          both_.source.plan.brokers == 1 ? std::ssize(load_.acknowledged[{"out", index}]) : 0;
    }
    broker::BrokerNode* const node = both_.target.Any();
    if (node == nullptr) return;
    node->handlers().mirrors->VerifyMirror(
        {}, *verifying_,
        [this,
         attempt = verifying_->attempt()](const absl::StatusOr<v1::VerifyMirrorResponse>& said) {
          if (!said.ok() || !said->finished() || !verifying_ || verifying_->attempt() != attempt)
            return;
          verifying_.reset();
          if (!said->differences().empty()) return;
          ++coverage_["mirror: verified under faults"];
          if (said->record_count() < records_to_verify_ || said->partial())
            Violate(Cat("N8: of ", records_to_verify_, " records, verify says ",
                        said->ShortDebugString()));
        });
  }

  // Until all replicas have followed a rewind, they differ as after an unclean election.
  void GoBack() {
    WayBack back(&both_, &coverage_, std::bind_front(&MirrorRun::Violate, this));
    Require("the recovery", [this] { return AwaitReplicas(); });
    Require("the preparation", [&] { return back.Prepare(load_.purged_before); });
    both_.Reverse();
    load_.ResumeAtTarget();
    later_faults_.emplace_back(&world_, &both_.source, &coverage_,
                               std::vector<std::string>{"nobody"});
    later_faults_.emplace_back(&world_, &both_.target, &coverage_, MirrorHosts(both_.source));
    for (SideFaults& faults : later_faults_) faults.Begin();
    for (const MonotonicTime end = world_.Now() + both_.source.plan.safety + 20s;
         world_.Now() < end; world_.RunFor(1s))
      back.Tend().IgnoreError();
    for (SideFaults& faults : later_faults_) faults.End();
    Require("the second promotion", [&] { return back.Promote(); });
    load_.Stop();
    Require("the second recovery", [this] { return AwaitReplicas(); });
    Require("the second comparison", [&] { return back.Compare(); });
    for (SideFaults& faults : later_faults_) faults.CheckReplicas();
  }

  absl::Status AwaitReplicas() {
    for (SideFaults& faults : later_faults_) faults.vandal.RestoreAwaitedIds();
    if (later_faults_.empty()) {
      for (SideFaults* faults : {&of_source_, &of_target_}) faults->vandal.RestoreAwaitedIds();
    }
    const std::string left = ReplicaChecker::Incomplete(both_.source.brokers) +
                             ReplicaChecker::Incomplete(both_.target.brokers);
    return left.empty() ? absl::OkStatus() : absl::UnavailableError(left);
  }

  static std::vector<std::string> MirrorHosts(const SimCluster& follower) {
    std::vector<std::string> hosts;
    for (int id = 1; id <= follower.plan.brokers; ++id) hosts.push_back(MirrorHost(id));
    return hosts;
  }

  Random random_;
  const bool goes_back_;
  const bool is_forced_ = random_.OneIn(3) != goes_back_;
  std::optional<v1::VerifyMirrorRequest> verifying_;  // under faults
  int64_t records_to_verify_ = 0;
  TwoClusters both_;
  World& world_ = both_.world;
  Coverage coverage_;
  SideFaults of_source_{&world_, &both_.source, &coverage_, MirrorHosts(both_.target)};
  SideFaults of_target_{&world_, &both_.target, &coverage_, {"nobody"}};
  std::deque<SideFaults> later_faults_;  // on the way back
  MirrorLoad load_{&both_, random_.Next()};
  MirrorChecker checker_{&both_, &load_, std::bind_front(&MirrorRun::Violate, this)};
};

int RunMirrorSeeds(int argc, char** argv) {
  std::map<std::string_view, int> sizes = {{"--source", 1}, {"--target", 1}};
  campaign::Simulation simulation{
      .name = "catamaran_mirror_sim",
      .usage =
          "  --source=1..5     its brokers (default 1). With more than "
          "3, partitions move\n  --target=1..5     likewise\n"
          "  --back            the source then adopts its topics, and is promoted\n",
      .must_be_seen = kMustBeSeenOfMirrors};
  bool goes_back = false;
  simulation.take_flag = [&](std::string_view flag) {
    if (flag == "--back") {
      simulation.must_be_seen = kMustBeSeenOnWayBack;
      return goes_back = true;
    }
    const std::vector<std::string_view> parts = Split(flag, '=');
    if (parts.size() != 2 || !sizes.contains(parts[0])) return false;
    const int size = sizes[parts[0]] = ParseNumber<int>(parts[1]).value_or(0);
    return size >= 1 && size <= 5;
  };
  simulation.run = [&](uint64_t seed, bool verbose) {
    return MirrorRun(seed, sizes["--source"], sizes["--target"], goes_back, verbose).Run();
  };
  return campaign::Run(simulation, {argv + 1, argv + argc});
}

}  // namespace
}  // namespace catamaran::sim

int main(int argc, char** argv) { return catamaran::sim::RunMirrorSeeds(argc, argv); }
