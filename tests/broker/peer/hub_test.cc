// The links of a follower and a leader with any numbers of shards, on the simulated network.
#include "broker/peer/hub.h"

#include <gmock/gmock.h>

#include <deque>
#include <set>

#include "broker/peer/pieces.h"
#include "broker/peer/route.h"
#include "tests/broker/image_fixture.h"
#include "tests/sim/sim_network.h"

namespace catamaran::broker {
namespace {

using std::chrono::seconds;
using ::testing::Contains;
using ::testing::HasSubstr;

constexpr BrokerId kLeader{1};
constexpr BrokerId kFollower{2};
constexpr int32_t kPartitions = 12;

uint32_t KeyOf(int32_t partition) { return ShardKey("t", PartitionIndex(partition)); }

// As a follower, it asks for each partition when replicas would. As a leader, it answers.
struct Replicas : PeerSink {
  void Ask(ShardSlot lane) {
    executor->Post([this, lane] {
      for (int32_t i = 0; i < kPartitions; ++i) {
        if (!slot.Owns(KeyOf(i)) || !lane.Owns(KeyOf(i))) continue;
        sessions.erase(i);
        hub->Send(slot.index, KeyOf(i),
                  {{kLeader, true, {{topic, PartitionIndex(i)}, SessionEnd{}}}});
      }
    });
  }
  void OnPeerSending(const PeerOrigin& peer) override { senders.insert(peer.broker); }
  void OnPeerReady(PeerOrigin leader) override { Ask(leader.lane); }
  void OnPeerLost(PeerOrigin peer) override {
    ++losses;
    peer.is_follower ? sessions.clear() : Ask(peer.lane);
  }
  void OnPeerMessages(PeerOrigin from, std::vector<PeerMessage> messages) override {
    EXPECT_TRUE(executor->IsCurrent());
    for (const PeerMessage& message : messages) {
      ++arrived[message.partition.topic];
      order.emplace_back(message.partition.partition.value(), HasLargeBatch(message));
      const int32_t partition = message.partition.partition.value();
      EXPECT_TRUE(slot.Owns(KeyOf(partition)));
      sessions.insert(partition);
      if (from.is_follower)
        hub->Send(slot.index, KeyOf(partition), {{from.broker, false, message}});
    }
  }

  std::unique_ptr<Executor> executor;
  ShardSlot slot;
  TopicId topic;
  ReplicationHub* hub = nullptr;
  std::set<int32_t> sessions;
  std::map<TopicId, int> arrived;
  std::vector<std::pair<int32_t, bool>> order;  // each message's partition, and whether it's large
  std::set<BrokerId> senders;                   // of large messages
  int losses = 0;
};

class HubTest : public ImageTest {
 protected:
  struct Process {
    size_t sessions() const {
      size_t count = 0;
      for (const Replicas& shard : shards) count += shard.sessions.size();
      return count;
    }
    void Follow() {
      for (Replicas& shard : shards) shard.Ask(ShardSlot());
    }
    std::unique_ptr<Transport> transport;
    std::deque<Replicas> shards;
    std::unique_ptr<ReplicationHub> hub;
  };

  HubTest() {
    metadata::Record record;
    record.mutable_feature_level()->set_metadata_level(kFeatureLevel);
    Replay({record});
    Brokers(2);
    Topic("t", kPartitions, {1, 2});
  }

