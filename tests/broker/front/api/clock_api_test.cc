// What a node deletes by age when its clock is in doubt, and what an operator can do about it.
#include <gtest/gtest.h>

#include "base/error.h"
#include "broker/front/api/handlers.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker {
namespace {

using std::chrono::hours;
using std::chrono::minutes;

constexpr Duration kOneMonth = hours(24 * 30);

int64_t LogStart(SimBroker& broker) { return broker.Fetch("t", 1)->log_start_offset(); }

class ClockApiTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    broker_.world.RunFor(minutes(70));  // what is stored from here on has a date that is believed
    ASSERT_TRUE(broker_.CreateTopic("t", 1, {{"retention.ms", "604800000"}}).ok());
    ASSERT_TRUE(broker_.Produce("t", "kept")->results(0).has_receipt());
    ASSERT_TRUE(broker_.Stop());
    broker_.Kill();
    broker_.node_host.clock().JumpWall(kOneMonth);
    ASSERT_TRUE(broker_.Start().ok());
  }
  SimBroker broker_{4};
};

TEST_F(ClockApiTest, AStartWithAWrongClockDeletesNothing) {
  broker_.world.RunFor(minutes(55));
  EXPECT_EQ(LogStart(broker_), 0);
  broker_.node_host.clock().JumpWall(-kOneMonth);  // somebody has set it
  broker_.world.RunFor(hours(5));
  EXPECT_EQ(LogStart(broker_), 0);
}

TEST_F(ClockApiTest, AfterAnHourWithoutContradictionItDoes) {
  broker_.world.RunFor(minutes(70));
  EXPECT_EQ(LogStart(broker_), 1);
}

TEST_F(ClockApiTest, AnOperatorDecides) {
  auto clock = broker_.Await<v1::DescribeClockResponse>([&](auto reply) {
    broker_.node().handlers().brokers->DescribeClock({}, {}, std::move(reply));
  });
  ASSERT_TRUE(clock.ok()) << clock.status();
  EXPECT_EQ(clock->clock().state(), v1::CLOCK_STATE_SETTLING);
  EXPECT_GT(clock->clock().settles_in_ms(), 50 * 60'000);

  EXPECT_EQ(ReasonOf(broker_.ConfirmClock(BrokerId(9)).status()), Reason::kUnknownBroker);
  EXPECT_TRUE(broker_.ConfirmClock(SimBroker::kSelf, /*validate_only=*/true)->changed());
  broker_.world.RunFor(minutes(5));
  EXPECT_EQ(LogStart(broker_), 0);

  const auto confirmed = broker_.ConfirmClock();
  ASSERT_TRUE(confirmed.ok()) << confirmed.status();
  EXPECT_TRUE(confirmed->changed());
  EXPECT_EQ(confirmed->clock().state(), v1::CLOCK_STATE_CONFIRMED_BY_OPERATOR);
  EXPECT_FALSE(broker_.ConfirmClock()->changed());
  broker_.world.RunFor(minutes(1));
  EXPECT_EQ(LogStart(broker_), 1);
}

}  // namespace
}  // namespace catamaran::broker
