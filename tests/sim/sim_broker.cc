#include "tests/sim/sim_broker.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "base/latched_file_system.h"
#include "broker/disks/disk_watch.h"
#include "broker/mirror/sources.h"
#include "metadata/image/feature_level.h"
#include "storage/journal/journal.h"
#include "storage/segment/destruction.h"
#include "tests/sim/kafka/front.h"
#include "tests/sim/sim_front.h"
#include "tests/sim/sim_network.h"
#include "tests/sim/sim_remote_calls.h"
#include "tests/sim/tier/sim_bucket.h"

namespace catamaran::sim {
namespace {

std::string PeerAddress(int broker) { return BrokerHost(broker) + ":peer"; }
std::string ReplicationAddress(int broker) { return BrokerHost(broker) + ":replication"; }
// Of each broker of a cluster, other disks and chances.
uint64_t SeedOf(uint64_t seed, int broker) {
  return seed ^ (static_cast<uint64_t>(broker - 1) * 0x9e3779b97f4a7c15);
}
constexpr Duration kStopTimeout = std::chrono::seconds(30);
constexpr size_t kWarningsKept = 100;
constexpr Duration kLeadAgain = std::chrono::seconds(1);
constexpr Duration kClockRound = std::chrono::milliseconds(200);
constexpr int64_t kScrubBytesPerSecond = 64 << 20;
constexpr Duration kScrubRound = std::chrono::seconds(3);

}  // namespace

// Everything of one life of the process, in the order made.
struct SimBroker::Life {
  std::unique_ptr<FileSystem> files;
  std::unique_ptr<storage::Journal> journal;
  std::unique_ptr<Executor> rpc;
  std::unique_ptr<Executor> steps;
  std::unique_ptr<Executor> meta;
  std::unique_ptr<Executor> groups;
  std::unique_ptr<Executor> more_groups;  // null with one shard
  std::vector<std::unique_ptr<Executor>> shards;
  std::unique_ptr<IoPool> pool;
  std::unique_ptr<broker::DiskWatch> disk;
  std::unique_ptr<Transport> transport;
  std::unique_ptr<storage::DataDirectory> directory;
  std::unique_ptr<storage::SyncService> sync;
  std::unique_ptr<SimRemoteCalls> remote_calls;
  std::unique_ptr<SimFront> front;
  std::unique_ptr<SimKafkaFront> kafka;  // null: the seed has no Kafka clients
  std::shared_ptr<broker::ObjectStore> store;
  std::unique_ptr<Executor> mirror;
  std::unique_ptr<Transport> to_source;
  std::unique_ptr<broker::Sources> sources;
  broker::ServingState state;
  std::unique_ptr<broker::Broker> broker;
  std::function<void()> stopped;
};

SimBroker::SimBroker(World* world, SimNetwork* network, const Plan& plan, int id)
    : id_(id),
      host_(BrokerHost(id)),
      world_(world),
      network_(network),
      plan_(plan),
      disk_(SeedOf(plan.seed, id) ^ 0x5151515151515151),
      metadata_disk_(SeedOf(plan.seed, id) ^ 0x3737373737373737),
      files_(&disk_, plan.sabotage),
      watched_(files_.files(),
               [](const std::string& path, uint64_t) {
                 CATAMARAN_CHECK(storage::RunningDestruction().has_value(),
                                 path + " is destroyed without a cause");
               }),
      node_(*world, host_, plan.broker_node),
      random_(SeedOf(plan.seed, id) + 2) {
  node_.clock().SetDrift(plan.broker_clock_drift_ppm);
  node_.Kill();  // no process yet
}

SimBroker::~SimBroker() {
  if (state_ != State::kDown) Die(Death::kProcessOnly);
}

broker::BrokerNode* SimBroker::broker_node() {
  return life_ != nullptr && (state_ == State::kUp || state_ == State::kStopping)
             ? &life_->broker->node()
             : nullptr;
}

metadata::MetadataService* SimBroker::metadata() {
  return life_ != nullptr && life_->broker != nullptr ? &life_->broker->metadata() : nullptr;
}

metadata::ImageRef SimBroker::newest_image() const {
  if (life_ == nullptr || life_->broker == nullptr) return past_image_;
  metadata::ImageRef image = life_->broker->metadata().image();
  return image->revision() > past_image_->revision() ? image : past_image_;
}

int64_t SimBroker::epoch() const {
  return life_ != nullptr && life_->broker != nullptr ? life_->broker->epoch() : 0;
}

void SimBroker::Start(std::function<void(absl::Status)> ready) {
  CATAMARAN_CHECK(state_ == State::kDown, "a machine starts when it is down");
  ++starts_;
  state_ = State::kStarting;
  phase_ = broker::BrokerPhase::kListening;
  ready_ = std::move(ready);
  node_.Restart();
  Say("starts");
  life_ = std::make_unique<Life>();
  absl::Status booted = Boot();
  if (!booted.ok()) OnStarted(booted);
}

absl::Status SimBroker::Boot() {
  MakeMachine();
  if (source_network_ != nullptr) MakeSources();
  Life& life = *life_;
  CATAMARAN_ASSIGN_OR_RETURN(
      life.directory,
      storage::DataDirectory::Open(*life.files, {.node = id_, .cluster = {}}, random_));
  const storage::DirectoryIdentity& identity = life.directory->identity();
  if (life.directory->former() && replica_.directory != identity.directory) {
    metadata_disk_ = raft::SimStoreDisk(random_.Next());  // the other one was set aside
  }
  replica_ = {id_, identity.directory};
  MakeBroker();
  life.broker->Start([this](const absl::Status& status) { OnStarted(status); });
  return absl::OkStatus();
}

void SimBroker::MakeMachine() {
  Life& life = *life_;
  life.rpc = node_.MakeExecutor("rpc");
  life.steps = node_.MakeExecutor("steps");
  life.meta = node_.MakeExecutor("meta");
  life.groups = node_.MakeExecutor("groups");
  // The brokers of a cluster can differ in their shards, and a broker can get others at a start.
  const int64_t shards =
      plan_.brokers > 1 && random_.OneIn(3) ? random_.Between(1, 3) : plan_.shards;
  for (int i = 0; i < shards; ++i) {
    life.shards.push_back(node_.MakeExecutor(absl::StrCat("shard", i)));
  }
  if (shards > 1) life.more_groups = node_.MakeExecutor("groups1");
  life.pool = node_.MakeIoPool();
  broker::DiskWatchOptions disk;
  disk.clock = &node_.clock();
  disk.pool = life.pool.get();
  disk.fs = files_.files();
  disk.tell = [this](const std::string& text) { Say(text); };
  life.disk = std::make_unique<broker::DiskWatch>(std::move(disk));
  life.transport = network_->MakeTransport(host_);
  if (bucket_ != nullptr) life.store = bucket_->Connect(id_, node_);
  life.files = LatchSyncFailures(&watched_);
}

void SimBroker::MakeSources() {
  Life& life = *life_;
  life.mirror = node_.MakeExecutor("mirror");
  life.to_source = source_network_->MakeTransport(MirrorHost(id_.value()));
  const auto open = [this](const std::string&) { return open_source_(life_->to_source.get()); };
  life.sources = std::make_unique<broker::Sources>(
      broker::Sources::Seams{open, &node_.clock(), life.steps.get(), life.mirror.get()});
}

void SimBroker::MakeBroker() {
  Life& life = *life_;
  storage::JournalOptions journal{.start = life.directory->identity().start_counter};
  journal.file_bytes = plan_.journal_file_bytes;
  journal.wide_file_bytes = journal.file_bytes * (plan_.seed % 2 == 0 ? 1 : 3);
  journal.bytes_per_source = journal.file_bytes / 2;
  life.journal = std::make_unique<storage::Journal>(*life.files, random_.Fork(), journal);
  life.sync = SabotageSync(
      storage::MakeSyncService(plan_.sync_strategy, *life.journal, *life.disk->pool(), *life.pool),
      plan_.sabotage);
  life.remote_calls = std::make_unique<SimRemoteCalls>(life.transport.get(), &node_.clock(),
                                                       life.rpc.get(), before_call_);
  life.front = std::make_unique<SimFront>(life.transport.get(), &node_.clock(), life.rpc.get(),
                                          BrokerAddress(id_.value()), tap_);
  if (plan_.kafka.members > 0 || plan_.has_transactions() || plan_.has_queues || plan_.has_tables ||
      plan_.is_source) {
    life.kafka = std::make_unique<SimKafkaFront>(life.front.get(), life.transport.get(),
                                                 plan_.kafka, random_.Fork(),
                                                 [this](const std::string& text) { Say(text); });
  }
  broker::BrokerOptions options;
  options.node = NodeOptions();
  options.metadata = MetadataOptions();
  options.node.version = "sim";
  options.replication_endpoint = ReplicationAddress(id_.value());
  options.describe = [this](const std::string& replication,
                            metadata::RegisterBrokerCommand* command) {
    command->address = BrokerAddress(id_.value());
    command->endpoints[broker::kReplicationEndpoint] = replication;
    command->endpoints[broker::ShardsEndpoint(life_->shards.size())] = replication;
    if (life_->kafka != nullptr) life_->kafka->Describe(command);
    command->rack = BrokerRack(id_.value());
  };
  life.broker = std::make_unique<broker::Broker>(Seams(), std::move(options), random_.Fork());
  life.front->SetHandlers(life.broker->handlers());
  if (life.kafka != nullptr) life.kafka->SetBroker(life.broker.get());
  if (plan_.brokers == 1) return;
  life.broker->metadata().Subscribe(
      life.rpc.get(), [this](const metadata::ImageRef&,
                             const std::shared_ptr<const metadata::MetadataDelta>& delta) {
        TracePartitions(*delta);
      });
}

broker::BrokerSeams SimBroker::Seams() {
  Life& life = *life_;
  broker::BrokerSeams seams;
  seams.clock = &node_.clock();
  seams.fs = life.journal.get();
  seams.directory = life.directory.get();
  seams.pool = life.pool.get();
  seams.disk = life.disk.get();
  seams.sync = life.sync.get();
  seams.steps = life.steps.get();
  seams.metadata = life.meta.get();
  seams.groups = life.groups.get();
  if (life.more_groups != nullptr) seams.more_groups = {life.more_groups.get()};
  for (const auto& shard : life.shards) seams.shards.push_back(shard.get());
  seams.quorum_transport = life.transport.get();
  seams.replication_transport = life.transport.get();
  seams.remote_calls = life.remote_calls.get();
  seams.front = life.front.get();
  if (life.kafka != nullptr) seams.front = life.kafka.get();
  seams.bucket = life.store.get();
  seams.sources = life.sources.get();
  seams.counters = &counters_;
  seams.state = &life.state;
  seams.log = [this](broker::LogLevel, std::string_view event, std::string_view message,
                     broker::LogFields fields) { Log(event, message, fields); };
  seams.on_deleted = [this](const std::string& directory, const storage::DeletedSegment& segment,
                            bool) {
    Say(absl::StrCat("deletes of ", directory, " ", segment.first.value(), " to ",
                     segment.last.value(), ": reason ", static_cast<int>(segment.reason), ", ",
                     segment.actual, " of ", segment.limit, ", counted from ",
                     segment.counted_from.value(), segment.from_arrival ? ", its arrival" : ""));
  };
  seams.on_phase = [this](broker::BrokerPhase phase) {
    phase_ = phase;
    Say(absl::StrCat("is ", broker::ToString(phase)));
  };
  seams.on_outdated = [this](const raft::RaftNodeStatus& status) {
    Rejoin(status.failure, status.ahead);
  };
  seams.on_displaced = [this](std::string_view why) { OnDisplaced(why); };
  return seams;
}

broker::NodeOptions SimBroker::NodeOptions() const {
  broker::NodeOptions options;
  options.authorizer = authorizer_;
  options.replicas.replica_lag_max = plan_.replica_lag_max;
  options.replicas.free_bytes_min = plan_.free_bytes_min;
  options.replicas.scrub = {plan_.brokers > 1 && plan_.scrubs ? kScrubBytesPerSecond : 0,
                            kScrubRound};
  if (plan_.seed % 4 == 3) options.replicas.old_reads.behind_bytes = 2 << 10;
  options.clocks.settle = 2 * kSimClockSettle;
  options.clocks.settle_after_leap = 3 * kSimClockSettle;
  options.clocks.round_interval = kClockRound;
  options.clocks.round_kept = 10 * kClockRound;
  if (plan_.sabotage == Sabotage::kClockBelieved) {
    options.clocks.settle = options.clocks.settle_after_leap = Duration(0);
    options.clocks.tolerance = std::chrono::hours(24 * 365 * 100);
  }
  if (plan_.odd_broker == id_.value()) options.topic_defaults["retention.bytes"] = "1";
  options.tier = plan_.tier.value_or(broker::TierOptions());
  options.limits.stream_window_bytes = plan_.stream_window_bytes;
  options.limits.wide_request_batches = plan_.wide_request_batches;
  if (const auto max = plan_.transactions.epoch_max) options.transactions.epoch_max = *max;
  return options;
}

metadata::MetadataServiceOptions SimBroker::MetadataOptions() {
  metadata::MetadataServiceOptions options;
  const int32_t level = plan_.feature_level.value_or(metadata::kFeatureLevelMax);
  CATAMARAN_CHECK(level >= metadata::kFeatureLevelMin && level <= metadata::kFeatureLevelMax,
                  "a cluster begins at a feature level at which its brokers serve");
  options.limits.first_feature_level = level;
  options.sessions.timeout = plan_.session_timeout;
  if (plan_.odd_broker != 0) options.own_settings.emplace();
  options.limits.topic_defaults = NodeOptions().topic_defaults;
  for (const auto& [name, value] : options.limits.topic_defaults)
    options.own_settings->emplace("topic." + name, value);
  // The broker whose clock is wrong is to lead soon after each start.
  if (plan_.wrong_clock_broker != 0) options.leader_rebalance_interval = kLeadAgain;
  if (plan_.sabotage == Sabotage::kSlowDiskUnseen) {
    options.disk = [] { return metadata::DiskReport(); };
  }
  raft::RaftNodeOptions& quorum = options.quorum;
  const storage::DirectoryIdentity& identity = life_->directory->identity();
  quorum.listen_endpoint = PeerAddress(id_.value());
  quorum.advertised_endpoints = {quorum.listen_endpoint};
  for (int i = 1; i <= plan_.brokers; ++i) {
    quorum.founders.push_back({BrokerId(i), {PeerAddress(i)}});
  }
  quorum.expected_cluster =
      life_->directory->former() ? life_->directory->former()->cluster : identity.cluster;
  quorum.core.snapshot_after_bytes = plan_.snapshot_after_bytes;
  quorum.core.entries_kept = 5;
  quorum.open_store = [this, id = replica_, cluster = identity.cluster] {
    return metadata_disk_.Open({cluster, id}, cluster.uuid.is_nil());
  };
  return options;
}

// As the broker's process: it abandons its directory and starts again.
void SimBroker::Rejoin(const absl::Status& why, bool is_ahead) {
  Say(absl::StrCat("has an outdated directory: ", std::string(why.message())));
  CATAMARAN_CHECK(is_ahead ? plan_.forks : has_old_copy_, "only an older copy is rejected");
  if (!life_->directory->GiveUp(is_ahead).ok())
    return;  // it's looked at again after the next start
  world_->Schedule(world_->Now(), "broker/rejoin", [this, life = life_.get()] {
    if (life_.get() != life) return;
    std::function<void(absl::Status)> ready = std::move(ready_);
    EndLife();
    disk_.Restart(SimCrash::kProcessOnly);
    metadata_disk_.Restart();
    Start(ready ? std::move(ready) : [](const absl::Status&) {});
  });
}

// As the broker's process: it ends at once. Another process never runs as this broker, so that can
// only be the end of a stop during which the others have rejected its directory.
void SimBroker::OnDisplaced(std::string_view why) {
  Say(absl::StrCat("is displaced: ", std::string(why)));
  CATAMARAN_CHECK(has_old_copy_ && state_ == State::kStopping, "no other process is this broker");
  OnStopped();
}

// Who leads and who is in sync, as this broker learns of it.
void SimBroker::TracePartitions(const metadata::MetadataDelta& delta) {
  for (const metadata::TopicRef& topic : delta.topics_updated) {
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const metadata::PartitionState& state = topic->partitions[i];
      int32_t& seen = partition_epochs_[{topic->id, PartitionIndex(static_cast<int32_t>(i))}];
      if (seen > state.partition_epoch) continue;
      seen = state.partition_epoch + 1;
      std::string text =
          absl::StrCat("sees ", topic->name, "-", i, " led by ", state.leader.value(), " epoch ",
                       state.leader_epoch.value(), " in sync");
      for (BrokerId id : state.in_sync_replicas) absl::StrAppend(&text, " ", id.value());
      text += " eligible";
      for (BrokerId id : state.eligible_leader_replicas) absl::StrAppend(&text, " ", id.value());
      text += " last known";
      for (BrokerId id : state.last_known_eligible) absl::StrAppend(&text, " ", id.value());
      text += state.move ? "; moving, on" : "; on";
      for (BrokerId id : state.replicas) absl::StrAppend(&text, " ", id.value());
      for (const metadata::LogEnd& log : state.log_ends) {
        absl::StrAppend(&text, "; ", log.broker.value(), " has ", log.start.value(), " to ",
                        log.end.value(), " of epoch ", log.last_epoch.value(),
                        log.is_cut ? ", cut" : "", log.is_damaged ? ", damaged" : "");
      }
      Say(absl::StrCat(text, "; committed ", state.committed.end.value()));
    }
  }
}

