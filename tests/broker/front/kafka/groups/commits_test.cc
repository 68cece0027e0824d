// OffsetCommit, OffsetFetch and OffsetDelete.
#include "tests/broker/front/kafka/groups/groups_fixture.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaGroupsTest, OffsetCommitAnswersForEachPartitionAndSurvivesARestart) {
  const OffsetCommitRequest request{
      .group_id = "g",
      .topics = {{"t", {{0, 7, 3, "note"}, {1, 8, -1, std::string(4'097, 'x')}, {2, 9}}},
                 {"u", {{0, 1}}}}};
  const auto topics = Ask(request).topics;
  EXPECT_EQ(CodesOf(topics.at(0).partitions),
            Codes({kNone, kOffsetMetadataTooLarge, kUnknownTopicOrPartition}));
  EXPECT_EQ(CodesOf(topics.at(1).partitions), Codes({kUnknownTopicOrPartition}));
  Restart();
  AwaitCoordinator();
  const auto stored = Ask(OffsetFetchRequest{.groups = {{"g"}}}).groups.at(0).topics.at(0);
  ASSERT_EQ(stored.partitions.size(), 1u);
  EXPECT_EQ(stored.partitions[0].committed_offset, 7);
  EXPECT_EQ(stored.partitions[0].committed_leader_epoch, 3);
  EXPECT_EQ(stored.partitions[0].metadata, "note");
  Ask(OffsetCommitRequest{.group_id = "g", .topics = {{"t", {{0, 2}}}}}, 2);
  EXPECT_EQ(Committed(), 2);
}

TEST_F(KafkaGroupsTest, OffsetCommitNeedsTheGenerationOfAClassicGroup) {
  const std::string member = StableMember();
  EXPECT_EQ(Commit(1, member, 1), kNone);
  EXPECT_EQ(Commit(2, member, 2), kIllegalGeneration);
  EXPECT_EQ(Commit(3, "stranger", 1), kUnknownMemberId);
  EXPECT_EQ(Commit(4, "", 1), kUnknownMemberId);
  EXPECT_EQ(Commit(5), kUnknownMemberId) << "a tool, while the group has members";
  EXPECT_EQ(Commit(6, member, 1, ""), kInvalidGroupId);
  EXPECT_EQ(Committed(), 1);
}

TEST_F(KafkaGroupsTest, OffsetCommitNeedsTheEpochOfAConsumer) {
  const int32_t first = Ask(Subscribing("a")).member_epoch;
  const int32_t second = Ask(Subscribing("a")).member_epoch;
  EXPECT_EQ(Commit(1, "a", second), kNone);
  EXPECT_EQ(Commit(2, "a", first), kStaleMemberEpoch);
  EXPECT_EQ(Committed(), 1);
}

TEST_F(KafkaGroupsTest, OffsetFetchHasOneGroupInOldVersions) {
  Commit(7);
  OffsetFetchRequest request{"g"};
  EXPECT_EQ(Ask(request, 2).topics.at(0).partitions.size(), 1u) << "all that are committed";
  request.topics = std::vector<OffsetFetchRequest::Topic>{{"t", {0, 1}}, {"u", {0}}};
  const auto topics = Ask(request, 1).topics;
  EXPECT_EQ(CodesOf(topics.at(0).partitions), Codes({kNone, kNone}));
  EXPECT_EQ(topics.at(0).partitions.at(0).committed_offset, 7);
  EXPECT_EQ(topics.at(0).partitions.at(1).committed_offset, -1);
  EXPECT_EQ(topics.at(1).partitions.at(0).committed_offset, -1);
}

TEST_F(KafkaGroupsTest, OffsetFetchAnswersForEachGroup) {
  Commit(7);
  Commit(8, "", -1, "h");
  const auto groups = Ask(OffsetFetchRequest{.groups = {{"g"}, {"h"}, {"none"}, {"g"}}}).groups;
  EXPECT_EQ(CodesOf(groups), Codes({kNone, kNone, kNone}));
  EXPECT_EQ(groups.at(0).topics.at(0).partitions.at(0).committed_offset, 7);
  EXPECT_EQ(groups.at(1).topics.at(0).partitions.at(0).committed_offset, 8);
  EXPECT_TRUE(groups.at(2).topics.empty());
}

TEST_F(KafkaGroupsTest, OffsetDeleteKeepsWhatAMemberReads) {
  const OffsetDeleteRequest request{"g", {{"t", {{0}, {2}}}}};
  EXPECT_EQ(Ask(request).error_code, kGroupIdNotFound);
  const std::string member = StableMember();
  Commit(7, member, 1);
  EXPECT_EQ(CodesOf(Ask(request).topics.at(0).partitions),
            Codes({kGroupSubscribedToTopic, kUnknownTopicOrPartition}));
  EXPECT_EQ(Committed(), 7);
  Ask(LeaveGroupRequest{"g", member}, 0);
  const OffsetDeleteResponse deleted = Ask(request);
  EXPECT_EQ(deleted.error_code, kNone);
  EXPECT_EQ(CodesOf(deleted.topics.at(0).partitions), Codes({kNone, kUnknownTopicOrPartition}));
  EXPECT_EQ(Committed(), -1);
}

}  // namespace
}  // namespace catamaran::broker::kafka
