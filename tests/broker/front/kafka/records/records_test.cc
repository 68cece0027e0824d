// Producing and fetching by Kafka's protocol, in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/batch/filter.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"

namespace catamaran::broker::kafka {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

std::string Batch(const std::vector<int64_t>& times, const BatchBuilderOptions& options = {}) {
  BatchBuilder builder(options);
  for (int64_t time : times) builder.Add(TimestampMs(time), "k", "v");
  return *builder.Build();
}

ProduceRequest Producing(const std::string& batch, int32_t partition = 0, int16_t acks = -1) {
  return {.acks = acks, .topic_data = {{"t", {{partition, Records{{Buffer::Copy(batch)}}}}}}};
}

class KafkaRecordsTest : public KafkaTest {
 protected:
  ProduceResponse::PartitionResponse Produced() {
    return Receive<ProduceRequest>().responses.at(0).partition_responses.at(0);
  }
  ProduceResponse::PartitionResponse Produce(const std::string& batch, int32_t partition = 0) {
    Send(Producing(batch, partition));
    return Produced();
  }
  FetchResponse::Partition Fetch(const FetchRequest::Partition& asked) {
    return Ask(FetchRequest{.topics = {{"", topic_id_, {asked}}}}).responses.at(0).partitions.at(0);
  }
  int32_t Epoch() {
    return broker().metadata().image()->FindTopic("t")->partitions[0].leader_epoch.value();
  }
};

TEST_F(KafkaRecordsTest, ProduceRequestsInAPipelineAreStoredAndAnsweredInOrder) {
  Random random(1);
  std::vector<int32_t> partitions;
  for (int i = 0; i < 200; ++i) {
    partitions.push_back(random.OneIn(2));
    // Compressed ones are checked on the pool.
    Send(Producing(Batch({1}, {random.OneIn(3) ? Codec::kLz4 : Codec::kNone}), partitions.back()));
  }
  int64_t next[2] = {};
  for (int32_t partition : partitions) EXPECT_EQ(Produced().base_offset, next[partition]++);
  EXPECT_LT(broker().counters().Get(Counter::kLogAppends), 200) << "they didn't overlap";
}

TEST_F(KafkaRecordsTest, BatchesBehindAFailedFirstOneDoNotOvertakeIt) {
  const ProducerId id(Ask(InitProducerIdRequest{}).producer_id);
  const auto batch = [&](int32_t sequence) {
    return Batch({1}, {Codec::kNone, {}, id, ProducerEpoch(0), Sequence(sequence)});
  };
  std::string damaged = batch(0);
  damaged.back() ^= 1;
  for (const std::string& each : {damaged, batch(1), batch(2)}) Send(Producing(each));
  EXPECT_EQ(Produced().error_code, ErrorCode::kCorruptMessage);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Produced().error_code, ErrorCode::kNotLeaderOrFollower);
  for (int32_t sequence : {0, 1, 2, 1}) EXPECT_EQ(Produce(batch(sequence)).base_offset, sequence);
  EXPECT_EQ(Produce(batch(9)).error_code, ErrorCode::kOutOfOrderSequenceNumber);
}

TEST_F(KafkaRecordsTest, NorOneThatCameBeforeItsTopic) {
  const ProducerId id(Ask(InitProducerIdRequest{}).producer_id);
  const auto produce = [&](int32_t sequence) {
    return Produce(Batch({1}, {Codec::kNone, {}, id, ProducerEpoch(0), Sequence(sequence)}));
  };
  ASSERT_TRUE(broker().DeleteTopic("t").ok());
  EXPECT_EQ(produce(0).error_code, ErrorCode::kUnknownTopicOrPartition);
  ASSERT_TRUE(broker().CreateTopic("t").ok());
  EXPECT_EQ(produce(1).error_code, ErrorCode::kNotLeaderOrFollower);
  for (int32_t sequence : {0, 1}) EXPECT_EQ(produce(sequence).base_offset, sequence);
}

