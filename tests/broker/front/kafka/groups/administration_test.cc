// ListGroups, DescribeGroups, ConsumerGroupDescribe and DeleteGroups.
#include "tests/broker/front/kafka/groups/groups_fixture.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaGroupsTest, ListGroupsFiltersByStateAndType) {
  StableMember();
  Commit(1, "", -1, "idle");
  ConsumerGroupHeartbeatRequest other = Subscribing("a");
  other.group_id = "new";
  Ask(other);
  const ListGroupsResponse all = Ask(ListGroupsRequest{}, 0);
  EXPECT_EQ(all.error_code, kNone);
  EXPECT_EQ(all.groups.size(), 3u);
  const auto listed = [&](ListGroupsRequest request) {
    std::string text;
    for (const auto& group : Ask(std::move(request)).groups) {
      text += group.group_id + " " + group.group_state + ";";
    }
    return text;
  };
  EXPECT_EQ(listed({{"EMPTY"}}), "idle Empty;");
  EXPECT_EQ(listed({{"stable"}, {"Classic"}}), "g Stable;");
  EXPECT_EQ(listed({{"Stable", "Reconciling"}, {"consumer"}}), "new Reconciling;");
}

TEST_F(KafkaGroupsTest, DescribeGroupsShowsMembersAndAssignments) {
  const DescribeGroupsResponse::Group unknown = Ask(DescribeGroupsRequest{{"g"}}, 0).groups.at(0);
  EXPECT_EQ(unknown.error_code, kNone);
  EXPECT_EQ(unknown.group_state, "Dead");
  EXPECT_EQ(Described().error_code, kGroupIdNotFound) << "from version 6 on";
  const std::string member = StableMember();
  const DescribeGroupsResponse::Group group = Described();
  EXPECT_EQ(group.protocol_type, "consumer");
  EXPECT_EQ(group.protocol_data, "range");
  EXPECT_EQ(group.members.at(0).member_id, member);
  EXPECT_EQ(group.members.at(0).client_id, kTestClientId);
  EXPECT_EQ(group.members.at(0).member_metadata.value, kSubscription);
  EXPECT_EQ(group.members.at(0).member_assignment.value, "mine");
}

TEST_F(KafkaGroupsTest, ConsumerGroupDescribeShowsAssignmentsAndTargets) {
  const int32_t epoch = Ask(Subscribing("a")).member_epoch;
  Report("a", epoch, {0, 1});
  EXPECT_EQ(Ask(ConsumerGroupDescribeRequest{{"g"}}, 0).groups.at(0).group_state, "Stable");
  Ask(Subscribing("b"));
  const auto group = Ask(ConsumerGroupDescribeRequest{{"g"}}).groups.at(0);
  EXPECT_EQ(group.group_state, "Reconciling");
  EXPECT_EQ(group.assignor_name, "uniform");
  const ConsumerGroupDescribeResponse::Member& member = group.members.at(0);
  EXPECT_EQ(member.member_epoch, epoch);
  EXPECT_EQ(member.assignment.topic_partitions.at(0).topic_name, "t");
  EXPECT_EQ(member.assignment.topic_partitions.at(0).partitions, (Numbers{0, 1}));
  EXPECT_EQ(member.target_assignment.topic_partitions.at(0).partitions.size(), 1u);
  EXPECT_EQ(Described().members.at(0).member_metadata.value, kSubscription) << "for older tools";
}

TEST_F(KafkaGroupsTest, ConsumerGroupDescribeShowsTheProtocolOfEachMember) {
  Ask(Subscribing("a"));
  const JoinGroupResponse classic = Ask(Joining(), 3);
  ASSERT_EQ(classic.error_code, kNone);
  EXPECT_EQ(classic.leader, "");
  const auto group = Ask(ConsumerGroupDescribeRequest{{"g"}}).groups.at(0);
  ASSERT_EQ(group.members.size(), 2u);
  for (const auto& member : group.members)
    EXPECT_EQ(member.member_type, member.member_id == "a" ? 1 : 0);
  EXPECT_EQ(Ask(ListGroupsRequest{}).groups.at(0).group_type, "consumer");
  EXPECT_EQ(Commit(1, classic.member_id, classic.generation_id + 1), kIllegalGeneration);
}

TEST_F(KafkaGroupsTest, ConsumerGroupDescribeKnowsNoClassicGroup) {
  StableMember();
  EXPECT_EQ(CodesOf(Ask(ConsumerGroupDescribeRequest{{"g", "none"}}).groups),
            Codes({kGroupIdNotFound, kGroupIdNotFound}));
}

TEST_F(KafkaGroupsTest, DeleteGroupsRemovesAnEmptyGroupWithItsOffsets) {
  const std::string member = StableMember();
  Commit(7, member, 1);
  EXPECT_EQ(CodesOf(Ask(DeleteGroupsRequest{{"g", "none"}}, 0).results),
            Codes({kNonEmptyGroup, kGroupIdNotFound}));
  EXPECT_TRUE(Ask(DeleteGroupsRequest{{"g"}}).results.at(0).error_message.has_value());
  Ask(LeaveGroupRequest{"g", member}, 0);
  EXPECT_EQ(Committed(), 7);
  EXPECT_EQ(CodesOf(Ask(DeleteGroupsRequest{{"g", "g"}}).results), Codes({kNone}));
  EXPECT_EQ(Committed(), -1);
  EXPECT_TRUE(Ask(ListGroupsRequest{}).groups.empty());
}

}  // namespace
}  // namespace catamaran::broker::kafka
