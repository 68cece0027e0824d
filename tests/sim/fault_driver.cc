#include "tests/sim/fault_driver.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/image/broker_list.h"
#include "metadata/image/log_comparison.h"
#include "storage/segment/segment.h"

namespace catamaran::sim {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::seconds;

namespace {

constexpr Duration kStopLimit = seconds(120);
constexpr uint64_t kOperationsToCrashMax = 80;
constexpr uint64_t kOperationsToCrashInRecoveryMax = 40;

// Of every partition that has a replica on `broker`: what that one loses they keep. Of an async
// topic they might lose it together with power.
bool OthersAreInSync(const metadata::MetadataImage& image, BrokerId broker) {
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    for (const metadata::PartitionState& state : topic->partitions) {
      const metadata::BrokerList& in_sync = state.in_sync_replicas;
      if (!metadata::Holds(state.replicas, broker)) continue;
      if (topic->was_async) return false;
      const auto is_other = [broker](BrokerId id) { return id != broker; };
      if (std::none_of(in_sync.begin(), in_sync.end(), is_other)) return false;
    }
  }
  return true;
}

// Of any partition. A candidate that has reported a sign of loss is no holder (metadata/README.md).
bool IsOnlyHolder(const metadata::MetadataImage& image, BrokerId broker) {
  for (const metadata::TopicRef& topic : image.stored_topics()) {
    for (const metadata::PartitionState& state : topic->partitions) {
      std::set<BrokerId> holders;
      for (const auto* list :
           {&state.in_sync_replicas, &state.eligible_leader_replicas, &state.last_known_eligible})
        holders.insert(list->begin(), list->end());
      for (const metadata::LogEnd& log : state.log_ends) {
        const bool shows_loss = log.is_cut || log.end == metadata::kUnreadableLogEnd ||
                                metadata::LacksCommitted(log, state);
        if (shows_loss && log.broker != broker &&
            metadata::Holds(state.eligible_leader_replicas, log.broker) &&
            metadata::FindLogEnd(image.brokers(), log.broker, state) == &log)
          holders.erase(log.broker);
      }
      if (holders == std::set{broker}) return true;
    }
  }
  return false;
}

}  // namespace

FaultDriver::FaultDriver(World* world, SimNetwork* network, SimBroker* broker, History* history,
                         Coverage* coverage, const Plan& plan, std::vector<std::string> clients,
                         std::vector<SimClock*> clocks)
    : world_(world),
      network_(network),
      broker_(broker),
      history_(history),
      coverage_(coverage),
      plan_(plan),
      clients_(std::move(clients)),
      clocks_(std::move(clocks)),
      random_(plan.seed + 3 + (static_cast<uint64_t>(broker->id().value() - 1) << 32)) {}

void FaultDriver::Later(Duration low, Duration high, const char* label,
                        std::function<void()> what) {
  Duration wait(random_.Between(low.count(), high.count()));
  world_->Schedule(world_->Now() + wait, label, std::move(what));
}

const std::string& FaultDriver::AnyClient() {
  return clients_[static_cast<size_t>(random_.Below(clients_.size()))];
}

void FaultDriver::Every(Duration mean, const char* name, std::function<void()> fault) {
  if (mean == Duration(0)) return;
  Later(mean / 2, mean * 3 / 2, name, [this, mean, name, fault = std::move(fault)] {
    if (ended_) return;
    fault();
    Every(mean, name, fault);
  });
}

