// Settings of the cluster and of brokers: who decides, what they change, what is refused.
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "gmock/gmock.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/partition_rules.h"
#include "tests/metadata/metadata_fixture.h"

namespace catamaran::metadata {
namespace {

using ::testing::HasSubstr;

class ControllerConfigsTest : public ::testing::Test {
 protected:
  ControllerConfigsTest() {
    EXPECT_TRUE(machine_.Run(ClaimControllerCommand{BrokerId(1)}).ok());
    for (int32_t id = 1; id <= 3; ++id) {
      machine_.RegisterBroker(id, DirectoryId{Uuid::FromRandom(3, static_cast<uint64_t>(id))});
    }
  }

  absl::StatusOr<Answer> SetOf(BrokerId broker, ConfigValues set,
                               std::vector<std::string> remove = {},
                               const CommandOptions& options = {}) {
    return machine_.Run(UpdateConfigCommand{broker, std::move(set), std::move(remove), {}},
                        options);
  }
  absl::StatusOr<Answer> Set(ConfigValues set, std::vector<std::string> remove = {}) {
    return SetOf(kNoBroker, std::move(set), std::move(remove));
  }
  static ScopedConfigs ConfigsIn(const absl::StatusOr<Answer>& answer) {
    EXPECT_TRUE(answer.ok()) << answer.status();
    return answer.ok() ? std::get<ConfigAnswer>(*answer).configs : ScopedConfigs();
  }
  const DynamicConfigs& configs() const { return machine_.image()->configs(); }

