// Plans of where replicas lie better.
#include "metadata/controller/rebalance.h"

#include <algorithm>
#include <map>
#include <string>

#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class RebalanceTest : public ::testing::Test {
 protected:
  void Join(int32_t id, const std::string& rack = "") {
    RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    command.directory = DirectoryId{Uuid::FromRandom(9, static_cast<uint64_t>(id))};
    command.incarnation = IncarnationId{Uuid::FromRandom(10, static_cast<uint64_t>(id))};
    command.address = "h:1";
    command.cluster = TestCluster();
    command.rack = rack;
    ASSERT_TRUE(machine_.Run(command).ok());
    machine_.Unfence(id);
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{}).ok());
  }
  void Create(const std::string& name, int32_t partitions, int32_t factor) {
    CreateTopicCommand command = CreateTopic(name, partitions);
    command.replication_factor = factor;
    ASSERT_TRUE(machine_.Run(command).ok());
  }
  struct Held {
    std::map<BrokerId, int64_t> replicas, leaders;
    int copies = 0;
    // Between the fullest and the emptiest.
    static int64_t Spread(const std::map<BrokerId, int64_t>& counts) {
      const auto by_count = [](const auto& a, const auto& b) { return a.second < b.second; };
      const auto [least, most] = std::minmax_element(counts.begin(), counts.end(), by_count);
      return most->second - least->second;
    }
  };
  // What there will be after the plan; checks that each list stays one of distinct brokers.
  Held After(size_t copies_max = 1'000) {
    const MetadataImage& image = *machine_.image();
    std::map<TopicPartitionId, BrokerList> lists;
    for (const auto& [name, topic] : image.topics()) {
      for (size_t i = 0; i < topic->partitions.size(); ++i) {
        lists[{topic->id, PartitionIndex(static_cast<int32_t>(i))}] = topic->partitions[i].replicas;
      }
    }
    Held held;
    for (const PlannedMove& move : PlanRebalance(image, copies_max)) {
      EXPECT_EQ(lists.at(move.partition), move.from);
      EXPECT_EQ(move.from.size(), move.to.size());
      lists[move.partition] = move.to;
      held.copies += move.copies() ? 1 : 0;
    }
    for (const auto& [id, broker] : image.brokers()) held.replicas[id] = held.leaders[id] = 0;
    for (const auto& [id, list] : lists) {
      for (size_t i = 0; i < list.size(); ++i) {
        ++held.replicas[list[i]];
        EXPECT_EQ(std::count(list.begin(), list.end(), list[i]), 1);
      }
      ++held.leaders[list.front()];
    }
    return held;
  }

  Machine machine_;
};

TEST_F(RebalanceTest, ANewBrokerGetsItsShareAndNothingElseMoves) {
  for (int32_t id = 1; id <= 3; ++id) Join(id);
  Create("a", 40, 3);
  EXPECT_EQ(After().copies, 0) << "all is level";
  Join(4);
  const Held held = After();
  EXPECT_EQ(held.copies, 30) << "120 replicas on four brokers";
  EXPECT_LE(Held::Spread(held.replicas), 1);
  EXPECT_LE(Held::Spread(held.leaders), 1);
  EXPECT_EQ(After(7).copies, 7) << "no more than asked for";
}

TEST_F(RebalanceTest, LeadersAreLevelledWithoutCopies) {
  for (int32_t id = 1; id <= 3; ++id) Join(id);
  CreateTopicCommand command;
  command.name = "a";
  command.assignments.assign(9, {BrokerId(1), BrokerId(2), BrokerId(3)});
  ASSERT_TRUE(machine_.Run(command).ok());
  const Held held = After();
  EXPECT_EQ(held.copies, 0);
  EXPECT_LE(Held::Spread(held.leaders), 1);
}

TEST_F(RebalanceTest, ReplicasAreSpreadOverRacks) {
  Join(1, "north");
  Join(2, "north");
  Join(3, "north");
  Create("a", 6, 3);
  Join(4, "south");
  Join(5, "west");
  const MetadataImage& image = *machine_.image();
  const std::vector<PlannedMove> plan = PlanRebalance(image, 1'000);
  EXPECT_EQ(plan.size(), 6u);
  for (const PlannedMove& move : plan) {
    EXPECT_TRUE(Holds(move.to, BrokerId(4)) && Holds(move.to, BrokerId(5)))
        << "two racks held nothing of it";
  }
}

TEST_F(RebalanceTest, WhoCantServeGetsNothing) {
  for (int32_t id = 1; id <= 5; ++id) Join(id);
  machine_.Fence(4);
  ASSERT_TRUE(machine_.Run(DrainBrokerCommand{BrokerId(5), {}, true}).ok());
  Create("a", 30, 2);
  const Held held = After();
  EXPECT_EQ(held.copies, 0);
  EXPECT_EQ(held.replicas.at(BrokerId(4)) + held.replicas.at(BrokerId(5)), 0);
}

// Whatever was created, and whoever came and went: a plan levels, and a second one finds nothing.
TEST_F(RebalanceTest, PlansEndAndSuffice) {
  Random random(3);
  for (int32_t id = 1; id <= 7; ++id) {
    Join(id, random.OneIn(2) ? std::to_string(random.Below(3)) : "");
    Create("t" + std::to_string(id), static_cast<int32_t>(random.Between(1, 25)),
           static_cast<int32_t>(random.Between(1, std::min(id, 3))));
  }
  const std::vector<PlannedMove> plan = PlanRebalance(*machine_.image(), 10'000);
  ASSERT_FALSE(plan.empty());
  machine_.limits.moves_max = 10'000;
  ReassignPartitionsCommand command;
  for (const PlannedMove& move : plan) {
    command.targets.push_back(
        {move.topic, move.partition.topic, move.partition.partition, move.to, move.from});
  }
  ASSERT_TRUE(machine_.Run(command).ok());
  EXPECT_TRUE(PlanRebalance(*machine_.image(), 10'000).empty()) << "what is on its way counts";
}

}  // namespace
}  // namespace catamaran::metadata