  Process& Start(BrokerId id, uint32_t shards, DirectoryId directory = TestDirectory()) {
    const std::string host = Cat("n", id.value());
    std::map<std::string, std::string> endpoints = {{kReplicationEndpoint, host + ":r"}};
    endpoints[ShardsEndpoint(shards)] = host + ":r";
    Fence(id.value());
    Restart(id.value(), TestDirectory(), kFeatureLevel, endpoints);
    Process& process = processes_.emplace_back();
    process.transport = network_.MakeTransport(host);
    ReplicationHubOptions options;
    options.clock = &node_.clock();
    options.transport = process.transport.get();
    options.image = [this] { return image_; };
    options.warn = [this](const std::string& text) { warnings_.push_back(text); };
    std::vector<PeerSink*> sinks;
    for (uint32_t i = 0; i < shards; ++i) {
      Replicas& shard = process.shards.emplace_back();
      shard.executor = node_.MakeExecutor("shard");
      shard.slot = {i, shards};
      shard.topic = image_->FindTopic("t")->id;
      options.shards.push_back(shard.executor.get());
      sinks.push_back(&shard);
    }
    process.hub = std::make_unique<ReplicationHub>(options);
    for (Replicas& shard : process.shards) shard.hub = process.hub.get();
    process.hub->Listen(host + ":r", sinks, [](const auto& at) { EXPECT_TRUE(at.ok()); });
    process.hub->Register({TestCluster(), id, directory, EpochOf(id.value())}, [] {});
    Settle();
    return process;
  }
  void Stop(Process& process) {
    process.hub->Stop([] {});
    Settle();
  }
  void Settle() { world_.RunFor(seconds(10)); }

  sim::World world_{7};
  sim::SimNetwork network_{world_};
  sim::SimNode node_{world_, "all"};
  std::vector<std::string> warnings_;
  std::deque<Process> processes_;
};

TEST_F(HubTest, EachPartitionFindsItsShardWhateverTheLeaderRestartsWith) {
  for (uint32_t follower_shards : {1, 2, 3}) {
    Process& follower = Start(kFollower, follower_shards);
    follower.Follow();
    for (uint32_t leader_shards : {2, 1, 3, 4}) {
      Process& leader = Start(kLeader, leader_shards);
      EXPECT_EQ(leader.sessions(), kPartitions);
      EXPECT_EQ(follower.sessions(), kPartitions);
      Stop(leader);
      EXPECT_EQ(follower.sessions(), 0u);
    }
    Stop(follower);
  }
}

// All brokers of version 0.1.0 were stopped, and the follower is the first to start with this one.
TEST_F(HubTest, AFollowerWaitsForALeaderWhoseStoredRegistrationNamesNoShards) {
  for (uint32_t leader_shards : {1, 3}) {
    Fence(kLeader.value());
    Restart(kLeader.value(), TestDirectory(), kFeatureLevel, {{kReplicationEndpoint, "n1:r"}});
    Process& follower = Start(kFollower, 2);
    follower.Follow();
    Settle();
    Process& leader = Start(kLeader, leader_shards);
    EXPECT_EQ(leader.sessions(), kPartitions);
    EXPECT_EQ(follower.sessions(), kPartitions);
    Stop(leader);
    Stop(follower);
  }
}

TEST_F(HubTest, ACutInOneDirectionEndsTheSessionsOfBothSides) {
  Process& leader = Start(kLeader, 2);
  Process& follower = Start(kFollower, 3);
  follower.Follow();
  Settle();
  for (const auto& [from, to] : {std::pair("n1", "n2"), std::pair("n2", "n1")}) {
    network_.Cut(from, to);
    Settle();
    EXPECT_EQ(leader.sessions() + follower.sessions(), 0u);
    network_.HealAll();
    Settle();
    EXPECT_EQ(leader.sessions() + follower.sessions(), 2u * kPartitions);
  }
}

TEST_F(HubTest, AFollowerWithAnotherDirectoryIsRefused) {
  Process& leader = Start(kLeader, 2);
  Start(kFollower, 2, DirectoryId{Uuid::FromRandom(5, 6)}).Follow();
  Settle();
  EXPECT_EQ(leader.sessions(), 0u);
  EXPECT_THAT(warnings_, Contains(HasSubstr("registered with another data directory")));
}

TEST_F(HubTest, AnEarlierProcessOfAFollowerIsRefused) {
  Process& leader = Start(kLeader, 2);
  Process& follower = Start(kFollower, 2);
  Restart(kFollower.value());
  follower.Follow();
  Settle();
  EXPECT_EQ(leader.sessions(), 0u);
  EXPECT_THAT(warnings_, Contains(HasSubstr("Broker 2 was restarted since")));
}

class HubExpressTest : public HubTest {
 protected:
  static constexpr char kInternal[] = "__consumer_offsets";

