// A producer's transactions in both protocols: InitProducerId, AddPartitionsToTxn, Produce, EndTxn.
#include "broker/front/kafka/transactions/transactions.h"

#include <gmock/gmock.h>

#include <numeric>

#include "base/batch/marker.h"
#include "broker/coordinator/transaction/commands.h"
#include "tests/broker/front/kafka/transactions/transactions_fixture.h"

namespace catamaran::broker::kafka {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

TEST_F(KafkaTest, ApiVersionsHasTheSecondVersionOfTransactions) {
  const ApiVersionsResponse response = Ask(ApiVersionsRequest{});
  EXPECT_GE(response.finalized_features_epoch, 0) << "otherwise clients ignore the features";
  EXPECT_EQ(response.finalized_features.at(0).name, "transaction.version");
  EXPECT_EQ(response.finalized_features.at(0).max_version_level, 2);
  EXPECT_EQ(response.supported_features.at(0).max_version, 2);
}

TEST_F(KafkaTest, FindCoordinatorCreatesTheTopicOfTransactions) {
  EXPECT_EQ(Ask(InitProducerIdRequest{"x", 1'000}).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(EndTxnRequest{"x"}).error_code, kNotCoordinator);
  const MetadataRequest topic{std::vector{MetadataRequest::Topic{{}, "__transaction_state"}}};
  EXPECT_EQ(Ask(topic).topics.at(0).error_code, kUnknownTopicOrPartition);
  EXPECT_EQ(Ask(FindCoordinatorRequest{"x", 1}, 1).host, "sim");
  EXPECT_EQ(CodesOf(Ask(FindCoordinatorRequest{"", 1, {"y", ""}}).coordinators),
            Codes({kNone, kInvalidRequest}));
  EXPECT_TRUE(Ask(topic).topics.at(0).is_internal);
}

TEST(TransactionCodeTest, OnlyARefusalGetsACodeThatClientsDoNotRetry) {
  using enum ErrorCode;
  const auto code = [](Reason reason) { return TransactionCodeOf(MakeError(reason, "")); };
  for (const Reason reason :
       {Reason::kInternal, Reason::kOutcomeUnknown, Reason::kCancelled, Reason::kStorageFailed,
        Reason::kStorageFull, Reason::kNotEnoughReplicas, Reason::kOverloaded,
        Reason::kDeadlineExceeded, Reason::kNotLeader, Reason::kLeaderUnknown,
        Reason::kShuttingDown, Reason::kLoginExpired}) {
    EXPECT_THAT(code(reason), ::testing::AnyOf(kCoordinatorNotAvailable, kNotCoordinator))
        << ReasonName(reason);
  }
}

// ---- the old protocol ----

TEST_F(KafkaTransactionsTest, EndTxnCommitsOrAbortsAllPartitions) {
  int32_t sequence = 0;
  for (const bool commits : {true, false, true}) {
    const std::string before = Visible();
    Add({0, 1});
    const std::string value = std::to_string(sequence);
    EXPECT_EQ(Write(kOldProduce, value, sequence, 0), kNone);
    EXPECT_EQ(Write(3, value, sequence++, 1), kNone);
    EXPECT_EQ(Visible(), before);
    EXPECT_EQ(End(kOldEnd, commits), kNone);
  }
  EXPECT_EQ(Visible(0), "02");
  EXPECT_EQ(Visible(1), "02");
}

TEST_F(KafkaTransactionsTest, EndTxnCanBeRepeatedOnlyWithTheSameResult) {
  EXPECT_EQ(End(kOldEnd, true), kInvalidTxnState) << "a commit of nothing";
  Add();
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(End(kOldEnd, false), kInvalidTxnState);
}

// KAFKA-17754
TEST_F(KafkaTransactionsTest, ALateEndOfTheOldProtocolLeavesTheNextTransactionOpen) {
  Add();
  Write(kOldProduce, "a", 0);
  SimConnection* const given_up = client_;
  Reconnect();
  EXPECT_EQ(End(kOldEnd, true), kNone);
  Add();
  Write(kOldProduce, "b", 1);
  given_up->Send(EncodeRequest(Ending(true), 1, kOldEnd));
  EXPECT_FALSE(given_up->Receive().has_value());
  EXPECT_TRUE(given_up->closed());
  EXPECT_EQ(End(kOldEnd, false), kNone);
  EXPECT_EQ(Visible(), "a");
}

TEST_F(KafkaTransactionsTest, AConnectionOlderThanTheCoordinatorIsServedOnlyIfItStaysOpen) {
  Add();
  Write(kOldProduce, "a", 0);
  AddGroup();
  EXPECT_EQ(SendOffset(kOldCommit, 4), kNone);
  Restart();
  Reconnect();
  client_->conversation().accepted_at = MonotonicTime();
  client_->Send(EncodeRequest(Ending(false), 1, kOldEnd));
  client_->session->OnClosed("");
  Reconnect();
  client_->conversation().accepted_at = MonotonicTime();
  EXPECT_EQ(SendOffset(kOldCommit, 5), kNone);
  client_->conversation().accepted_at = MonotonicTime();
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(Visible(), "a");
  EXPECT_EQ(Stable().committed_offset, 5);
}

TEST_F(KafkaTransactionsTest, AddPartitionsToTxnAddsAllOrNone) {
  EXPECT_EQ(AddAll({{"t", {0, 2, -1}}, {"none", {0}}, {"__consumer_offsets", {0}}}),
            Codes({kOperationNotAttempted, kUnknownTopicOrPartition, kUnknownTopicOrPartition,
                   kUnknownTopicOrPartition, kInvalidTopic}));
  EXPECT_EQ(AddAll({{"t", {}}}), "");
  EXPECT_EQ(Transaction().transaction_state, "Empty");
  Add({0, 0});
  EXPECT_EQ(Transaction().topics.at(0).partitions, Numbers{0});
}

TEST_F(KafkaTransactionsTest, AddPartitionsToTxnHasALimit) {
  AddBroker();  // it has no process, so its partitions cost little
  Numbers half(kPartitionsPerTransactionMax / 2);
  std::iota(half.begin(), half.end(), 0);
  for (const char* name : {"a", "b"}) {
    const metadata::Assignments elsewhere(half.size(), {BrokerId(1)});
    ASSERT_TRUE(
        broker().Submit(metadata::CreateTopicCommand{.name = name, .assignments = elsewhere}).ok());
  }
  EXPECT_THAT(AddAll({{"a", half}, {"b", half}, {"t", {0}}}),
              ::testing::StartsWith(Codes({kPolicyViolation})));
  EXPECT_THAT(AddAll({{"a", half}, {"b", half}}), ::testing::StartsWith(Codes({kNone})));
  EXPECT_EQ(AddAll({{"t", {0}}}), Codes({kPolicyViolation}));
  EXPECT_EQ(Write(kNewProduce, "a"), kPolicyViolation);
}

TEST_F(KafkaTransactionsTest, ProduceOfTheOldProtocolNeedsItsPartitionAdded) {
  Add({1});
  EXPECT_EQ(Write(kOldProduce, "a"), kTransactionAbortable);
  EXPECT_EQ(Write(10, "a"), kInvalidTxnState);
  EXPECT_EQ(OffsetAt(-1), 0);
}

TEST_F(KafkaTransactionsTest, ABatchBehindARejectedFirstOneIsNotStored) {
  EXPECT_EQ(Write(kOldProduce, "a", 0), kTransactionAbortable);
  Add();
  EXPECT_EQ(Write(kOldProduce, "b", 1), kNotLeaderOrFollower);
  EXPECT_EQ(Write(kNewProduce, "b", 1, 1), kOutOfOrderSequenceNumber);
  EXPECT_EQ(OffsetAt(-1), 0);
}

TEST_F(KafkaTransactionsTest, ALeaderThatMightBeReplacedReportsNoWrongSequence) {
  Add();
  EXPECT_EQ(Write(kOldProduce, "a", 0), kNone);
  EXPECT_EQ(Write(kOldProduce, "c", 2), kOutOfOrderSequenceNumber);
  broker().metadata().Stop([] {});
  EXPECT_EQ(Write(kOldProduce, "c", 2), kNotLeaderOrFollower) << "the producer aborts for nothing";
}

// ---- the new protocol ----

TEST_F(KafkaTransactionsTest, ProduceOfTheNewProtocolAddsItsPartitionAndKeepsTheOrder) {
  std::string expected;
  for (const bool commits : {true, false, true}) {
    const int16_t epoch = producer_.epoch;
    for (int32_t i = 0; i < 10; ++i) Send(Writing(std::to_string(i / 2), i / 2, i % 2));
    for (int32_t i = 0; i < 10; ++i) EXPECT_EQ(CodeIn(Receive<ProduceRequest>()), kNone) << i;
    EXPECT_EQ(End(kNewEnd, commits), kNone);
    EXPECT_EQ(producer_.epoch, epoch + 1);
    if (commits) expected += "01234";
  }
  EXPECT_EQ(Visible(0), expected);
  EXPECT_EQ(Visible(1), expected);
}

// KAFKA-17754
TEST_F(KafkaTransactionsTest, LateRequestsOfTheNewProtocolLeaveTheNextTransactionAlone) {
  const EndTxnRequest late_end = Ending(true);
  const ProduceRequest late_batch = Writing("late", 1);
  Write(kNewProduce, "a");
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Ask(late_end).producer_epoch, producer_.epoch) << "a retry";
  EXPECT_EQ(Write(kNewProduce, "b"), kNone);
  Ask(late_end);
  EXPECT_EQ(CodeIn(Ask(late_batch)), kInvalidProducerEpoch);
  EXPECT_EQ(Visible(), "a");
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Visible(), "ab");
}

// KAFKA-18464
TEST_F(KafkaTransactionsTest, AnAbortOfNothingRightAfterACommitFencesNoProducer) {
  Write(kNewProduce, "a");
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(End(kNewEnd, false), kNone);
  EXPECT_EQ(End(kNewEnd, true), kInvalidTxnState) << "a commit of nothing";
  EXPECT_EQ(Write(kNewProduce, "b"), kNone);
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Visible(), "ab");
}

// ---- both ----

TEST_F(KafkaTransactionsTest, InitProducerIdGivesEpochZeroOnlyToAnUnknownId) {
  const Producer first = producer_;
  EXPECT_EQ(first.epoch, 0);
  Restart();
  Reconnect();
  StartProducer();
  EXPECT_EQ(producer_.id, first.id);
  EXPECT_GT(producer_.epoch, 0);
  StartProducer("y");
  EXPECT_NE(producer_.id, first.id);
  EXPECT_EQ(producer_.epoch, 0);
}

TEST_F(KafkaTransactionsTest, InitProducerIdChecksItsFields) {
  const auto code = [&](InitProducerIdRequest request) { return Ask(request).error_code; };
  constexpr auto kMax = static_cast<int32_t>(kTransactionTimeoutMax / milliseconds(1));
  EXPECT_EQ(code({"", kTimeoutMs}), kInvalidRequest);
  EXPECT_EQ(code({"x", kTimeoutMs, producer_.id, -1}), kInvalidRequest);
  EXPECT_EQ(code({"x", kTimeoutMs, -1, 0}), kInvalidRequest);
  EXPECT_EQ(code({"x", 0}), kInvalidTransactionTimeout);
  EXPECT_EQ(code({"x", kMax + 1}), kInvalidTransactionTimeout);
  EXPECT_EQ(code({"x", kMax}), kNone);
  const DescribeConfigsRequest setting{
      {{4, "0", std::vector<std::string>{"transaction.max.timeout.ms"}}}};
  EXPECT_EQ(Ask(setting).results.at(0).configs.at(0).value, std::to_string(kMax));
}

TEST_F(KafkaTransactionsTest, AFencedProducerGetsTheCodeThatItsVersionKnows) {
  Add();
  Write(kOldProduce, "a");
  const Producer fenced = producer_;
  StartProducer();
  producer_ = fenced;
  EXPECT_EQ(Init(4), kProducerFenced);
  EXPECT_EQ(Init(3), kInvalidProducerEpoch);
  for (const int16_t version : {1, 2}) {
    const ErrorCode code = version == 1 ? kInvalidProducerEpoch : kProducerFenced;
    EXPECT_EQ(AddAll({{"t", {0}}}, version), Codes({code}));
    EXPECT_EQ(AddGroup(version), code);
    EXPECT_EQ(End(version, true), code);
  }
  EXPECT_EQ(End(kNewEnd, true), kProducerFenced);
  EXPECT_EQ(Write(kOldProduce, "b", 1), kInvalidProducerEpoch);
  EXPECT_EQ(Write(kNewProduce, "b", 0, 1), kInvalidProducerEpoch);
  EXPECT_EQ(SendOffset(kOldCommit, 1), kInvalidProducerEpoch);
  EXPECT_EQ(SendOffset(kNewCommit, 1), kInvalidProducerEpoch);
  ASSERT_TRUE(broker().Produce("t", "plain").ok());
  EXPECT_EQ(Visible(), "plain");
}

// Kafka Streams recovers from this code, and ends at INVALID_TXN_STATE.
TEST_F(KafkaTransactionsTest, ACommitAfterTheTimeoutIsFencedAndTheProducerCanResume) {
  for (const int16_t version : {kOldEnd, kNewEnd}) {
    Add();
    EXPECT_EQ(Write(kOldProduce, "late"), kNone);
    RunFor(milliseconds(kTimeoutMs) + seconds(2));
    EXPECT_EQ(End(version, true), kProducerFenced);
    EXPECT_EQ(Init(), kNone);
  }
  EXPECT_EQ(Write(kNewProduce, "a"), kNone);
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Visible(), "a");
}

