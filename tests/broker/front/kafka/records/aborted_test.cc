// What Kafka's consumers learn of open and aborted transactions.
#include <gtest/gtest.h>

#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/sim_transactions.h"

namespace catamaran::broker::kafka {
namespace {

using KafkaIsolationTest = KafkaTest;

TEST_F(KafkaIsolationTest, OnlyReadersOfCommittedRecordsGetAbortedTransactionsAndStopAtOpenOnes) {
  SimTransactions writers(&broker());
  writers.Write("a", "committed");
  writers.Commit("a");
  writers.Write("a", "aborted");
  writers.Abort("a");
  writers.Write("b", "open");
  const auto fetch = [&](int8_t isolation) {
    const FetchRequest request{.isolation_level = isolation,
                               .topics = {{"", topic_id_, {{.partition_max_bytes = 1 << 20}}}}};
    return Ask(request).responses.at(0).partitions.at(0);
  };
  const auto end = [&](int8_t isolation) {
    const ListOffsetsRequest request{.isolation_level = isolation,
                                     .topics = {{"t", {{.timestamp = -1}}}}};
    return Ask(request).topics.at(0).partitions.at(0).offset;
  };

  const FetchResponse::Partition committed = fetch(1);
  EXPECT_EQ(committed.last_stable_offset, 4);
  EXPECT_EQ(committed.high_watermark, 5);
  ASSERT_EQ(committed.aborted_transactions->size(), 1u);
  EXPECT_EQ(committed.aborted_transactions->at(0).producer_id, writers.producer_id("a"));
  EXPECT_EQ(committed.aborted_transactions->at(0).first_offset, 2);
  EXPECT_EQ(JoinParts(committed.records->parts).view().find("open"), std::string_view::npos);
  EXPECT_EQ(end(1), 4);

  const FetchResponse::Partition all = fetch(0);
  EXPECT_TRUE(all.aborted_transactions->empty());
  EXPECT_NE(JoinParts(all.records->parts).view().find("open"), std::string_view::npos);
  EXPECT_EQ(end(0), 5);
}

}  // namespace
}  // namespace catamaran::broker::kafka
