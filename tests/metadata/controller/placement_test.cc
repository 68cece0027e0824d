// Random clusters (racks of unequal size, loads): each rule of metadata/controller/placement.h is
// checked on what comes out, not on how it was found.
#include "metadata/controller/placement.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/random.h"
#include "gtest/gtest.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

struct Cluster {
  std::vector<BrokerLoad> brokers;
  int32_t factor = 1;
  int32_t count = 0;
};

// A broker without a rack is one of its own.
std::string RackOf(const BrokerLoad& broker) {
  return broker.rack.empty() ? "#" + std::to_string(broker.id.value()) : broker.rack;
}

Cluster RandomCluster(Random& random) {
  Cluster cluster;
  const auto n = static_cast<int32_t>(1 + random.Below(14));
  const uint64_t racks = random.Below(6);  // 0: none at all
  const int64_t load_max = random.OneIn(3) ? 0 : static_cast<int64_t>(random.Below(200));
  for (int32_t i = 0; i < n; ++i) {
    BrokerLoad broker;
    broker.id = BrokerId(7 * i + 3);
    if (racks > 0 && !random.OneIn(8)) {
      // The lower of two: racks of unequal size.
      broker.rack = "r" + std::to_string(std::min(random.Below(racks), random.Below(racks)));
    }
    broker.replicas = random.Between(0, load_max);
    broker.leaders = random.Between(0, broker.replicas);
    cluster.brokers.push_back(broker);
  }
  cluster.factor = static_cast<int32_t>(1 + random.Below(std::min(n, 5)));
  cluster.count = static_cast<int32_t>(1 + random.Below(random.OneIn(4) ? 200 : 12));
  return cluster;
}

// What was placed, counted.
struct Placed {
  explicit Placed(const Cluster& cluster, uint64_t seed)
      : lists(PlaceReplicas(cluster.brokers, cluster.factor, cluster.count, seed)) {
    for (const ReplicaList& list : lists) {
      ++leaders[list[0]];
      for (BrokerId id : list) ++replicas[id];
    }
  }
  std::vector<ReplicaList> lists;
  std::map<BrokerId, int64_t> replicas;
  std::map<BrokerId, int64_t> leaders;
};

// The least and the most replicas of one partition that a rack holds by rule 2.
struct RackRule {
  int64_t size = 0;
  int64_t low = 0;
  int64_t high = 0;
};

std::map<std::string, RackRule> RackRules(const Cluster& cluster) {
  std::map<std::string, RackRule> racks;
  for (const BrokerLoad& broker : cluster.brokers) ++racks[RackOf(broker)].size;
  for (int64_t left = cluster.factor; left > 0;) {
    int64_t open = 0;
    for (const auto& [name, rack] : racks) open += rack.high < rack.size ? 1 : 0;
    for (auto& [name, rack] : racks) {
      if (rack.high == rack.size) continue;
      ++rack.high;
      if (open <= left) ++rack.low;
    }
    left -= std::min(open, left);
  }
  return racks;
}

int64_t EvenShare(int64_t amount, const Cluster& cluster) {
  const auto n = static_cast<int64_t>(cluster.brokers.size());
  return (amount + n - 1) / n;
}

void CheckLists(const Cluster& cluster, const Placed& placed) {
  std::map<BrokerId, std::string> rack_of;
  for (const BrokerLoad& broker : cluster.brokers) rack_of[broker.id] = RackOf(broker);
  const std::map<std::string, RackRule> racks = RackRules(cluster);
  ASSERT_EQ(placed.lists.size(), static_cast<size_t>(cluster.count));
  for (const ReplicaList& list : placed.lists) {
    ASSERT_EQ(list.size(), static_cast<size_t>(cluster.factor));
    ASSERT_EQ(std::set<BrokerId>(list.begin(), list.end()).size(), list.size()) << "rule 1";
    std::map<std::string, int64_t> in_rack;
    for (BrokerId id : list) {
      ASSERT_EQ(rack_of.count(id), 1u);
      ++in_rack[rack_of[id]];
    }
    for (const auto& [name, rack] : racks) {
      EXPECT_GE(in_rack[name], rack.low) << "rule 2, rack " << name;
      EXPECT_LE(in_rack[name], rack.high) << "rule 2, rack " << name;
    }
  }
}

