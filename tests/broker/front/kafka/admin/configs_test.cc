// DescribeConfigs, AlterConfigs, IncrementalAlterConfigs and ListConfigResources.
#include "base/text.h"
#include "tests/broker/front/kafka/admin/admin_fixture.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaAdminTest, DescribeConfigsNamesTheSourceOfEachValue) {
  constexpr int8_t kFromTopic = 1, kFromCluster = 3, kFromDefault = 5;
  EXPECT_EQ(Setting("retention.ms").config_source, kFromDefault);
  Ask(IncrementalAlterConfigsRequest{{{kOfBroker, "", {{"log.retention.ms", kSet, "7000"}}}}});
  EXPECT_EQ(Setting("retention.ms").config_source, kFromCluster);
  Create({"own", 1, 1, {}, {{"retention.ms", "5000"}}});
  const DescribeConfigsResponse::Config own = Setting("retention.ms", "own");
  EXPECT_EQ(own.value, "5000");
  EXPECT_EQ(own.config_source, kFromTopic);
  EXPECT_EQ(own.synonyms.at(1).name, "log.retention.ms");
  EXPECT_EQ(own.synonyms.at(1).value, "7000");
  EXPECT_TRUE(own.documentation.has_value());
  EXPECT_TRUE(Setting("node.id", "0", kOfBroker).read_only);
}

TEST_F(KafkaAdminTest, DescribeConfigsAnswersForEachResource) {
  const DescribeConfigsRequest request{
      {{kOfTopic, "t"}, {kOfTopic, "none"}, {kOfTopic, "a b"}, {kOfBroker, "9"}, {99, "x"}}};
  const auto results = Ask(request, 1).results;
  EXPECT_EQ(CodesOf(results), Codes({kNone, kUnknownTopicOrPartition, kInvalidTopic,
                                     kInvalidRequest, kInvalidRequest}));
  EXPECT_GT(results.at(0).configs.size(), 20u);
  EXPECT_TRUE(results.at(0).configs.at(0).synonyms.empty());
}

TEST_F(KafkaAdminTest, AlterConfigsResetsWhatItDoesNotName) {
  const auto code = [&](AlterConfigsRequest::Config config, int16_t version, bool trial = false) {
    const AlterConfigsRequest request{{{kOfTopic, "t", {std::move(config)}}}, trial};
    return Ask(request, version).responses.at(0).error_code;
  };
  const std::optional<std::string> by_default = Setting("retention.ms").value;
  EXPECT_EQ(code({"retention.ms", "5000"}, 0), kNone);
  EXPECT_EQ(code({"retention.ms", "soon"}, 2), kInvalidConfig);
  EXPECT_EQ(code({"retention.ms", "6000"}, 2, /*trial=*/true), kNone);
  EXPECT_EQ(Setting("retention.ms").value, "5000");
  EXPECT_EQ(code({"max.message.bytes", "200"}, 2), kNone);
  EXPECT_EQ(Setting("retention.ms").value, by_default);
  EXPECT_EQ(ProduceRecords(20), kMessageTooLarge);
}

TEST_F(KafkaAdminTest, IncrementalAlterConfigsEditsOnlyWhatItNames) {
  using Edits = std::vector<IncrementalAlterConfigsRequest::Config>;
  const auto code = [&](Edits edits, int16_t version = 1) {
    const IncrementalAlterConfigsRequest request{{{kOfTopic, "t", std::move(edits)}}};
    return Ask(request, version).responses.at(0).error_code;
  };
  const std::optional<std::string> by_default = Setting("retention.ms").value;
  EXPECT_EQ(code({{"retention.ms", kSet, "5000"}}, 0), kNone);
  EXPECT_EQ(code({{"cleanup.policy", kAppend, "compact"}}), kNone);
  EXPECT_EQ(Setting("cleanup.policy").value, "delete,compact");
  EXPECT_EQ(code({{"cleanup.policy", kSubtract, "delete"}}), kNone);
  EXPECT_EQ(Setting("cleanup.policy").value, "compact");

  EXPECT_EQ(code({{"retention.ms", kSet, "1"}, {"no.such", kSet, "1"}}), kInvalidConfig);
  EXPECT_EQ(code({{"retention.ms", kSet}}), kInvalidConfig);
  EXPECT_EQ(code({{"retention.ms", kAppend, "1"}}), kInvalidConfig);
  EXPECT_EQ(code({{"retention.ms", 9, "1"}}), kInvalidRequest);
  EXPECT_EQ(code({{"retention.ms", kSet, "1"}, {"retention.ms", kRemove}}), kInvalidRequest);
  EXPECT_EQ(Setting("retention.ms").value, "5000");
  EXPECT_EQ(code({{"retention.ms", kRemove}}), kNone);
  EXPECT_EQ(Setting("retention.ms").value, by_default);
}

