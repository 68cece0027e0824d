// What counts while the brokers' configurations differ (E7 in docs/invariants.md).
#include "metadata/image/agreed_settings.h"

#include <string>

#include "metadata/image/dynamic_config.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/safe_defaults.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

class AgreedSettingsTest : public testing::Test {
 protected:
  AgreedSettingsTest() { Found(); }
  // At the last level whose default is a week, which differs from every cautious value.
  void Found() {
    machine_ = Machine();
    machine_.limits.first_feature_level = kFeatureLevelOfSafeDefaults - 1;
    EXPECT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
    for (int32_t id = 1; id <= 3; ++id) Register(id);
  }
  void TearDown() override { CheckRebuild(*machine_.image()); }

  void Register(int32_t id) {
    machine_.RegisterBroker(id, DirectoryId{Uuid::FromRandom(3, static_cast<uint64_t>(id))});
  }
  void Report(int32_t id, const ConfigValues& settings) {
    const auto answer =
        machine_.Run(ReportSettingsCommand{BrokerId(id), machine_.EpochOf(id), settings});
    ASSERT_TRUE(answer.ok()) << answer.status();
  }
  void ReportAll(const ConfigValues& settings) {
    for (const auto& [id, broker] : std::map(machine_.image()->brokers()))
      Report(id.value(), settings);
  }
  static ConfigValues Age(const std::string& ms) { return {{"topic.retention.ms", ms}}; }
  // On a broker whose own configuration keeps records for a millisecond.
  std::string InForce(const std::string& name = "retention.ms") const {
    const TopicDefaults defaults =
        WithClusterDefaults(machine_.image()->configs(), {{"retention.ms", "1"}});
    return std::string(EffectiveTopicSetting(name, {}, defaults));
  }
  size_t Differences() const { return FindDifferences(*machine_.image()).size(); }

  Machine machine_;
};

TEST_F(AgreedSettingsTest, AnUpgradeKeepsTheRetentionAndStoresTheWeekOnlyIfNobodySetsOne) {
  const auto finalize = [this] {
    EXPECT_TRUE(machine_.Run(RaiseFeatureLevelCommand{0}).ok());
    return machine_.image()->configs().cluster.values;
  };
  for (const char* in_files : {"-1", "2592000000"}) {
    Found();
    ReportAll(Age(in_files));
    EXPECT_EQ(finalize(), ConfigValues());
    EXPECT_EQ(InForce(), in_files);
  }
  Found();
  ReportAll({});
  EXPECT_EQ(InForce(), kWeekMsText);
  EXPECT_EQ(finalize(), Age(kWeekMsText));
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{.remove = {"topic.retention.ms"}}).ok());
  EXPECT_EQ(InForce(), "-1");

  Found();
  ReportAll({});
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{.set = Age("-1")}).ok());
  EXPECT_EQ(finalize(), Age("-1"));
  Found();
  ReportAll({});
  Report(2, Age("-1"));
  EXPECT_EQ(finalize(), ConfigValues()) << "one broker sets it";
  Found();
  for (const int32_t id : {1, 2}) Report(id, {});
  EXPECT_EQ(finalize(), ConfigValues()) << "the third one might set it";
}

TEST_F(AgreedSettingsTest, OffsetsStayWithoutALimitOnlyOnceTheUpgradeIsFinalized) {
  const ConfigValues own = {{kOffsetsRetentionName, "-1"}};
  const auto configs = [this] { return machine_.image()->configs(); };
  EXPECT_EQ(OffsetsRetentionMs(configs(), -1), 604'800'000);
  Report(1, {{kOffsetsRetentionName, kWeekMsText}});  // as 0.5.0 does
  for (const int32_t id : {2, 3}) Report(id, AsReported(configs(), own));
  EXPECT_EQ(Differences(), 0u);
  EXPECT_EQ(OffsetsRetentionMs(configs(), -1), 604'800'000);
  EXPECT_EQ(ReasonIn(machine_.Run(UpdateConfigCommand{.set = own})), Reason::kUnsupportedVersion);
  ASSERT_TRUE(machine_.Run(RaiseFeatureLevelCommand{0}).ok());
  ReportAll(AsReported(configs(), own));
  EXPECT_EQ(OffsetsRetentionMs(configs(), -1), -1);
  EXPECT_TRUE(machine_.Run(UpdateConfigCommand{.set = own}).ok());
  EXPECT_FALSE(machine_.Run(UpdateConfigCommand{.set = {{kOffsetsRetentionName, "0"}}}).ok());
}

