// Transact and the operators' calls, at one broker in virtual time. tests/sim has whole clusters.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "base/versions/message_text.h"
#include "broker/replica/core/replica_limits.h"
#include "broker/service/admin/work_findings.h"
#include "google/protobuf/text_format.h"
#include "tests/broker/sim_transactions.h"

namespace catamaran::broker {
namespace {

class TransactTest : public testing::Test {
 protected:
  using Values = std::vector<std::string>;

  void SetUp() override {
    ASSERT_TRUE(broker_.Start().ok());
    ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
    ASSERT_TRUE(broker_.CreateTopic("small", 1, {{"max.message.bytes", "2000"}}).ok());
  }
  void Run(int count) { broker_.world.RunFor(std::chrono::seconds(count)); }

  template <class Request>
  static Request Parsed(const std::string& text) {
    Request request;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &request)) << text;
    return request;
  }
  template <class Request, class Response>
  absl::StatusOr<Response> Call(void (TransactionApi::*method)(const CallContext&, Request,
                                                               Reply<Response>),
                                const std::string& text) {
    return broker_.Await<Response>([&](auto reply) {
      (broker_.node().transaction_api().*method)({}, Parsed<Request>(text), std::move(reply));
    });
  }
  absl::StatusOr<v1::TransactResponse> Transact(int sequence, const std::string& rest) {
    return Call(&TransactionApi::Transact, Cat("writer: 'w' sequence: ", sequence, " ", rest));
  }
  std::string Outcome(int sequence, const std::string& rest) {
    const absl::Status status = Transact(sequence, rest).status();
    return status.ok() ? "OK" : std::string(ReasonName(ReasonOf(status)));
  }
  static std::string To(const std::string& topic, const std::string& value, int partition = 0) {
    return Cat("records { topic: '", topic, "' partition: ", partition, " record { value: '", value,
               "' } } ");
  }
  static std::string Processed(int first, int next) {
    return Cat("progress { group: 'g' partitions { first_offset: ", first,
               " next { topic: 't' offset: ", next, " } } } ");
  }
  Values Read(const std::string& topic, int partition = 0) {
    Run(1);
    const absl::StatusOr<v1::FetchResponse> response = broker_.Fetch(topic, 0, 0, partition);
    EXPECT_TRUE(response.ok()) << response.status();
    Values values;
    for (const auto& record : response->records()) values.push_back(record.value());
    return values;
  }
  int64_t Committed() {
    const auto response = broker_.Await<v1::FetchOffsetsResponse>([&](auto reply) {
      broker_.node().group_api().FetchOffsets({}, Parsed<v1::FetchOffsetsRequest>("group: 'g'"),
                                              std::move(reply));
    });
    EXPECT_TRUE(response.ok()) << response.status();
    return response->offsets().empty() ? -1 : response->offsets(0).offset();
  }

  SimBroker broker_{5};
  SimTransactions producers_{&broker_};
};

TEST_F(TransactTest, ARetryGetsTheFirstAnswerEvenIfItsTopicIsGone) {
  EXPECT_EQ(Call(&TransactionApi::GetWriter, "writer: 'w'")->sequence(), 0);
  const std::string request =
      To("t", "a") + To("small", "b") + To("t", "c") + Processed(0, 7) + "state: 's'";
  auto first = Transact(1, request);
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(versions::OneLineText(*first),
            "partitions { topic: \"small\" } partitions { topic: \"t\" last_offset: 1 }");
  EXPECT_EQ(Committed(), 7);
  ASSERT_TRUE(broker_.DeleteTopic("small").ok());
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  first->set_duplicate(true);
  EXPECT_EQ(versions::OneLineText(*Transact(1, request)), versions::OneLineText(*first));
  EXPECT_EQ(Outcome(1, To("t", "other")), "VERSION_MISMATCH");
  EXPECT_EQ(Outcome(2, request), "UNKNOWN_TOPIC");
  EXPECT_EQ(versions::OneLineText(*Call(&TransactionApi::GetWriter, "writer: 'w'")),
            "sequence: 1 state: \"s\"");
  EXPECT_EQ(Read("t"), (Values{"a", "c"}));
}

