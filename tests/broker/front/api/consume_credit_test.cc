#include "broker/service/consume/consume_credit.h"

#include <gtest/gtest.h>

#include "tests/broker/front/api/consume_session_fixture.h"

namespace catamaran::broker {
namespace {

class ConsumeCreditTest : public testing::Test {
 protected:
  // The client takes all that it can get, and acknowledges it after `trip`.
  void RoundTrips(int count, Duration trip, int64_t record_bytes = 10) {
    for (; count > 0; --count) {
      credit_.AdvanceTo(now_);
      const int64_t records = std::min(credit_.left().records, credit_.left().bytes / record_bytes);
      credit_.OnSent({records, records * record_bytes});
      now_ = now_ + trip;
      credit_.OnAcknowledged({records, records * record_bytes}, now_);
    }
  }

  static constexpr Duration kFar = std::chrono::milliseconds(60);
  ConsumeCredit credit_;
  MonotonicTime now_;
};

TEST_F(ConsumeCreditTest, TheDefaultDoublesWithEachRoundTripUpToItsLimit) {
  ASSERT_TRUE(credit_.Open({}, /*follows=*/true).ok());
  RoundTrips(5, kFar);
  EXPECT_EQ(credit_.whole().records, 16'000);
  RoundTrips(50, kFar);
  EXPECT_EQ(credit_.whole().records, kConsumeCreditGrownMax.records);
  EXPECT_EQ(credit_.whole().bytes, kConsumeCreditGrownMax.bytes);
}

TEST_F(ConsumeCreditTest, ASlowOrIdleClientHasTheDefault) {
  ASSERT_TRUE(credit_.Open({}, /*follows=*/true).ok());
  RoundTrips(20, std::chrono::seconds(2));
  EXPECT_EQ(credit_.whole().records, kConsumeCreditDefault.records);
  RoundTrips(20, kFar);
  credit_.AdvanceTo(now_ + 2 * kConsumeCreditTime);
  EXPECT_EQ(credit_.whole().records, kConsumeCreditDefault.records);
  EXPECT_EQ(credit_.whole().bytes, kConsumeCreditDefault.bytes);
}

TEST_F(ConsumeCreditTest, ALimitThatTheClientHasSetStays) {
  ASSERT_TRUE(credit_.Open({.records = 50}, /*follows=*/true).ok());
  RoundTrips(20, kFar, /*record_bytes=*/1 << 20);
  EXPECT_EQ(credit_.whole().records, 50);
  EXPECT_EQ(credit_.whole().bytes, kConsumeCreditGrownMax.bytes);
  // What has grown doesn't count toward the highest credit.
  const int64_t most = kConsumeCreditMax.bytes - kConsumeCreditDefault.bytes;
  EXPECT_FALSE(credit_.Add({.bytes = most + 1}).ok());
  EXPECT_TRUE(credit_.Add({.bytes = 1}).ok());
  EXPECT_EQ(credit_.whole().bytes, kConsumeCreditDefault.bytes + 1);
  EXPECT_TRUE(credit_.Add({.bytes = most - 1}).ok());
}

TEST_F(ConsumeSessionTest, TheDefaultCreditFollowsTheClientAndLetsLargerBatchesPass) {
  v1::ProduceRequest request;
  request.set_topic("t");
  for (int i = 0; i < 1'500; ++i) request.add_records()->set_value(std::string(500, 'v'));
  for (int i = 0; i < 10; ++i) {
    const auto stored = broker_.Await<v1::ProduceResponse>(
        [&](auto reply) { broker_.node().produce_api().Produce({}, request, std::move(reply)); });
    ASSERT_TRUE(stored.value().results(0).has_receipt());
  }
  ScriptedConsumer& client = Open("batch_codecs: COMPRESSION_NONE");
  EXPECT_EQ(client.offsets.size(), 1'000u);
  for (int trip = 0; trip < 6; ++trip) {
    client.AcknowledgeAll();
    broker_.world.RunFor(std::chrono::milliseconds(100));
  }
  EXPECT_NE(client.Last(Response::kRecords).records().batches(), "");
  Run(2);
  EXPECT_EQ(Committed(), 15'010);
}

}  // namespace
}  // namespace catamaran::broker