TEST_F(KafkaAdminTest, IncrementalAlterConfigsTakesKafkasNamesForTheCluster) {
  const IncrementalAlterConfigsRequest request{{{kOfBroker, "", {{"num.partitions", kSet, "4"}}},
                                                {kOfBroker, "0", {{"node.id", kSet, "4"}}}}};
  EXPECT_EQ(CodesOf(Ask(request).responses), Codes({kNone, kInvalidConfig}));
  Create({"u", -1, -1});
  EXPECT_EQ(Topic("u").partitions.size(), 4u);
}

TEST_F(KafkaAdminTest, IncrementalAlterConfigsTakesWhatKafkaTakes) {
  const auto code = [&](int8_t type, const std::string& name, const std::string& value) {
    const IncrementalAlterConfigsRequest request{{{type, "t", {{name, kSet, value}}}}};
    return Ask(request).responses.at(0).error_code;
  };
  EXPECT_EQ(code(kOfTopic, "leader.replication.throttled.replicas", std::string(30'000, '1')),
            kNone);
  constexpr int8_t kOfGroup = 32, kFromGroup = 8;
  EXPECT_EQ(Setting("consumer.session.timeout.ms", "t", kOfGroup).value, "45000");
  EXPECT_EQ(code(kOfGroup, "consumer.session.timeout.ms", "50000"), kNone);
  EXPECT_EQ(Setting("consumer.session.timeout.ms", "t", kOfGroup).config_source, kFromGroup);
  EXPECT_EQ(code(kOfGroup, "consumer.heartbeat.interval.ms", "20000"), kInvalidConfig);
  EXPECT_EQ(code(kOfGroup, "retention.ms", "1"), kInvalidConfig);
}

TEST_F(KafkaAdminTest, IncrementalAlterConfigsDeletesASettingThatDoesNotExist) {
  Ask(IncrementalAlterConfigsRequest{{{kOfTopic, "t", {{"retention.ms", kSet, "5000"}}}}});
  const IncrementalAlterConfigsRequest request{
      {{kOfTopic, "t", {{"no.such", kRemove}}},
       {kOfBroker, "0", {{"log.cleaner.threads", kRemove}}},
       {32, "g", {{"no.such", kRemove}}},
       {kOfTopic, "none", {{"no.such", kRemove}}}}};
  EXPECT_EQ(CodesOf(Ask(request).responses),
            Codes({kNone, kNone, kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(Setting("retention.ms").value, "5000");
}

TEST_F(KafkaAdminTest, ListConfigResourcesHasTopicsBrokersAndGroupsWithSettings) {
  const auto listed = [&](std::vector<int8_t> types, int16_t version = 1) {
    std::string names;
    for (const auto& each : Ask(ListConfigResourcesRequest{types}, version).config_resources) {
      names += Cat(int{each.resource_type}, ":", each.resource_name, " ");
    }
    return names;
  };
  Ask(IncrementalAlterConfigsRequest{
      {{32, "g", {{"consumer.session.timeout.ms", kSet, "50000"}}}}});
  EXPECT_EQ(listed({}), "2:t 4:0 32:g ");
  EXPECT_EQ(listed({32, 32, 8, 16}), "32:g ");
  EXPECT_EQ(listed({}, 0), "") << "it has only client metrics";
  EXPECT_EQ(Ask(ListConfigResourcesRequest{{2, 99}}).error_code, kUnsupportedVersion);
  Ask(IncrementalAlterConfigsRequest{{{32, "g", {{"consumer.session.timeout.ms", kRemove}}}}});
  EXPECT_EQ(listed({32}), "");
  broker().authorizer.denies = [](const TestAuthorizer::Right& right) {
    return std::get<Resource>(right) == Resource::kTopic;
  };
  EXPECT_EQ(listed({}), "4:0 ");
}

}  // namespace
}  // namespace catamaran::broker::kafka