void SimBroker::Say(const std::string& text) {
  world_->Trace(absl::StrCat("! ", host_, " ", text));
}

void SimBroker::Log(std::string_view event, std::string_view message, broker::LogFields fields) {
  std::string text(message);
  // The checker needs each reason for data that is set aside.
  const bool has_room = warnings_.size() < kWarningsKept || text.find(" aside") != text.npos;
  if (event == "data_plane" && has_room && text.find("bucket") == text.npos)
    warnings_.push_back(text);
  for (const auto& [name, value] : fields)
    absl::StrAppend(&text, " ", std::string(name), "=", value);
  Say(text);
}

void SimBroker::OnStarted(const absl::Status& status) {
  state_ = status.ok() ? State::kUp : State::kStartFailed;
  if (!status.ok()) {
    world_->Trace(absl::StrCat("the broker can't start: ", std::string(status.message())));
  }
  if (ready_) std::exchange(ready_, nullptr)(status);
}

void SimBroker::Die(Death death) {
  CATAMARAN_CHECK(state_ != State::kDown, "what is down can't die");
  Say(death == Death::kPowerLoss ? "loses power" : "is killed");
  if (death == Death::kPowerLoss) ++power_cuts_;
  if (death == Death::kPowerLoss) network_->TakeDown(host_);
  // Now and then, the power fails right after the journal was retired (J2).
  if (death == Death::kPowerLoss && (plan_.seed + static_cast<uint64_t>(power_cuts_)) % 8 == 0 &&
      plan_.sabotage == Sabotage::kNone && life_ != nullptr && life_->journal != nullptr &&
      !disk_.crashed()) {
    life_->journal->Clear().IgnoreError();
  }
  // Tasks of the dead process must not reach the disk any more; its handles die with the restart.
  if (death == Death::kPowerLoss) disk_.Crash();
  if (death == Death::kPowerLoss) metadata_disk_.Crash();
  EndLife();
  disk_.Restart(death == Death::kPowerLoss ? SimCrash::kPowerLoss : SimCrash::kProcessOnly);
  metadata_disk_.Restart();
  if (death == Death::kPowerLoss) network_->BringUp(host_);
}

