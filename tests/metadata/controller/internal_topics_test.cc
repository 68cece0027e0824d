// The internal topics are safe, whatever the defaults for topics are.
#include <gtest/gtest.h>

#include "metadata/controller/controller_decide.h"
#include "metadata/image/topic_config.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class InternalTopicsTest : public ::testing::Test {
 protected:
  InternalTopicsTest() {
    machine_.limits.default_replication_factor = 1;
    machine_.limits.topic_defaults = {{"confluent.key.schema.validation", "true"},
                                      {"delete.retention.ms", "0"},
                                      {"durability", "async"},
                                      {"min.cleanable.dirty.ratio", "1"},
                                      {"min.compaction.lag.ms", "999999999"},
                                      {"min.insync.replicas", "1"},
                                      {"schema.validation.value", "full"},
                                      {"unclean.leader.election.enable", "true"}};
  }
  void Begin(int32_t brokers) {
    for (int32_t id = 1; id <= brokers; ++id) machine_.RegisterBroker(id);
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{}).ok());
  }
  void Create() {
    ASSERT_TRUE(machine_.Run(CreateTopicCommand{.name = "__own", .internal = true}).ok());
  }
  void TakeCare() {
    ASSERT_TRUE(InternalTopicsNeedCare(*machine_.image(), machine_.limits));
    ASSERT_TRUE(machine_.Run(AdvanceMovesCommand{}).ok());
  }
  void ExpectSafe(size_t replicas, int32_t min_in_sync) {
    EXPECT_EQ(Own().partitions[0].replicas.size(), replicas);
    EXPECT_TRUE(EffectiveTopicConfig(Own().configs, machine_.limits.topic_defaults) ==
                EffectiveTopicConfig({{kMinInSync, std::to_string(min_in_sync)}}));
    EXPECT_FALSE(InternalTopicsNeedCare(*machine_.image(), machine_.limits));
  }
  const TopicState& Own() const { return *machine_.image()->FindTopic("__own"); }

  Machine machine_;
};

TEST_F(InternalTopicsTest, ANewOneTakesNoUnsafeDefault) {
  Begin(4);
  Create();
  ExpectSafe(3, 2);
  EXPECT_FALSE(Own().was_async);
}

TEST_F(InternalTopicsTest, AHigherDefaultGivesMoreReplicasAsFarAsThereAreBrokers) {
  machine_.limits.default_replication_factor = 7;
  Begin(5);
  Create();
  ExpectSafe(5, 3);
}

TEST_F(InternalTopicsTest, ItGrowsToThreeReplicasAndItsMinimumFollows) {
  machine_.limits.topic_defaults[kMinInSync] = "3";
  Begin(2);
  Create();
  ExpectSafe(2, 1);
  machine_.RegisterBroker(3);
  TakeCare();
  const PartitionState state = Own().partitions[0];
  AlterPartitionCommand report;
  report.broker = state.leader;
  report.epoch = machine_.EpochOf(state.leader.value());
  report.partition = {Own().id, PartitionIndex(0)};
  report.leader_epoch = state.leader_epoch;
  report.partition_epoch = state.partition_epoch;
  for (int32_t id : {1, 2, 3}) report.in_sync.push_back({BrokerId(id), machine_.EpochOf(id)});
  ASSERT_TRUE(machine_.Run(report).ok());
  TakeCare();
  ExpectSafe(3, 2);
}

TEST_F(InternalTopicsTest, OneOfAnOlderVersionIsCorrected) {
  Begin(2);
  Create();
  Decision older;
  ChangeTopicConfigs(Own(), {{"durability", "async"}}, *machine_.image(), {}, &older.records);
  machine_.Apply(older);

  machine_.limits.topic_defaults[kMinInSync] = "2";
  TakeCare();
  ExpectSafe(2, 1);
}

}  // namespace
}  // namespace catamaran::metadata