TEST_F(KafkaTransactionsTest, WhileMarkersAreMissingTheProducerGetsCodesThatItRetries) {
  CreateStuckTopic();
  Add({0}, "stuck");
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(AddAll({{"stuck", {0}}}), Codes({kConcurrentTransactions}));
  EXPECT_EQ(CodeIn(Ask(Writing("a", 0, 0, "stuck"), kNewProduce)), kConcurrentTransactions);
  EXPECT_EQ(CodeIn(Ask(Writing("a", 0, 0, "stuck"), kOldProduce)), kNotEnoughReplicas);
  EXPECT_EQ(Init(), kConcurrentTransactions);
}

// Redpanda 6018
TEST_F(KafkaTransactionsTest, PartitionsThatTwoCoordinatorsAddedCommitTogether) {
  Add({0});
  Write(kOldProduce, "a", 0, 0);
  Restart();
  Reconnect();
  Add({1});
  Write(kOldProduce, "b", 0, 1);
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(Visible(0) + Visible(1), "ab");
}

// FLINK-40689
TEST_F(KafkaTransactionsTest, AnotherProgramCommitsWithASavedPairAlsoIfThatWasDone) {
  for (const bool was_committed : {false, true}) {
    StartProducer(was_committed ? "done" : "open");
    Write(kNewProduce, producer_.name);
    const EndTxnRequest saved = Ending(true);
    if (was_committed) End(kNewEnd, true);
    Restart();
    Reconnect();
    EXPECT_EQ(Ask(saved, kOldEnd).error_code, kNone);
    EXPECT_EQ(Ask(saved, kOldEnd).error_code, kNone);
  }
  EXPECT_EQ(Visible(), "opendone");
}

