// CreateTopics, DeleteTopics, CreatePartitions and DescribeTopicPartitions.
#include "tests/broker/front/kafka/admin/admin_fixture.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaAdminTest, CreateTopicsUsesCountsAssignmentsAndSettings) {
  AddBroker();
  const CreateTopicsRequest request{{{"counted", 3, 1, {}, {{"retention.ms", "5000"}}},
                                     {"assigned", -1, -1, {{1, {0, 1}}, {0, {1, 0}}}}}};
  CreateTopicsRequest trial = request;
  trial.topics.pop_back();
  trial.validate_only = true;
  EXPECT_EQ(CodesOf(Ask(trial, 2).topics), Codes({kNone}));
  EXPECT_EQ(Topic("counted").error_code, kUnknownTopicOrPartition);

  const auto created = Ask(request).topics;
  EXPECT_EQ(CodesOf(created), Codes({kNone, kNone}));
  EXPECT_EQ(created.at(0).num_partitions, 3);
  EXPECT_EQ(created.at(0).topic_id, Topic("counted").topic_id);
  EXPECT_EQ(Topic("counted").partitions.size(), 3u);
  EXPECT_EQ(Setting("retention.ms", "counted").value, "5000");
  EXPECT_EQ(Topic("assigned").partitions.at(0).replica_nodes, (Numbers{1, 0}));
}

TEST_F(KafkaAdminTest, CreateTopicsRefusesEachInvalidTopic) {
  const CreateTopicsRequest request{{{"t", 1, 1},
                                     {"a b", 1, 1},
                                     {"a", 0, 1},
                                     {"b", 1, 2},
                                     {"c", -1, -1, {{0, {9}}}},
                                     {"d", 1, 1, {{0, {0}}}},
                                     {"e", 1, 1, {}, {{"retention.ms", "soon"}}},
                                     {"twice", 1, 1},
                                     {"twice", 1, 1},
                                     {"valid", -1, -1}}};
  EXPECT_EQ(
      CodesOf(Ask(request).topics),
      Codes({kTopicAlreadyExists, kInvalidTopic, kInvalidPartitions, kInvalidReplicationFactor,
             kInvalidReplicaAssignment, kInvalidRequest, kInvalidConfig, kInvalidRequest, kNone}));
  EXPECT_EQ(Ask(MetadataRequest{}).topics.size(), 2u);
}

TEST_F(KafkaAdminTest, CreateTopicsTakesMoreTopicsThanAreInFlightAtOnce) {
  CreateTopicsRequest request;
  for (int i = 0; i < 150; ++i) request.topics.push_back({std::to_string(i), 1, 1});
  for (const auto& topic : Ask(request).topics) EXPECT_EQ(topic.error_code, kNone);
  EXPECT_EQ(Ask(MetadataRequest{}).topics.size(), 151u);
}

TEST_F(KafkaAdminTest, DeleteTopicsByNameInOldVersions) {
  EXPECT_EQ(CodesOf(Ask(DeleteTopicsRequest{.topic_names = {"t", "none"}}, 1).responses),
            Codes({kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(ProduceRecords(1), kUnknownTopicOrPartition);
}

TEST_F(KafkaAdminTest, DeleteTopicsByNameOrId) {
  EXPECT_EQ(CodesOf(Ask(DeleteTopicsRequest{{{"t", topic_id_}, {}}}).responses),
            Codes({kInvalidRequest, kInvalidRequest}));
  const auto deleted =
      Ask(DeleteTopicsRequest{{{{}, topic_id_}, {{}, Uuid::FromRandom(9, 9)}}}).responses;
  EXPECT_EQ(CodesOf(deleted), Codes({kNone, kUnknownTopicId}));
  EXPECT_EQ(deleted.at(0).name, "t");
  EXPECT_EQ(Topic("t").error_code, kUnknownTopicOrPartition);
}

TEST_F(KafkaAdminTest, CreatePartitionsOnlyAdds) {
  const auto code = [&](CreatePartitionsRequest request, int16_t version = 3) {
    return Ask(std::move(request), version).results.at(0).error_code;
  };
  const auto on = [](int32_t id) { return std::vector{CreatePartitionsRequest::Assignment{{id}}}; };
  EXPECT_EQ(code({{{"none", 3}}}), kUnknownTopicOrPartition);
  EXPECT_EQ(code({{{"t", 1}}}), kInvalidPartitions);
  EXPECT_EQ(code({{{"t", 3, on(9)}}}), kInvalidReplicaAssignment);
  EXPECT_EQ(code({{{"t", 3}, {"t", 4}}}), kInvalidRequest);
  EXPECT_EQ(code({.topics = {{"t", 3}}, .validate_only = true}), kNone);
  EXPECT_EQ(Topic("t").partitions.size(), 2u);
  EXPECT_EQ(code({{{"t", 3}}}, 0), kNone);
  AddBroker();
  EXPECT_EQ(code({{{"t", 4, on(1)}}}), kNone);
  EXPECT_EQ(Topic("t").partitions.at(3).replica_nodes, Numbers{1});
}

TEST_F(KafkaAdminTest, DescribeTopicPartitionsContinuesAtItsCursor) {
  Create({"u", 2, 1});
  DescribeTopicPartitionsRequest request{.response_partition_limit = 3};
  const DescribeTopicPartitionsResponse first = Ask(request);
  EXPECT_EQ(first.topics.at(0).topic_id, topic_id_);
  EXPECT_EQ(first.topics.at(0).partitions.at(1).isr_nodes, Numbers{0});
  EXPECT_EQ(first.topics.at(1).partitions.size(), 1u);
  request.cursor = {first.next_cursor.value().topic_name, first.next_cursor->partition_index};
  const DescribeTopicPartitionsResponse second = Ask(request);
  EXPECT_EQ(second.topics.at(0).name, "u");
  EXPECT_EQ(second.topics.at(0).partitions.at(0).partition_index, 1);
  EXPECT_FALSE(second.next_cursor.has_value());

  request.topics = {{"a b"}, {"none"}};
  EXPECT_EQ(CodesOf(Ask(request).topics), Codes({kInvalidRequest, kInvalidRequest})) << "no u";
  request.cursor.reset();
  EXPECT_EQ(CodesOf(Ask(request).topics), Codes({kInvalidTopic, kUnknownTopicOrPartition}));
}

TEST_F(KafkaAdminTest, CreateTopicsRefusesTheNameOfKafkasMetadataLogButSuchATopicWorks) {
  const std::string name = "__cluster_metadata";
  const CreateTopicsRequest request{{{name, 1, 1}}};
  EXPECT_EQ(Ask(request).topics.at(0).error_code, kInvalidRequest);
  ASSERT_TRUE(broker().CreateTopic(name).ok());
  EXPECT_EQ(Ask(request).topics.at(0).error_code, kTopicAlreadyExists);
  EXPECT_EQ(Topic(name).error_code, kNone);
  EXPECT_EQ(ProduceRecords(1, name), kNone);
  EXPECT_EQ(Ask(DeleteTopicsRequest{{{name}}}).responses.at(0).error_code, kNone);
}

}  // namespace
}  // namespace catamaran::broker::kafka