TEST_F(TransactTest, ARefusedPartAbortsTheOthersAndUsesNoSequence) {
  EXPECT_EQ(Outcome(1, To("t", "a") + Processed(0, 5)), "OK");
  EXPECT_EQ(Outcome(2, To("t", "twice") + Processed(4, 9)), "VERSION_MISMATCH");
  EXPECT_EQ(Outcome(2, To("t", "beside") + To("small", std::string(3000, 'x'))),
            "RECORD_TOO_LARGE");
  EXPECT_EQ(Outcome(2, To("t", "b") + Processed(5, 6)), "OK");
  EXPECT_EQ(Read("t"), (Values{"a", "b"}));
  EXPECT_EQ(Committed(), 6);
  EXPECT_EQ(broker_.counters().Get(Counter::kTransactionsCommitted), 2);
  EXPECT_EQ(broker_.counters().Get(Counter::kTransactionsAborted), 2);
}

TEST_F(TransactTest, RecordsAreSplitIntoBatchesThatTheirTopicAccepts) {
  Values values;
  std::string request;
  for (int i = 0; i < 200; ++i)
    request += To("small", values.emplace_back(Cat(i, std::string(500, 'x'))));
  const auto written = Transact(1, request);
  ASSERT_TRUE(written.ok()) << written.status();
  EXPECT_EQ(written->partitions(0).last_offset(), 199);
  EXPECT_EQ(Read("small"), values);
}