// ---- bad input ----

TEST_F(KafkaTransactionsTest, AForeignProducerIdGetsNothingStored) {
  const Producer owner = producer_;
  Write(kNewProduce, "a");
  Add({1});
  EXPECT_EQ(SendOffset(kNewCommit, 1), kNone);
  StartProducer("y");
  for (const Producer& foreign :
       {Producer{"y", owner.id, owner.epoch}, Producer{"unknown", owner.id, owner.epoch},
        Producer{"x", producer_.id, owner.epoch}, Producer{"x", 7, 0}}) {
    SCOPED_TRACE(foreign.name);
    producer_ = foreign;
    Connect();
    EXPECT_EQ(AddAll({{"t", {0}}}), Codes({kInvalidProducerIdMapping}));
    EXPECT_EQ(AddGroup(), kInvalidProducerIdMapping);
    EXPECT_EQ(Write(kNewProduce, "b", 1), kInvalidProducerIdMapping);
    EXPECT_EQ(Write(kOldProduce, "b", 0, 1), kInvalidProducerIdMapping);
    EXPECT_EQ(SendOffset(kNewCommit, 2), kInvalidProducerIdMapping);
    EXPECT_EQ(End(kNewEnd, false), kInvalidProducerIdMapping);
  }
  producer_ = owner;
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Visible(0) + Visible(1), "a");
  EXPECT_EQ(Committed(), 1);
}

