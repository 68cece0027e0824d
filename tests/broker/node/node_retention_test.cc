// Retention by age on a node, in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/error.h"
#include "base/versions/message_text.h"
#include "broker/service/admin/health.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

TEST(NodeTest, ASegmentCountsAsDeletedWhenRetentionEmptiesItsPartition) {
  SimBroker broker(9);
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.ConfirmClock().ok());
  ASSERT_TRUE(broker.CreateTopic("t", 1, {{"retention.ms", "1000"}}).ok());
  ASSERT_TRUE(broker.Produce("t", "only")->results(0).has_receipt());
  const auto deleted = [&] { return broker.counters().Get(Counter::kSegmentsDeleted); };
  EXPECT_TRUE(broker.world.RunUntil([&] { return deleted() == 1; }, std::chrono::minutes(1)));
  // The file is removed after the next append, and doesn't count again.
  ASSERT_TRUE(broker.Produce("t", "next")->results(0).has_receipt());
  broker.world.RunFor(std::chrono::minutes(2));
  EXPECT_EQ(deleted(), 2);
}

TEST(NodeTest, TheWeekOfAnUpgradedClusterHoldsUntilSomebodyRemovesIt) {
  SimBroker broker(9);
  broker.controller_limits.first_feature_level = 24;
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.CreateTopic("t").ok());
  const auto kept_ms = [&] {
    return (*broker.node().context().catalog->FindByName("t", ""))->config.retention_ms;
  };
  EXPECT_EQ(kept_ms(), 604'800'000);
  const auto described = broker.Await<v1::GetClusterConfigResponse>([&](auto reply) {
    broker.node().handlers().configs->GetClusterConfig({}, {}, std::move(reply));
  });
  EXPECT_THAT(versions::OneLineText(*described),
              testing::HasSubstr(R"("topic.retention.ms" value: "604800000")"));
  ASSERT_TRUE(broker.CreateTopic("kept", 1, {{"retention.ms", "-1"}}).ok());
  v1::PreviewDeletionRequest reset;
  reset.add_topics()->set_topic("kept");
  reset.mutable_topics(0)->add_remove_configs("retention.ms");
  const auto preview = broker.Await<v1::PreviewDeletionResponse>(
      [&](auto reply) { broker.topics().PreviewDeletion({}, reset, std::move(reply)); });
  EXPECT_THAT(versions::OneLineText(*preview), testing::HasSubstr("falls from no limit to 7d"));
  const int64_t epoch = broker.metadata().image()->brokers().at(SimBroker::kSelf).epoch;
  ASSERT_TRUE(broker.Submit(metadata::ReportSettingsCommand{SimBroker::kSelf, epoch, {}}).ok());
  ASSERT_TRUE(broker.Submit(metadata::RaiseFeatureLevelCommand{0}).ok());
  EXPECT_EQ(kept_ms(), 604'800'000);
  ASSERT_TRUE(broker.Submit(metadata::UpdateConfigCommand{.remove = {"topic.retention.ms"}}).ok());
  EXPECT_EQ(kept_ms(), -1);
}

// Follows the advice of disk_filling.
TEST(NodeTest, HealthSaysHowLongTheRoomLastsAndWhichTopicsTakeIt) {
  SimBroker broker(9);
  broker.disk.SetCapacity(100 << 20);
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.CreateTopic("large").ok() && broker.CreateTopic("small").ok());
  const auto disk_filling = [&] {
    const auto report = broker.Await<HealthReport>(
        [&](auto reply) { CheckHealth(broker.node().context(), {}, std::move(reply)); });
    for (const HealthFinding& finding : report.value().findings) {
      if (finding.kind == HealthKind::kDiskFilling) return finding.message;
    }
    return std::string();
  };
  ASSERT_TRUE(broker.Produce("small", "v").ok());
  EXPECT_EQ(disk_filling(), "");
  for (int i = 0; i < 12; ++i) {
    ASSERT_TRUE(broker.Produce("large", std::string(500'000, 'v'))->results(0).has_receipt());
    broker.world.RunFor(std::chrono::seconds(10));
  }
  EXPECT_THAT(
      disk_filling(),
      testing::ContainsRegex("will be full in [0-9]+ minutes.*topics: large .5.7 MiB., small"));
  broker.disk.SetCapacity(int64_t{100} << 30);
  broker.world.RunFor(std::chrono::minutes(1));
  EXPECT_EQ(disk_filling(), "");
  EXPECT_TRUE(broker.Fetch("large", 0).ok());
}

// Their shards skip the turns of idle replicas.
TEST(NodeTest, RetentionReachesEachOfManyIdlePartitions) {
  constexpr int kPartitions = 600;
  SimBroker broker(21);
  ASSERT_TRUE(broker.Start().ok());
  ASSERT_TRUE(broker.ConfirmClock().ok());
  ASSERT_TRUE(broker.CreateTopic("t", kPartitions, {{"retention.ms", "300000"}}).ok());
  for (int p = 0; p < kPartitions; ++p) {
    v1::ProduceRequest request;
    request.set_topic("t");
    request.set_partition(p);
    request.add_records()->set_value("v");
    ASSERT_TRUE(broker.Produce(std::move(request))->results(0).has_receipt());
  }
  ASSERT_EQ(broker.Fetch("t", 0)->records_size(), 1);
  broker.world.RunFor(std::chrono::minutes(5) + kIdleMaintenanceIntervalMax);
  for (int p = 0; p < kPartitions; ++p) {
    EXPECT_EQ(ReasonOf(broker.Fetch("t", 0, 0, p).status()), Reason::kOffsetOutOfRange) << p;
  }
}

}  // namespace
}  // namespace catamaran::broker