TEST_F(AgreedSettingsTest, ANewBrokerWithoutTheKeyChangesNothing) {
  ReportAll(Age("-1"));
  Register(4);
  Report(4, {});
  EXPECT_EQ(InForce(), "-1");
  const SettingDifference found = FindDifferences(*machine_.image()).at(0);
  EXPECT_EQ(found.name, "topic.retention.ms");
  EXPECT_EQ(found.brokers.at("604800000"), std::set{BrokerId(4)});
  EXPECT_EQ(found.in_force, "-1");
}

TEST_F(AgreedSettingsTest, ARollingRestartCountsWithItsLastBrokerAlsoIfThatIsStopped) {
  ReportAll(Age("9000"));
  machine_.Fence(3);
  for (const int32_t id : {1, 2}) {
    Register(id);
    Report(id, Age("5000"));
    EXPECT_EQ(InForce(), "9000");
  }
  Register(3);
  EXPECT_EQ(InForce(), "9000");
  Report(3, Age("5000"));
  EXPECT_EQ(InForce(), "5000");
  EXPECT_EQ(Differences(), 0u);
  ReportAll({});
  EXPECT_EQ(InForce(), "604800000");
}

TEST_F(AgreedSettingsTest, ARemovalIsNoAgreement) {
  ReportAll(Age("-1"));
  for (const int32_t id : {1, 2}) Report(id, Age("5000"));
  Record removal;
  removal.mutable_broker_removed()->set_broker_id(3);
  machine_.Apply({.records = {removal}, .answer = BrokerAnswer{}});
  Register(1);
  Report(1, {{"topic.retention.ms", "5000"}, {"limits.partitions", "7"}});
  Register(4);
  Report(4, Age("5000"));
  EXPECT_EQ(InForce(), "-1");
  EXPECT_EQ(Differences(), 1u);
  ASSERT_TRUE(machine_.Run(UpdateConfigCommand{.set = Age("5000")}).ok());
  EXPECT_EQ(InForce(), "5000");
  EXPECT_EQ(Differences(), 0u);
}

TEST_F(AgreedSettingsTest, WhatWasNeverAgreedDeletesAndWeakensNothing) {
  Report(1, {{"topic.retention.ms", "5000"},
             {"topic.retention.bytes", "9"},
             {"topic.cleanup.policy", "compact"},
             {"topic.durability", "async"},
             {"topic.min.insync.replicas", "3"},
             {"topic.unclean.leader.election.enable", "true"},
             {kOffsetsRetentionName, "60000"}});
  for (const int32_t id : {2, 3}) {
    Report(id, {});
    const DynamicConfigs& configs = machine_.image()->configs();
    const Retention retention = RetentionOf({}, WithClusterDefaults(configs, {}));
    EXPECT_EQ(std::tie(retention.age_ms, retention.partition_bytes, retention.compacts),
              std::tuple(kNoRetentionLimit, kNoRetentionLimit, false));
    EXPECT_EQ(InForce("durability"), "sync");
    EXPECT_EQ(InForce("min.insync.replicas"), "3");
    EXPECT_EQ(InForce("unclean.leader.election.enable"), "false");
    EXPECT_GT(OffsetsRetentionMs(configs, 60'000), 3'000 * int64_t{86'400'000});
  }
  Report(1, {});
  EXPECT_EQ(InForce(), "604800000");
  EXPECT_EQ(InForce("cleanup.policy"), "delete");
}

TEST_F(AgreedSettingsTest, ASpelledOutDefaultIsNoDifference) {
  Report(1, Age("604800000"));
  for (const int32_t id : {2, 3}) Report(id, {});
  EXPECT_EQ(InForce(), "604800000");
  EXPECT_EQ(Differences(), 0u);
}

TEST_F(AgreedSettingsTest, AProtectedTopicKeepsItsFormerDefault) {
  ReportAll(Age("-1"));
  ASSERT_TRUE(machine_.Run(CreateTopicCommand{"a", 1, 3, {{"protected", "true"}}}).ok());
  ReportAll(Age("5000"));
  EXPECT_EQ(InForce(), "5000");
  EXPECT_EQ(machine_.image()->FindTopic("a")->configs.at("retention.ms"), "-1");
}

TEST_F(AgreedSettingsTest, AnEarlierRunCantReport) {
  const int64_t epoch = machine_.EpochOf(1);
  Register(1);
  EXPECT_EQ(ReasonIn(machine_.Run(ReportSettingsCommand{BrokerId(1), epoch, {}})),
            Reason::kFencedEpoch);
}

}  // namespace
}  // namespace catamaran::metadata
