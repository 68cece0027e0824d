#include "tests/sim/storage/cluster.h"

#include <algorithm>

#include "base/batch/marker.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/segment/cache_pool.h"

namespace catamaran::storage_sim {
namespace {

using std::chrono::milliseconds;

constexpr int kRoundsAtOneTimeMax = 2'000;
constexpr Duration kTimerResolution = milliseconds(50);
constexpr ProducerPair kProducer{ProducerId(7), ProducerEpoch(0)};

const Controller& FirstController(const Setting& setting) {
  static auto* const made = new std::map<std::pair<int, bool>, Controller>();
  const std::pair key(setting.partitions, setting.is_former_topic);
  return made->try_emplace(key, key.first, key.second).first->second;
}

}  // namespace

bool Extent::Has(const Batch& batch) const {
  LeaderEpoch epoch = kNoLeaderEpoch;
  for (const storage::EpochStart& each : epochs) {
    if (each.start_offset <= batch.header.last_offset()) epoch = each.epoch;
  }
  const Offset last = batch.header.last_offset();
  return epoch == batch.header.leader_epoch && last >= start && last < end;
}

void DropCaches() {
  for (auto* pool : {&storage::TailPool(), &storage::IndexPool(), &storage::FileHandlePool()}) {
    const size_t capacity = pool->capacity();
    pool->SetCapacity(0);
    pool->SetCapacity(capacity);
  }
}

Cluster::Cluster(const Setting& setting, const PlayOptions& options)
    : world_{setting, options, FirstController(setting)} {
  world_.histories.assign(setting.partitions, History(&world_.outcome));
  for (int id = 0; id < kBrokers; ++id) {
    disks_[id] = std::make_unique<sim::SimFileSystem>(setting.seed * kBrokers + id);
    world_.disks.push_back(&disk(id));
    processes_[id] = std::make_unique<Process>(&world_, id, &disk(id));
  }
  Run(kTimerResolution);
}

Brokers Cluster::running() const {
  Brokers brokers;
  for (int id = 0; id < kBrokers; ++id) brokers[id] = processes_[id] != nullptr;
  return brokers;
}

broker::ReplicaCore* Cluster::leader(int partition) {
  const int id = world_.controller.state(partition).leader.value();
  if (id < 0 || process(id) == nullptr || process(id)->log(partition) == nullptr) return nullptr;
  return &process(id)->core(partition);
}

Extent Cluster::ExtentOf(int id, int partition) {
  if (process(id) == nullptr) return last_extents_[id][partition];
  const storage::PartitionLog* const log = process(id)->log(partition);
  if (log == nullptr || !log->health().ok()) return {};
  return {log->log_start(), log->synced_end(), log->end(), log->epochs()};
}

// ---- starts and stops ----

bool Cluster::ReplayJournal(int id, bool all_start) {
  absl::Status status = storage::ReplayJournal(disk(id), UINT64_MAX);
  while (ReasonOf(status) == Reason::kCorruptLog && world_.was_harmed) {
    world_.Trace(Cat("  broker ", id, ": ", status.message()));
    if (!all_start) return false;
    status = disk(id).Remove(GetErrorDetail(status)->metadata.at(0).second);  // the file
    if (status.ok()) status = storage::ReplayJournal(disk(id), UINT64_MAX);
  }
  if (status.ok()) status = disk(id).SyncAll();
  if (disk(id).crashed()) {
    disk(id).Restart();
    return false;
  }
  if (!status.ok()) world_.outcome.Fail("a broker doesn't start", Cat(status.message()));
  return status.ok();
}

void Cluster::Start(Brokers brokers) {
  const Brokers before = running();
  const bool all_start = (before | brokers).all();
  brokers &= ~before;
  for (int id = 0; id < kBrokers; ++id) {
    brokers[id] = brokers[id] && ReplayJournal(id, all_start);
    if (brokers[id]) world_.controller.Register(id, /*after_blackout=*/before.none());
  }
  if (brokers.none()) return;
  for (int id = 0; id < kBrokers; ++id) {
    if (!before[id]) world_.controller.Fence(id);
  }
  for (int id = 0; id < kBrokers; ++id) {
    if (!brokers[id]) continue;
    processes_[id] = std::make_unique<Process>(&world_, id, &disk(id));
    world_.controller.Unfence(id);
  }
  AnnounceBrokers(brokers);
  Settle();
}

void Cluster::Stop(Brokers brokers, StopKind kind) {
  TakeDown(brokers & running(), kind);
  muted_.reset();
  Settle();
}

void Cluster::TakeDown(Brokers brokers, StopKind kind) {
  for (int id = 0; id < kBrokers; ++id) {
    if (!brokers[id]) continue;
    last_extents_[id].clear();
    for (int partition = 0; partition < world_.setting.partitions; ++partition) {
      last_extents_[id].push_back(ExtentOf(id, partition));
    }
    if (kind == StopKind::kClean) world_.controller.Fence(id, process(id)->Close());
    disk(id).Crash();
    processes_[id] = nullptr;
    disk(id).Restart(kind == StopKind::kPowerLoss        ? sim::SimCrash::kPowerLoss
                     : kind == StopKind::kPowerLossOfAll ? sim::SimCrash::kPowerLossOfAll
                                                         : sim::SimCrash::kProcessOnly);
  }
  // After a crash of all, no controller is left to fence them.
  for (int id = 0; id < kBrokers && running().any(); ++id) {
    if (!brokers[id]) continue;
    world_.controller.Fence(id);
    for (const auto& other : processes_) {
      if (other != nullptr) other->OnPeerLost(id);
    }
  }
  AnnounceBrokers();
}

void Cluster::FenceBriefly(int id) {
  world_.controller.Fence(id);
  Settle();
  world_.controller.Unfence(id);
  AnnounceBrokers();
  Run(2 * kTimerResolution);
}

void Cluster::AnnounceBrokers(Brokers started) {
  for (const auto& each : processes_) {
    if (each != nullptr) each->OnBrokersChanged(started);
  }
}

// ---- work ----

std::string Cluster::MakeBatch(const step::Write& write, const storage::PartitionLog& log) {
  if (write.content >= Content::kCommit) {
    return EncodeMarker(
        {kProducer, TransactionNumber(++markers_), write.content == Content::kCommit},
        world_.now.wall);
  }
  BatchBuilder builder({.transactional = write.content == Content::kTransactional});
  if (write.content == Content::kTransactional) {
    const auto known = log.producers().DescribeProducers();
    builder.SetProducer(kProducer.id, kProducer.epoch,
                        Sequence(known.empty() ? 0 : known[0].last_sequence.value() + 1));
  }
  for (int key : {write.key, write.key + 1}) {
    std::string value = Cat(world_.setting.is_former_topic ? "old" : "v", ++records_);
    value.resize(world_.setting.value_bytes, '.');
    builder.Add(TimestampMs(records_), Cat(key), value);
  }
  return *builder.Build();
}

std::shared_ptr<bool> Cluster::Produce(const step::Write& write) {
  auto is_acknowledged = std::make_shared<bool>(false);
  broker::ReplicaCore* const core = leader(write.partition);
  if (core == nullptr) return is_acknowledged;
  broker::ProduceCommand command;
  command.batch = MakeBatch(write, *core->log());
  if (write.content == Content::kTransactional)
    command.transaction.number = TransactionNumber(markers_ + 1);
  command.deadline = world_.now.mono + kTimerResolution;
  command.reply = [this, write, is_acknowledged](absl::StatusOr<broker::ProduceOutcome> answer) {
    if (!answer.ok()) return world_.Trace(Cat("  producer: ", answer.status().message()));
    *is_acknowledged = true;
    if (answer->appended.duplicate) return;
    world_.histories[write.partition].Commit({answer->appended.base_offset, answer->leader_epoch});
  };
  core->Produce(std::move(command), world_.now);
  return is_acknowledged;
}

void Cluster::Compact() {
  world_.compacts_now = true;
  ApplySetting();
  Run(4 * kMaintenanceEvery);
  world_.compacts_now = false;
  ApplySetting();
}

void Cluster::ApplySetting() {
  for (const auto& each : processes_) {
    if (each != nullptr) each->ApplySetting();
  }
  Settle();
}

// ---- time ----

void Cluster::Settle() {
  for (int round = 0; round < kRoundsAtOneTimeMax && !world_.outcome.failed(); ++round) {
    bool is_busy = false;
    for (int id = 0; id < kBrokers; ++id) {
      if (process(id) != nullptr && !disk(id).crashed()) is_busy |= process(id)->Drive();
    }
    for (auto& [from, message] : std::exchange(world_.messages, {})) {
      is_busy = true;
      Process* const to = process(message.to.value());
      if (to == nullptr || process(from) == nullptr || muted_[from]) continue;
      to->Receive(from, std::move(message));
    }
    if (!is_busy) return;
  }
  world_.outcome.Fail("the replicas work in an endless loop", "");
}

void Cluster::Run(Duration duration) {
  Settle();
  Times& now = world_.now;
  for (const MonotonicTime end = now.mono + duration; now.mono < end && !world_.outcome.failed();) {
    MonotonicTime next = end;
    for (const auto& each : processes_) {
      if (each != nullptr) next = std::min(next, each->next_deadline());
    }
    const Duration passed = std::max<Duration>(next - now.mono, kTimerResolution);
    now = {now.mono + passed, now.wall + passed / milliseconds(1)};
    for (int id = 0; id < kBrokers; ++id) {
      if (process(id) != nullptr && !disk(id).crashed()) process(id)->OnTimePassed();
    }
    Settle();
    for (int partition = 0; partition < world_.setting.partitions && !world_.was_harmed;
         ++partition) {
      const broker::ReplicaCore* const core = leader(partition);
      const auto lost = core != nullptr ? core->unreadable() : std::nullopt;
      if (!lost.has_value() || !lost->range.has_value() || !lost->awaited.empty()) continue;
      world_.outcome.Fail("records are reported as unreadable without any harm",
                          DirectoryOf(partition));
    }
  }
}

bool Cluster::Await(absl::FunctionRef<bool()> condition) {
  const MonotonicTime end = world_.now.mono + std::chrono::minutes(2);
  for (Duration pause = kTimerResolution; !world_.outcome.failed() && world_.now.mono < end;) {
    if (condition()) return !world_.outcome.failed();
    Run(pause);
    pause = std::min(2 * pause, kMaintenanceEvery);
  }
  return false;
}

}  // namespace catamaran::storage_sim
