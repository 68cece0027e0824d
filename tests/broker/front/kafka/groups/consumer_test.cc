// ConsumerGroupHeartbeat.
#include "tests/broker/front/kafka/groups/groups_fixture.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker::kafka {
namespace {

Numbers AssignedBy(const ConsumerGroupHeartbeatResponse& response) {
  const auto& topics = response.assignment.value().topic_partitions;
  return topics.empty() ? Numbers() : topics.front().partitions;
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatMovesAPartitionAfterItsRelease) {
  const auto first = Ask(Subscribing("a"));
  EXPECT_EQ(first.assignment.value().topic_partitions.at(0).topic_id, topic_id_);
  EXPECT_EQ(AssignedBy(first), (Numbers{0, 1}));
  EXPECT_GT(first.heartbeat_interval_ms, 0);
  EXPECT_FALSE(Report("a", first.member_epoch, {0, 1}).assignment.has_value()) << "no change";

  const auto second = Ask(Subscribing("b"));
  EXPECT_EQ(AssignedBy(second), Numbers{});
  const auto revoked = Report("a", first.member_epoch, {0, 1});
  const Numbers kept = AssignedBy(revoked);
  ASSERT_EQ(kept.size(), 1u);
  EXPECT_FALSE(Report("b", second.member_epoch, {}).assignment.has_value()) << "not released";
  Report("a", revoked.member_epoch, kept);
  const auto moved = Report("b", second.member_epoch, {});
  EXPECT_EQ(AssignedBy(moved), Numbers{1 - kept[0]});

  EXPECT_EQ(Report("a", -1, {}).member_epoch, -1);
  EXPECT_EQ(AssignedBy(Report("b", moved.member_epoch, AssignedBy(moved))), (Numbers{0, 1}));
  EXPECT_EQ(Described().members.size(), 1u);
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatFencesAMemberWhoseTopicReturns) {
  const int32_t epoch = Ask(Subscribing("a")).member_epoch;
  const OffsetCommitRequest commit{"g", epoch, "a", {}, -1, {{"t", {{0, 1}}}}};
  ASSERT_EQ(Ask(commit).topics.at(0).partitions.at(0).error_code, kNone);
  ASSERT_TRUE(broker().DeleteTopic("t").ok());
  ASSERT_TRUE(broker().Submit(metadata::UndeleteTopicCommand{.name = "t"}).ok());
  EXPECT_EQ(Ask(commit).topics.at(0).partitions.at(0).error_code, kStaleMemberEpoch);
  EXPECT_EQ(Report("a", epoch, {0, 1}).error_code, kFencedMemberEpoch);
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatNamesTheMemberInVersion0) {
  const auto joined = Ask(Subscribing(""), 0);
  EXPECT_EQ(AssignedBy(joined), (Numbers{0, 1}));
  EXPECT_EQ(Described().members.at(0).member_id, joined.member_id);
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatTakesAPattern) {
  ConsumerGroupHeartbeatRequest request = Subscribing("a");
  request.subscribed_topic_names.reset();
  request.subscribed_topic_regex = "[s-u]";
  EXPECT_EQ(AssignedBy(Ask(request)), (Numbers{0, 1}));
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatRefusesInvalidMembers) {
  const int32_t epoch = Ask(Subscribing("a")).member_epoch;
  std::vector<ConsumerGroupHeartbeatRequest> requests(4, Subscribing("b"));
  requests[0].group_id = "";
  requests[1].member_epoch = -3;
  requests[2].server_assignor = "mine";
  requests[3].subscribed_topic_regex = "(";
  std::string codes;
  for (const auto& request : requests) codes += Codes({Ask(request).error_code});
  EXPECT_EQ(codes, Codes({kInvalidRequest, kInvalidRequest, kUnsupportedAssignor,
                          kInvalidRegularExpression}));
  EXPECT_EQ(Report("b", epoch, {}).error_code, kUnknownMemberId);
  EXPECT_EQ(Report("a", epoch + 1, {}).error_code, kFencedMemberEpoch);
  JoinGroupRequest worker = Joining();
  worker.protocol_type = "connect";
  EXPECT_EQ(Ask(worker, 3).error_code, kInconsistentGroupProtocol);
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatKeepsAnInstanceIdWithItsLiveMember) {
  const auto join = [&](const std::string& member) {
    ConsumerGroupHeartbeatRequest request = Subscribing(member);
    request.instance_id = "i";
    return Ask(request);
  };
  const int32_t epoch = join("a").member_epoch;
  EXPECT_EQ(join("b").error_code, kUnreleasedInstanceId);
  EXPECT_EQ(Ask(ConsumerGroupHeartbeatRequest{"g", "b", epoch, "i"}).error_code, kFencedInstanceId);
  EXPECT_EQ(Report("a", epoch, {0, 1}).error_code, kNone);
  EXPECT_EQ(Ask(ConsumerGroupHeartbeatRequest{"g", "a", -2, "i"}).error_code, kNone);
  EXPECT_EQ(AssignedBy(join("b")), (Numbers{0, 1}));
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatFollowsTheSettingsOfItsGroup) {
  const int32_t epoch = Ask(Subscribing("a")).member_epoch;
  const metadata::UpdateConfigCommand command{
      .set = {{"consumer.session.timeout.ms", "6050"}, {"consumer.heartbeat.interval.ms", "700"}},
      .group = "g"};
  ASSERT_TRUE(broker().Submit(command).ok());
  RunFor(std::chrono::seconds(1));
  EXPECT_EQ(Report("a", epoch, {0, 1}).heartbeat_interval_ms, 700);
  RunFor(std::chrono::seconds(6));
  const DeleteGroupsRequest deletion{{"g"}};
  EXPECT_EQ(Ask(deletion).results.at(0).error_code, kNonEmptyGroup);
  RunFor(std::chrono::milliseconds(51));
  EXPECT_EQ(Ask(deletion).results.at(0).error_code, kNone) << "without waiting for a tick";
}

TEST_F(KafkaGroupsTest, ConsumerGroupHeartbeatMatchesInternalTopics) {
  ConsumerGroupHeartbeatRequest request = Subscribing("a");
  request.subscribed_topic_names.reset();
  request.subscribed_topic_regex = "__.*";
  EXPECT_FALSE(AssignedBy(Ask(request)).empty());
}

TEST_F(KafkaGroupsTest, AGroupWithoutMembersAndOffsetsGoesWithinMinutes) {
  Ask(Subscribing("a"));
  Report("a", -1, {});
  ASSERT_EQ(Commit(0, "", -1, "has-offsets"), kNone);
  EXPECT_EQ(Ask(ListGroupsRequest{}).groups.size(), 2u);
  RunFor(std::chrono::minutes(5));
  const auto left = Ask(ListGroupsRequest{}).groups;
  ASSERT_EQ(left.size(), 1u);
  EXPECT_EQ(left[0].group_id, "has-offsets");
}

}  // namespace
}  // namespace catamaran::broker::kafka