SimBroker::DiskCopy SimBroker::CopyDisks() {
  DiskCopy copy;
  copy.metadata = std::make_unique<raft::SimStoreDisk>(metadata_disk_);
  copy.replica = replica_;
  if (metadata() != nullptr) copy.start = metadata()->node()->status().start_counter;
  std::vector<std::string> directories = {""};
  for (size_t i = 0; i < directories.size(); ++i) {
    const std::string directory = directories[i];
    const absl::StatusOr<std::vector<FileInfo>> found = disk_.List(directory);
    if (!found.ok()) continue;
    for (const FileInfo& file : *found) {
      const std::string path = directory.empty() ? file.name : directory + "/" + file.name;
      if (file.is_directory) {
        copy.files[path + "/"];
        directories.push_back(path);
      } else if (absl::StatusOr<std::string> text = ReadWholeFile(disk_, path, UINT64_MAX);
                 text.ok()) {
        copy.files[path] = *std::move(text);
      }
    }
  }
  return copy;
}

void SimBroker::PutBack(const DiskCopy& copy) {
  CATAMARAN_CHECK(state_ == State::kDown, "it's put back while the machine is down");
  Say("gets an older copy of its disks back");
  has_old_copy_ = true;
  replica_ = copy.replica;
  metadata_disk_ = *copy.metadata;
  metadata_disk_.Restart();
  disk_.SetFaults({});
  disk_.SetCapacity(kSimDiskCapacityBytesDefault);
  const DiskCopy before = CopyDisks();
  for (auto file = before.files.rbegin(); file != before.files.rend(); ++file) {
    const std::string& path = file->first;
    const bool directory = path.ends_with('/');
    const absl::Status removed =
        directory ? disk_.RemoveDirectory(path.substr(0, path.size() - 1)) : disk_.Remove(path);
    CATAMARAN_CHECK(removed.ok(), "the disk works");
  }
  for (const auto& [path, text] : copy.files) {
    if (path.ends_with('/')) {
      CATAMARAN_CHECK(disk_.MakeDirectory(path.substr(0, path.size() - 1)).ok(), "it works");
      continue;
    }
    const auto file = disk_.Open(path, OpenMode::kCreateNew);
    CATAMARAN_CHECK(file.ok() && (*file)->WriteAt(0, text).ok(), "the disk works");
  }
  CATAMARAN_CHECK(disk_.SyncAll().ok(), "the disk works");
}

