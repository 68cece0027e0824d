// JoinGroup, SyncGroup, Heartbeat and LeaveGroup.
#include "tests/broker/front/kafka/groups/groups_fixture.h"
#include "tests/broker/sim_broker.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaGroupsTest, JoinGroupHasANewMemberConfirmItsId) {
  const JoinGroupResponse offer = Ask(Joining());
  EXPECT_EQ(offer.error_code, kMemberIdRequired);
  EXPECT_TRUE(offer.member_id.starts_with("tester-")) << offer.member_id;
  const JoinGroupResponse joined = Ask(Joining(offer.member_id));
  EXPECT_EQ(joined.error_code, kNone);
  EXPECT_EQ(joined.generation_id, 1);
  EXPECT_EQ(joined.leader, offer.member_id);
  EXPECT_EQ(joined.protocol_name, "range");
  EXPECT_EQ(joined.members.at(0).metadata.value, kSubscription);
  EXPECT_EQ(Described().group_state, "CompletingRebalance");
}

TEST_F(KafkaGroupsTest, JoinGroupAdmitsANewMemberAtOnceInOldVersions) {
  const JoinGroupResponse joined = Ask(Joining(), 0);
  EXPECT_EQ(joined.error_code, kNone);
  EXPECT_EQ(Described().members.at(0).member_id, joined.member_id);
}

TEST_F(KafkaGroupsTest, AMemberCantCommitItsPositionToATopicThatReturns) {
  ASSERT_TRUE(broker().DeleteTopic("t").ok() && broker().CreateTopic("t").ok());
  const std::string member = StableMember();
  ASSERT_TRUE(broker().Submit(metadata::UndeleteTopicCommand{.name = "t", .swap = true}).ok());
  EXPECT_EQ(Heartbeat(member, 1), kUnknownMemberId);
}

TEST_F(KafkaGroupsTest, JoinGroupRefusesInvalidMembers) {
  const std::string member = StableMember();
  std::vector<JoinGroupRequest> requests(5, Joining());
  requests[0].group_id = "";
  requests[1].session_timeout_ms = 999;
  requests[2].protocol_type = "connect";
  requests[3].protocols[0].name = "sticky";
  requests[4].member_id = "stranger";
  std::string codes;
  for (const JoinGroupRequest& request : requests) codes += Codes({Ask(request, 3).error_code});
  EXPECT_EQ(codes, Codes({kInvalidGroupId, kInvalidSessionTimeout, kInconsistentGroupProtocol,
                          kInconsistentGroupProtocol, kUnknownMemberId}));
  EXPECT_EQ(Heartbeat(member, 1), kNone) << "none of them has started a rebalance";
}

TEST_F(KafkaGroupsTest, JoinGroupReplacesAStaticMemberWithoutARebalance) {
  JoinGroupRequest request = Joining();
  request.group_instance_id = "i";
  const std::string first = Ask(request).member_id;
  Ask(SyncGroupRequest{"g", 1, first, "i", {}, {}, {{first, {"mine"}}}});
  const JoinGroupResponse second = Ask(request);
  EXPECT_EQ(second.generation_id, 1);
  EXPECT_TRUE(second.skip_assignment);
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 1, second.member_id, "i"}).assignment.value, "mine");
  EXPECT_EQ(Ask(HeartbeatRequest{"g", 1, first, "i"}).error_code, kFencedInstanceId);
  // Before version 9, a leader skips the assignment only if it takes itself for a follower.
  const JoinGroupResponse third = Ask(request, 8);
  EXPECT_EQ(third.leader, second.member_id);
  EXPECT_TRUE(third.members.empty());
}

TEST_F(KafkaGroupsTest, SyncGroupPassesOnTheLeadersAssignments) {
  SimConnection* const of_leader = client_;
  const std::string leader = StableMember();
  SimConnection* const of_follower = Connect();
  const std::string follower = NewMember();
  Send(Joining(follower));
  RunFor(std::chrono::seconds(1));

  client_ = of_leader;
  EXPECT_EQ(Heartbeat(leader, 1), kRebalanceInProgress);
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 1, leader}).error_code, kRebalanceInProgress);
  EXPECT_EQ(Described().group_state, "PreparingRebalance");
  EXPECT_EQ(Ask(Joining(leader)).members.size(), 2u);

  client_ = of_follower;
  const JoinGroupResponse joined = Receive<JoinGroupRequest>();
  EXPECT_EQ(joined.generation_id, 2);
  EXPECT_EQ(joined.leader, leader);
  EXPECT_TRUE(joined.members.empty());
  Send(SyncGroupRequest{"g", 2, follower}, 0);
  RunFor(std::chrono::seconds(1));

  client_ = of_leader;
  const SyncGroupRequest sync{"g", 2, leader, {}, {}, {}, {{leader, {"a"}}, {follower, {"b"}}}};
  const SyncGroupResponse synced = Ask(sync);
  EXPECT_EQ(synced.assignment.value, "a");
  EXPECT_EQ(synced.protocol_name, "range");
  client_ = of_follower;
  EXPECT_EQ(Receive<SyncGroupRequest>(0).assignment.value, "b");
  EXPECT_EQ(Described().group_state, "Stable");
}

TEST_F(KafkaGroupsTest, SyncGroupRefusesOtherMembersGenerationsAndProtocols) {
  const std::string member = StableMember();
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 1, "stranger"}).error_code, kUnknownMemberId);
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 2, member}).error_code, kIllegalGeneration);
  EXPECT_EQ(Ask(SyncGroupRequest{"g", 1, member, {}, "consumer", "sticky"}).error_code,
            kInconsistentGroupProtocol);
}

TEST_F(KafkaGroupsTest, HeartbeatKeepsAMemberAlsoAcrossARestart) {
  const std::string member = StableMember();
  for (const int16_t version : {0, 4, 4}) {
    RunFor(std::chrono::seconds(8));
    EXPECT_EQ(Ask(HeartbeatRequest{"g", 1, member}, version).error_code, kNone);
  }
  Restart();
  AwaitCoordinator();
  EXPECT_EQ(Heartbeat(member, 1), kNone);
  EXPECT_EQ(Heartbeat(member, 2), kIllegalGeneration);
  RunFor(std::chrono::seconds(15));
  EXPECT_EQ(Heartbeat(member, 1), kUnknownMemberId);
}

TEST_F(KafkaGroupsTest, LeaveGroupHasOneMemberInOldVersions) {
  const LeaveGroupRequest request{"g", StableMember()};
  EXPECT_EQ(Ask(request, 0).error_code, kNone);
  EXPECT_EQ(Heartbeat(request.member_id, 1), kUnknownMemberId);
  EXPECT_EQ(Ask(request, 0).error_code, kUnknownMemberId);
}

TEST_F(KafkaGroupsTest, LeaveGroupAnswersForEachMember) {
  const std::string member = StableMember();
  const LeaveGroupResponse left = Ask(LeaveGroupRequest{"g", "", {{"stranger"}, {member}}});
  EXPECT_EQ(left.error_code, kNone);
  EXPECT_EQ(CodesOf(left.members), Codes({kUnknownMemberId, kNone}));
  EXPECT_TRUE(Described().members.empty());
}

}  // namespace
}  // namespace catamaran::broker::kafka
