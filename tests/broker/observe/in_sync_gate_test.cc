#include "broker/observe/in_sync_gate.h"

#include "broker/observe/partition_count.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/broker/image_fixture.h"
#include "tests/sim/sim_executor.h"

namespace catamaran::broker {
namespace {

constexpr Duration kTimeout = std::chrono::seconds(60);

class InSyncGateTest : public ImageTest {
 protected:
  void Pass(Duration time) { world_.RunFor(time); }
  int64_t CountBehind(int32_t id) const {
    PartitionCount behind([id](const auto& state) { return IsBehind(state, BrokerId(id)); });
    return behind.Apply(*metadata::DiffImages(metadata::MetadataImage(), *image_));
  }

  sim::World world_{1};
  sim::SimClock clock_{world_, Duration(0), TimestampMs(0)};
};

TEST_F(InSyncGateTest, OpensWhenAllReplicasAreBack) {
  InSyncGate gate(&clock_, kTimeout);
  EXPECT_FALSE(gate.Check().ok) << "the broker doesn't serve yet";
  gate.OnImage(2);
  EXPECT_FALSE(gate.Check().ok);
  EXPECT_THAT(gate.Check().detail, ::testing::HasSubstr("2 replicas aren't in sync"));
  gate.OnImage(0);
  EXPECT_TRUE(gate.Check().ok);
  gate.OnImage(5);
  EXPECT_TRUE(gate.Check().ok) << "who falls behind later still serves";
}

TEST_F(InSyncGateTest, OpensWhenTheTimeIsOver) {
  InSyncGate gate(&clock_, kTimeout);
  Pass(2 * kTimeout);
  EXPECT_FALSE(gate.passed()) << "the time begins when the broker serves";
  gate.OnImage(1);
  Pass(kTimeout - std::chrono::seconds(1));
  gate.OnImage(1);
  EXPECT_FALSE(gate.passed());
  Pass(std::chrono::seconds(1));
  EXPECT_TRUE(gate.passed());
  EXPECT_THAT(gate.Check().detail, ::testing::HasSubstr("startup.in_sync_timeout_ms is over"));
}

TEST_F(InSyncGateTest, WithoutATimeItDoesntWait) {
  InSyncGate gate(&clock_, Duration(0));
  EXPECT_TRUE(gate.Check().ok);
}

TEST_F(InSyncGateTest, CountsWhatMayComeBackIntoSync) {
  Brokers(3);
  Topic("cars", 3, {1, 2, 3}, "1");
  Topic("lonely", 2, {2}, "1");
  EXPECT_EQ(CountBehind(2), 0);
  Fence(2);
  ComeBack(2);
  // Nobody else holds what is lonely: it leads that again, and nothing can be behind it.
  EXPECT_EQ(CountBehind(2), 3);
  EXPECT_EQ(CountBehind(3), 0);
  // With no leader there's nobody to copy from, and nothing to wait for.
  Fence(1);
  Fence(3);
  EXPECT_EQ(CountBehind(2), 0);
}

}  // namespace
}  // namespace catamaran::broker