TEST_F(KafkaRecordsTest, AFetchWithoutMemoryGetsItsRecordsLater) {
  Connect(/*inflight_bytes_max=*/100'000);
  Produce(Batch(std::vector<int64_t>(5'000, 1)));
  StreamCredit other = client_->admission->Account("other", 90'000);
  EXPECT_EQ(Fetch({}).records->parts.at(0).size(), 0u);
  other = nullptr;
  EXPECT_GT(Fetch({}).records->parts.at(0).size(), 40'000u);
}

TEST_F(KafkaRecordsTest, WithoutAcksTheLastRequestIsStoredThoughTheClientHasLeft) {
  for (int i = 0; i < 100; ++i) Send(Producing(Batch({1}), 0, 0));
  client_->session->OnClosed("");
  EXPECT_FALSE(client_->Receive(seconds(10)).has_value());
  Connect();
  EXPECT_EQ(OffsetAt(-1), 100);
  Send(Producing(Batch({1}), 7, 0));
  EXPECT_FALSE(client_->Receive().has_value());
  EXPECT_THAT(client_->warning, HasSubstr("acks=0 failed"));
}

TEST_F(KafkaRecordsTest, AWrongMaxTimestampIsCorrected) {
  for (const int64_t wrong : {-1, 31}) {
    std::string batch = Batch({10, 30, 20}, {Codec::kGzip});
    PatchMaxTimestamp(&batch, TimestampMs(wrong));
    const int64_t offset = Produce(batch).base_offset;
    const Buffer stored = Fetch({.fetch_offset = offset}).records->parts.at(0);
    EXPECT_TRUE(BatchCrcMatches(stored.view()));
    EXPECT_EQ(ParseBatchHeader(stored.view())->max_timestamp, TimestampMs(30));
  }
}

TEST_F(KafkaRecordsTest, ListOffsetsByTime) {
  EXPECT_EQ(OffsetAt(-3), -1);
  Produce(Batch({10, 20}));
  Produce(Batch({15, 40, 40, 30}));
  const std::map<int64_t, int64_t> expected = {{-1, 6}, {-2, 0}, {-3, 3}, {-4, 0}, {-5, -1},
                                               {0, 0},  {11, 1}, {21, 3}, {41, -1}};
  for (const auto& [time, offset] : expected) EXPECT_EQ(OffsetAt(time), offset) << time;
}

TEST_F(KafkaRecordsTest, FetchGetsTheWholeBatchOfItsOffsetOrKafkasError) {
  const std::string batch = Batch({1, 2, 3});
  Produce(batch);
  for (int64_t offset : {0, 1, 2}) {
    EXPECT_EQ(Fetch({.fetch_offset = offset}).records->parts.at(0).size(), batch.size());
  }
  EXPECT_EQ(Fetch({.fetch_offset = 3}).last_stable_offset, 3);
  EXPECT_EQ(Fetch({.fetch_offset = 4}).error_code, ErrorCode::kOffsetOutOfRange);
  EXPECT_EQ(Fetch({.partition = 2}).error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(Fetch({0, Epoch() + 1}).error_code, ErrorCode::kUnknownLeaderEpoch);
  topic_id_ = Uuid::FromRandom(9, 9);
  EXPECT_EQ(Fetch({}).error_code, ErrorCode::kUnknownTopicId);
}

TEST_F(KafkaRecordsTest, OffsetForLeaderEpochIsWhereTheNextEpochBegins) {
  Produce(Batch({1, 2}));
  const int32_t first = Epoch();
  Restart();
  Produce(Batch({3}));
  const auto end_of = [&](int32_t epoch) {
    const OffsetForLeaderEpochRequest request{.topics = {{"t", {{.leader_epoch = epoch}}}}};
    return Ask(request).topics.at(0).partitions.at(0).end_offset;
  };
  EXPECT_EQ(end_of(first), 2);
  EXPECT_EQ(end_of(Epoch()), 3);
  EXPECT_EQ(end_of(Epoch() + 1), -1);
  EXPECT_EQ(Fetch({0, first}).error_code, ErrorCode::kFencedLeaderEpoch);
  EXPECT_EQ(Fetch({.fetch_offset = 3, .last_fetched_epoch = first}).diverging_epoch.end_offset, 2);
}

TEST_F(KafkaRecordsTest, ASessionNamesOnlyWhatHasChanged) {
  const FetchResponse full =
      Ask(FetchRequest{.session_epoch = 0, .topics = {{"", topic_id_, {{0}, {1}}}}});
  EXPECT_EQ(full.responses.at(0).partitions.size(), 2u);
  FetchRequest next{.session_id = full.session_id, .session_epoch = 1};
  EXPECT_TRUE(Ask(next).responses.empty());
  Produce(Batch({1}), 1);
  ++next.session_epoch;
  EXPECT_EQ(Ask(next).responses.at(0).partitions.at(0).partition_index, 1);
  ++next.session_epoch;
  next.forgotten_topics_data = {{"", topic_id_, {1}}};
  EXPECT_TRUE(Ask(next).responses.empty());
  EXPECT_EQ(Ask(next).error_code, ErrorCode::kInvalidFetchSessionEpoch);
  EXPECT_EQ(Ask(next).error_code, ErrorCode::kFetchSessionIdNotFound);
}

TEST_F(KafkaRecordsTest, AWaitingFetchEndsWithItsConnection) {
  Send(FetchRequest{.max_wait_ms = 50'000, .min_bytes = 1, .topics = {{"", topic_id_, {{0}}}}});
  EXPECT_FALSE(client_->Receive(seconds(5)).has_value());
  client_->session->OnClosed("");
  broker().world.RunFor(seconds(1));
  EXPECT_EQ(client_->admission->calls(), 0);
}

TEST_F(KafkaRecordsTest, ARequestWaitsWhileOtherFrontsUseAllMemory) {
  Connect(/*inflight_bytes_max=*/1'000);
  StreamCredit other = client_->admission->Account("other", 1'000);
  Send(Producing(Batch({1})));
  EXPECT_FALSE(client_->Receive(seconds(5)).has_value());
  other = nullptr;
  EXPECT_EQ(Produced().base_offset, 0);
}

TEST_F(KafkaRecordsTest, SilenceEndsAConnectionSoonerInTheMiddleOfARequest) {
  client_->Receive(seconds(590));
  EXPECT_FALSE(client_->closed());
  client_->Receive(seconds(30));
  EXPECT_TRUE(client_->closed());
  Connect();
  client_->session->OnPart(10);
  client_->Receive(seconds(45));
  EXPECT_THAT(client_->warning, HasSubstr("in the middle of a request"));
}

TEST_F(KafkaRecordsTest, ProduceRefusesWhatKafkaRefuses) {
  const auto code = [&](ProduceRequest request, int16_t version = 12) {
    return Ask(std::move(request), version).responses.at(0).partition_responses.at(0).error_code;
  };
  ProduceRequest transactional = Producing(Batch({1}));
  transactional.transactional_id = "x";
  EXPECT_EQ(code(transactional), ErrorCode::kTransactionalIdAuthorizationFailed);
  EXPECT_EQ(code(Producing(Batch({1}), 0, 2)), ErrorCode::kInvalidRequiredAcks);
  EXPECT_EQ(code(Producing(Batch({1}), 2)), ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(code(Producing(Batch({1}) + Batch({1}))), ErrorCode::kInvalidRecord);
  EXPECT_EQ(code(Producing(Batch({1}, {Codec::kZstd})), 6), ErrorCode::kUnsupportedCompressionType);
  EXPECT_EQ(OffsetAt(-1), 0);
  EXPECT_EQ(code(Producing(Batch({1}, {Codec::kZstd})), 7), ErrorCode::kNone);
  EXPECT_EQ(code(Producing(Batch({1})), 3), ErrorCode::kNone);
  EXPECT_EQ(OffsetAt(-1), 2);
}

TEST_F(KafkaRecordsTest, FetchNamesTopicsInOldVersions) {
  const std::string batch = Batch({1});
  Produce(batch);
  const auto found = Ask(FetchRequest{.topics = {{"t", {}, {{}}}, {"u", {}, {{}}}}}, 4).responses;
  EXPECT_EQ(found.at(0).topic, "t");
  EXPECT_EQ(found.at(0).partitions.at(0).records->parts.at(0).size(), batch.size());
  EXPECT_EQ(found.at(1).partitions.at(0).error_code, ErrorCode::kUnknownTopicOrPartition);
}

TEST_F(KafkaRecordsTest, ListOffsetsRefusesUnknownPartitionsAndEpochs) {
  const ListOffsetsRequest request{.topics = {{"t", {{2, -1, -1}, {0, Epoch() + 1, -1}}}}};
  const auto newest = Ask(request).topics.at(0).partitions;
  EXPECT_EQ(newest.at(0).error_code, ErrorCode::kUnknownTopicOrPartition);
  EXPECT_EQ(newest.at(1).error_code, ErrorCode::kUnknownLeaderEpoch);
  EXPECT_EQ(Ask(request, 1).topics.at(0).partitions.at(1).offset, 0) << "it has no epochs";
}

TEST_F(KafkaRecordsTest, InitProducerIdNeverGivesAnIdTwice) {
  const int64_t first = Ask(InitProducerIdRequest{}, 0).producer_id;
  const int64_t second = Ask(InitProducerIdRequest{.producer_id = first}).producer_id;
  EXPECT_GE(first, 0);
  EXPECT_GT(second, first);
  Restart();
  EXPECT_GT(Ask(InitProducerIdRequest{}).producer_id, second);
  EXPECT_EQ(Ask(InitProducerIdRequest{.transactional_id = "x"}).error_code,
            ErrorCode::kTransactionalIdAuthorizationFailed);
}

}  // namespace
}  // namespace catamaran::broker::kafka
