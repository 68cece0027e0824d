#include "tests/sim/scenario.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include "absl/strings/str_cat.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/disks/sync_pace.h"
#include "broker/replica/driver/replica_shard.h"
#include "storage/segment/cache_pool.h"
#include "tests/sim/fault_driver.h"
#include "tests/sim/kafka/clients.h"
#include "tests/sim/replica_checker.h"
#include "tests/sim/sim_mover.h"
#include "tests/sim/sim_witness.h"
#include "tests/sim/slow_disk_trial.h"
#include "tests/sim/tier/trial.h"
#include "tests/sim/vandal.h"

namespace catamaran::sim {
namespace {

using std::chrono::seconds;

// Virtual time after the last fault within which everything must have come to its end.
constexpr Duration kDrainLimit = seconds(300);
constexpr Duration kInSyncLimit = seconds(120);
constexpr int kSlowRoundsMax = 10;  // of kInSyncLimit each
constexpr Duration kReadLimit = seconds(300);
// Rotten bits are found and mended within so many rounds of the scrub.
constexpr Duration kMendedWithin = seconds(5);
constexpr int kScrubRoundsMax = 12;
constexpr int kReadRoundsMax = 20;  // of kReadLimit each
// Within kReadLimit. One coordinator then stays for longer than two sessions of a member.
constexpr int32_t kCoordinatorChangesMax = 2;
constexpr Duration kRestartLimit = seconds(180);
constexpr Duration kQuickAgainLimit = seconds(25);
// Invariants of the broker's cores are checked after every so many events.
constexpr uint64_t kInvariantsEvery = 256;
// And those that hold between brokers.
constexpr uint64_t kReplicasEvery = 64;
// Trials bring many more partitions, and fewer events for each.
constexpr uint64_t kRarerInTrials = 8;

// The caches of storage are the process's; each seed sets their sizes and finds them empty.
void SetCaches(const Plan& plan) {
  storage::FileHandlePool().SetCapacity(plan.file_handles);
  storage::IndexPool().SetCapacity(plan.index_cache_bytes);
  storage::TailPool().SetCapacity(plan.tail_cache_bytes);
}

// The most that any partition of the groups' topic had.
int32_t CoordinatorChanges(const metadata::MetadataImage& before,
                           const metadata::MetadataImage& after) {
  const metadata::TopicRef from = before.FindTopic(broker::kOffsetsTopic);
  const metadata::TopicRef to = after.FindTopic(broker::kOffsetsTopic);
  int32_t most = 0;
  for (size_t i = 0; to != nullptr && i < to->partitions.size(); ++i) {
    const int32_t first = from == nullptr ? 0 : from->partitions[i].leader_epoch.value();
    most = std::max(most, to->partitions[i].leader_epoch.value() - first);
  }
  return most;
}

class Scenario {
 public:
  Scenario(const Plan& plan, const RunOptions& options);
  RunResult Run();

 private:
  void MakeClients();
  void Observe();
  bool Stopped() const { return !history_.violation().empty(); }
  bool RunUntil(const std::function<bool()>& done, Duration limit);
  void Safety();
  void FinalizeAfter(Duration wait);
  void EndFaults();
  void Liveness();
  void ReadEverything();
  void AwaitKafkaGroup();
  void AwaitIntactLogs();
  void AwaitInSync();
  void AwaitTier();
  void TrySlowDisk();
  void RestartOnce();
  void CountBrokerEvents();
  RunResult Finish();

