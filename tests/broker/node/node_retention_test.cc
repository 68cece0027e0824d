// Retention by age on a node, in virtual time.
#include <gtest/gtest.h>

#include "base/error.h"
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
