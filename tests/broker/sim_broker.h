// A whole data plane in virtual time: node, metadata and storage over the simulated disk and clock.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "broker/node/node.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/admin/quorum.h"
#include "metadata/service/metadata_service.h"
#include "storage/sync_service.h"
#include "tests/broker/test_authorizer.h"
#include "tests/metadata/sim_member.h"
#include "tests/sim/sim_executor.h"
#include "tests/sim/sim_file_system.h"

namespace catamaran::broker {

class SimBroker {
 public:
  explicit SimBroker(uint64_t seed, sim::SimNodeOptions options = {})
      : world(seed),
        network(world),
        node_host(world, "b0", options),
        disk(seed),
        member(0, "b0", seed) {}
  ~SimBroker() {
    if (life_ != nullptr) Kill();
  }

  // One life of the process. Returns the result of BrokerNode::Start.
  absl::Status Start() {
    life_ = std::make_unique<Life>();
    Life& life = *life_;
    life.pool = node_host.MakeIoPool();
    life.metadata_executor = node_host.MakeExecutor("metadata");
    for (int i = 0; i < 2; ++i) {
      life.shards.push_back(node_host.MakeExecutor("shard" + std::to_string(i)));
    }
    life.transport = network.MakeTransport(member.host);
    metadata::MetadataServiceOptions of_metadata = member.Options(
        node_host, life.transport.get(), life.metadata_executor.get(), life.pool.get());
    of_metadata.limits = controller_limits;
    of_metadata.on_image = on_image;
    of_metadata.disk = [this] { return disk_report; };
    life.metadata =
        std::make_unique<metadata::MetadataService>(world.random().Fork(), std::move(of_metadata));
    std::optional<absl::Status> caught_up;
    life.metadata->Start([&](absl::Status status) { caught_up = std::move(status); });
    if (!world.RunUntil([&] { return caught_up.has_value(); }, std::chrono::minutes(1))) {
      return absl::DeadlineExceededError("the metadata isn't there");
    }
    if (!caught_up->ok()) return *caught_up;
    life.sync = storage::MakeSyncService(storage::SyncStrategy::kAdaptive, disk, *life.pool);
    NodeSeams seams{.clock = &node_host.clock(),
                    .fs = &disk,
                    .pool = life.pool.get(),
                    .sync = life.sync.get(),
                    .metadata = life.metadata.get(),
                    .counters = &life.counters,
                    .warn = [this](const std::string& text) { warnings.push_back(text); },
                    .on_deleted =
                        [this](const std::string& partition, const storage::DeletedSegment& segment,
                               bool leads) {
                          deleted.push_back({partition, segment, leads});
                        },
                    .on_start_moved = [this](const StartMove& move) { moves.push_back(move); }};
    std::vector<Executor*> shards;
    for (const auto& shard : life.shards) shards.push_back(shard.get());
    NodeOptions options;
    options.self = kSelf;
    options.limits = limits;
    options.seed = 7;
    options.groups = groups;
    options.replicas.scrub = scrub;
    options.replicas.read_bytes_max = read_bytes_max.value_or(options.replicas.read_bytes_max);
    options.authorizer = authorizer_in_use;
    options.security.audit = audit;
    options.is_cut_off = [this] { return cut_off; };
    life.quorum = std::make_unique<Quorum>(
        authorizer_in_use, life.metadata_executor.get(), &node_host.clock(), life.metadata->node(),
        [](BrokerId) { return "sim:1"; }, nullptr, audit);
    options.quorum = life.quorum.get();
    life.node = std::make_unique<BrokerNode>(seams, shards, options);
    Register();
    std::optional<absl::Status> ready;
    life.node->Start([&](absl::Status status) { ready = std::move(status); });
    if (!world.RunUntil([&] { return ready.has_value(); }, std::chrono::minutes(10))) {
      return absl::DeadlineExceededError("the node didn't become ready");
    }
    return *ready;
  }

  // kill -9, or with power: the unsynced is lost.
  void Kill(sim::SimCrash kind = sim::SimCrash::kProcessOnly) {
    node_host.Kill();
    life_ = nullptr;
    disk.Restart(kind);
    member.disk.Restart();
    node_host.Restart();
  }
  bool Stop() {
    bool stopped = false;
    node().Stop([&](bool clean) {
      stopped = true;
      stopped_clean = clean;
    });
    return world.RunUntil([&] { return stopped; }, std::chrono::minutes(1));
  }

  // Calls a handler and runs the world until it has answered.
  template <class Response, class Call>
  absl::StatusOr<Response> Await(Call call, Duration limit = std::chrono::minutes(2)) {
    auto answer = std::make_shared<std::optional<absl::StatusOr<Response>>>();
    call(Reply<Response>(
        [answer](absl::StatusOr<Response> response) { *answer = std::move(response); }));
    if (!world.RunUntil([&] { return answer->has_value(); }, limit)) {
      return absl::DeadlineExceededError("no answer");
    }
    return *std::move(*answer);
  }