  HubExpressTest() {
    Topic(kInternal, 1, {1, 2});
    network_.EndSpikes();
    follower_.Ask(ShardSlot());
    Settle();
    world_.RunFor(std::chrono::milliseconds(100));  // between two heartbeats
  }
  // Whether a message of the follower is answered at once.
  bool Passes(const std::string& name) {
    const TopicId topic = image_->FindTopic(name)->id;
    const int before = follower_.arrived[topic];
    follower_.executor->Post([&] {
      follower_.hub->Send(0, 0, {{kLeader, true, {{topic, PartitionIndex(0)}, SessionEnd{}}}});
    });
    world_.RunFor(std::chrono::milliseconds(100));
    return follower_.arrived[topic] > before;
  }

  Replicas& leader_ = Start(kLeader, 1).shards[0];
  Replicas& follower_ = Start(kFollower, 1).shards[0];
};

TEST_F(HubExpressTest, InternalTopicsPassTheOthers) {
  for (const bool answers : {false, true}) {
    network_.HoldNext(seconds(1), answers);
    EXPECT_FALSE(Passes("t"));
    EXPECT_TRUE(Passes(kInternal));
    Settle();
  }
  EXPECT_EQ(leader_.losses + follower_.losses, 0);
}

TEST_F(HubExpressTest, TheSilenceOfEitherConnectionEndsTheLinkOnce) {
  for (const char* topic : {"t", kInternal}) {
    for (const bool answers : {false, true}) {
      network_.HoldNext(seconds(60), answers);
      EXPECT_FALSE(Passes(topic));
      Settle();
      EXPECT_EQ(std::exchange(leader_.losses, 0), 1);
      EXPECT_EQ(std::exchange(follower_.losses, 0), 1);
    }
  }
  EXPECT_TRUE(Passes("t") && Passes(kInternal));
}

TEST_F(HubExpressTest, AttemptsThatOverlapLeaveAWholeLink) {
  for (int round = 0; round < 200; ++round) {
    network_.SetLink("n2", "n1",
                     {.spike_probability = 0.2, .spike = seconds(5), .reset_probability = 0.2});
    Settle();
    network_.SetLink("n2", "n1", {.spike_probability = 0});
    Settle();
    ASSERT_TRUE(Passes("t") && Passes(kInternal)) << round;
  }
  EXPECT_GT(follower_.losses, 100);
}

class HubPiecesTest : public HubExpressTest {};

TEST_F(HubPiecesTest, OnlyOtherPartitionsPassALargeBatch) {
  const Buffer batch = Buffer::FromString(std::string(kUsualBatchBytesMax + 1, 'x'));
  const TopicId topic = follower_.topic;
  follower_.order.clear();
  leader_.executor->Post([&] {
    leader_.hub->Send(
        0, 0,
        {{kFollower, false, {{topic, PartitionIndex(0)}, CopiedBatches{.runs = {batch}}}},
         {kFollower, false, {{topic, PartitionIndex(0)}, SessionEnd{}}},
         {kFollower, false, {{topic, PartitionIndex(1)}, SessionEnd{}}}});
  });
  Settle();
  using Order = decltype(follower_.order);
  const Order passed = {{1, false}, {0, true}, {0, false}};
  EXPECT_EQ(follower_.order, passed);
  EXPECT_TRUE(follower_.senders.contains(kLeader)) << "a repair would give up waiting";
  EXPECT_TRUE(leader_.senders.empty()) << "a repair would wait while small messages arrive";
  EXPECT_EQ(leader_.losses + follower_.losses, 0);
}

}  // namespace
}  // namespace catamaran::broker