uint64_t SimBroker::StartSeenOf(const raft::ReplicaId& replica) {
  const auto found = metadata_disk_.Inspect({ClusterId(), replica_});
  if (!found.ok()) return 0;
  const auto seen = found->opened.peer_start_counters.find(replica);
  return seen == found->opened.peer_start_counters.end() ? 0 : seen->second;
}

void SimBroker::LosePowerWhileDown() {
  CATAMARAN_CHECK(state_ == State::kDown, "a running broker dies of it");
  ++power_cuts_;
  disk_.Crash();
  disk_.Restart(SimCrash::kPowerLoss);
}

void SimBroker::EndLife() {
  ready_ = nullptr;
  past_image_ = newest_image();
  state_ = State::kDown;
  node_.Kill();
  // Nothing runs any more. See ~Broker.
  if (life_ != nullptr) {
    if (life_->kafka != nullptr) life_->kafka->Stop();
    life_->front.reset();
    life_->remote_calls.reset();
    life_->broker.reset();
    life_->sync.reset();
    life_->disk.reset();
    life_->directory.reset();
    life_.reset();
  }
}

void SimBroker::StopCleanly(std::function<void()> stopped) {
  CATAMARAN_CHECK(state_ == State::kUp, "only a running broker stops");
  state_ = State::kStopping;
  life_->stopped = std::move(stopped);
  life_->broker->Stop(node_.clock().Now() + kStopTimeout, [this] {
    life_->journal->Clear().IgnoreError();
    OnStopped();
  });
}

// From a task of the broker: the process ends in an event of its own.
void SimBroker::OnStopped() {
  world_->Schedule(world_->Now(), "broker/exit", [this, life = life_.get()] {
    if (life_.get() != life) return;
    std::function<void()> stopped = std::move(life_->stopped);
    EndLife();
    disk_.Restart(SimCrash::kProcessOnly);
    metadata_disk_.Restart();
    stopped();
  });
}

}  // namespace catamaran::sim