  const Plan& plan_;
  const RunOptions& options_;
  World world_;
  SimNetwork network_;
  History history_;
  Coverage coverage_;
  ReplicaChecker checker_;
  std::deque<std::string> last_trace_;
  std::unique_ptr<SimBucket> bucket_;
  std::vector<std::unique_ptr<SimBroker>> brokers_;
  std::vector<std::unique_ptr<SimProducer>> producers_;
  std::vector<std::unique_ptr<SimConsumer>> consumers_;
  std::unique_ptr<KafkaClients> kafka_;
  std::unique_ptr<Trial> trial_;     // null: the seed has none
  std::unique_ptr<TierTrial> tier_;  // likewise
  std::unique_ptr<SimAdmin> admin_;
  std::unique_ptr<SimMover> mover_;      // null: nothing moves
  std::unique_ptr<SimWitness> witness_;  // of a cluster
  std::unique_ptr<SimVerifier> verifier_;
  std::vector<std::unique_ptr<FaultDriver>> faults_;  // one per broker
  Vandal vandal_{&world_, &brokers_, &faults_, &coverage_, plan_};
};

Scenario::Scenario(const Plan& plan, const RunOptions& options)
    : plan_(plan),
      options_(options),
      world_(plan.seed + 1),
      network_(world_, plan.links),
      history_(world_, plan) {
  for (int id = 1; id <= plan.brokers; ++id) {
    brokers_.push_back(std::make_unique<SimBroker>(&world_, &network_, plan, id));
  }
  if (options_.verbose || options_.trace_lines_kept > 0) {
    world_.SetTraceSink([this](std::string_view line) {
      if (options_.verbose) std::printf("%.*s\n", static_cast<int>(line.size()), line.data());
      if (options_.trace_lines_kept == 0) return;
      last_trace_.emplace_back(line);
      if (last_trace_.size() > options_.trace_lines_kept) last_trace_.pop_front();
    });
  }
  world_.AddObserver([this] { Observe(); });
  MakeClients();
}

void Scenario::MakeClients() {
  ClientWorld shared{&world_, &network_, &history_, &coverage_, &plan_};
  if (plan_.tier.has_value()) {
    bucket_ = std::make_unique<SimBucket>(world_);
    tier_ = std::make_unique<TierTrial>(shared, &brokers_, bucket_.get());
  }
  admin_ = std::make_unique<SimAdmin>(shared);
  verifier_ = std::make_unique<SimVerifier>(shared);
  if (plan_.brokers > 1 && !plan_.topics.empty()) {
    witness_ = std::make_unique<SimWitness>(&world_, &brokers_, &history_, &coverage_, plan_);
  }
  if (plan_.moves) mover_ = std::make_unique<SimMover>(&world_, &brokers_, &coverage_, plan_);
  std::vector<std::string> hosts = {admin_->name()};
  std::vector<SimClock*> clocks;
  for (auto& broker : brokers_) clocks.push_back(&broker->node().clock());
  for (size_t i = 0; i < plan_.producers.size(); ++i) {
    producers_.push_back(
        std::make_unique<SimProducer>(shared, static_cast<int>(i), plan_.producers[i]));
    hosts.push_back(producers_.back()->name());
    clocks.push_back(&producers_.back()->node().clock());
  }
  for (size_t i = 0; i < plan_.consumers.size(); ++i) {
    consumers_.push_back(
        std::make_unique<SimConsumer>(shared, static_cast<int>(i), plan_.consumers[i]));
    hosts.push_back(consumers_.back()->name());
  }
  kafka_ = std::make_unique<KafkaClients>(shared);
  for (const std::string& host : kafka_->hosts()) hosts.push_back(host);
  if (options_.make_trial != nullptr) {
    trial_ = options_.make_trial(shared, &brokers_, [this](const auto& done, Duration limit) {
      return RunUntil(done, limit);
    });
    for (const std::string& host : trial_->hosts()) hosts.push_back(host);
  }
  for (auto& broker : brokers_) {
    std::vector<std::string> others = hosts;
    for (auto& other : brokers_) {
      if (other != broker) others.push_back(other->host());
    }
    faults_.push_back(std::make_unique<FaultDriver>(&world_, &network_, broker.get(), &history_,
                                                    &coverage_, plan_, std::move(others), clocks));
    faults_.back()->SetAll(&faults_);
  }
}

void Scenario::Observe() {
  for (auto& faults : faults_) faults->AfterEvent();
  if (trial_ != nullptr) trial_->Observe();
  if (tier_ != nullptr) tier_->Observe();
  const uint64_t rarer = trial_ != nullptr ? kRarerInTrials : 1;
  if (plan_.brokers > 1 && world_.events_run() % (kReplicasEvery * rarer) == 0) {
    if (const std::string wrong = checker_.Check(brokers_, vandal_); !wrong.empty())
      history_.Violate(wrong);
  }
  if (world_.events_run() % (kInvariantsEvery * rarer) != 0) return;
  for (auto& broker : brokers_) {
    broker::BrokerNode* node = broker->broker_node();
    if (node == nullptr) continue;
    for (const auto& shard : node->replicas().shards()) shard->CheckInvariants();
  }
}

bool Scenario::RunUntil(const std::function<bool()>& done, Duration limit) {
  return world_.RunUntil([&] { return Stopped() || done(); }, limit);
}

void Scenario::Safety() {
  for (auto& faults : faults_) faults->Begin();
  if (mover_ != nullptr) mover_->Begin();
  if (witness_ != nullptr) witness_->Begin();
  vandal_.Begin();
  if (plan_.feature_level.has_value())
    FinalizeAfter(Duration(Random(plan_.seed ^ 0xf17a1).Between(0, plan_.safety.count())));
  RunUntil([] { return false; }, plan_.safety);
}

// The upgrade, amid the faults. It's asked for until a broker shows it.
void Scenario::FinalizeAfter(Duration wait) {
  world_.Schedule(world_.Now() + wait, "finalize", [this] {
    for (const auto& broker : brokers_) {
      if (broker->state() != SimBroker::State::kUp) continue;
      if (broker->metadata()->image()->feature_level() == metadata::kFeatureLevelMax) {
        ++coverage_["upgrade finalized"];
        return;
      }
      broker->metadata()->Submit(metadata::RaiseFeatureLevelCommand{}, {},
                                 [](const absl::StatusOr<metadata::Answer>&) {});
    }
    FinalizeAfter(seconds(1));
  });
}

void Scenario::EndFaults() {
  if (tier_ != nullptr) tier_->EndFaults();
  vandal_.End();
  for (auto& faults : faults_) faults->End();
  // Such a delay is a fault like a cut link: it fences a broker.
  if (plan_.links.spike >= plan_.session_timeout) network_.EndSpikes();
  if (plan_.faults.damage == Duration(0)) return;
  const auto all_serve = [this] {
    const auto settled = [](const auto& faults) { return faults->settled(); };
    return vandal_.is_idle() && std::all_of(faults_.begin(), faults_.end(), settled);
  };
  RunUntil(all_serve, kRestartLimit);
  vandal_.LastBlackout();
  RunUntil(all_serve, kRestartLimit);
}

void Scenario::Liveness() {
  EndFaults();
  admin_->StopChurn();
  if (mover_ != nullptr) mover_->End();
  if (witness_ != nullptr) witness_->End();
  for (auto& producer : producers_) producer->StopSending();
  for (auto& consumer : consumers_) consumer->Hurry();
  kafka_->Settle();
  if (trial_ != nullptr) trial_->Settle();
  auto drained = [this] {
    for (auto& producer : producers_) {
      if (!producer->idle()) return false;
    }
    const auto settled = [](const auto& faults) { return faults->settled(); };
    return std::all_of(faults_.begin(), faults_.end(), settled) && admin_->idle() &&
           kafka_->has_sent_all() && (mover_ == nullptr || mover_->Unsettled().empty());
  };
  if (!RunUntil(drained, kDrainLimit)) {
    std::string who;
    for (auto& producer : producers_) {
      if (!producer->idle()) absl::StrAppend(&who, " ", producer->name());
    }
    if (!admin_->idle()) who += " admin";
    if (!kafka_->has_sent_all()) who += " the Kafka producer";
    if (mover_ != nullptr) who += mover_->Unsettled();
    for (size_t i = 0; i < faults_.size(); ++i) {
      if (faults_[i]->settled()) continue;
      absl::StrAppend(&who, " ", brokers_[i]->host(), " in state ",
                      static_cast<int>(brokers_[i]->state()));
    }
    history_.Violate("after the last fault these didn't come to an end:" + who);
  }
  if (plan_.brokers > 1) AwaitInSync();
}

// Long spikes outlast the faults. While they make a disk slow, its broker stays out of sync (D4).
void Scenario::AwaitInSync() {
  bool was_slow = true;
  const auto complete = [this, &was_slow] {
    for (const auto& [id, broker] : brokers_.front()->newest_image()->brokers()) {
      was_slow |= broker.slow_disk && plan_.broker_node.io.spike > broker::SyncPaceLimits().slow;
    }
    return ReplicaChecker::Incomplete(brokers_).empty();
  };
  for (int round = 0; round < kSlowRoundsMax && std::exchange(was_slow, false); ++round) {
    if (RunUntil(complete, kInSyncLimit)) return;
    if (vandal_.RestoreAwaitedIds() && RunUntil(complete, kInSyncLimit)) return;
  }
  history_.Violate("after the last fault " + ReplicaChecker::Incomplete(brokers_));
}

void Scenario::AwaitTier() {
  for (Duration left = kDrainLimit; !Stopped() && !tier_->Unsettled().empty(); left -= seconds(1)) {
    if (left <= Duration(0)) history_.Violate("after the last fault " + tier_->Unsettled());
    RunUntil([] { return false; }, seconds(1));
  }
}

void Scenario::ReadEverything() {
  verifier_->Start();
  if (!RunUntil([this] { return verifier_->done(); }, kReadLimit)) {
    history_.Violate("the logs can't be read to their ends after the last fault");
  }
  if (Stopped()) return;
  auto at_end = [this] {
    for (auto& consumer : consumers_) {
      if (!consumer->AtEnd(verifier_->ends())) return false;
    }
    return true;
  };
  // One that fetches a record at a time may need long: what is demanded is that each gets on.
  std::vector<std::string> before(consumers_.size());
  for (int round = 0; round < kReadRoundsMax && !RunUntil(at_end, kReadLimit); ++round) {
    for (size_t i = 0; i < consumers_.size(); ++i) {
      std::string where = consumers_[i]->Describe(verifier_->ends());
      if (!where.empty() && (where == before[i] || round + 1 == kReadRoundsMax)) {
        history_.Violate("a consumer doesn't reach the end: " + where +
                         ReplicaChecker::DescribeAll(brokers_));
      }
      before[i] = std::move(where);
    }
  }
}

void Scenario::AwaitKafkaGroup() {
  const metadata::ImageRef before = brokers_.front()->newest_image();
  if (!RunUntil([this] { return kafka_->Unread(verifier_->ends()).empty(); }, kReadLimit)) {
    // Each new coordinator gives a crashed member a whole session, in which it keeps its
    // partitions.
    if (CoordinatorChanges(*before, *brokers_.front()->newest_image()) > kCoordinatorChangesMax) {
      ++coverage_["kafka group without a steady coordinator"];
    } else {
      history_.Violate("the Kafka group doesn't reach the end: " +
                       kafka_->Unread(verifier_->ends()));
    }
  }
  kafka_->Stop();
}

void Scenario::AwaitIntactLogs() {
  const auto find = [this] {
    const std::string incomplete = vandal_.FindIncomplete();
    return incomplete.empty() ? ReplicaChecker::Damaged(brokers_) : incomplete;
  };
  std::string damaged = find();
  for (int round = 0; round < kScrubRoundsMax && !damaged.empty(); ++round) {
    RunUntil([] { return false; }, kMendedWithin);
    damaged = find();
  }
  if (!damaged.empty()) history_.Violate("the scrub leaves " + damaged + " damaged");
}

void Scenario::TrySlowDisk() {
  if (plan_.slow_disk.by == Duration(0)) return;
  ++coverage_[plan_.slow_disk.broker == 0 ? "all disks slow" : "one disk slow"];
  // Those that were slow before count as quick by then.
  if (plan_.faults.slow_disk != Duration(0)) RunUntil([] { return false; }, kQuickAgainLimit);
  if (!RunUntil([this] { return SlowDiskTrial::IsQuorumWhole(brokers_); }, kInSyncLimit)) {
    history_.Violate("after the last fault a voter of the metadata quorum stays away");
    return;
  }
  SlowDiskTrial trial(&brokers_, plan_.slow_disk);
  trial.Begin();
  RunUntil([] { return false; }, kSlowDiskPatience - kSlowDiskMoment);
  const auto wrong = [&] {
    const std::string what = trial.Check(world_.Now());
    if (!what.empty()) history_.Violate(what);
    return !what.empty();
  };
  RunUntil(wrong, kSlowDiskPatience);
  trial.End();
  const auto complete = [this] { return ReplicaChecker::Incomplete(brokers_).empty(); };
  if (!RunUntil(complete, kInSyncLimit)) {
    history_.Violate("with quick disks again " + ReplicaChecker::Incomplete(brokers_));
  }
}

// A start after a clean stop reads no log data.
void Scenario::RestartOnce() {
  const broker::Counters& counters = brokers_.front()->counters();
  const int64_t recoveries = counters.Get(broker::Counter::kLogRecoveries);
  bool served = false;
  faults_.front()->RestartCleanly([&] { served = true; });
  if (!RunUntil([&] { return served; }, kRestartLimit)) {
    history_.Violate("the broker doesn't come back after a clean stop");
    return;
  }
  // What a leader has cut meanwhile is read again, too, but isn't counted.
  if (Stopped() || counters.Get(broker::Counter::kLogRecoveries) == recoveries) return;
  for (const auto& shard : brokers_.front()->broker_node()->replicas().shards()) {
    shard->ForEachReplica([this](const broker::ReplicaCore& replica) {
      if (replica.log() == nullptr || replica.log()->stats().recovered_bytes == 0) return;
      history_.Violate(absl::StrCat("after a clean stop ", replica.identity().directory, " read ",
                                    replica.log()->stats().recovered_bytes, " bytes of its log"));
    });
  }
}

void Scenario::CountBrokerEvents() {
  const std::pair<broker::Counter, const char*> counted[] = {
      {broker::Counter::kProduceDuplicates, "broker answered a duplicate"},
      {broker::Counter::kLogRecoveries, "log recovered by a scan"},
      {broker::Counter::kLogTailsCut, "broker cut a torn tail"},
      {broker::Counter::kLogAppendErrors, "append failed"},
      {broker::Counter::kSegmentsDeleted, "retention removed a segment"},
      {broker::Counter::kScrubFindings, "scrub found damage"},
      {broker::Counter::kScrubRepairs, "scrub mended damage"},
      {broker::Counter::kLogRebuilds, "log copied anew"},
      {broker::Counter::kCompactionRuns, "a log was compacted"},
      {broker::Counter::kTierUploads, "tier: an object was committed"},
      {broker::Counter::kFetchFromDisk, "fetch read the disk"},
      {broker::Counter::kFetchFromMemory, "fetch answered from memory"},
  };
  for (const auto& [counter, name] : counted) {
    int64_t count = 0;
    for (const auto& broker : brokers_) count += broker->counters().Get(counter);
    if (count > 0) coverage_[name] += static_cast<uint64_t>(count);
  }
}

RunResult Scenario::Finish() {
  CountBrokerEvents();
  for (const auto& broker : brokers_) {
    bool kept_damaged_log = false;  // since no other log could prove that it's dispensable
    for (const std::string& warning : broker->warnings()) {
      if (warning.starts_with("a sync of ")) ++coverage_["sync failure latched"];
      kept_damaged_log |= warning.find(" is set aside and copied again") != std::string::npos ||
                          warning.find(" ends at a damaged batch") != std::string::npos;
      // No crash leaves such an end.
      kept_damaged_log |= vandal_.HasHarmed(broker->id()) &&
                          warning.find(" were set aside: they are damaged") != std::string::npos;
    }
    if (kept_damaged_log) ++coverage_["damaged log set aside"];
    if (broker->counters().Get(broker::Gauge::kDataAside) > 0 && !kept_damaged_log) {
      history_.Violate("a broker has set data aside, though the cluster lost none unnoticed");
    }
  }
  if (history_.offsets_given_again() > 0) ++coverage_["unsynced tail lost and replaced"];
  RunResult result;
  result.violation = history_.violation();
  world_.Trace(absl::StrCat(history_.sent(), " ", history_.acknowledged(), " ",
                            history_.records_fetched(), " ", history_.records_polled()));
  for (const auto& broker : brokers_) world_.Trace(absl::StrCat(broker->disk().StateHash()));
  result.trace_hash = world_.trace_hash();
  result.events = world_.events_run();
  result.virtual_time = world_.Now().since_start;
  result.records_sent = history_.sent();
  result.records_acknowledged = history_.acknowledged();
  result.records_unknown = history_.unknown();
  result.records_rejected = history_.rejected();
  result.records_fetched = history_.records_fetched();
  result.records_polled = history_.records_polled();
  result.last_trace.assign(last_trace_.begin(), last_trace_.end());
  for (const auto& broker : brokers_) {
    if (broker->state() != SimBroker::State::kDown) broker->Die(SimBroker::Death::kProcessOnly);
  }
  result.coverage = coverage_;
  return result;
}

RunResult Scenario::Run() {
  for (size_t i = 0; i < plan_.producers.size(); ++i) {
    const client::ProducerOptions& options = plan_.producers[i].options;
    world_.Trace(absl::StrCat("! p", i, options.idempotent ? " idempotent" : "", " acks ",
                              static_cast<int>(options.acks), " delivery timeout ",
                              options.delivery_timeout.count() / 1'000'000, " ms"));
  }
  Safety();
  if (!Stopped()) Liveness();
  if (!Stopped() && trial_ != nullptr) trial_->Finish();
  if (tier_ != nullptr) AwaitTier();
  if (!Stopped()) ReadEverything();
  if (!Stopped()) AwaitKafkaGroup();
  if (!Stopped()) history_.CheckAllAnswered();
  if (!Stopped() && plan_.brokers > 1) AwaitIntactLogs();
  if (!Stopped()) TrySlowDisk();
  if (!Stopped()) RestartOnce();
  return Finish();
}

}  // namespace

RunResult RunScenario(const Plan& plan, const RunOptions& options) {
  SetCaches(plan);
  RunResult result;
  {
    Scenario scenario(plan, options);
    result = scenario.Run();
  }
  if (result.violation.empty() &&
      (storage::FileHandlePool().used() > 0 || storage::TailPool().used() > 0 ||
       storage::IndexPool().used() > 0)) {
    result.violation = "something of the broker's logs is still cached after its end";
  }
  return result;
}

}  // namespace catamaran::sim