  Machine machine_;
};

TEST_F(ControllerConfigsTest, AreSetTakenBackAndRebuilt) {
  const ScopedConfigs first = ConfigsIn(Set({{"log.level", "debug"}, {"limits.calls", "500"}}));
  EXPECT_EQ(first.values.size(), 2u);
  EXPECT_EQ(first.version, machine_.image()->revision());
  ConfigsIn(SetOf(BrokerId(2), {{"log.level", "error"}}));
  CheckRebuild(*machine_.image());
  EXPECT_EQ(DynamicValue(configs(), BrokerId(1), "log.level"), "debug");
  EXPECT_EQ(DynamicValue(configs(), BrokerId(2), "log.level"), "error");
  EXPECT_EQ(DynamicNumber(configs(), BrokerId(2), "limits.calls"), 500);
  ConfigsIn(SetOf(BrokerId(2), {}, {"log.level"}));
  EXPECT_EQ(DynamicValue(configs(), BrokerId(2), "log.level"), "debug");
  const ScopedConfigs last = ConfigsIn(Set({}, {"log.level", "limits.calls"}));
  EXPECT_EQ(last, ScopedConfigs());
  EXPECT_TRUE(configs().empty());
  CheckRebuild(*machine_.image());
}

TEST_F(ControllerConfigsTest, WhatIsSetAlreadyChangesNothing) {
  ConfigsIn(Set({{"log.level", "debug"}}));
  const MetadataRevision before = machine_.image()->revision();
  EXPECT_EQ(ConfigsIn(Set({{"log.level", "debug"}}, {"limits.calls"})).version, before);
  EXPECT_EQ(machine_.image()->revision(), before);
}

TEST_F(ControllerConfigsTest, RefusalsNameWhatWasMeant) {
  const auto message = [](const absl::StatusOr<Answer>& answer, Reason reason) {
    EXPECT_EQ(ReasonIn(answer), reason) << answer.status();
    return std::string(answer.status().message());
  };
  EXPECT_THAT(message(Set({{"log.levle", "debug"}}), Reason::kInvalidConfig),
              HasSubstr("'log.level'"));
  EXPECT_THAT(message(Set({{"retention.ms", "5"}}), Reason::kInvalidConfig),
              HasSubstr("'topic.retention.ms'"));
  EXPECT_THAT(message(Set({{"topic.retention.msec", "5"}}), Reason::kInvalidConfig),
              HasSubstr("'topic.retention.ms'"));
  EXPECT_THAT(message(Set({{"log.level", "loud"}}), Reason::kInvalidConfig), HasSubstr("warning"));
  EXPECT_THAT(message(SetOf(BrokerId(1), {{"limits.partitions", "5"}}), Reason::kInvalidConfig),
              HasSubstr("for the cluster"));
  message(Set({{"topic.compression.type", "zip"}}), Reason::kInvalidConfig);
  message(Set({{"limits.calls", "1"}}), Reason::kInvalidConfig);
  message(Set({{"topic.", "1"}}), Reason::kInvalidConfig);
  message(Set({{"", "1"}}), Reason::kInvalidConfig);
  message(Set({}, {"nonsense"}), Reason::kInvalidConfig);
  message(Set({{"log.level", "info"}}, {"log.level"}), Reason::kInvalidArgument);
  message(SetOf(BrokerId(9), {{"log.level", "info"}}), Reason::kUnknownBroker);
  // All or nothing.
  message(Set({{"limits.calls", "500"}, {"log.level", "loud"}}), Reason::kInvalidConfig);
  EXPECT_TRUE(configs().empty());
}

TEST_F(ControllerConfigsTest, CompareAndSetAndRepeatedRequests) {
  const MetadataRevision version = ConfigsIn(Set({{"log.level", "debug"}})).version;
  UpdateConfigCommand command{kNoBroker, {{"log.level", "info"}}, {}, MetadataRevision(0)};
  EXPECT_EQ(ReasonIn(machine_.Run(command)), Reason::kVersionMismatch);
  command.expected_version = version;
  const CommandOptions once{.request_id = "r-1"};
  const ScopedConfigs changed = ConfigsIn(machine_.Run(command, once));
  EXPECT_GT(changed.version, version);
  EXPECT_EQ(ConfigsIn(machine_.Run(command, once)), changed) << "a retry gets the first answer";
  command.set["log.level"] = "error";
  EXPECT_EQ(ReasonIn(machine_.Run(command, once)), Reason::kInvalidArgument);
  const CommandOptions check{.validate_only = true};
  EXPECT_EQ(ConfigsIn(SetOf(kNoBroker, {{"log.level", "error"}}, {}, check)).values.at("log.level"),
            "error");
  EXPECT_EQ(configs().cluster, changed);
}

TEST_F(ControllerConfigsTest, TheControllerGoesByThem) {
  ConfigsIn(Set({{"cluster.default_partitions", "4"},
                 {"cluster.default_replication_factor", "2"},
                 {"limits.partitions", "5"}}));
  const TopicRef topic = TopicOf(machine_.Run(CreateTopic("a", 0)));
  ASSERT_NE(topic, nullptr);
  EXPECT_EQ(topic->partitions.size(), 4u);
  EXPECT_EQ(topic->partitions[0].replicas.size(), 2u);
  EXPECT_EQ(ReasonIn(machine_.Run(CreateTopic("b", 2))), Reason::kLimitExceeded);
  ConfigsIn(Set({{"cluster.default_replication_factor", "4"}}, {"limits.partitions"}));
  EXPECT_EQ(ReasonIn(machine_.Run(CreateTopic("b", 2))), Reason::kReplicationUnavailable)
      << "fewer replicas than the operator wants aren't made without a word";
}

TEST_F(ControllerConfigsTest, DefaultsOfTopicsDecideWhoIsEligible) {
  CreateTopicCommand create = CreateTopic("a", 1);
  create.replication_factor = 2;
  ConfigsIn(Set({{"topic.min.insync.replicas", "2"}}));
  ASSERT_TRUE(machine_.Run(create).ok());
  const auto first = [&] { return machine_.image()->FindTopic("a")->partitions[0]; };
  machine_.Fence(first().replicas[1].value());
  EXPECT_EQ(first().eligible_leader_replicas.size(), 1u) << "below the minimum of two";
  ConfigsIn(Set({}, {"topic.min.insync.replicas"}));
  EXPECT_TRUE(first().eligible_leader_replicas.empty());
}

TEST_F(ControllerConfigsTest, ThreeReplicasKeepAMinimumOfTwoWhenAnotherIsRemoved) {
  const auto minimum = [&](const std::string& name) {
    const TopicRef topic = machine_.image()->FindTopic(name);
    return MinInSync(*topic, WithClusterDefaults(configs(), {}), FewestReplicas(*topic));
  };
  ConfigsIn(Set({{"topic.min.insync.replicas", "3"}}));
  for (const auto& [name, factor] : {std::pair{"three", 3}, {"two", 2}}) {
    CreateTopicCommand create = CreateTopic(name, 1);
    create.replication_factor = factor;
    ASSERT_TRUE(machine_.Run(create).ok());
  }
  ConfigsIn(Set({}, {"topic.min.insync.replicas"}));
  EXPECT_EQ(minimum("three"), 2);
  EXPECT_EQ(minimum("two"), 1);
  for (const std::string name : {"three", "two"}) {
    ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{name, {{"min.insync.replicas", "1"}}}).ok());
    EXPECT_EQ(minimum(name), 1);
    ASSERT_TRUE(machine_.Run(UpdateTopicConfigCommand{name, {}, {"min.insync.replicas"}}).ok());
  }
  EXPECT_EQ(minimum("three"), 2);
  EXPECT_EQ(minimum("two"), 1);
}

