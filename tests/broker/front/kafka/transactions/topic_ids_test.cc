// The versions that have a topic's id in the place of its name, and AddPartitionsToTxn's list.
#include "tests/broker/front/kafka/transactions/transactions_fixture.h"

namespace catamaran::broker::kafka {
namespace {

class KafkaTopicIdsTest : public KafkaTransactionsTest {
 protected:
  ErrorCode WriteTo(const Uuid& id, const std::string& value, int32_t sequence, bool transactional,
                    int32_t partition = 0) {
    ProduceRequest request = Writing(value, sequence, partition, "", transactional);
    if (!transactional) request.transactional_id.reset();
    request.topic_data[0].topic_id = id;
    const ProduceResponse response = Ask(request, 13);
    EXPECT_EQ(response.responses.at(0).topic_id, id) << "the client finds its batch by it";
    return CodeIn(response);
  }
  // Returns the new id of "t".
  Uuid Recreate() {
    EXPECT_EQ(Ask(DeleteTopicsRequest{{{"t"}}}).responses.at(0).error_code, kNone);
    return Ask(CreateTopicsRequest{{{"t", 2, 1}}}).topics.at(0).topic_id;
  }
  OffsetFetchResponse::OffsetFetchResponsePartitions CommittedAt(const Uuid& id, int32_t index) {
    OffsetFetchRequest request{.groups = {{"g"}}};
    request.groups[0].topics.emplace().push_back({"", {index}, id});
    const auto topic = Ask(request, 10).groups.at(0).topics.at(0);
    EXPECT_EQ(topic.topic_id, id);
    return topic.partitions.at(0);
  }

  const Uuid unknown_ = Uuid::FromRandom(9, 9);
};

TEST_F(KafkaTopicIdsTest, ProduceNeverWritesToANewTopicWithTheSameName) {
  producer_ = {"", Ask(InitProducerIdRequest{}).producer_id, 0};
  EXPECT_EQ(WriteTo(topic_id_, "a", 0, false), kNone);
  EXPECT_EQ(WriteTo(topic_id_, "a", 0, false, 2), kUnknownTopicOrPartition);
  EXPECT_EQ(WriteTo(unknown_, "b", 0, false), kUnknownTopicId);
  EXPECT_EQ(WriteTo(Uuid(), "b", 0, false), kUnknownTopicId);
  EXPECT_EQ(Visible(), "a");
  const Uuid next = Recreate();
  EXPECT_EQ(WriteTo(topic_id_, "c", 1, false), kUnknownTopicId);
  EXPECT_EQ(WriteTo(next, "d", 0, false), kNone);
  EXPECT_EQ(Visible(), "d");
}

TEST_F(KafkaTopicIdsTest, ProduceCannotWriteToAnInternalTopic) {
  const MetadataRequest offsets{std::vector{MetadataRequest::Topic{{}, "__consumer_offsets"}}};
  const Uuid id = Ask(offsets).topics.at(0).topic_id;
  EXPECT_EQ(WriteTo(id, "a", 0, false), kInvalidTopic);
  EXPECT_EQ(WriteTo(id, "a", 0, true), kInvalidTopic);
}

TEST_F(KafkaTopicIdsTest, TxnOffsetCommitAndABatchCommitTogether) {
  EXPECT_EQ(WriteTo(unknown_, "a", 0, true), kUnknownTopicId);
  EXPECT_EQ(WriteTo(topic_id_, "b", 0, true), kNone);
  TxnOffsetCommitRequest request = Committing(0);
  request.topics = {{"", {{0, 5}}, topic_id_}, {"", {{0, 6}}, unknown_}};
  const auto topics = Ask(request, 6).topics;
  EXPECT_EQ(topics.at(0).topic_id, topic_id_);
  EXPECT_EQ(CodesOf(topics.at(0).partitions), Codes({kNone}));
  EXPECT_EQ(CodesOf(topics.at(1).partitions), Codes({kUnknownTopicId}));
  EXPECT_EQ(Visible(), "");
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Visible(), "b");
  EXPECT_EQ(Stable().committed_offset, 5);
}

TEST_F(KafkaTopicIdsTest, OffsetCommitAndOffsetFetchShareTheOffsetsOfTheName) {
  const OffsetCommitRequest request{
      .group_id = "g", .topics = {{"", {{0, 7}, {2, 8}}, topic_id_}, {"", {{0, 9}}, unknown_}}};
  const auto topics = Ask(request, 10).topics;
  EXPECT_EQ(topics.at(1).topic_id, unknown_);
  EXPECT_EQ(CodesOf(topics.at(0).partitions), Codes({kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(CodesOf(topics.at(1).partitions), Codes({kUnknownTopicId}));
  EXPECT_EQ(Committed(), 7);
  EXPECT_EQ(CommittedAt(topic_id_, 0).committed_offset, 7);
  EXPECT_EQ(CommittedAt(topic_id_, 1).committed_offset, -1);
  EXPECT_EQ(CommittedAt(topic_id_, 1).error_code, kNone);
  EXPECT_EQ(CommittedAt(unknown_, 0).error_code, kUnknownTopicId);
  const auto all = Ask(OffsetFetchRequest{.groups = {{"g"}}}, 10).groups.at(0).topics;
  EXPECT_EQ(all.at(0).topic_id, topic_id_);
  EXPECT_EQ(all.at(0).partitions.at(0).committed_offset, 7);

  const Uuid next = Recreate();
  EXPECT_EQ(Ask(request, 10).topics.at(0).partitions.at(0).error_code, kUnknownTopicId);
  EXPECT_EQ(CommittedAt(topic_id_, 0).error_code, kUnknownTopicId);
  EXPECT_EQ(CommittedAt(next, 0).committed_offset, -1);
}

TEST_F(KafkaTopicIdsTest, OffsetFetchShowsNothingWithoutARightOnTheTopic) {
  Commit(7);
  broker().authorizer.denies = [](const TestAuthorizer::Right& right) {
    return std::get<Resource>(right) == Resource::kTopic;
  };
  EXPECT_TRUE(Ask(OffsetFetchRequest{.groups = {{"g"}}}, 10).groups.at(0).topics.empty());
  EXPECT_EQ(CommittedAt(topic_id_, 0).error_code, kTopicAuthorizationFailed);
  EXPECT_EQ(CommittedAt(topic_id_, 0).committed_offset, -1);
}

TEST_F(KafkaTopicIdsTest, AddPartitionsToTxnAnswersForEachTransaction) {
  const AddPartitionsToTxnRequest request{
      .transactions = {{"x", producer_.id, producer_.epoch, false, {{"t", {0}}}},
                       {"x", producer_.id, producer_.epoch, /*verify_only=*/true, {{"t", {1}}}},
                       {"y", 7, 0, false, {{"t", {1}}}}}};
  std::string codes;
  for (const auto& each : Ask(request, 5).results_by_transaction) {
    codes += Codes({each.topic_results.at(0).results_by_partition.at(0).partition_error_code});
  }
  EXPECT_EQ(codes, Codes({kNone, kInvalidRequest, kInvalidProducerIdMapping}));
  EXPECT_EQ(Transaction().topics.at(0).partitions, Numbers{0});
}

}  // namespace
}  // namespace catamaran::broker::kafka
