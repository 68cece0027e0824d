// The members of a metadata quorum in the simulated world.
#pragma once

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"
#include "tests/metadata/sim_member.h"

namespace catamaran::metadata {

inline constexpr Duration kQuorumPatience = std::chrono::seconds(120);

// A machine of the quorum, with its process or without.
struct Node {
  Node(sim::World& world, int number, uint64_t seed)
      : member(number, "h" + std::to_string(number), seed), process(world, member.host) {
    process.Kill();
  }

  SimMember member;
  sim::SimNode process;
  std::unique_ptr<Transport> transport;
  std::unique_ptr<Executor> executor, reader;
  std::unique_ptr<IoPool> pool;
  std::unique_ptr<MetadataService> service;  // null while it's down
  bool caught_up = false;
  bool serving = true;  // otherwise it sends no heartbeats
  DiskReport disk{DiskPace::kQuick};
  TopicsAndBrokers view;  // of a subscriber that keeps its own
  MetadataRevision view_at{0};
};

class Quorum : public ::testing::Test {
 protected:
  void Make(int count, uint64_t seed = 1, int learners = 0) {
    world_ = std::make_unique<sim::World>(seed);
    network_ = std::make_unique<sim::SimNetwork>(*world_);
    std::vector<raft::FounderSeed> founders;
    for (int i = 1; i <= count; ++i) {
      founders.push_back({BrokerId(i), {"h" + std::to_string(i) + ":raft"}});
    }
    for (int i = 1; i <= count + learners; ++i) {
      nodes_.push_back(std::make_unique<Node>(*world_, i, seed * 100 + static_cast<uint64_t>(i)));
      SimMember& member = nodes_.back()->member;
      member.founders = founders;
      if (i > count) {
        member.founders.clear();
        member.seeds = {"h1:raft", "h2:raft"};
      }
      member.core.snapshot_after_entries = 50;
      member.core.entries_kept = 5;
    }
  }
  void TearDown() override {
    for (auto& node : nodes_) {
      if (node->service != nullptr) Kill(*node);
    }
  }

  void Start(Node& node) {
    node.process.Restart();
    node.member.disk.Restart();
    node.transport = network_->MakeTransport(node.member.host);
    node.executor = node.process.MakeExecutor("metadata");
    node.reader = node.process.MakeExecutor("reader");
    node.pool = node.process.MakeIoPool();
    MetadataServiceOptions options = node.member.Options(node.process, node.transport.get(),
                                                         node.executor.get(), node.pool.get());
    options.quorum.automatic_quorum = false;
    options.limits.partitions_max = 100'000;
    options.state_hash_records = state_hash_records_;
    options.serving = [&node] { return node.serving; };
    options.disk = [&node] { return node.disk; };
    if (adjust_) adjust_(options);
    node.service = std::make_unique<MetadataService>(world_->random().Fork(), std::move(options));
    node.caught_up = false;
    node.service->Start([&node](const absl::Status& status) { node.caught_up = status.ok(); });
    node.view = {};
    node.view_at = MetadataRevision(0);
    node.service->Subscribe(
        node.reader.get(),
        [&node](const ImageRef& image, const std::shared_ptr<const MetadataDelta>& delta) {
          EXPECT_EQ(delta->from, node.view_at);
          node.view_at = delta->to;
          ApplyDelta(*delta, node.view);
          EXPECT_TRUE(node.view == ViewOf(*image));
        });
  }
  void Kill(Node& node) {
    node.process.Kill();
    node.service.reset();
    node.pool.reset();
    node.reader.reset();
    node.executor.reset();
    node.transport.reset();
  }
  void StartAll() {
    for (auto& node : nodes_) Start(*node);
    ASSERT_TRUE(Await([this] {
      return std::all_of(nodes_.begin(), nodes_.end(), [](auto& n) { return n->caught_up; });
    }));
  }
  bool Await(const std::function<bool()>& done, Duration limit = kQuorumPatience) {
    return world_->RunUntil(done, limit);
  }
  Node* Leader() {
    Node* best = nullptr;
    for (auto& node : nodes_) {
      if (node->service == nullptr || !node->service->leadership().leads) continue;
      if (best == nullptr || node->service->leadership().term > best->service->leadership().term) {
        best = node.get();
      }
    }
    return best;
  }
  Node& Follower() {
    for (auto& node : nodes_) {
      if (node->service != nullptr && node.get() != Leader()) return *node;
    }
    ADD_FAILURE() << "no follower is up";
    return *nodes_.front();
  }

  void Submit(Node& node, Command command, std::function<void(absl::StatusOr<Answer>)> done,
              CommandOptions options = {}) {
    node.service->Submit(std::move(command), std::move(options), std::move(done));
  }
  absl::StatusOr<Answer> Run(Node& node, Command command, CommandOptions options = {}) {
    auto result = std::make_shared<std::optional<absl::StatusOr<Answer>>>();
    Submit(
        node, std::move(command), [result](absl::StatusOr<Answer> a) { *result = std::move(a); },
        std::move(options));
    EXPECT_TRUE(Await([&] { return result->has_value(); }));
    return *result ? **result : absl::UnknownError("no answer");
  }
  // Of a new run of its broker.
  RegisterBrokerCommand RegistrationOf(const Node& node) {
    RegisterBrokerCommand command;
    command.broker = node.member.id.node;
    command.directory = node.member.id.directory;
    command.incarnation = IncarnationId{world_->random().NextUuid()};
    command.address = node.member.host + ":7400";
    command.cluster = TestCluster();
    return command;
  }
  absl::StatusOr<Answer> Register(Node& node) {
    const RegisterBrokerCommand command = RegistrationOf(node);
    absl::StatusOr<Answer> answer = Run(node, command);
    if (!answer.ok()) return answer;
    node.service->BeginSession(command.broker, std::get<BrokerAnswer>(*answer).epoch);
    EXPECT_TRUE(Await([&] { return !IsFenced(node); }));
    return answer;
  }
  static RegisterBrokerCommand OnAnotherDirectory(const Node& node) {
    RegisterBrokerCommand command;
    command.broker = node.member.id.node;
    command.directory = DirectoryId{Uuid::FromRandom(77, 77)};
    command.incarnation = IncarnationId{Uuid::FromRandom(78, 78)};
    command.address = "elsewhere:7400";
    command.cluster = TestCluster();
    return command;
  }
  // As the node itself sees it.
  static bool IsFenced(Node& node) {
    return node.service->image()->brokers().at(node.member.id.node).fenced;
  }
  // All that are up have the same image.
  bool Agree() {
    std::set<uint64_t> hashes;
    std::set<int64_t> revisions;
    for (auto& node : nodes_) {
      if (node->service == nullptr) continue;
      hashes.insert(node->service->image()->StateHash());
      revisions.insert(node->service->image()->revision().value());
    }
    return hashes.size() == 1 && revisions.size() == 1;
  }

  std::unique_ptr<sim::World> world_;
  std::unique_ptr<sim::SimNetwork> network_;
  std::vector<std::unique_ptr<Node>> nodes_;
  int64_t state_hash_records_ = 10'000;
  std::function<void(MetadataServiceOptions&)> adjust_;  // for the next starts; can be empty
};

}  // namespace catamaran::metadata