  absl::StatusOr<metadata::Answer> Submit(metadata::Command command) {
    return Await<metadata::Answer>(
        [&](auto reply) { metadata().Submit(std::move(command), {}, std::move(reply)); });
  }
  absl::Status CreateTopic(const std::string& name, int partitions = 1,
                           std::map<std::string, std::string> configs = {}) {
    v1::CreateTopicRequest request;
    request.set_name(name);
    request.set_partition_count(partitions);
    for (const auto& [key, value] : configs) (*request.mutable_configs())[key] = value;
    return Await<v1::CreateTopicResponse>(
               [&](auto reply) { topics().CreateTopic({}, request, std::move(reply)); })
        .status();
  }
  absl::Status DeleteTopic(const std::string& name, bool purge = false) {
    v1::DeleteTopicRequest request;
    request.set_name(name);
    request.set_purge(purge);
    return Await<v1::DeleteTopicResponse>(
               [&](auto reply) { topics().DeleteTopic({}, request, std::move(reply)); })
        .status();
  }
  absl::StatusOr<v1::ProduceResponse> Produce(v1::ProduceRequest request) {
    return Await<v1::ProduceResponse>([&](auto reply) {
      node().produce_api().Produce({}, std::move(request), std::move(reply));
    });
  }
  // One record with this value to partition 0.
  absl::StatusOr<v1::ProduceResponse> Produce(const std::string& topic, const std::string& value) {
    v1::ProduceRequest request;
    request.set_topic(topic);
    request.set_partition(0);
    request.add_records()->set_value(value);
    return Produce(std::move(request));
  }
  absl::StatusOr<v1::FetchResponse> Fetch(const std::string& topic, int64_t offset,
                                          int32_t max_wait_ms = 0, int32_t partition = 0) {
    v1::FetchRequest request;
    request.set_topic(topic);
    request.set_partition(partition);
    request.set_offset(offset);
    request.set_max_wait_ms(max_wait_ms);
    return Await<v1::FetchResponse>(
        [&](auto reply) { node().fetch_api().Fetch({}, std::move(request), std::move(reply)); });
  }
  // An operator says that this broker's clock is right: things grow old from then on.
  absl::StatusOr<v1::ConfirmClockResponse> ConfirmClock(BrokerId broker = kSelf,
                                                        bool validate_only = false) {
    v1::ConfirmClockRequest request;
    request.set_broker_id(broker.value());
    request.set_validate_only(validate_only);
    return Await<v1::ConfirmClockResponse>([&](auto reply) {
      node().handlers().brokers->ConfirmClock({}, std::move(request), std::move(reply));
    });
  }
  std::string TopicIdOf(const std::string& topic) {
    return life_->metadata->image()->FindTopic(topic)->id.uuid.ToBytes();
  }
  // Runs `check` for each replica and the invariants, on this thread: nothing else runs now.
  void CheckInvariants() {
    for (const auto& shard : node().replicas().shards()) shard->CheckInvariants();
  }

  BrokerNode& node() { return *life_->node; }
  metadata::MetadataService& metadata() { return *life_->metadata; }
  Executor* metadata_executor() { return life_->metadata_executor.get(); }
  TopicApi& topics() { return *node().handlers().topics; }
  Counters& counters() { return life_->counters; }

  static constexpr BrokerId kSelf{0};
  sim::World world;
  sim::SimNetwork network;
  sim::SimNode node_host;
  sim::SimFileSystem disk;
  metadata::SimMember member;  // its disk: the metadata's
  TestAuthorizer authorizer;
  bool cut_off = false;              // what ServiceContext::is_cut_off says
  metadata::DiskReport disk_report;  // what its heartbeats say
  // These apply from the next Start() on.
  const Authorizer* authorizer_in_use = &authorizer;
  Audit* audit = nullptr;
  std::function<void(const metadata::ImageRef&)> on_image;
  ApiLimits limits;
  ScrubPace scrub;
  GroupOptions groups;
  std::optional<int64_t> read_bytes_max;
  metadata::ControllerLimits controller_limits;
  std::map<std::string, std::string> endpoints;  // of its registration
  std::vector<std::string> warnings;
  struct Deleted {
    std::string partition;
    storage::DeletedSegment segment;
    bool leads = false;
  };
  std::vector<Deleted> deleted;
  std::vector<StartMove> moves;
  bool stopped_clean = false;  // what the last Stop() said

 private:
  struct Life {
    // In the order made: the pool and the executors go last.
    std::unique_ptr<IoPool> pool;
    std::unique_ptr<Executor> metadata_executor;
    std::vector<std::unique_ptr<Executor>> shards;
    Counters counters;
    std::unique_ptr<Transport> transport;
    std::unique_ptr<metadata::MetadataService> metadata;
    std::unique_ptr<storage::SyncService> sync;
    std::unique_ptr<Quorum> quorum;
    std::unique_ptr<BrokerNode> node;
  };

  void Register() {
    const absl::StatusOr<metadata::Answer> answer = Submit(
        metadata::RegisterBrokerCommand{.broker = kSelf,
                                        .directory = DirectoryId{Uuid::FromRandom(3, 4)},
                                        .incarnation = IncarnationId{Uuid::FromRandom(4, ++lives_)},
                                        .address = "sim:1",
                                        .endpoints = endpoints,
                                        .cluster = ClusterId{Uuid::FromRandom(5, 6)}});
    CATAMARAN_CHECK(answer.ok(), answer.status().ToString());
    life_->metadata->BeginSession(kSelf, std::get<metadata::BrokerAnswer>(*answer).epoch);
    const auto serves = [&] { return !life_->metadata->image()->brokers().at(kSelf).fenced; };
    CATAMARAN_CHECK(world.RunUntil(serves, std::chrono::minutes(1)), "the broker is unfenced");
  }

  std::unique_ptr<Life> life_;
  uint64_t lives_ = 0;
};

}  // namespace catamaran::broker
