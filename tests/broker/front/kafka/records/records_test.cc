// Producing and fetching by Kafka's protocol, in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/batch/filter.h"
#include "broker/replica/driver/replica_shard.h"
#include "tests/broker/front/kafka/kafka_fixture.h"
#include "tests/broker/front/kafka/sim_connection.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker::kafka {
namespace {

using std::chrono::seconds;
using ::testing::HasSubstr;

std::string Batch(const std::vector<int64_t>& times, const BatchBuilderOptions& options = {}) {
  BatchBuilder builder(options);
  for (int64_t time : times) builder.Add(TimestampMs(time), "k", "v");
  return *builder.Build();
}

std::string KeyedBatch(const std::vector<std::optional<std::string>>& keys,
                       size_t value_bytes = 1) {
  BatchBuilder builder({});
  for (const auto& key : keys) builder.Add(TimestampMs(1), key, std::string(value_bytes, 'v'));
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
  void Configure(metadata::ConfigValues values) {
    ASSERT_TRUE(broker().Submit(metadata::UpdateTopicConfigCommand{"t", std::move(values)}).ok());
    RunFor(seconds(1));
  }
  // The offsets of the records that a fetch of one byte gets. -1: a batch without any.
  std::vector<int64_t> FetchOffsets(int64_t from) {
    const Buffer bytes =
        JoinParts(Fetch({.fetch_offset = from, .partition_max_bytes = 1}).records->parts);
    std::vector<int64_t> offsets;
    for (std::string_view rest = bytes.view(); !rest.empty();) {
      const size_t size = ParseBatchHeader(rest)->size_bytes();
      const BatchRecords batch = *BatchRecords::Open(rest.substr(0, size), 1 << 20);
      if (batch.header().record_count == 0) offsets.push_back(-1);
      const std::vector<Record> records = *batch.ReadAll();
      for (const Record& record : records) offsets.push_back(record.offset.value());
      rest.remove_prefix(size);
    }
    return offsets;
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

TEST_F(KafkaRecordsTest, OnlyWideRequestsWaitForASharedWrite) {
  const auto wide = static_cast<int32_t>(ApiLimits().wide_request_batches);
  ASSERT_TRUE(broker().CreateTopic("wide", wide).ok());
  broker().node_host.SlowSyncs(seconds(5));
  const auto writes_of_five_requests = [this](int32_t width) {
    ProduceRequest request = {.acks = -1, .timeout_ms = 60'000, .topic_data = {{"wide", {}}}};
    for (int32_t i = 0; i < width; ++i) {
      request.topic_data[0].partition_data.push_back({i, Records{{Buffer::Copy(Batch({1}))}}});
    }
    const int64_t before = broker().counters().Get(Counter::kLogAppends);
    for (int i = 0; i < 5; ++i) {
      Send(request);
      RunFor(std::chrono::milliseconds(500));
    }
    for (int i = 0; i < 5; ++i) EXPECT_EQ(Produced().error_code, ErrorCode::kNone);
    return broker().counters().Get(Counter::kLogAppends) - before;
  };
  EXPECT_EQ(writes_of_five_requests(wide - 1), 5 * (wide - 1));
  EXPECT_EQ(writes_of_five_requests(wide), 2 * wide);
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
  StreamCredit other = client_->admission->Account("other", 90'000, Work::kReading);
  EXPECT_EQ(Fetch({}).records->parts.at(0).size(), 0u);
  other = nullptr;
  EXPECT_GT(Fetch({}).records->parts.at(0).size(), 40'000u);
}

TEST_F(KafkaRecordsTest, AFetchOfManyPartitionsWithoutMemoryKeepsItsConnection) {
  Connect(/*inflight_bytes_max=*/100'000);
  Produce(Batch(std::vector<int64_t>(5'000, 1)));
  const StreamCredit other = client_->admission->Account("other", 90'000, Work::kReading);
  std::vector<FetchRequest::Partition> asked;
  for (int32_t index = 0; index < 1'000; ++index) asked.push_back({.partition = index});
  const FetchResponse answer = Ask(FetchRequest{.topics = {{"", topic_id_, asked}}});
  EXPECT_EQ(answer.responses.at(0).partitions.size(), 1'000u);
  EXPECT_EQ(client_->warning, "");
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

TEST_F(KafkaRecordsTest, OnAnAsyncTopicOnlyAllAcksWaitForAFollower) {
  AddBroker();
  const metadata::CreateTopicCommand create{.name = "async",
                                            .configs = {{"durability", "async"}},
                                            .assignments = {{BrokerId(0), BrokerId(1)}}};
  ASSERT_TRUE(broker().Submit(create).ok());
  for (const int16_t acks : {int16_t{1}, int16_t{-1}}) {
    ProduceRequest request = Producing(Batch({1}), 0, acks);
    request.topic_data[0].name = "async";
    request.timeout_ms = 60'000;
    Send(std::move(request));
    EXPECT_EQ(client_->Receive(seconds(1)).has_value(), acks == 1) << "acks=" << acks;
  }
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
  EXPECT_EQ(OffsetAt(-1), 0) << "only writes wait";
  EXPECT_EQ(Fetch({}).error_code, kNone);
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
  client_->session->OnPart("0123456789", 100);
  client_->Receive(seconds(45));
  EXPECT_THAT(client_->warning, HasSubstr("in the middle of a request"));
}

TEST_F(KafkaRecordsTest, ProduceRefusesWhatKafkaRefuses) {
  const auto code = [&](ProduceRequest request, int16_t version = 12) {
    return Ask(std::move(request), version).responses.at(0).partition_responses.at(0).error_code;
  };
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
}

TEST_F(KafkaRecordsTest, AFetchOfACompactedLogHasTheNextRecordAndNoEmptyBatch) {
  Configure({{"cleanup.policy", "compact"},
             {"segment.bytes", "65536"},
             {"segment.ms", "5000"},
             {"min.cleanable.dirty.ratio", "0"}});
  Produce(KeyedBatch({"stays", "again", "again"}));
  for (int i = 0; i < 20; ++i) Produce(KeyedBatch({"again"}, 20'000));
  RunFor(seconds(60));
  EXPECT_EQ(FetchOffsets(0), (std::vector<int64_t>{0}));
  EXPECT_EQ(FetchOffsets(1), (std::vector<int64_t>{0, 22})) << "the end of its batch is gone";
  for (int64_t from = 3; from <= 22; ++from)
    EXPECT_EQ(FetchOffsets(from), (std::vector<int64_t>{22}));
}

TEST_F(KafkaRecordsTest, AProducerOfAnotherClusterIsStoredAndTakenForNoOther) {
  const auto of = [](int64_t id, int32_t sequence) {
    return Batch({1}, {Codec::kNone, {}, ProducerId(id), ProducerEpoch(0), Sequence(sequence)});
  };
  EXPECT_EQ(Produce(of(0, 0)).base_offset, 0);
  EXPECT_EQ(Produce(of(INT64_MAX, 77)).base_offset, 1);
  EXPECT_EQ(Produce(of(INT64_MAX, 77)).base_offset, 1) << "a retry";
  const int64_t ours = Ask(InitProducerIdRequest{}).producer_id;
  EXPECT_GT(ours, int64_t{1} << 49);
  EXPECT_LT(ours, int64_t{1} << 53);
  EXPECT_EQ(Produce(of(ours, 0)).base_offset, 2);
  BatchBuilderOptions transactional{Codec::kNone, {}, ProducerId(5), ProducerEpoch(0), Sequence(0)};
  transactional.transactional = true;
  EXPECT_NE(Produce(Batch({1}, transactional)).error_code, kNone);
}

TEST_F(KafkaRecordsTest, ProduceNamesEveryInvalidRecord) {
  Configure({{"cleanup.policy", "compact"}});
  const auto result = Produce(KeyedBatch({"a", std::nullopt, "b", std::nullopt}));
  EXPECT_EQ(result.error_code, kInvalidRecord);
  ASSERT_EQ(result.record_errors.size(), 2u);
  EXPECT_EQ(result.record_errors[0].batch_index, 1);
  EXPECT_EQ(result.record_errors[1].batch_index, 3);
}

TEST_F(KafkaRecordsTest, BatchesAreStoredInTheCodecOfTheirTopic) {
  int64_t offset = 0;
  for (const std::string type : {"zstd", "gzip", "lz4", "snappy", "uncompressed"}) {
    Configure({{"compression.type", type}});
    Produce(Batch({1}));
    Produce(Batch({1}, {Codec::kGzip}));
    ASSERT_TRUE(broker().Produce("t", "by gRPC").ok());
    for (const int64_t end = offset + 3; offset < end; ++offset) {
      const Buffer batch = JoinParts(Fetch({.fetch_offset = offset}).records->parts);
      EXPECT_EQ(ParseBatchHeader(batch.view())->codec(),
                CodecFromName(type).value_or(Codec::kNone));
      EXPECT_EQ(FetchOffsets(offset), std::vector{offset});
    }
  }
  Configure({{"max.message.bytes", "500"}});
  EXPECT_EQ(Produce(Batch(std::vector<int64_t>(80, 1), {Codec::kGzip})).error_code,
            kMessageTooLarge);
}

TEST_F(KafkaRecordsTest, ADamagedRecordIsAnErrorThatConsumersShow) {
  Produce(KeyedBatch({"a"}, 100));
  Produce(KeyedBatch({"b"}));
  ASSERT_TRUE(broker().disk.FlipBit("t-0/00000000000000000000.log", 100, 0));
  storage::DropCaches();
  EXPECT_EQ(Fetch({}).error_code, kCorruptMessage);
  RunFor(seconds(1));
  const auto known = broker().node().replicas().losses()->view().unreadable;
  ASSERT_EQ(known.size(), 1u);
  EXPECT_EQ(known.begin()->second.range, (storage::DamagedRange{Offset(0), Offset(1)}));
  EXPECT_EQ(FetchOffsets(1), (std::vector<int64_t>{1}));
}

TEST_F(KafkaRecordsTest, FlushSettingsBoundWhatAnAsyncTopicHasNotSynced) {
  const auto synced_end = [&] {
    Offset end(-1);
    for (const auto& shard : broker().node().replicas().shards()) {
      shard->ForEachReplica([&](const ReplicaCore& core) {
        if (core.identity().directory == "t-0") end = core.log()->synced_end();
      });
    }
    return end.value();
  };
  Configure({{"durability", "async"}, {"flush.messages", "3"}});
  Produce(Batch({1, 1}));
  RunFor(seconds(10));
  EXPECT_EQ(synced_end(), 0);
  Produce(Batch({1}));
  EXPECT_EQ(synced_end(), 3) << "before the answer";
  Configure({{"flush.ms", "500"}});
  Produce(Batch({1}));
  EXPECT_EQ(synced_end(), 3);
  RunFor(seconds(1));
  EXPECT_EQ(synced_end(), 4);
}

TEST_F(KafkaRecordsTest, AFetchThatIsSentToANearerReplicaIsAnsweredAtOnce) {
  AddBroker();
  metadata::CreateTopicCommand create{.name = "near", .assignments = {{BrokerId(0), BrokerId(1)}}};
  ASSERT_TRUE(broker().Submit(create).ok());
  const MonotonicTime before = broker().node_host.clock().Now();
  const FetchRequest request{
      .max_wait_ms = 2'000, .min_bytes = 1, .topics = {{"near", {}, {{}}}}, .rack_id = "r"};
  EXPECT_EQ(Ask(request, 11).responses.at(0).partitions.at(0).preferred_read_replica, 1);
  EXPECT_LT(broker().node_host.clock().Now() - before, seconds(1));
}

}  // namespace
}  // namespace catamaran::broker::kafka
