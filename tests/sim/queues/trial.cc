#include "tests/sim/queues/trial.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/replica_shard.h"
#include "tests/sim/queues/checker.h"
#include "tests/sim/queues/job_trial.h"
#include "tests/sim/queues/operator.h"
#include "tests/sim/queues/wiretap.h"
#include "tests/sim/queues/worker.h"
#include "tests/sim/queues/writer.h"
#include "tests/sim/replica_checker.h"

namespace catamaran::sim {
namespace queues {
namespace {

constexpr uint64_t kLeadersEvery = 128;  // events
constexpr uint64_t kInvariantsEvery = 512;
constexpr Duration kConcludedWithin = std::chrono::seconds(300);
constexpr Duration kIsolationMax = std::chrono::seconds(12);
// After a broker's session has ended, for an election and a load.
constexpr Duration kSuccessionTime = std::chrono::seconds(5);
constexpr Duration kHoldMax = std::chrono::seconds(8);

constexpr std::string_view kMustBeSeen[] = {
    "queues: delivery by Receive",
    "queues: delivery by Pull",
    "queues: delivery by ShareFetch",
    "queues: delivery to another broker",
    "queues: confirmed OUTCOME_ACCEPT",
    "queues: confirmed OUTCOME_RELEASE",
    "queues: confirmed OUTCOME_REJECT",
    "queues: confirmed OUTCOME_EXTEND",
    "queues: confirmed OUTCOME_RETURN",
    "queues: lock lost",
    "queues: old receipt",
    "queues: worker crashed",
    "queues: stream ended well",
    "queues: dead letter",
    "queues: redrive",
    "queues: reset",
    "queues: partition added",
    "queues: deleted before it was finished",
    "queues: transaction committed",
    "queues: transaction aborted",
    "queues: leader cut off",
    "queues: leader waited out a lease",
    "queues: deposed leader refused",
    "queues: held StoreQueue",
    "queues: job delivered after its wait",
    "queues: job delivered before its expiry",
    "queues: job filtered out",
    "queues: job in silence",
    "queues: job in silence after a step",
    "queues: far job counted as scheduled",
    "queues: letter of an expired job",
    "queues: letter of a job that expired after an attempt",
    "queues: letter of an invalid time",
    "queues: rules changed",
    "queues: leader doubts its clock",
    "queues: small step of a clock forward",
    "queues: small step of a clock backward",
    "queues: large step of a clock forward",
    "queues: large step of a clock backward",
};

class QueueTrial final : public Trial {
 public:
  QueueTrial(const ClientWorld& world, const Brokers* brokers, RunUntil run_until);

  std::vector<std::string> hosts() const override { return hosts_; }
  void Observe() override;
  void Settle() override;
  void Finish() override;

 private:
  // The replicas that take themselves for the leader, each with its broker's start.
  using Leaders = std::vector<std::tuple<SimBroker*, uint64_t, LeaderEpoch>>;

  void NoteLeaders();
  void IsolateLater();
  void SetIsolated(const SimBroker& isolated, bool is_cut);
  void DeposeLeader();
  void MaybeHold(Method method);
  Duration UpTo(Duration most) { return Duration(random_.Between(0, most.count())); }

