// Offsets in a transaction: AddOffsetsToTxn, TxnOffsetCommit, and OffsetFetch's require_stable.
#include "tests/broker/front/kafka/transactions/transactions_fixture.h"

namespace catamaran::broker::kafka {
namespace {

TEST_F(KafkaTransactionsTest, AddOffsetsToTxnIsNeededInTheOldProtocol) {
  Add();
  EXPECT_EQ(SendOffset(kOldCommit, 5), kTransactionAbortable);
  EXPECT_EQ(SendOffset(3, 5), kInvalidTxnState);
  EXPECT_EQ(AddGroup(4, ""), kInvalidGroupId);
  EXPECT_EQ(AddGroup(), kNone);
  EXPECT_EQ(SendOffset(0, 5), kNone);
  EXPECT_EQ(End(kOldEnd, true), kNone);
  EXPECT_EQ(Stable().committed_offset, 5);
}

TEST_F(KafkaTransactionsTest, OffsetFetchCanAskForStableOffsets) {
  Commit(1);
  for (const bool commits : {false, true}) {
    EXPECT_EQ(SendOffset(kNewCommit, 5), kNone);
    EXPECT_EQ(Committed(), 1);
    const OffsetFetchResponse::Partition pending = Stable();
    EXPECT_EQ(pending.error_code, kUnstableOffsetCommit);
    EXPECT_EQ(pending.committed_offset, -1);
    EXPECT_EQ(Stable(1).error_code, kNone);
    const auto all =
        Ask(OffsetFetchRequest{.groups = {{"g"}}, .require_stable = true}).groups.at(0);
    EXPECT_EQ(CodesOf(all.topics.at(0).partitions), Codes({kUnstableOffsetCommit}));
    EXPECT_EQ(End(kNewEnd, commits), kNone);
    EXPECT_EQ(Stable().committed_offset, commits ? 5 : 1);
  }
}

// Tansu 716
TEST_F(KafkaTransactionsTest, TxnOffsetCommitThatIsSentTwiceCommitsWithoutRecords) {
  TxnOffsetCommitRequest request = Committing(5);
  request.topics = {{"t", {{0, 5, 3, "note"}, {2, 5}, {1, 5, -1, std::string(5'000, 'm')}}}};
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(CodesOf(Ask(request).topics.at(0).partitions),
              Codes({kNone, kUnknownTopicOrPartition, kOffsetMetadataTooLarge}));
  }
  EXPECT_EQ(End(kNewEnd, true), kNone);
  const OffsetFetchResponse::Partition stable = Stable();
  EXPECT_EQ(stable.committed_offset, 5);
  EXPECT_EQ(stable.committed_leader_epoch, 3);
  EXPECT_EQ(stable.metadata, "note");
}

TEST_F(KafkaTransactionsTest, AStaleClassicMemberCannotCommitInATransaction) {
  const std::string member = StableMember();
  EXPECT_EQ(SendOffset(kNewCommit, 1, member, 0), kIllegalGeneration);
  EXPECT_EQ(SendOffset(kNewCommit, 1, member, -1), kIllegalGeneration);
  EXPECT_EQ(SendOffset(kNewCommit, 1, "gone", 1), kUnknownMemberId);
  EXPECT_EQ(SendOffset(kNewCommit, 1, "", 1), kUnknownMemberId);
  EXPECT_EQ(Stable().error_code, kNone);
  EXPECT_EQ(SendOffset(kNewCommit, 1, member, 1), kNone);
  EXPECT_EQ(SendOffset(2, 2), kNone) << "this version names no member";
}

TEST_F(KafkaTransactionsTest, AReplacedStaticMemberCannotCommitInATransaction) {
  JoinGroupRequest join = Joining();
  join.group_instance_id = "i";
  const std::string replaced = Ask(join).member_id;
  TxnOffsetCommitRequest request = Committing(1, replaced, Ask(join).generation_id);
  request.group_instance_id = "i";
  EXPECT_EQ(CodesOf(Ask(request).topics.at(0).partitions), Codes({kFencedInstanceId}));
}

TEST_F(KafkaTransactionsTest, AStaleMemberOfTheConsumerProtocolGetsTheCodesOfAClassicOne) {
  const int32_t epoch = Ask(Subscribing("m")).member_epoch;
  EXPECT_EQ(SendOffset(kNewCommit, 1, "m", epoch + 1), kIllegalGeneration);
  EXPECT_EQ(SendOffset(kNewCommit, 1, "gone", epoch), kUnknownMemberId);
  EXPECT_EQ(SendOffset(kNewCommit, 1, "m", epoch), kNone);
}

// Redpanda 5543
TEST_F(KafkaTransactionsTest, OffsetsThatAreCommittedDuringARebalanceBecomeStable) {
  const std::string member = StableMember();
  SimConnection* const of_member = client_;
  Connect();
  Send(Joining(NewMember()));
  RunFor(std::chrono::milliseconds(10));
  client_ = of_member;
  ASSERT_EQ(Heartbeat(member, 1), kRebalanceInProgress);
  EXPECT_EQ(SendOffset(kNewCommit, 5, member, 1), kNone);
  ASSERT_EQ(Ask(Joining(member)).generation_id, 2);
  EXPECT_EQ(SendOffset(kNewCommit, 6, member, 2), kNone) << "before the assignment";
  EXPECT_EQ(End(kNewEnd, true), kNone);
  EXPECT_EQ(Stable().committed_offset, 6);
}

TEST_F(KafkaTransactionsTest, LateOffsetsOfTheOldProtocolDoNotJoinTheNextTransaction) {
  SimConnection* const given_up = client_;
  Reconnect();
  for (const int64_t offset : {5, 9}) {
    AddGroup();
    EXPECT_EQ(SendOffset(kOldCommit, offset), kNone);
    if (offset == 5) End(kOldEnd, true);
  }
  given_up->Send(EncodeRequest(Committing(5), 1, kOldCommit));
  EXPECT_FALSE(given_up->Receive().has_value());
  EXPECT_TRUE(given_up->closed());
  End(kOldEnd, true);
  EXPECT_EQ(Stable().committed_offset, 9);
}

}  // namespace
}  // namespace catamaran::broker::kafka
