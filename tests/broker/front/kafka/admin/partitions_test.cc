// DeleteRecords, ElectLeaders, AlterPartitionReassignments and ListPartitionReassignments.
#include "tests/broker/front/kafka/admin/admin_fixture.h"

namespace catamaran::broker::kafka {
namespace {

AlterPartitionReassignmentsRequest Moving(const std::string& topic, int32_t partition,
                                          std::optional<Numbers> replicas) {
  return {.topics = {{topic, {{partition, std::move(replicas)}}}}};
}

TEST_F(KafkaAdminTest, DeleteRecordsMovesTheStartOfAPartition) {
  const auto remove = [&](const std::string& topic, int64_t before, int16_t version = 2) {
    return Ask(DeleteRecordsRequest{{{topic, {{0, before}}}}}, version)
        .topics.at(0)
        .partitions.at(0);
  };
  ProduceRecords(5);
  EXPECT_EQ(remove("t", 2, 0).low_watermark, 2);
  EXPECT_EQ(remove("t", 6).error_code, kOffsetOutOfRange);
  EXPECT_EQ(remove("t", -2).error_code, kOffsetOutOfRange);
  EXPECT_EQ(OffsetAt(-2), 2);
  EXPECT_EQ(remove("t", -1).low_watermark, 5);
  EXPECT_EQ(OffsetAt(-2), 5);
  EXPECT_EQ(remove("none", 0).error_code, kUnknownTopicOrPartition);
  Create({"table", 1, 1, {}, {{"cleanup.policy", "compact"}}});
  EXPECT_EQ(remove("table", 0).error_code, kPolicyViolation);
}

TEST_F(KafkaAdminTest, ElectLeadersMakesThePreferredReplicaLead) {
  AddBroker();
  Create({"u", -1, -1, {{0, {0, 1}}, {1, {0, 1}}}});
  Ask(Moving("u", 0, Numbers{1, 0}));
  EXPECT_EQ(Topic("u").partitions.at(0).leader_id, 0);
  ElectLeadersRequest request;
  request.topic_partitions.emplace().push_back({"u", {0, 1, 2}});
  EXPECT_EQ(CodesOf(Ask(request, 0).replica_election_results.at(0).partition_result),
            Codes({kNone, kElectionNotNeeded, kUnknownTopicOrPartition}));
  EXPECT_EQ(Topic("u").partitions.at(0).leader_id, 1);
  EXPECT_TRUE(Ask(ElectLeadersRequest{}).replica_election_results.empty());
}

TEST_F(KafkaAdminTest, ElectLeadersNeedsARunningReplica) {
  AddBroker();
  Create({"u", -1, -1, {{0, {1}}}});
  RunFor(std::chrono::seconds(5));
  const auto codes = [&](int8_t type) {
    return CodesOf(Ask(ElectLeadersRequest{type}).replica_election_results.at(0).partition_result);
  };
  EXPECT_EQ(codes(0), Codes({kPreferredLeaderNotAvailable}));
  EXPECT_EQ(codes(1), Codes({kEligibleLeadersNotAvailable}));
  EXPECT_EQ(Ask(ElectLeadersRequest{2}).error_code, kInvalidRequest);
}

TEST_F(KafkaAdminTest, AlterPartitionReassignmentsStartsAndCancelsAMove) {
  const auto code = [&](int32_t partition, std::optional<Numbers> replicas) {
    return Ask(Moving("t", partition, replicas)).responses.at(0).partitions.at(0).error_code;
  };
  AddBroker();
  EXPECT_EQ(code(2, Numbers{1}), kUnknownTopicOrPartition);
  for (const Numbers& invalid : {Numbers{}, Numbers{9}, Numbers{1, 1}}) {
    EXPECT_EQ(code(0, invalid), kInvalidReplicaAssignment);
  }
  EXPECT_EQ(code(0, std::nullopt), kNoReassignmentInProgress);
  EXPECT_EQ(code(0, Numbers{1}), kNone);
  EXPECT_EQ(Topic("t").partitions.at(0).replica_nodes, (Numbers{0, 1}));
  EXPECT_EQ(code(0, std::nullopt), kNone);
  EXPECT_EQ(code(0, std::nullopt), kNoReassignmentInProgress);
  RunFor(std::chrono::seconds(1));  // the only old replica verifies its log
  EXPECT_TRUE(Ask(ListPartitionReassignmentsRequest{}).topics.empty());
  EXPECT_EQ(Topic("t").partitions.at(0).replica_nodes, Numbers{0});
}

TEST_F(KafkaAdminTest, AlterPartitionReassignmentsCanKeepTheReplicationFactor) {
  const auto code = [&](std::optional<Numbers> replicas) {
    AlterPartitionReassignmentsRequest request = Moving("t", 0, std::move(replicas));
    request.allow_replication_factor_change = false;
    const AlterPartitionReassignmentsResponse response = Ask(request);
    EXPECT_FALSE(response.allow_replication_factor_change);
    return response.responses.at(0).partitions.at(0).error_code;
  };
  AddBroker();
  EXPECT_EQ(code(Numbers{0, 1}), kInvalidReplicationFactor);
  EXPECT_EQ(Topic("t").partitions.at(0).replica_nodes, Numbers{0});
  EXPECT_EQ(code(Numbers{1}), kNone);
  EXPECT_EQ(code(Numbers{0, 1}), kInvalidReplicationFactor) << "the target counts during a move";
  EXPECT_EQ(code(Numbers{1}), kNone);
  EXPECT_EQ(code(std::nullopt), kNone);
  EXPECT_EQ(Ask(Moving("t", 0, Numbers{0, 1}), 0).responses.at(0).partitions.at(0).error_code,
            kNone);
}

TEST_F(KafkaAdminTest, ListPartitionReassignmentsShowsMovesInProgress) {
  ListPartitionReassignmentsRequest request;
  EXPECT_TRUE(Ask(request).topics.empty());
  AddBroker();
  Ask(Moving("t", 1, Numbers{1}));
  const auto move = Ask(request).topics.at(0).partitions.at(0);
  EXPECT_EQ(move.partition_index, 1);
  EXPECT_EQ(move.replicas, (Numbers{1, 0}));
  EXPECT_EQ(move.adding_replicas, Numbers{1});
  EXPECT_EQ(move.removing_replicas, Numbers{0});
  request.topics.emplace().push_back({"t", {0}});
  EXPECT_TRUE(Ask(request).topics.empty());
}

}  // namespace
}  // namespace catamaran::broker::kafka
