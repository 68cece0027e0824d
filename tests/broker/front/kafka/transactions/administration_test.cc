// DescribeTransactions, ListTransactions, DescribeProducers and WriteTxnMarkers.
#include <algorithm>

#include "tests/broker/front/kafka/transactions/transactions_fixture.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaTransactionsTest, DescribeTransactionsHasKafkasStates) {
  EXPECT_EQ(Transaction().transaction_state, "Empty");
  EXPECT_EQ(Transaction().transaction_start_time_ms, -1);
  const int64_t began_ms = broker().node_host.clock().WallNow().value();
  Add({0, 1});
  AddGroup();
  const auto open = Transaction();
  EXPECT_EQ(open.transaction_state, "Ongoing");
  EXPECT_EQ(open.producer_id, producer_.id);
  EXPECT_EQ(open.transaction_timeout_ms, kTimeoutMs);
  EXPECT_LT(std::abs(open.transaction_start_time_ms - began_ms), 100);
  ASSERT_EQ(open.topics.size(), 1u);
  EXPECT_EQ(open.topics[0].topic, "t");
  EXPECT_EQ(open.topics[0].partitions, (Numbers{0, 1}));
  End(kNewEnd, true);
  EXPECT_EQ(Transaction().transaction_state, "CompleteCommit");
  EXPECT_EQ(Transaction().producer_epoch, producer_.epoch);
  Add();
  End(kNewEnd, false);
  EXPECT_EQ(Transaction().transaction_state, "CompleteAbort");
  EXPECT_EQ(CodesOf(Ask(DescribeTransactionsRequest{{"none", "x", "x", ""}}).transaction_states),
            Codes({kTransactionalIdNotFound, kNone, kInvalidRequest}));

  CreateStuckTopic();
  for (const bool commits : {true, false}) {
    StartProducer(commits ? "commits" : "aborts");
    Add({0}, "stuck");
    End(kNewEnd, commits);
    EXPECT_EQ(Transaction(producer_.name).transaction_state,
              commits ? "PrepareCommit" : "PrepareAbort");
  }
}

TEST_F(KafkaTransactionsTest, ACommitWaitsForNoMarkerOfAPurgedTopic) {
  CreateStuckTopic();
  Add({0}, "stuck");
  End(kNewEnd, true);
  ASSERT_EQ(Transaction().transaction_state, "PrepareCommit");
  ASSERT_TRUE(broker().Submit(metadata::DeleteTopicCommand{.name = "stuck", .purge = true}).ok());
  RunFor(std::chrono::seconds(10));
  EXPECT_EQ(Transaction().transaction_state, "CompleteCommit");
}

