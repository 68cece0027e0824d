// FindCoordinator, and what the other APIs of groups answer without a coordinator.
#include "tests/broker/front/kafka/kafka_fixture.h"

namespace catamaran::broker::kafka {
namespace {

using KafkaCoordinatorTest = KafkaTest;

TEST_F(KafkaCoordinatorTest, FindCoordinatorCreatesTheInternalTopic) {
  const FindCoordinatorResponse one = Ask(FindCoordinatorRequest{.key = "g"}, 0);
  EXPECT_EQ(one.error_code, kNone);
  EXPECT_EQ(one.host, "sim");
  EXPECT_EQ(one.port, 9092);
  const auto both = Ask(FindCoordinatorRequest{.coordinator_keys = {"g", "h"}}).coordinators;
  EXPECT_EQ(CodesOf(both), Codes({kNone, kNone}));
  EXPECT_EQ(both.at(1).key, "h");
  EXPECT_EQ(both.at(1).node_id, 0);
  const MetadataResponse::Topic topic = Ask(MetadataRequest{}).topics.at(0);
  EXPECT_EQ(topic.name, "__consumer_offsets");
  EXPECT_TRUE(topic.is_internal);
}

TEST_F(KafkaCoordinatorTest, FindCoordinatorRefusesOtherKindsOfKeys) {
  EXPECT_EQ(CodesOf(Ask(FindCoordinatorRequest{"", 9, {"x"}}).coordinators),
            Codes({kInvalidRequest}));
}

TEST_F(KafkaCoordinatorTest, AnotherBrokerSendsClientsToTheCoordinator) {
  const OffsetCommitRequest commit{.group_id = "g", .topics = {{"t", {{0, 1}}}}};
  EXPECT_EQ(Ask(commit).topics.at(0).partitions.at(0).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(OffsetFetchRequest{.groups = {{"g"}}}).groups.at(0).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(OffsetDeleteRequest{"g"}).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(HeartbeatRequest{"g", 1, "m"}).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 1, "m"}).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(LeaveGroupRequest{"g", "m"}, 0).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(ConsumerGroupHeartbeatRequest{"g", "m", 1}).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(DescribeGroupsRequest{{"g"}}).groups.at(0).error_code, kNotCoordinator);
  EXPECT_EQ(Ask(DeleteGroupsRequest{{"g"}}).results.at(0).error_code, kNotCoordinator);
}

}  // namespace
}  // namespace catamaran::broker::kafka