void FaultDriver::Begin() {
  StartNow();
  const FaultPlan& faults = plan_.faults;
  Every(faults.power_loss, "power loss", [this] {
    if (!IsSpared()) LosePower();
  });
  Every(faults.process_kill, "process kill", [this] {
    if (!IsSpared()) Kill(SimBroker::Death::kProcessOnly);
  });
  Every(faults.torn_crash, "crash armed", [this] {
    if (!IsSpared()) broker_->disk().SetCrashAfter(1 + random_.Below(kOperationsToCrashMax));
  });
  Every(faults.clean_restart, "clean restart", [this] {
    if (!IsSpared()) RestartCleanly(nullptr);
  });
  Every(faults.pause, "pause", [this] {
    if (broker_->state() == SimBroker::State::kDown) return;
    ++(*coverage_)["fault pause"];
    broker_->node().Pause(Duration(random_.Between(10'000'000, 5'000'000'000)));
  });
  Every(faults.cut_one_way, "cut one way", [this] { CutOneWay(); });
  Every(faults.cut_two_ways, "cut two ways", [this] { CutTwoWays(); });
  Every(faults.clog, "clog", [this] {
    ++(*coverage_)["fault clog"];
    const std::string& client = AnyClient();
    const bool in = random_.OneIn(2);
    network_->Clog(in ? client : broker_->host(), in ? broker_->host() : client,
                   Duration(random_.Between(50'000'000, 5'000'000'000)));
  });
  Every(faults.reset, "reset", [this] {
    ++(*coverage_)["fault connection reset"];
    network_->Break(AnyClient(), broker_->host(), SimBreak::kReset);
  });
  Every(faults.half_open, "half open", [this] {
    ++(*coverage_)["fault half-open connection"];
    network_->Break(random_.OneIn(2) ? AnyClient() : broker_->host(), AnyClient(),
                    SimBreak::kHalfOpen);
    network_->Break(broker_->host(), AnyClient(), SimBreak::kHalfOpen);
  });
  Every(faults.disk_full, "disk full", [this] { FillDisk(); });
  Every(faults.sync_error, "sync errors", [this] {
    ++(*coverage_)["fault sync error"];
    FailDisk({.sync_error = 0.3}, true);
  });
  Every(faults.write_error, "write errors", [this] {
    ++(*coverage_)["fault write error"];
    FailDisk({.write_error = 0.2}, false);
  });
  Every(faults.name_error, "name errors", [this] {
    // Every other time it's for want of descriptors.
    const bool starves = ++name_errors_ % 2 == 0;
    ++(*coverage_)[starves ? "fault no descriptor" : "fault name error"];
    FailDisk(starves ? SimDiskFaults{.no_descriptor = 0.5} : SimDiskFaults{.metadata_error = 0.2},
             false);
  });
  Every(faults.read_error, "read errors", [this] {
    ++(*coverage_)["fault read error"];
    if (!disk_trouble_) mends_itself_ = plan_.brokers > 1 && random_.OneIn(2);
    FailDisk({.read_error = 0.2}, false);
  });
  if (broker_->id().value() == plan_.rotting_broker) {
    Every(faults.bit_rot, "bit rot", [this] { RotBit(); });
  }
  if (broker_->id().value() == plan_.rotting_broker) {
    Every(faults.old_copy, "old copy", [this] { MaybePutBackOldCopy(); });
  }
  if (broker_->id().value() == plan_.wrong_clock_broker) {
    Every(faults.wrong_clock, "wrong clock", [this] { MaybeMisleadClock(); });
  }
  Every(faults.slow_disk, "slow disk", [this] { SlowDisk(); });
  Every(faults.wall_jump, "wall jump", [this] {
    ++(*coverage_)["fault wall clock jump"];
    SimClock* clock = clocks_[static_cast<size_t>(random_.Below(clocks_.size()))];
    clock->JumpWall(Duration(random_.Between(-3'600'000'000'000, 3'600'000'000'000)));
  });
}

// ---- lives --------------------------------------------------------------------------------------

void FaultDriver::AfterEvent() {
  if (!broker_->disk().crashed() || broker_->state() == SimBroker::State::kDown) return;
  ++(*coverage_)[torn_in_recovery_ ? "fault crash in recovery" : "fault torn crash"];
  if (broker_->state() == SimBroker::State::kStopping) ++(*coverage_)["crash while stopping"];
  Kill(SimBroker::Death::kPowerLoss);
}

void FaultDriver::LosePower() {
  if (all_ == nullptr || all_->size() == 1 || !random_.OneIn(3)) {
    return Kill(SimBroker::Death::kPowerLoss);
  }
  const bool of_all = random_.OneIn(2);
  ++(*coverage_)[of_all ? "fault power loss of all" : "fault power loss of several"];
  for (auto& driver : *all_) {
    if (driver->IsSpared()) continue;
    if (of_all || random_.OneIn(2)) driver->Kill(SimBroker::Death::kPowerLoss);
  }
}

void FaultDriver::Kill(SimBroker::Death death) {
  if (broker_->state() == SimBroker::State::kDown) return;
  const bool power = death == SimBroker::Death::kPowerLoss;
  if (!broker_->disk().crashed()) ++(*coverage_)[power ? "fault power loss" : "fault process kill"];
  if (broker_->state() == SimBroker::State::kStarting) ++(*coverage_)["death while starting"];
  broker_->disk().SetCrashAfter(0);
  ++life_;
  data_lost_ |= power;
  broker_->Die(death);
  StartLater();
}

void FaultDriver::StartLater() {
  if (start_pending_) return;
  start_pending_ = true;
  // Sometimes the others have to do without it for long.
  const bool stays_away = plan_.brokers > 1 && !ended_ && random_.OneIn(5);
  if (stays_away) ++(*coverage_)["long absence"];
  Later(stays_away ? seconds(2) : milliseconds(20), seconds(stays_away ? 12 : 1), "start", [this] {
    if (std::exchange(start_pending_, false) && !is_held_) StartNow();
  });
}

void FaultDriver::TakeDown(std::optional<SimBroker::Death> death) {
  is_held_ = true;
  if (!death.has_value() && broker_->state() == SimBroker::State::kUp)
    return RestartCleanly(nullptr);
  if (death.has_value() || broker_->state() != SimBroker::State::kStopping) {
    Kill(death.value_or(SimBroker::Death::kProcessOnly));
  }
}

void FaultDriver::Release() {
  is_held_ = false;
  if (broker_->state() == SimBroker::State::kDown) StartLater();
}

void FaultDriver::StartNow() {
  if (std::exchange(sync_failed_, disk_trouble_ && sync_failed_)) {
    // The page cache may show bytes that never reached the disk. Recovery has to live with that, or
    // the machine goes down, too.
    if (random_.OneIn(2)) {
      broker_->LosePowerWhileDown();
      data_lost_ = true;
    } else {
      ++(*coverage_)["process restart after a failed sync"];
    }
  }
  // What is lost is lost by now: nothing of the last life is under way any more.
  if (std::exchange(data_lost_, false)) {
    std::vector<metadata::ImageRef> images = {broker_->newest_image()};
    for (size_t i = 0; all_ != nullptr && i < all_->size(); ++i) {
      images.push_back((*all_)[i]->broker_->newest_image());
    }
    history_->OnUnsyncedDataLost(images);
  }
  had_errors_ = disk_trouble_;
  ++life_;
  torn_in_recovery_ = !ended_ && random_.Chance(plan_.faults.crash_in_recovery);
  if (torn_in_recovery_) {
    broker_->disk().SetCrashAfter(1 + random_.Below(kOperationsToCrashInRecoveryMax));
  }
  if (!ended_) MaybeMisleadClock();
  broker_->Start([this](absl::Status status) { OnStarted(status); });
}

void FaultDriver::OnStarted(const absl::Status& status) {
  torn_in_recovery_ = false;
  if (status.ok()) {
    rejoins_ = false;
    own_disks_.reset();
    ++(*coverage_)["broker started"];
    CheckRecovered();
    if (after_clean_restart_) std::exchange(after_clean_restart_, nullptr)();
    return;
  }
  ++(*coverage_)["start refused"];
  if (NeedsOwnDisks(status)) {
    world_->Schedule(world_->Now(), "own disks", [this, life = life_] {
      if (life != life_) return;
      ++(*coverage_)["own disks put back"];
      Kill(SimBroker::Death::kPowerLoss);
      broker_->PutBack(*std::exchange(own_disks_, std::nullopt));
    });
    return;
  }
  if (!had_errors_ && !disk_trouble_ && !broker_->disk().crashed()) {
    history_->Violate(absl::StrCat("the broker can't start: ", std::string(status.message())));
    return;
  }
  world_->Schedule(world_->Now(), "give up", [this, life = life_] {
    if (life == life_) Kill(SimBroker::Death::kProcessOnly);
  });
}

// A change of the in-sync replicas, or a new partition, can be committed without the broker's
// knowledge, and leave the only copy on its own disks. Then it rightly refuses to start.
bool FaultDriver::NeedsOwnDisks(const absl::Status& refusal) const {
  return own_disks_.has_value() && ReasonOf(refusal) == Reason::kDirectoryMismatch &&
         std::any_of(all_->begin(), all_->end(), [this](const auto& other) {
           return IsOnlyHolder(*other->broker_->newest_image(), broker_->id());
         });
}

void FaultDriver::CheckRecovered() {
  if (plan_.brokers > 1) return;  // others may have gone on without this one
  for (const auto& shard : broker_->broker_node()->replicas().shards()) {
    shard->ForEachReplica([this](const broker::ReplicaCore& replica) {
      if (replica.log() == nullptr) {
        if (replica.phase() == broker::ReplicaPhase::kFailed && !had_errors_ && !disk_trouble_) {
          history_->Violate(
              absl::StrCat("the log in ", replica.identity().directory, " can't be opened"));
        }
        return;
      }
      if (replica.log()->stats().truncated_bytes > 0) ++(*coverage_)["torn tail cut"];
      history_->CheckRecovered(replica.identity().partition, replica.view().log_start,
                               replica.log()->end());
    });
  }
}

void FaultDriver::RestartCleanly(std::function<void()> then) {
  if (broker_->state() != SimBroker::State::kUp) return;
  ++(*coverage_)["fault clean restart"];
  after_clean_restart_ = std::move(then);
  WatchStop();
  broker_->StopCleanly([this] {
    ++life_;
    ++(*coverage_)["clean stop ended"];
    StartLater();
  });
}

void FaultDriver::WatchStop() {
  world_->Schedule(world_->Now() + kStopLimit, "stop limit", [this, life = life_] {
    if (life != life_ || broker_->state() != SimBroker::State::kStopping) return;
    history_->Violate("a clean stop didn't end");
  });
}

// ---- network and disk ---------------------------------------------------------------------------

void FaultDriver::CutOneWay() {
  ++(*coverage_)["fault cut one way"];
  const std::string client = AnyClient();
  const bool in = random_.OneIn(2);
  const std::string from = in ? client : broker_->host();
  const std::string to = in ? broker_->host() : client;
  network_->Cut(from, to);
  Later(milliseconds(50), seconds(8), "heal", [this, from, to] { network_->Heal(from, to); });
}

void FaultDriver::CutTwoWays() {
  ++(*coverage_)["fault cut two ways"];
  const std::string client = AnyClient();
  network_->Cut(client, broker_->host());
  network_->Cut(broker_->host(), client);
  Later(milliseconds(50), seconds(8), "heal", [this, client] {
    network_->Heal(client, broker_->host());
    network_->Heal(broker_->host(), client);
  });
}

void FaultDriver::FillDisk() {
  if (disk_trouble_) return;
  ++(*coverage_)["fault disk full"];
  disk_trouble_ = true;
  // A running broker needs no restart afterwards (S7); one that starts now may have to be.
  had_errors_ |= broker_->state() == SimBroker::State::kStarting;
  SimFileSystem& disk = broker_->disk();
  disk.SetCapacity(disk.used_bytes() + random_.Below(128 << 10));
  broker_->metadata_disk().SetFull(true);
  Later(milliseconds(200), seconds(5), "space again", [this] {
    disk_trouble_ = false;
    broker_->disk().SetCapacity(kSimDiskCapacityBytesDefault);
    broker_->metadata_disk().SetFull(false);
  });
}

// In a finished segment that three replicas have on their disks: another one may be lost before the
// damage is found, and there must be a good copy still.
void FaultDriver::RotBit() {
  if (broker_->broker_node() == nullptr || disk_trouble_) return;
  const metadata::ImageRef image = broker_->metadata()->image();
  std::vector<std::string> segments;
  for (const auto& shard : broker_->broker_node()->replicas().shards()) {
    shard->ForEachReplica([&](const broker::ReplicaCore& core) {
      const metadata::TopicRef topic = image->FindTopic(core.identity().partition.topic);
      if (core.phase() != broker::ReplicaPhase::kServing || topic == nullptr || topic->was_async) {
        return;
      }
      const metadata::PartitionState* state = image->FindPartition(core.identity().partition);
      if (state == nullptr || state->in_sync_replicas.size() < 3) return;
      const Offset high_watermark = core.view().high_watermark;
      for (auto segment = core.log()->damage().NextFinished(Offset(0), high_watermark);
           segment.has_value();
           segment = core.log()->damage().NextFinished(segment->second, high_watermark)) {
        const std::string path =
            absl::StrCat(core.identity().directory, "/",
                         storage::SegmentFileName(segment->first, storage::kLogSuffix));
        if (broker_->disk().Stat(path).ok()) segments.push_back(path);
      }
    });
  }
  if (segments.empty()) return;
  const std::string& path = segments[static_cast<size_t>(random_.Below(segments.size()))];
  if (!broker_->disk().FlipRandomBit(path).has_value()) return;
  ++(*coverage_)["fault bit rot"];
  world_->Trace(absl::StrCat("! ", broker_->host(), " has a rotten bit in ", path));
}

// Of any moment, at any later one; but somebody must know that it's old, and all that it lacks must
// be elsewhere. Who knows are all others, since each of them may be the only one that is there.
void FaultDriver::MaybePutBackOldCopy() {
  if (disk_trouble_ || broker_->state() != SimBroker::State::kUp) return;
  if (!old_copy_ || old_copy_->start == 0) {
    old_copy_ = broker_->CopyDisks();
    return;
  }
  const auto knows = [this](const std::unique_ptr<FaultDriver>& other) {
    if (other.get() == this) return true;
    return other->broker_->state() == SimBroker::State::kUp && !other->had_errors_ &&
           !other->disk_trouble_ && !other->rejoins_ &&
           other->broker_->StartSeenOf(broker_->replica()) > old_copy_->start;
  };
  const metadata::ImageRef image = broker_->metadata()->image();
  if (all_ == nullptr || !std::all_of(all_->begin(), all_->end(), knows) ||
      !OthersAreInSync(*image, broker_->id())) {
    return;
  }
  ++(*coverage_)["fault old copy put back"];
  for (const auto& driver : *all_) driver->broker_->disk().SetCrashAfter(0);
  own_disks_ = broker_->CopyDisks();
  Kill(SimBroker::Death::kPowerLoss);
  broker_->PutBack(*std::exchange(old_copy_, std::nullopt));
  rejoins_ = true;
}

// What a broker has lost with its disk another one must keep until it's known that it's lost.
bool FaultDriver::IsSpared() const {
  return all_ != nullptr && std::any_of(all_->begin(), all_->end(), [this](const auto& other) {
           return other.get() != this && other->rejoins_;
         });
}

void FaultDriver::SlowDisk() {
  ++(*coverage_)["fault slow disk"];
  const Duration by(random_.Between(50'000'000, 6'000'000'000));
  world_->Trace(
      absl::StrCat("! syncs of ", broker_->host(), " take ", by / milliseconds(1), " ms longer"));
  broker_->node().SlowSyncs(by);
  Later(seconds(1), seconds(20), "quick disk", [this] {
    if (!ended_) broker_->node().SlowSyncs(Duration(0));
  });
}

void FaultDriver::SetClock(Duration wrong_by) {
  broker_->node().clock().JumpWall(wrong_by - clock_wrong_by_);
  world_->Trace(
      absl::StrCat("! ", broker_->host(), "'s clock is wrong by ", wrong_by / seconds(1), " s"));
  clock_wrong_by_ = wrong_by;
}

// It may be years ahead or behind. A single broker's clock is set right before it may be believed.
void FaultDriver::MaybeMisleadClock() {
  if (broker_->id().value() != plan_.wrong_clock_broker || random_.OneIn(4)) return;
  ++(*coverage_)["fault wrong clock"];
  constexpr int64_t kYearSeconds = 365 * 86'400;
  constexpr int64_t kHourSeconds = 3'600;
  // Clocks within five minutes agree, and may delete so much too early.
  constexpr int64_t kAgreeSeconds = 300;
  const int64_t most = random_.OneIn(2) ? kYearSeconds : 2 * kHourSeconds;
  const int64_t by = random_.Between(kAgreeSeconds + 1, most);
  SetClock(seconds(random_.OneIn(2) ? by : -by));
  if (plan_.brokers > 1) return;
  Later(milliseconds(1), kSimClockSettle, "clock set right", [this] { SetClock(Duration(0)); });
}

void FaultDriver::FailDisk(const SimDiskFaults& faults, bool loses_data) {
  if (IsSpared()) return;
  if (disk_trouble_) return;
  disk_trouble_ = true;
  had_errors_ = true;
  sync_failed_ |= loses_data;
  broker_->disk().SetFaults(faults);
  // What fails a sync or a write fails the quorum's store in one way: latched until a restart.
  broker_->metadata_disk().SetWriteErrorChance(std::max(faults.write_error, faults.sync_error));
  Later(milliseconds(20), seconds(1), "disk mended", [this, loses_data] {
    disk_trouble_ = false;
    sync_failed_ |= loses_data;
    broker_->disk().SetFaults({});
    broker_->metadata_disk().SetWriteErrorChance(0);
    RestartAfterErrors();
  });
}

// An operator restarts a broker whose disk has failed.
void FaultDriver::RestartAfterErrors() {
  if (std::exchange(mends_itself_, false)) return;
  Later(milliseconds(100), seconds(2), "restart after errors", [this] {
    if (had_errors_ && disk_trouble_) return RestartAfterErrors();
    if (had_errors_) Kill(SimBroker::Death::kProcessOnly);
  });
}

void FaultDriver::End() {
  ended_ = true;
  disk_trouble_ = false;
  broker_->disk().SetFaults({});
  broker_->node().SlowSyncs(Duration(0));
  broker_->disk().SetCapacity(kSimDiskCapacityBytesDefault);
  broker_->disk().SetCrashAfter(0);
  broker_->metadata_disk().SetWriteErrorChance(0);
  broker_->metadata_disk().SetFull(false);
  SetClock(Duration(0));
  network_->HealAll();
  if (std::exchange(start_pending_, false) && !is_held_) StartNow();
  // A stop that is under way ends by itself; an error that was met ends with this life.
  if (had_errors_) Kill(SimBroker::Death::kProcessOnly);
}

}  // namespace catamaran::sim