  const Brokers* const brokers_;
  const RunUntil run_until_;
  World& world_;
  Random random_;
  Chronicle chronicle_;
  Wiretap wiretap_{&chronicle_};
  Operator operator_{&chronicle_};
  std::unique_ptr<Writer> writer_;  // null: the seed has no transactions
  std::unique_ptr<JobTrial> jobs_;  // null: the seed has no jobs with times
  std::vector<std::unique_ptr<Worker>> workers_;
  std::vector<std::string> hosts_;
  std::map<TopicPartitionId, Leaders> leaders_;
  MonotonicTime leaders_noted_at_;
  bool awaits_leader_ = false;  // the next one that asks the coordinator is cut off
  const SimBroker* deposed_ = nullptr;
};

QueueTrial::QueueTrial(const ClientWorld& world, const Brokers* brokers, RunUntil run_until)
    : brokers_(brokers),
      run_until_(std::move(run_until)),
      world_(*world.world),
      random_(world_.random().Fork()),
      chronicle_(world) {
  const QueuePlan& plan = chronicle_.plan;
  for (const WorkerKind kind : plan.workers) {
    constexpr std::array kMakers = {MakeStreamWorker, MakePullWorker, MakeKafkaWorker};
    hosts_.push_back(absl::StrCat("worker", workers_.size()));
    workers_.push_back(kMakers[static_cast<size_t>(kind)](&chronicle_, hosts_.back()));
  }
  if (plan.has_transactions) writer_ = std::make_unique<Writer>(&chronicle_);
  if (world.plan->has_jobs) {
    jobs_ = std::make_unique<JobTrial>(&chronicle_, &operator_, brokers, run_until_);
  }
  for (const auto& broker : *brokers) {
    broker->Tap(&wiretap_);
    broker->BeforeCalls([this, caller = broker.get()](Method method) {
      MaybeHold(method);
      if (method != Method::kStoreQueue || !std::exchange(awaits_leader_, false)) return;
      deposed_ = caller;
      SetIsolated(*caller, true);
    });
  }
  for (const auto& [name, value] : plan.Configs()) world_.Trace("! " + name + "=" + value);
  if (plan.isolation_mean != Duration(0)) IsolateLater();
}

void QueueTrial::Observe() {
  if (jobs_ != nullptr) jobs_->Observe();
  if (world_.events_run() % kLeadersEvery == 0) NoteLeaders();
  if (world_.events_run() % kInvariantsEvery != 0) return;
  for (const auto& broker : *brokers_) {
    if (broker->broker_node() != nullptr)
      broker->broker_node()->context().queues->CheckInvariants();
  }
}

void QueueTrial::NoteLeaders() {
  std::map<TopicPartitionId, Leaders> leaders;
  for (const auto& broker : *brokers_) {
    if (broker->broker_node() == nullptr) continue;
    for (const auto& shard : broker->broker_node()->replicas().shards()) {
      shard->ForEachReplica([&](const broker::ReplicaCore& core) {
        if (!core.leading() || chronicle_.FindPartition(core.identity().partition) == nullptr)
          return;
        leaders[core.identity().partition].emplace_back(broker.get(), broker->starts(),
                                                        core.view().leader_epoch);
      });
    }
  }
  const Span since{std::exchange(leaders_noted_at_, world_.Now()), world_.Now()};
  for (Partition& partition : chronicle_.partitions) {
    const Leaders& now = leaders[partition.id];
    if (now.size() == 1 && now == leaders_[partition.id]) continue;
    std::vector<Span>& unrest = partition.unrest;
    if (unrest.empty() || !unrest.back().Meets(since)) unrest.push_back(since);
    unrest.back().to = since.to;
  }
  leaders_ = std::move(leaders);
}

// The workers still reach the leader, and it doesn't learn that it's deposed.
void QueueTrial::IsolateLater() {
  const Duration mean = chronicle_.plan.isolation_mean;
  world_.Schedule(world_.Now() + mean / 2 + UpTo(mean), "isolation", [this] {
    if (chronicle_.is_calm) return;
    IsolateLater();
    if (!chronicle_.has_queue) return;
    const Leaders& leaders = leaders_[chronicle_.AnyPartition(random_)->id];
    if (leaders.size() != 1) return;
    const SimBroker* const leader = std::get<SimBroker*>(leaders.front());
    chronicle_.Count("leader cut off");
    world_.Trace("! " + leader->host() + " is cut off from the other brokers");
    SetIsolated(*leader, true);
    world_.Schedule(world_.Now() + UpTo(kIsolationMax), "heal",
                    [this, leader] { SetIsolated(*leader, false); });
  });
}

void QueueTrial::SetIsolated(const SimBroker& isolated, bool is_cut) {
  const auto set = is_cut ? &SimNetwork::Cut : &SimNetwork::Heal;
  for (const auto& other : *brokers_) {
    if (other.get() == &isolated) continue;
    (chronicle_.world.network->*set)(isolated.host(), other->host());
    (chronicle_.world.network->*set)(other->host(), isolated.host());
  }
}

// Cuts a leader off just as it asks the coordinator, so that its request arrives after the load of
// its successor. Other faults would mostly lose that request, so they have ended.
void QueueTrial::DeposeLeader() {
  const Duration time = chronicle_.world.plan->session_timeout + kSuccessionTime;
  operator_.ProduceFor(time);  // idle leaders ask nothing
  awaits_leader_ = true;
  run_until_([this] { return deposed_ != nullptr; }, time);
  awaits_leader_ = false;
  if (deposed_ == nullptr) return;  // the coordinator's broker leads all partitions
  world_.Trace("! " + deposed_->host() + " is cut off with a request for the coordinator");
  run_until_([] { return false; }, time);
  SetIsolated(*deposed_, false);
  if (!run_until_([this] { return ReplicaChecker::Incomplete(*brokers_).empty(); },
                  kConcludedWithin)) {
    chronicle_.Violate("after a leader was deposed " + ReplicaChecker::Incomplete(*brokers_));
  }
}

void QueueTrial::MaybeHold(Method method) {
  if (method != Method::kStoreQueue && method != Method::kAcquireRecords &&
      method != Method::kSettleRecords && method != Method::kInspectQueues) {
    return;
  }
  const Duration left = chronicle_.world.plan->safety - world_.Now().since_start;
  if (left <= Duration(0) || !random_.Chance(chronicle_.plan.hold_chance)) return;
  const std::string_view name = broker::InfoOf(method).full_name;
  const std::string what = "held " + std::string(name.substr(name.find('/') + 1));
  chronicle_.Count(what);
  world_.Trace("! the network has " + what);
  const Duration time = UpTo(std::min(left, kHoldMax));
  chronicle_.world.network->HoldNext(time, /*answers=*/random_.OneIn(2));
}

void QueueTrial::Settle() {
  chronicle_.is_calm = true;
  if (jobs_ != nullptr) jobs_->SetClocksRight();
  NoteLeaders();
  CheckDeliveries(&chronicle_);
}

void QueueTrial::Finish() {
  if (brokers_->size() > 2 && chronicle_.has_queue) DeposeLeader();
  if (jobs_ != nullptr) jobs_->Finish();
  operator_.Conclude();
  const bool has_concluded =
      run_until_([this] { return operator_.awaited().empty(); }, kConcludedWithin);
  NoteLeaders();
  CheckDeliveries(&chronicle_);
  if (!has_concluded) return chronicle_.Violate("Q3: after the last fault " + operator_.awaited());
  CheckEnds(&chronicle_, operator_.letters());
  workers_.clear();
  writer_.reset();
}

}  // namespace
}  // namespace queues

void PlanQueues(Plan* plan, bool has_jobs) {
  plan->has_queues = true;
  plan->has_jobs = has_jobs;
  plan->safety = std::chrono::milliseconds(Random(plan->seed ^ 0x5afe).Between(12'000, 30'000));
  plan->slow_disk = {};
  plan->topics.clear();
  plan->producers.clear();
  plan->consumers.clear();
  plan->admin_churn = false;
  plan->kafka.members = 0;
}

std::unique_ptr<Trial> MakeQueueTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                      Trial::RunUntil run_until) {
  return std::make_unique<queues::QueueTrial>(world, brokers, std::move(run_until));
}

std::span<const std::string_view> MustBeSeenOfQueues() { return queues::kMustBeSeen; }

}  // namespace catamaran::sim
