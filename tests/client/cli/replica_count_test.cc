#include "client/cli/command/partition/replica_count.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

class ReplicaCountTest : public ::testing::Test {
 protected:
  static std::vector<BrokerId> Ids(std::string_view digits) {
    std::vector<BrokerId> ids;
    for (const char digit : digits) ids.push_back(BrokerId(digit - '0'));
    return ids;
  }

  // Running brokers from 1 on, with a letter for each one's rack.
  void AddBrokers(std::string_view racks) {
    for (const char rack : racks) {
      client::BrokerDescription& broker = brokers_.emplace_back().broker;
      broker.broker_id = BrokerId(static_cast<int32_t>(brokers_.size()));
      broker.rack = rack == '-' ? "" : std::string(1, rack);
      broker.state = client::BrokerState::kRunning;
    }
  }

  client::PartitionDescription& AddPartition(std::string_view replicas) {
    selected_.push_back(PartitionIndex(static_cast<int32_t>(selected_.size())));
    client::PartitionDescription& partition = topic_.partitions.emplace_back();
    partition.replicas = partition.in_sync_replicas = Ids(replicas);
    partition.leader = partition.replicas.front();
    return partition;
  }

  // Such as "12 23".
  std::string Plan(size_t count) {
    const auto plan = PlanReplicaCount(topic_, selected_, brokers_, count);
    if (!plan.ok()) return std::string(ReasonName(ReasonOf(plan.status())));
    std::vector<std::string> lists;
    for (const std::vector<BrokerId>& replicas : *plan) {
      lists.emplace_back();
      for (const BrokerId broker : replicas) lists.back() += Cat(broker.value());
    }
    return Join(lists, " ");
  }

  std::vector<client::BrokerDetails> brokers_;
  client::TopicDescription topic_;
  std::vector<PartitionIndex> selected_;
};

TEST_F(ReplicaCountTest, NewReplicasAreSpreadAndOldOnesStay) {
  AddBrokers("----");
  for (const char* replicas : {"1", "1", "1"}) AddPartition(replicas);
  EXPECT_EQ(Plan(1), "1 1 1");
  EXPECT_EQ(Plan(2), "12 13 14");
  brokers_[1].replica_count = 100;
  EXPECT_EQ(Plan(2), "13 14 12");
}

TEST_F(ReplicaCountTest, ATopicIsSpreadEvenlyWhateverElseTheBrokersHave) {
  AddBrokers("---");
  const std::vector<std::string> orders = {"123", "132", "213", "231", "312", "321"};
  for (const size_t replicas_before : {1, 3}) {
    for (int lists = 0; lists < 6 * 6 * 6; ++lists) {
      topic_.partitions.clear();
      selected_.clear();
      std::set<BrokerId> leaders;
      for (const int list : {lists % 6, lists / 6 % 6, lists / 36}) {
        leaders.insert(AddPartition(orders[list].substr(0, replicas_before)).leader);
      }
      if (leaders.size() == 1) continue;  // a leader stays
      for (int loads = 0; loads < 27; ++loads) {
        brokers_[0].replica_count = 10 + loads % 3;
        brokers_[1].replica_count = 10 + loads / 3 % 3;
        brokers_[2].replica_count = 10 + loads / 9;
        std::string plan = Plan(2);
        for (int i = 0; i < 3; ++i)
          ASSERT_EQ(plan[3 * i] - '0', topic_.partitions[i].leader.value());
        std::sort(plan.begin(), plan.end());
        ASSERT_EQ(plan, "  112233") << "lists " << lists << ", loads " << loads << ": " << Plan(2);
      }
    }
  }
}

TEST_F(ReplicaCountTest, RacksCountMoreThanLoad) {
  AddBrokers("aabb");
  brokers_[2].replica_count = 200;
  brokers_[3].replica_count = 100;
  AddPartition("1");
  AddPartition("132");
  EXPECT_EQ(Plan(2), "14 13");
}

TEST_F(ReplicaCountTest, OnlyBrokersThatRunAndStayGetReplicas) {
  AddBrokers("----");
  brokers_[1].broker.state = client::BrokerState::kFenced;
  brokers_[2].broker.decommissioning = true;
  AddPartition("1");
  EXPECT_EQ(Plan(2), "14");
  EXPECT_EQ(Plan(3), "REPLICATION_UNAVAILABLE");
}

TEST_F(ReplicaCountTest, ReplicasOutOfSyncGoFirstAndTheLeaderLast) {
  AddBrokers("----");
  client::PartitionDescription& partition = AddPartition("1234");
  partition.leader = BrokerId(3);
  partition.in_sync_replicas = Ids("134");
  EXPECT_EQ(Plan(3), "134");
  EXPECT_EQ(Plan(2), "13");
  EXPECT_EQ(Plan(1), "3");
}

TEST_F(ReplicaCountTest, AMoveInProgressKeepsItsTarget) {
  AddBrokers("---");
  AddPartition("1").target_replicas = Ids("32");
  EXPECT_EQ(Plan(2), "32");
}

}  // namespace
}  // namespace catamaran::cli
