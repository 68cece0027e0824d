// A Broker in this process with real threads, files and sockets, put together as in
// broker/process/process.cc. It has only the Kafka front, and keeps the quorum's log in memory:
// the thread sanitizer can't follow gRPC and RocksDB, which are built without it.
#pragma once

#include <filesystem>

#include "base/latched_file_system.h"
#include "base/net/event_loop.h"
#include "base/thread_executor.h"
#include "broker/mirror/real_sources.h"
#include "broker/peer/peer_transport.h"
#include "broker/process/kafka_front.h"
#include "broker/runtime/latch.h"
#include "broker/tier/store/real_store.h"
#include "tests/broker/process/loopback.h"
#include "tests/raft/store/sim_store.h"

namespace catamaran::broker {

// What a broker keeps from one run to the next.
struct BrokerMachine {
  BrokerId id = kNoBroker;
  std::string directory;
  std::string bucket_folder;   // empty: none
  std::string sources_folder;  // empty: none
  raft::SimStoreDisk store{1};
  ReservedPort peer, replication, kafka;
  Counters counters;
};

// One run, which the constructor starts. Call AwaitStart(), then Stop(). The destructor waits for
// the end of the stop.
class ThreadedBroker final : private Front {
 public:
  // `machine` must outlive this.
  ThreadedBroker(BrokerMachine* machine, std::vector<raft::FounderSeed> founders,
                 const AdmissionOptions& limits)
      : machine_(*machine),
        admission_(std::make_shared<Admission>(limits, &machine->counters, &SystemClock())) {
    config_.listen_kafka = machine_.kafka.address();
    std::filesystem::create_directories(machine_.directory);
    disk_ = OpenPosixFileSystem(machine_.directory).value();
    fs_ = LatchSyncFailures(disk_.get());
    directory_ = storage::DataDirectory::Open(*fs_, {.node = machine_.id}, random_).value();
    disk_watch_ = std::make_unique<DiskWatch>(
        DiskWatchOptions{.clock = &SystemClock(), .pool = pool_.get(), .fs = disk_.get()});
    sync_ = storage::MakeSyncService(storage::SyncStrategy::kFdatasync, *fs_, *disk_watch_->pool());
    if (!machine_.bucket_folder.empty())
      bucket_ = RealStore::Open({.url = "file://" + machine_.bucket_folder}, "test", random_.Fork())
                    .value();
    if (!machine_.sources_folder.empty())
      sources_ = std::make_unique<RealSources>(machine_.sources_folder);
    broker_ = std::make_unique<Broker>(Seams(), Options(std::move(founders)), random_.Fork());
    broker_->Start([this](absl::Status status) { ready_.Set(std::move(status)); });
  }
  // In the order that ~Broker requires.
  ~ThreadedBroker() override {
    CATAMARAN_CHECK(stopped_.WaitUntil(SystemClock().Now() + kStepMax).ok(), "the broker stops");
    replication_transport_.reset();
    pool_.reset();
    metadata_.reset();
    for (auto& shard : shards_) shard.reset();
    groups_.reset();
    steps_.reset();
    broker_.reset();
  }

  void AwaitStart() {
    const absl::Status started = ready_.WaitUntil(SystemClock().Now() + kStepMax);
    CATAMARAN_CHECK(started.ok(), started.ToString());
  }
  // `patience`: for handing partitions over, and for recording the stop.
  void Stop(Duration patience) {
    broker_->Stop(SystemClock().Now() + patience, [this] {
      if (bucket_ != nullptr) bucket_->Close();
      if (sources_ != nullptr) sources_->Close();
      stopped_.Set();
    });
  }
  Broker& broker() { return *broker_; }

 private:
  static constexpr Duration kStepMax = std::chrono::minutes(1);

  static std::unique_ptr<Executor> Loop(const char* name) {
    return std::make_unique<EventLoop>(name, SystemClock());
  }

