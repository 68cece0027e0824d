// The settings that a table needs, on each path that stores settings.
#include "metadata/image/table_rules.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "metadata/image/config_notes.h"
#include "metadata/image/dynamic_config.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class TableRulesTest : public ::testing::Test {
 protected:
  TableRulesTest() {
    machine_.RegisterBroker(1);
    EXPECT_EQ(Try(RaiseFeatureLevelCommand{}), "");
  }
  // The refusal.
  std::string Try(const Command& command) {
    return std::string(machine_.Run(command).status().message());
  }
  std::string Create(const std::string& name, ConfigValues configs, int32_t partitions = 0) {
    return Try(CreateTopicCommand{name, partitions, 0, std::move(configs)});
  }
  std::string Alter(const std::string& name, ConfigValues set,
                    std::vector<std::string> remove = {}) {
    return Try(UpdateTopicConfigCommand{name, std::move(set), std::move(remove)});
  }
  void SetDefaults(ConfigValues set) {
    ASSERT_EQ(Try(UpdateConfigCommand{.set = std::move(set)}), "");
  }
  TopicRef Topic(const std::string& name) { return machine_.image()->FindTopic(name); }
  std::string Note(const std::string& topic, std::string_view name) {
    for (const DescribedConfig& each : DescribeTopic(*Topic(topic), {}, {})) {
      if (each.name == name) return each.note;
    }
    return "?";
  }
  static auto Says(const std::string& text) { return ::testing::HasSubstr(text); }

  const ConfigValues write_table_ = {{"table", "write"},
                                     {"cleanup.policy", "compact"},
                                     {"durability", "sync"},
                                     {"unclean.leader.election.enable", "false"},
                                     {"min.compaction.lag.ms", "120000"},
                                     {"segment.bytes", "33554432"},
                                     {"segment.ms", "3600000"}};
  Machine machine_;
};

TEST_F(TableRulesTest, ANewTableGetsWhatItNeedsWhateverTheDefaultsAre) {
  SetDefaults({{"cluster.default_partitions", "4"},
               {"topic.durability", "async"},
               {"topic.cleanup.policy", "compact,delete"},
               {"topic.unclean.leader.election.enable", "true"}});
  ASSERT_EQ(Create("w", {{"table", "write"}}), "");
  EXPECT_EQ(Topic("w")->configs, write_table_);
  EXPECT_EQ(Topic("w")->partitions.size(), 1u);
  ASSERT_EQ(Create("r", {{"table", "read"}}), "");
  EXPECT_EQ(
      Topic("r")->configs,
      (ConfigValues{{"table", "read"}, {"cleanup.policy", "compact"}, {"durability", "async"}}));
  EXPECT_EQ(Topic("r")->partitions.size(), 4u);
  ASSERT_EQ(Create("own", {{"table", "write"}, {"segment.bytes", "65536"}}, 3), "");
  EXPECT_EQ(Topic("own")->configs.at("segment.bytes"), "65536");
  EXPECT_EQ(Topic("own")->partitions.size(), 3u);
}

TEST_F(TableRulesTest, AContradictionSaysWhatToSet) {
  ASSERT_EQ(Create("w", {{"table", "write"}}), "");
  const std::vector<std::array<std::string, 3>> cases = {
      {"cleanup.policy", "delete", "compact"},
      {"cleanup.policy", "compact,delete", "compact"},
      {"cleanup.policy", "", "compact"},
      {"durability", "async", "sync"},
      {"unclean.leader.election.enable", "true", "false"},
      {"min.compaction.lag.ms", "119999", "120000 or more"}};
  for (const auto& [name, value, wanted] : cases) {
    EXPECT_THAT(Create("new", {{"table", "write"}, {name, value}}),
                Says("Set " + name + "=" + wanted));
    EXPECT_THAT(Alter("w", {{name, value}}), Says("Set " + name + "=" + wanted));
  }
  EXPECT_THAT(Create("new", {{"table", "write"}, {"max.compaction.lag.ms", "1000"}}),
              Says("Set max.compaction.lag.ms=120000 or more"));
  EXPECT_THAT(Create("new", {{"table", "read"}, {"cleanup.policy", "delete"}}),
              Says("Set cleanup.policy=compact"));
  EXPECT_EQ(Create("new", {{"table", "read"}, {"cleanup.policy", "compact,delete"}}), "");
  EXPECT_EQ(Topic("w")->configs, write_table_);
}

TEST_F(TableRulesTest, NoSettingIsLostWhileTheTopicIsATable) {
  ASSERT_EQ(Create("w", {{"table", "write"}}), "");
  ASSERT_EQ(Create("r", {{"table", "read"}}), "");
  // Also if the default would do for now.
  SetDefaults({{"topic.cleanup.policy", "compact"}, {"topic.min.compaction.lag.ms", "999999"}});
  for (const std::string name :
       {"cleanup.policy", "min.compaction.lag.ms", "unclean.leader.election.enable"})
    EXPECT_THAT(Alter("w", {}, {name}), Says("without its own " + name));
  EXPECT_THAT(Alter("r", {}, {"cleanup.policy"}), Says("without its own cleanup.policy"));
  SetDefaults({{"topic.durability", "async"}});
  EXPECT_EQ(Alter("w", {}, {"durability", "segment.ms"}), "");
  EXPECT_TRUE(EffectiveTopicConfig(Topic("w")->configs, {{"durability", "async"}}).durability_sync);
  EXPECT_EQ(Alter("w", {}, {"table", "cleanup.policy", "min.compaction.lag.ms"}), "");
}