// No broker has two of the new replicas more than another, unless the racks force that. Within a
// rack, the less loaded ones have the rest.
void CheckReplicasAreLevel(const Cluster& cluster, Placed& placed) {
  const std::map<std::string, RackRule> racks = RackRules(cluster);
  std::map<std::string, int64_t> taken;
  for (const BrokerLoad& broker : cluster.brokers) {
    taken[RackOf(broker)] += placed.replicas[broker.id];
  }
  for (const BrokerLoad& high : cluster.brokers) {
    for (const BrokerLoad& low : cluster.brokers) {
      const int64_t difference = placed.replicas[high.id] - placed.replicas[low.id];
      if (difference == 1 && RackOf(high) == RackOf(low)) {
        EXPECT_LE(high.replicas, low.replicas) << "rule 3: broker " << high.id.value();
      }
      if (difference < 2) continue;
      const std::string from = RackOf(high);
      const std::string to = RackOf(low);
      const bool racks_forbid = from != to && (taken[from] == racks.at(from).low * cluster.count ||
                                               taken[to] == racks.at(to).high * cluster.count);
      EXPECT_TRUE(racks_forbid) << "rule 3: broker " << high.id.value() << " is " << difference
                                << " above " << low.id.value();
    }
  }
}

void CheckLeadersAreLevel(const Cluster& cluster, Placed& placed) {
  const int64_t share = kShareOfNewMax * EvenShare(cluster.count, cluster);
  for (const BrokerLoad& high : cluster.brokers) {
    if (placed.leaders[high.id] == 0) continue;
    for (const BrokerLoad& low : cluster.brokers) {
      const int64_t difference =
          (high.leaders + placed.leaders[high.id]) - (low.leaders + placed.leaders[low.id]);
      if (difference < 2) continue;
      EXPECT_GE(placed.leaders[low.id], std::min(share, placed.replicas[low.id]))
          << "rule 4: broker " << high.id.value() << " leads " << difference << " more than "
          << low.id.value();
    }
  }
}

std::string Describe(const Cluster& cluster) {
  std::string text = std::to_string(cluster.count) + " partitions of factor " +
                     std::to_string(cluster.factor) + " on";
  for (const BrokerLoad& broker : cluster.brokers) {
    text += " " + std::to_string(broker.id.value()) + "(" + broker.rack + " " +
            std::to_string(broker.replicas) + "/" + std::to_string(broker.leaders) + ")";
  }
  return text;
}

TEST(PlacementProperty, RandomClustersKeepEachRule) {
  for (uint64_t seed = 1; seed <= 6'000 && !::testing::Test::HasFailure(); ++seed) {
    Random random(seed);
    const Cluster cluster = RandomCluster(random);
    SCOPED_TRACE("seed " + std::to_string(seed) + ": " + Describe(cluster));
    Placed placed(cluster, seed);
    CheckLists(cluster, placed);
    CheckReplicasAreLevel(cluster, placed);
    CheckLeadersAreLevel(cluster, placed);
    EXPECT_EQ(placed.lists, Placed(cluster, seed).lists) << "rule 6";
  }
}

Cluster EmptyCluster(int32_t brokers, int32_t per_rack, int32_t factor, int32_t count) {
  Cluster cluster;
  for (int32_t i = 0; i < brokers; ++i) {
    const std::string rack = per_rack == 0 ? "" : "r" + std::to_string(i / per_rack);
    cluster.brokers.push_back({.id = BrokerId(i), .rack = rack});
  }
  cluster.factor = factor;
  cluster.count = count;
  return cluster;
}

template <class Counts>
int64_t Spread(const Cluster& cluster, Counts& counts) {
  int64_t low = INT64_MAX;
  int64_t high = 0;
  for (const BrokerLoad& broker : cluster.brokers) {
    low = std::min<int64_t>(low, counts[broker.id]);
    high = std::max<int64_t>(high, counts[broker.id]);
  }
  return high - low;
}

TEST(PlacementProperty, EqualRacksOfAnEmptyClusterDifferByOne) {
  for (uint64_t seed = 1; seed <= 1'500; ++seed) {
    Random random(seed);
    const auto per_rack = static_cast<int32_t>(1 + random.Below(5));
    const auto racks = static_cast<int32_t>(1 + random.Below(5));
    const int32_t brokers = per_rack * racks;
    const auto factor = static_cast<int32_t>(1 + random.Below(std::min(brokers, 5)));
    const Cluster cluster =
        EmptyCluster(brokers, per_rack, factor, static_cast<int32_t>(1 + random.Below(60)));
    Placed placed(cluster, seed);
    EXPECT_LE(Spread(cluster, placed.replicas), 1) << seed << " " << Describe(cluster);
    EXPECT_LE(Spread(cluster, placed.leaders), 1) << seed << " " << Describe(cluster);
  }
}

