// Settings do what their names say, or have a note.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "metadata/image/config_notes.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/partition_rules.h"
#include "metadata/image/producer_id_ranges.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class SettingsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    for (int32_t id : {1, 2, 3}) machine_.RegisterBroker(id);
    ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{}).ok());
  }
  TopicRef Create(ConfigValues configs) {
    CreateTopicCommand command = CreateTopic("t" + std::to_string(++topics_));
    command.configs = std::move(configs);
    return TopicOf(machine_.Run(command));
  }
  DescribedConfig Described(const TopicRef& topic, std::string_view name) {
    const auto all = DescribeTopic(*topic, {}, ClusterTopicDefaults(machine_.image()->configs()));
    return *std::find_if(all.begin(), all.end(),
                         [&](const auto& each) { return each.name == name; });
  }

  Machine machine_;
  int topics_ = 0;
};

TEST_F(SettingsTest, OnlyDurabilityTurnsSyncingOff) {
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{.set = {{"topic.flush.messages", "10"}}}).ok());
  for (const TopicRef& topic : {Create({}), Create({{"flush.messages", "10"}})}) {
    const TopicRef altered = TopicOf(machine_.Run(
        UpdateTopicConfigCommand{topic->name, {{"flush.messages", "20"}, {"flush.ms", "5"}}}));
    EXPECT_FALSE(altered->was_async);
    EXPECT_THAT(Described(altered, "flush.messages").note, ::testing::HasSubstr("durability=sync"));
  }
}

TEST_F(SettingsTest, TheMinimumOfTwoIsADefaultBelowTheClusters) {
  const TopicRef topic = Create({});
  EXPECT_TRUE(topic->configs.empty());
  EXPECT_EQ(MinInSync(*topic, {}, 3), 2);
  EXPECT_EQ(Described(topic, "min.insync.replicas").value, "2");
  EXPECT_EQ(Described(topic, "min.insync.replicas").origin, ConfigOrigin::kDefault);
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{.set = {{"topic.min.insync.replicas", "3"}}}).ok());
  EXPECT_EQ(Described(topic, "min.insync.replicas").value, "3");
}

TEST_F(SettingsTest, AValueThatDoesNotCountHasANote) {
  const std::vector<std::array<std::string, 3>> cases = {
      {"max.message.bytes", "20971520", "Counts as 8388608"},
      {"min.insync.replicas", "5", "Counts as 3"},
      {"remote.storage.enable", "true", "Has no effect"},
      {"index.interval.bytes", "1", "Counts as 4096"},
      {"max.compaction.lag.ms", "1000", "cleanup.policy"},
      {"compression.zstd.level", "9", "compression.type"}};
  for (const auto& [name, value, note] : cases) {
    EXPECT_THAT(Described(Create({{name, value}}), name).note, ::testing::HasSubstr(note));
  }
  const TopicRef plain = Create({{"retention.ms", "1"}, {"remote.storage.enable", "false"}});
  for (const DescribedConfig& setting : DescribeTopic(*plain, {}, {})) EXPECT_EQ(setting.note, "");
}

TEST_F(SettingsTest, SettingsOfGroupsSurviveASnapshotAndLeaveNothingBehind) {
  UpdateConfigCommand command{.set = {{"consumer.session.timeout.ms", "9000"}}, .group = "g"};
  ASSERT_TRUE(machine_.Run(command).ok());
  EXPECT_EQ(machine_.image()->configs().OfGroup("g").values, command.set);
  CheckRebuild(*machine_.image());
  command.group = "";
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kInvalidArgument);
  ASSERT_TRUE(
      machine_.Run(UpdateConfigCommand{.remove = {"consumer.session.timeout.ms"}, .group = "g"})
          .ok());
  EXPECT_TRUE(machine_.image()->configs().groups.empty());
}

TEST_F(SettingsTest, OnlyOurOwnInternalNamesAreReserved) {
  EXPECT_FALSE(TopicOf(machine_.Run(CreateTopic("__debezium-heartbeat.shop")))->internal);
  for (const char* name : {"__consumer_offsets", "__transaction_state", "__catamaran_queues"}) {
    EXPECT_EQ(ReasonIn(machine_.Run(CreateTopic(name))), Reason::kInvalidTopicName);
  }
}

TEST(ProducerIdRanges, AClusterThatCountedFromZeroLeavesKafkasRangeAndKeepsItsOldIds) {
  Random random(1);
  const ProducerId next = NextProducerIdBlock(ProducerId(3'000), random);
  EXPECT_GE(next.value(), kContinuedProducerIdsFrom);
  EXPECT_EQ(NextProducerIdBlock(next, random), next);
  EXPECT_FALSE(IsBelowOwnProducerIds(ProducerId(7), next));
  EXPECT_NE(NextProducerIdBlock(ProducerId(0), random), NextProducerIdBlock(ProducerId(0), random));
}

}  // namespace
}  // namespace catamaran::metadata