TEST_F(KafkaTransactionsTest, ABatchThatDoesNotFitItsTransactionIsRejected) {
  Write(kNewProduce, "a");
  EXPECT_EQ(CodeIn(Ask(Writing("plain", 1, 0, "t", /*transactional=*/false))), kInvalidTxnState);
  ProduceRequest request = Writing("b", 1);
  request.acks = 1;
  EXPECT_EQ(CodeIn(Ask(request)), kInvalidRequiredAcks);
  request = Writing("b", 1);
  request.transactional_id.reset();
  EXPECT_EQ(CodeIn(Ask(request)), kInvalidTxnState);
  EXPECT_EQ(CodeIn(Ask(Writing("b", 0, 0, "__consumer_offsets"))), kInvalidTopic);
  EXPECT_EQ(CodeIn(Ask(Writing("b", 0, 2))), kUnknownTopicOrPartition);
  EXPECT_EQ(Transaction().topics.size(), 1u);
  EXPECT_EQ(OffsetAt(-1), 1);
}

TEST_F(KafkaTransactionsTest, AProducedMarkerEndsNothing) {
  Write(kNewProduce, "a");
  const Marker forged{{ProducerId(producer_.id), ProducerEpoch(producer_.epoch)},
                      TransactionNumber(1),
                      /*commits=*/true};
  ProduceRequest request = Writing("", 0);
  request.topic_data[0].partition_data[0].records = {
      {Buffer::FromString(EncodeMarker(forged, TimestampMs(1)))}};
  EXPECT_EQ(CodeIn(Ask(request)), kInvalidRecord);
  request.transactional_id.reset();
  EXPECT_EQ(CodeIn(Ask(request)), kInvalidRecord);
  EXPECT_EQ(OffsetAt(-1), 1);
  EXPECT_EQ(Visible(), "");
}

}  // namespace
}  // namespace catamaran::broker::kafka
