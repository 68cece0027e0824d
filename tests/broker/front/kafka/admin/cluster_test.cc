// DescribeCluster, DescribeQuorum, DescribeLogDirs, and the APIs of access control.
#include "tests/broker/front/kafka/admin/admin_fixture.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaAdminTest, DescribeClusterListsFencedBrokersOnRequest) {
  AddBroker();
  const DescribeClusterResponse cluster = Ask(DescribeClusterRequest{}, 0);
  EXPECT_EQ(cluster.cluster_id, Ask(MetadataRequest{}).cluster_id);
  EXPECT_EQ(cluster.controller_id, 0);
  EXPECT_EQ(cluster.brokers.at(1).host, "other");
  EXPECT_EQ(cluster.brokers.at(1).rack, "r");
  RunFor(std::chrono::seconds(5));
  EXPECT_EQ(Ask(DescribeClusterRequest{}).brokers.size(), 1u);
  EXPECT_TRUE(Ask(DescribeClusterRequest{.include_fenced_brokers = true}).brokers.at(1).is_fenced);
  EXPECT_EQ(Ask(DescribeClusterRequest{.endpoint_type = 2}).error_code, kMismatchedEndpointType);
  EXPECT_EQ(Ask(DescribeClusterRequest{.endpoint_type = 3}).error_code, kUnsupportedEndpointType);
}

TEST_F(KafkaAdminTest, DescribeQuorumFollowsTheMetadataLog) {
  const DescribeQuorumRequest request{{{"__cluster_metadata", {{0}}}}};
  const auto before = Ask(request, 0).topics.at(0).partitions.at(0);
  Create({"u", 1, 1});
  const auto after = Ask(request).topics.at(0).partitions.at(0);
  EXPECT_EQ(after.error_code, kNone);
  EXPECT_GT(after.high_watermark, before.high_watermark);
  EXPECT_EQ(after.current_voters.at(0).replica_id, after.leader_id);
  EXPECT_EQ(after.current_voters.at(0).log_end_offset, after.high_watermark);
  EXPECT_FALSE(after.current_voters.at(0).replica_directory_id.is_nil());
  EXPECT_EQ(Ask(DescribeQuorumRequest{{{"t", {{0}}}}}).error_code, kUnknownTopicOrPartition);
}

TEST_F(KafkaAdminTest, DescribeLogDirsHasTheSizesOfReplicas) {
  ProduceRecords(100);
  DescribeLogDirsRequest request;
  const auto all = Ask(request, 1).results.at(0).topics.at(0).partitions;
  EXPECT_GT(all.at(0).partition_size, 1'000);
  EXPECT_EQ(all.at(1).partition_size, 0);
  request.topics = std::vector<DescribeLogDirsRequest::Topic>{{"t", {1}}, {"none", {0}}};
  const DescribeLogDirsResponse::Result asked = Ask(request).results.at(0);
  EXPECT_GT(asked.usable_bytes, 0);
  ASSERT_EQ(asked.topics.size(), 1u);
  EXPECT_EQ(asked.topics[0].partitions.at(0).partition_index, 1);
}

TEST_F(KafkaAdminTest, AlterReplicaLogDirsAcceptsTheOneDirectory) {
  const std::string ours = Ask(DescribeLogDirsRequest{}).results.at(0).log_dir;
  const auto results =
      Ask(AlterReplicaLogDirsRequest{{{ours, {{"t", {0, 7}}}}, {"/other", {{"t", {0}}}}}}).results;
  EXPECT_EQ(CodesOf(results.at(0).partitions), Codes({kNone, kReplicaNotAvailable}));
  EXPECT_EQ(CodesOf(results.at(1).partitions), Codes({kLogDirNotFound}));
}

}  // namespace
}  // namespace catamaran::broker::kafka