// Rule 5: of one leader's partitions, each other broker is a follower of as many, and next in line
// of as many; so whoever dies, what it led goes to all others alike.
TEST(PlacementProperty, FollowersOfALeaderAreSpread) {
  for (uint64_t seed = 1; seed <= 60; ++seed) {
    Random random(seed);
    const auto n = static_cast<int32_t>(4 + random.Below(7));
    const auto factor = static_cast<int32_t>(2 + random.Below(2));
    const int32_t rounds = 12;
    const Cluster cluster = EmptyCluster(n, 0, factor, n * (n - 1) * rounds);
    std::map<BrokerId, std::map<BrokerId, int64_t>> followers;
    std::map<BrokerId, std::map<BrokerId, int64_t>> next_in_line;
    for (const ReplicaList& list : Placed(cluster, seed).lists) {
      for (size_t i = 1; i < list.size(); ++i) ++followers[list[0]][list[i]];
      ++next_in_line[list[0]][list[1]];
    }
    for (const BrokerLoad& leader : cluster.brokers) {
      for (const BrokerLoad& other : cluster.brokers) {
        if (other.id == leader.id) continue;
        EXPECT_NEAR(followers[leader.id][other.id], (factor - 1) * rounds, 2) << seed;
        EXPECT_NEAR(next_in_line[leader.id][other.id], rounds, 3) << seed;
      }
    }
  }
}

TEST(PlacementProperty, ABrokerThatJoinedIsntFlooded) {
  Cluster cluster = EmptyCluster(4, 0, 3, 100);
  for (size_t i = 0; i < 3; ++i) cluster.brokers[i].replicas = 10'000;
  for (size_t i = 0; i < 3; ++i) cluster.brokers[i].leaders = 3'333;
  Placed placed(cluster, 1);
  EXPECT_EQ(placed.replicas[BrokerId(3)], 75);
  EXPECT_EQ(placed.leaders[BrokerId(3)], 50);
  cluster.factor = 1;
  EXPECT_EQ(Placed(cluster, 2).replicas[BrokerId(3)], 25);
  // Small topics level it in time: each is its own command.
  cluster.count = 1;
  EXPECT_EQ(Placed(cluster, 3).leaders[BrokerId(3)], 1);
}

TEST(Placement, UnequalRacksAndBrokersWithout) {
  // Two replicas of two racks: the lone broker of one rack holds one of each partition.
  Cluster cluster = EmptyCluster(5, 4, 2, 40);
  Placed placed(cluster, 3);
  EXPECT_EQ(placed.replicas[BrokerId(4)], 40);
  EXPECT_EQ(placed.replicas[BrokerId(0)], 10);
  EXPECT_EQ(placed.leaders[BrokerId(4)], 8) << "leaders are level nevertheless";
  // Without racks each broker is one: nobody is preferred.
  for (BrokerLoad& broker : cluster.brokers) broker.rack.clear();
  placed = Placed(cluster, 3);
  for (const BrokerLoad& broker : cluster.brokers) EXPECT_EQ(placed.replicas[broker.id], 16);
}

ReplicaList ReplicaIds(std::vector<int32_t> ids) {
  ReplicaList list;
  for (int32_t id : ids) list.emplace_back(id);
  return list;
}

TEST(Placement, TheSeedDecides) {
  const Cluster cluster = EmptyCluster(6, 2, 3, 20);
  std::set<std::vector<ReplicaList>> seen;
  for (uint64_t seed = 0; seed < 20; ++seed) seen.insert(Placed(cluster, seed).lists);
  EXPECT_EQ(seen.size(), 20u);
  // The same on every machine.
  EXPECT_EQ(PlaceReplicas(EmptyCluster(4, 0, 3, 2).brokers, 3, 2, 42),
            (std::vector<ReplicaList>{ReplicaIds({0, 2, 3}), ReplicaIds({1, 2, 3})}));
}

class PlacementInClusterTest : public ::testing::Test {
 protected:
  void Register(int32_t id, const std::string& rack) {
    RegisterBrokerCommand command;
    command.broker = BrokerId(id);
    command.directory = DirectoryId{Uuid::FromRandom(3, static_cast<uint64_t>(id))};
    command.incarnation = IncarnationId{Uuid::FromRandom(4, static_cast<uint64_t>(id))};
    command.address = "localhost:7400";
    command.rack = rack;
    command.cluster = TestCluster();
    ASSERT_TRUE(machine_.Run(command).ok());
    machine_.Unfence(id);
  }
  TopicRef Create(const std::string& name, int32_t partitions, int32_t factor) {
    CreateTopicCommand command = CreateTopic(name, partitions);
    command.replication_factor = factor;
    return TopicOf(machine_.Run(command));
  }
  Machine machine_;
};