TEST_F(ControllerConfigsTest, ValuesComeFromTheNearestPlace) {
  ConfigsIn(Set({{"topic.retention.ms", "7"}, {"log.level", "warning"}}));
  ConfigsIn(SetOf(BrokerId(2), {{"log.level", "error"}}));
  const TopicDefaults own = {{"retention.ms", "5"}, {"durability", "async"}};
  EXPECT_EQ(WithClusterDefaults(configs(), own),
            (TopicDefaults{{"retention.ms", "7"}, {"durability", "async"}}));
  const ConfigValues started_with = {{"log.level", "debug"}, {"limits.calls", "600"}};
  const auto find = [&](BrokerId broker, const std::optional<ConfigValues>& values,
                        std::string_view name) {
    for (const DescribedSetting& each : DescribeDynamicConfig(configs(), broker, values)) {
      if (each.name == name) return std::pair(each.value, each.origin);
    }
    return std::pair(std::string("absent"), ConfigOrigin::kUnknown);
  };
  using Found = std::pair<std::string, ConfigOrigin>;
  const BrokerId one(1);
  const BrokerId two(2);
  EXPECT_EQ(find(two, started_with, "log.level"), Found("error", ConfigOrigin::kBrokerOverride));
  EXPECT_EQ(find(one, started_with, "log.level"), Found("warning", ConfigOrigin::kCluster));
  EXPECT_EQ(find(one, started_with, "limits.calls"), Found("600", ConfigOrigin::kBroker));
  EXPECT_EQ(find(one, started_with, "limits.streams"), Found("10000", ConfigOrigin::kDefault));
  EXPECT_EQ(find(one, std::nullopt, "limits.streams"), Found("", ConfigOrigin::kUnknown));
  EXPECT_EQ(find(one, started_with, "topic.retention.ms").first, "absent") << "the cluster's alone";
  EXPECT_EQ(find(kNoBroker, started_with, "topic.retention.ms"),
            Found("7", ConfigOrigin::kCluster));
}

TEST_F(ControllerConfigsTest, KafkasThrottleReplacesTheLimitOfMoves) {
  ConfigsIn(Set({{"moves.bytes_per_second", "7"}}));
  ConfigsIn(SetOf(BrokerId(2), {{"leader.replication.throttled.rate", "9"}}));
  EXPECT_EQ(MoveBytesPerSecond(configs(), BrokerId(1)), 7);
  EXPECT_EQ(MoveBytesPerSecond(configs(), BrokerId(2)), 9);
}

// The order of the table, and that every default is a value that may be set.
TEST_F(ControllerConfigsTest, TheTableIsSound) {
  std::string_view before;
  for (const DynamicSetting& setting : DynamicSettings()) {
    const ConfigDefinition& definition = setting.definition;
    EXPECT_LT(before, definition.name);
    before = definition.name;
    EXPECT_TRUE(ValidateDynamicConfig(kNoBroker, definition.name, definition.default_value).ok())
        << definition.name;
  }
}

}  // namespace
}  // namespace catamaran::metadata