TEST_F(TableRulesTest, ATopicBecomesATableOnlyIfItIsCompacted) {
  ASSERT_EQ(Create("a", {}), "");
  for (const char* table : {"read", "write"})
    EXPECT_THAT(Alter("a", {{"table", table}}), Says("with cleanup.policy=delete"));
  EXPECT_EQ(Alter("a", {{"table", "write"}, {"cleanup.policy", "compact"}}), "");
  EXPECT_EQ(Topic("a")->configs, write_table_);

  SetDefaults(
      {{"topic.cleanup.policy", "compact,delete"}, {"topic.min.compaction.lag.ms", "999999"}});
  ASSERT_EQ(Create("r", {}), "");
  ASSERT_EQ(Alter("r", {{"table", "read"}}), "");
  EXPECT_EQ(Topic("r")->configs.at("cleanup.policy"), "compact,delete");
  // What is filled in deletes nothing earlier, or the protection would refuse it.
  ASSERT_EQ(Create("w", {{"protected", "true"}}), "");
  ASSERT_EQ(Alter("w", {{"table", "write"}}), "");
  EXPECT_EQ(Topic("w")->configs.at("cleanup.policy"), "compact");
  EXPECT_EQ(Topic("w")->configs.at("min.compaction.lag.ms"), "999999");
}

TEST_F(TableRulesTest, NoKeyOfAWriteTableCanBeInAnotherPartition) {
  ASSERT_EQ(Create("r", {{"table", "read"}}, 1), "");
  EXPECT_THAT(Try(CreatePartitionsCommand{"r", 2}), Says("table=read, so it can't get more"));
  ASSERT_EQ(Alter("r", {{"table", "off"}}), "");
  EXPECT_EQ(Try(CreatePartitionsCommand{"r", 2}), "");
  ASSERT_EQ(Alter("r", {{"table", "read"}}), "");
  EXPECT_THAT(Alter("r", {{"table", "write"}}), Says("it has 2 partitions"));
  ASSERT_EQ(Create("w", {{"table", "write"}}, 2), "");
  EXPECT_THAT(Try(CreatePartitionsCommand{"w", 3}), Says("can't get more partitions"));
  EXPECT_EQ(Alter("w", {{"table", "write"}, {"table.bytes", "4096"}}), "");
  ASSERT_EQ(Alter("w", {{"table", "read"}}), "");
  EXPECT_THAT(Alter("w", {{"table", "write"}}), Says("it has 2 partitions"));
}

TEST_F(TableRulesTest, OnlyTheSizeHasADefault) {
  for (const char* name : {"topic.table", "table"})
    EXPECT_THAT(Try(UpdateConfigCommand{.set = {{name, "read"}}}),
                Says("no default for all topics"));
  EXPECT_EQ(EffectiveTopicConfig({}, {{"table", "read"}}).table, TableMode::kOff);
  EXPECT_EQ(EffectiveTopicConfig({}).table_bytes, kUsualTableBytesMax);
  SetDefaults({{"topic.table.bytes", "4096"}});
  EXPECT_EQ(EffectiveTopicConfig({}, ClusterTopicDefaults(machine_.image()->configs())).table_bytes,
            4096);
}

TEST_F(TableRulesTest, NotesSayWhatATableLacks) {
  ASSERT_EQ(Create("plain", {{"table.bytes", "4096"}}), "");
  EXPECT_THAT(Note("plain", "table.bytes"), Says("isn't a table"));
  ASSERT_EQ(Create("r", {{"table", "read"}, {"table.bytes", "4096"}}), "");
  EXPECT_EQ(Note("r", "table") + Note("r", "table.bytes"), "");
  ASSERT_EQ(Alter("r", {{"durability", "async"}}), "");
  EXPECT_THAT(Note("r", "table"), Says("after a power failure"));
  ASSERT_EQ(Alter("r", {{"unclean.leader.election.enable", "true"}}), "");
  EXPECT_THAT(Note("r", "table"), Says("after a failover"));
  ASSERT_EQ(Create("w", {{"table", "write"}}), "");
  for (const auto& [name, value] : write_table_) EXPECT_EQ(Note("w", name), "") << name;
}

TEST_F(TableRulesTest, NoBrokerHasALimitOfItsOwn) {
  EXPECT_THAT(
      Try(UpdateConfigCommand{.broker = BrokerId(1), .set = {{"topic.table.bytes", "4096"}}}),
      Says("applies to all brokers"));
}

}  // namespace
}  // namespace catamaran::metadata