TEST_F(TransactTest, BatchesThatFindTheirPartitionFullWaitAndAbortNothing) {
  ASSERT_TRUE(broker_.CreateTopic("large", 1, {{"max.message.bytes", "8388608"}}).ok());
  auto request = Parsed<v1::TransactRequest>("writer: 'w' sequence: 1 " + To("t", "beside"));
  // Eight of these fill the queue. The last one fits, but is out of order.
  constexpr size_t kEighth = kQueuedProduceBytesMax / 8 - 1'000;
  for (const size_t bytes : {kEighth, kEighth, kEighth, kEighth, kEighth, kEighth, kEighth, kEighth,
                             kEighth, kEighth, size_t{2'000}}) {
    v1::TransactRequest::Write* const write = request.add_records();
    write->set_topic("large");
    write->mutable_record()->set_value(std::string(bytes, 'x'));
  }
  const auto written = broker_.Await<v1::TransactResponse>([&](auto reply) {
    broker_.node().transaction_api().Transact({}, std::move(request), std::move(reply));
  });
  ASSERT_TRUE(written.ok()) << written.status();
  EXPECT_GT(broker_.counters().Get(Counter::kProduceErrors), 0) << "the partition was full";
  EXPECT_EQ(versions::OneLineText(written->partitions(0)), "topic: \"large\" last_offset: 10");
  EXPECT_EQ(broker_.counters().Get(Counter::kTransactionsAborted), 0);
  EXPECT_EQ(Read("t"), Values{"beside"});
}

TEST_F(TransactTest, APartitionTakesMoreBatchesThanItsQueue) {
  ASSERT_TRUE(broker_.CreateTopic("tiny", 1, {{"max.message.bytes", "150"}}).ok());
  std::string request;
  for (size_t i = 0; i < kQueuedProducesMax + 100; ++i) request += To("tiny", std::string(40, 'x'));
  EXPECT_EQ(Outcome(1, request), "OK");
  EXPECT_EQ(broker_.counters().Get(Counter::kProduceBatches), int64_t{kQueuedProducesMax} + 100);
}

TEST_F(TransactTest, BadRequestsAreRefused) {
  EXPECT_EQ(Outcome(0, ""), "INVALID_ARGUMENT");
  EXPECT_EQ(Outcome(2, ""), "VERSION_MISMATCH");
  EXPECT_EQ(Outcome(1, Cat("state: '", std::string(4097, 's'), "'")), "INVALID_ARGUMENT");
  EXPECT_EQ(Outcome(1, "progress { group: 'g' }"), "INVALID_ARGUMENT");
  EXPECT_EQ(Outcome(1, Processed(3, 2)), "INVALID_ARGUMENT");
  EXPECT_EQ(Outcome(1, To("t", "a", 2)), "UNKNOWN_PARTITION");
  EXPECT_THAT(Transact(1, To("small", std::string(3000, 'x'))).status().ToString(),
              testing::HasSubstr("Topic 'small'"));
  EXPECT_EQ(Outcome(1, To("__transaction_state", "a")), "INVALID_TOPIC_NAME");
  EXPECT_EQ(ReasonOf(Call(&TransactionApi::Transact, "sequence: 1").status()),
            Reason::kInvalidArgument);
  ASSERT_TRUE(broker_.CreateTopic("wide", 1001).ok());
  std::string everywhere;
  for (int i = 0; i < 1001; ++i) everywhere += To("wide", "a", i);
  EXPECT_EQ(Outcome(1, everywhere), "LIMIT_EXCEEDED");
  EXPECT_EQ(Call(&TransactionApi::ListTransactions, "include_finished: true")->transactions_size(),
            0);
}

TEST_F(TransactTest, WhatACrashLeavesOpenIsAbortedAndTheRetryIsStoredOnce) {
  EXPECT_EQ(Outcome(1, To("t", "first") + Processed(0, 1)), "OK");
  Run(1);
  const std::string request = To("t", "second") + Processed(1, 2);
  const int64_t stored = broker_.counters().Get(Counter::kProduceBatches);
  broker_.node().transaction_api().Transact(
      {}, Parsed<v1::TransactRequest>("writer: 'w' sequence: 2 " + request), [](const auto&) {});
  ASSERT_TRUE(broker_.world.RunUntil(
      [&] { return broker_.counters().Get(Counter::kProduceBatches) > stored; },
      std::chrono::seconds(10)));
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  ASSERT_TRUE(broker_.Produce("t", "plain").ok());
  EXPECT_EQ(Read("t"), Values{"first"});
  Run(5);
  EXPECT_GE(broker_.counters().Get(Counter::kTransactionsOrphaned), 1);
  EXPECT_EQ(Committed(), 1);
  EXPECT_EQ(Outcome(2, request), "OK");
  EXPECT_EQ(Read("t"), (Values{"first", "plain", "second"}));
}

TEST_F(TransactTest, TheInquiryLeavesALongTransactionAlone) {
  producers_.Write("p", "a");
  Run(100);
  const OpenTransactionStats stats = broker_.node().context().transactions->stats();
  EXPECT_EQ(stats.open, 1);
  EXPECT_GE(stats.oldest_age, std::chrono::seconds(97));
  producers_.Write("p", "b");
  producers_.Commit("p");
  EXPECT_EQ(Read("t"), (Values{"a", "b"}));
}

TEST_F(TransactTest, ANewLeaderKnowsTheAgeOfATransactionAndReportsALongOne) {
  const auto findings = [&] {
    StorageTrouble trouble;
    AddWorkFindings({}, broker_.node().context().transactions->stats(), *broker_.metadata().image(),
                    SimBroker::kSelf, &trouble);
    return trouble.losses[HealthKind::kTransactionOpenLong];
  };
  producers_.Write("p", "a");
  Run(50);
  EXPECT_TRUE(findings().empty());
  broker_.Kill();
  ASSERT_TRUE(broker_.Start().ok());
  Run(20);
  EXPECT_GE(broker_.node().context().transactions->stats().oldest_age, std::chrono::seconds(70));
  EXPECT_THAT(findings()[SimBroker::kSelf].message,
              testing::HasSubstr("open for 1 minute, holds up the readers of t-0."));
}

TEST_F(TransactTest, ABatchUnderAWritersProducerIdCannotReplaceItsRecord) {
  EXPECT_EQ(Outcome(1, To("t", "a")), "OK");
  Run(1);
  AppendRequest forged;
  const auto producers = broker_.Await<std::vector<storage::ProducerDescription>>([&](auto reply) {
    const PartitionAddress address = {broker_.metadata().image()->FindTopic("t")->id};
    forged.batches.push_back({address});
    broker_.node().context().transactions->DescribeProducers({}, address, std::move(reply));
  });
  BatchBuilder builder({.producer_id = producers->at(0).producer.id,
                        .producer_epoch = ProducerEpoch(1),
                        .base_sequence = Sequence(0)});
  builder.Add(broker_.node_host.clock().WallNow(), "k", "forged");
  forged.batches[0].bytes = *builder.Build();
  ASSERT_TRUE(broker_
                  .Await<AppendAnswer>([&](auto reply) {
                    Append(
                        broker_.node().context(), {}, forged, [] {}, std::move(reply));
                  })
                  ->at(0)
                  .ok());
  EXPECT_EQ(Outcome(2, To("t", "b")), "LEADER_UNKNOWN");
  EXPECT_EQ(Outcome(2, To("t", "b")), "OK");
  EXPECT_EQ(Read("t"), (Values{"a", "forged", "b"}));
}

TEST_F(TransactTest, ADeletedTopicNeedsNoMarker) {
  producers_.Write("p", "a");
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  producers_.Commit("p");
  EXPECT_EQ(Call(&TransactionApi::DescribeTransaction, "id: 'p'")->transaction().state(),
            v1::TRANSACTION_STATE_COMMITTED);
}

TEST_F(TransactTest, ATransactionEndsWhileOnlyTheDisksReserveIsLeft) {
  producers_.Write("p", "a");
  broker_.disk.SetCapacity(broker_.disk.used_bytes() + (60 << 20));
  Run(3);
  ASSERT_EQ(broker_.Produce("t", "b")->results(0).error().reason(), "STORAGE_FULL");
  producers_.Commit("p");
  EXPECT_EQ(Read("t"), Values{"a"});
}

TEST_F(TransactTest, OperatorsListInPagesDescribeAndAbort) {
  EXPECT_EQ(ReasonOf(Call(&TransactionApi::DescribeTransaction, "id: 'p'").status()),
            Reason::kUnknownTransaction);
  EXPECT_EQ(Outcome(1, ""), "OK");
  for (const char* id : {"q", "p", "r"}) producers_.Write(id, "a", 1);
  const auto ids = [&](const std::string& request) {
    const auto page = Call(&TransactionApi::ListTransactions, request);
    std::string text;
    for (const auto& transaction : page->transactions()) text += transaction.id();
    return Cat(text, " ", page->next_page_token());
  };
  EXPECT_EQ(ids(""), "pqr ");
  EXPECT_EQ(ids("page_size: 2 include_finished: true"), "pq aq");
  EXPECT_EQ(ids("page_size: 2 include_finished: true page_token: 'aq'"), "rw ");
  EXPECT_EQ(ids(Cat("producer_ids: ", producers_.producer_id("r"))), "r ");
  const auto described = Call(&TransactionApi::DescribeTransaction, "id: 'q'");
  EXPECT_EQ(described->transaction().state(), v1::TRANSACTION_STATE_OPEN);
  EXPECT_THAT(described->partitions(0).partitions(), testing::ElementsAre(1));
  EXPECT_TRUE(Call(&TransactionApi::AbortTransaction, "id: 'q'").ok());
  producers_.Commit("p");
  EXPECT_EQ(ids(""), "r ");
  EXPECT_EQ(Read("t", 1), Values{"a"});
}

}  // namespace
}  // namespace catamaran::broker