TEST_F(KafkaTransactionsTest, ListTransactionsAppliesEachFilter) {
  const auto listed = [&](const ListTransactionsRequest& request) {
    std::string ids;
    for (const auto& each : Ask(request).transaction_states) ids += each.transactional_id;
    std::sort(ids.begin(), ids.end());
    return ids;
  };
  StartProducer("y");
  Add();
  RunFor(std::chrono::seconds(10));
  StartProducer("z");
  Add();
  EXPECT_EQ(listed({}), "xyz");
  EXPECT_EQ(listed({.state_filters = {"Ongoing", "Dead"}}), "yz");
  EXPECT_EQ(listed({.state_filters = {"ongoing"}}), "");
  EXPECT_EQ(listed({.state_filters = {"Ongoing"}, .producer_id_filters = {7, producer_.id}}), "z");
  EXPECT_EQ(listed({.duration_filter = 5'000}), "y");
  EXPECT_EQ(listed({.transactional_id_pattern = "x|z.*"}), "xz");
  EXPECT_EQ(listed({.transactional_id_pattern = "x|"}), "x") << "the whole id must match";
  EXPECT_EQ(listed({.transactional_id_pattern = ""}), "xyz");
  EXPECT_EQ(Ask(ListTransactionsRequest{{"Dead", "Odd"}}).unknown_state_filters,
            std::vector<std::string>{"Odd"});
  EXPECT_EQ(Ask(ListTransactionsRequest{.transactional_id_pattern = "("}).error_code,
            kInvalidRegularExpression);
}

TEST_F(KafkaTransactionsTest, DescribeProducersShowsWhereATransactionBegins) {
  ProduceRecords(3);
  Write(kNewProduce, "a", 0);
  Write(kNewProduce, "b", 1);
  const DescribeProducersRequest request{{{"t", {0, 1, 0, 2}}, {"u", {0}}}};
  const auto topics = Ask(request).topics;
  EXPECT_EQ(CodesOf(topics.at(0).partitions), Codes({kNone, kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(CodesOf(topics.at(1).partitions), Codes({kUnknownTopicOrPartition}));
  EXPECT_TRUE(topics[0].partitions[1].active_producers.empty());
  const DescribeProducersResponse::ProducerState open =
      topics[0].partitions[0].active_producers.at(0);
  EXPECT_EQ(open.producer_id, producer_.id);
  EXPECT_EQ(open.last_sequence, 1);
  EXPECT_EQ(open.current_txn_start_offset, 3);
  End(kNewEnd, true);
  RunFor(std::chrono::seconds(1));
  const auto ended = Ask(request).topics.at(0).partitions.at(0).active_producers.at(0);
  EXPECT_EQ(ended.producer_epoch, producer_.epoch);
  EXPECT_EQ(ended.current_txn_start_offset, -1);
}

TEST_F(KafkaTransactionsTest, WriteTxnMarkersCanOnlyAbortAWholeOpenTransaction) {
  const auto mark = [&](int64_t id, int16_t epoch, bool commits) {
    const WriteTxnMarkersRequest request{{{id, epoch, commits, {{"t", {0}}}}}};
    return Ask(request).markers.at(0).topics.at(0).partitions.at(0).error_code;
  };
  Add();
  Write(kOldProduce, "a");
  End(kOldEnd, true);
  EXPECT_EQ(mark(producer_.id, producer_.epoch, false), kInvalidTxnState) << "it's decided";
  Add({0, 1});
  Write(kOldProduce, "b", 1, 0);
  Write(kOldProduce, "b", 0, 1);
  EXPECT_EQ(mark(producer_.id, producer_.epoch, true), kInvalidRequest);
  EXPECT_EQ(mark(producer_.id, 9, false), kInvalidProducerEpoch);
  EXPECT_EQ(mark(7, 0, false), kInvalidTxnState);
  EXPECT_EQ(mark(-7, 0, false), kInvalidTxnState);
  EXPECT_EQ(Transaction().transaction_state, "Ongoing");
  EXPECT_EQ(mark(producer_.id, producer_.epoch, false), kNone);
  EXPECT_EQ(End(kOldEnd, true), kProducerFenced);
  StartProducer("y");
  Write(kNewProduce, "c", 0, 1);
  End(kNewEnd, true);
  EXPECT_EQ(Visible(0) + Visible(1), "ac");
}

TEST_F(KafkaTransactionsTest, AbortsByOperatorsAndTimeoutsAreLogged) {
  const auto logged = [&](const std::string& text) {
    return std::count_if(broker().warnings.begin(), broker().warnings.end(),
                         [&](const std::string& line) { return line.find(text) != line.npos; });
  };
  Add();
  const WriteTxnMarkersRequest abort{{{producer_.id, producer_.epoch, false, {{"t", {0}}}}}};
  Ask(abort);
  Ask(abort);  // nothing is open any more
  EXPECT_EQ(logged(std::string(kAnonymous) + " aborted the open transaction of producer"), 1);

  for (const char* name : {"y", "z"}) {
    StartProducer(name);
    Add();
    RunFor(std::chrono::seconds(1));
  }
  EXPECT_EQ(logged("its timeout has passed"), 0);
  RunFor(std::chrono::milliseconds(kTimeoutMs));
  EXPECT_EQ(broker().counters().Get(Counter::kTransactionsTimedOut), 2);
  EXPECT_EQ(logged("its timeout has passed"), 1);
}

}  // namespace
}  // namespace catamaran::broker::kafka