TEST_F(PlacementInClusterTest, TopicsFillTheClusterEvenly) {
  for (int32_t id = 0; id < 6; ++id) Register(id, id % 2 == 0 ? "even" : "odd");
  for (int i = 0; i < 60; ++i) {
    const TopicRef topic = Create("t" + std::to_string(i), 1 + i % 3, 2);
    ASSERT_NE(topic, nullptr);
    for (const PartitionState& partition : topic->partitions) {
      EXPECT_NE(partition.replicas[0].value() % 2, partition.replicas[1].value() % 2);
      EXPECT_EQ(partition.leader, partition.replicas[0]);
    }
  }
  for (const BrokerLoad& load : CountLoads(*machine_.image())) {
    EXPECT_EQ(load.replicas, 40) << load.id.value();
    EXPECT_EQ(load.leaders, 20) << load.id.value();
    EXPECT_EQ(load.rack, load.id.value() % 2 == 0 ? "even" : "odd");
  }
}

TEST_F(PlacementInClusterTest, OnlyUsableBrokersAreCountedAndUsed) {
  for (int32_t id = 0; id < 4; ++id) Register(id, "");
  Create("before", 8, 2);
  machine_.Fence(2);
  std::vector<BrokerId> counted;
  for (const BrokerLoad& load : CountLoads(*machine_.image())) counted.push_back(load.id);
  EXPECT_EQ(counted, UsableBrokers(*machine_.image()));
  EXPECT_EQ(counted, (std::vector<BrokerId>{BrokerId(0), BrokerId(1), BrokerId(3)}));
  const TopicRef after = Create("after", 9, 2);
  for (const PartitionState& partition : after->partitions) {
    for (BrokerId id : partition.replicas) EXPECT_NE(id, BrokerId(2));
  }
}

TEST_F(PlacementInClusterTest, ExplicitAssignments) {
  for (int32_t id = 1; id <= 4; ++id) Register(id, "");
  machine_.Fence(4);
  const MetadataImage& image = *machine_.image();
  EXPECT_TRUE(CheckAssignment({ReplicaIds({1, 2}), ReplicaIds({3, 4})}, image).ok());
  EXPECT_TRUE(CheckAssignment({ReplicaIds({4, 1})}, image, 5, 2).ok()) << "one of them serves";

  auto detail = [&image](std::vector<ReplicaList> assignment, size_t factor = 0) {
    const absl::Status status = CheckAssignment(assignment, image, 10, factor);
    return GetErrorDetail(status).value_or(ErrorDetail{});
  };
  EXPECT_EQ(ReasonOf(CheckAssignment({}, image)), Reason::kInvalidArgument);
  ErrorDetail bad = detail({ReplicaIds({1, 2}), ReplicaIds({1, 9})});
  EXPECT_EQ(bad.reason, Reason::kInvalidArgument);
  EXPECT_EQ(bad.metadata, (ErrorMetadata{{"partition", "11"}, {"broker_id", "9"}}));
  bad = detail({ReplicaIds({1, 2, 1})});
  EXPECT_EQ(bad.metadata, (ErrorMetadata{{"partition", "10"}, {"broker_id", "1"}}));
  bad = detail({ReplicaIds({1, 2}), ReplicaIds({3})});
  EXPECT_EQ(bad.metadata,
            (ErrorMetadata{{"partition", "11"}, {"replicas", "1"}, {"replication_factor", "2"}}));
  bad = detail({ReplicaIds({1, 2})}, 3);
  EXPECT_EQ(bad.metadata,
            (ErrorMetadata{{"partition", "10"}, {"replicas", "2"}, {"replication_factor", "3"}}));
  bad = detail({ReplicaIds({1}), ReplicaIds({})});
  EXPECT_EQ(bad.metadata, (ErrorMetadata{{"partition", "11"}, {"replicas", "0"}}));
  bad = detail({ReplicaIds({-1})});
  EXPECT_EQ(bad.metadata, (ErrorMetadata{{"partition", "10"}, {"broker_id", "-1"}}));
  EXPECT_EQ(detail({ReplicaIds({1}), ReplicaIds({4})}).reason, Reason::kNotEnoughReplicas);
}

}  // namespace
}  // namespace catamaran::metadata