  BrokerSeams Seams() {
    return {.clock = &SystemClock(),
            .fs = fs_.get(),
            .directory = directory_.get(),
            .pool = pool_.get(),
            .disk = disk_watch_.get(),
            .sync = sync_.get(),
            .steps = steps_.get(),
            .metadata = metadata_.get(),
            .shards = {shards_[0].get(), shards_[1].get()},
            .groups = groups_.get(),
            .quorum_transport = quorum_transport_.get(),
            .replication_transport = replication_transport_.get(),
            .bucket = bucket_ != nullptr ? bucket_->store() : nullptr,
            .sources = sources_ != nullptr ? sources_->sources() : nullptr,
            .front = this,
            .counters = &machine_.counters,
            .state = &state_,
            .log = Log};
  }

  BrokerOptions Options(std::vector<raft::FounderSeed> founders) {
    BrokerOptions options;
    options.node.replicas.free_bytes_min = 0;
    // So small that a few records make several objects, and push each other out of the cache.
    options.node.tier = {
        .object_bytes = 128 << 10, .cache_bytes = 512 << 10, .chunk_bytes = 32 << 10};
    raft::RaftNodeOptions& quorum = options.metadata.quorum;
    const storage::DirectoryIdentity identity = directory_->identity();
    quorum.listen_endpoint = machine_.peer.address();
    quorum.founders = std::move(founders);
    quorum.expected_cluster = identity.cluster;
    quorum.open_store = [this, identity] {
      return machine_.store.Open({identity.cluster, {identity.node, identity.directory}},
                                 /*create_if_missing=*/identity.cluster.uuid.is_nil());
    };
    options.replication_endpoint = machine_.replication.address();
    options.describe = [this](const std::string& replication,
                              metadata::RegisterBrokerCommand* command) {
      command->address = kafka_.advertised();
      command->endpoints[kReplicationEndpoint] = replication;
      command->endpoints[ShardsEndpoint(std::size(shards_))] = replication;
      kafka_.Describe(command);
    };
    return options;
  }

  // Front
  absl::Status Listen() override { return kafka_.Listen(&config_, broker_.get(), admission_); }
  void Open() override { admission_->Open(); }
  void Leave() override { admission_->Leave(); }
  void AnnounceStop() override {}
  void Shutdown(MonotonicTime, Task done) override {
    if (bucket_ != nullptr) bucket_->Stop();
    if (sources_ != nullptr) sources_->Stop();
    kafka_.Stop();
    done();
  }

  BrokerMachine& machine_;
  const std::shared_ptr<Admission> admission_;
  BrokerConfig config_{.kafka_request_bytes = 16 << 20};
  Random random_{RandomSeedFromSystem()};
  ServingState state_;
  Latch ready_;
  Latch stopped_;
  std::unique_ptr<FileSystem> disk_;
  std::unique_ptr<FileSystem> fs_;
  std::unique_ptr<storage::DataDirectory> directory_;
  std::unique_ptr<IoPool> pool_ = MakeIoThreadPool({});
  std::unique_ptr<DiskWatch> disk_watch_;
  std::unique_ptr<storage::SyncService> sync_;
  std::unique_ptr<Executor> steps_ = MakeThreadExecutor("steps", SystemClock());
  std::unique_ptr<Executor> metadata_ = Loop("metadata");
  std::unique_ptr<Executor> groups_ = Loop("groups");
  std::unique_ptr<Executor> shards_[2] = {Loop("shard-0"), Loop("shard-1")};
  std::unique_ptr<Transport> quorum_transport_ = MakePeerTransport();
  std::unique_ptr<Transport> replication_transport_ = MakePeerTransport();
  std::unique_ptr<RealStore> bucket_;
  std::unique_ptr<RealSources> sources_;
  std::unique_ptr<Broker> broker_;
  KafkaFront kafka_;
};

}  // namespace catamaran::broker
