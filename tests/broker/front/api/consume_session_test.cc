// How Consume streams join, resume, commit and end, at one broker in virtual time.
// group_api_test.cc tests what they read, and tests/sim/consume_test.cc has them in a cluster.
#include "broker/service/consume/consume_session.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/transactions/transactions.h"
#include "gmock/gmock.h"
#include "metadata/image/safe_defaults.h"
#include "tests/broker/front/api/consume_session_fixture.h"

namespace catamaran::broker {
namespace {

// ---- transactions ----

TEST_F(ConsumeSessionTest, TransactAcceptsTheEpochOfAnAssignmentWhileThePartitionStays) {
  const Response::Assignment assignment = Open().assignment();
  v1::TransactRequest request;
  request.set_writer("w");
  request.mutable_progress()->set_group("g");
  request.mutable_progress()->set_member_id(assignment.member_id());
  request.mutable_progress()->set_member_epoch(assignment.member_epoch());
  v1::PartitionOffset* const next = request.mutable_progress()->add_partitions()->mutable_next();
  next->set_topic("t");
  const auto transact = [&](int64_t sequence) {
    request.set_sequence(sequence);
    next->set_offset(sequence);
    return broker_.Await<v1::TransactResponse>([&](auto reply) {
      broker_.node().handlers().transactions->Transact({}, request, std::move(reply));
    });
  };
  EXPECT_EQ(transact(1).status(), absl::OkStatus());
  Run(1);
  EXPECT_EQ(Committed(), 1);
  ResetAndFence(0);
  EXPECT_EQ(ReasonOf(transact(2).status()), Reason::kFencedMemberEpoch);
}

TEST_F(ConsumeSessionTest, AStreamReadsItsOtherPartitionsWhileATransactionHasAnOffset) {
  ASSERT_TRUE(broker_.Submit(metadata::CreatePartitionsCommand{"t", 2}).ok());
  ResetAndFence(7);
  Transactions& transactions = *broker_.node().context().transactions;
  ASSERT_TRUE(broker_
                  .Await<BrokerId>([&](auto reply) {
                    transactions.Locate({}, Operation::kWrite, "id", /*create=*/true,
                                        std::move(reply));
                  })
                  .ok());
  const ProducerPair producer =
      broker_
          .Await<ProducerPair>([&](auto reply) {
            transactions.Init({}, {"id", std::chrono::hours(1), std::nullopt, std::move(reply)});
          })
          .value();
  const TopicId topic = broker_.metadata().image()->FindTopic("t")->id;
  ASSERT_TRUE(broker_
                  .Await<std::vector<absl::Status>>([&](auto reply) {
                    transactions.CommitOffsets(
                        {}, {"id", /*adds=*/true},
                        {.group = "g",
                         .offsets = {{{topic, PartitionIndex(0)}, {Offset(9)}}},
                         .reply = std::move(reply),
                         .transaction = CommitTransaction{producer}});
                  })
                  .ok());

  ScriptedConsumer& client = Open();
  Run(30);
  ASSERT_EQ(client.assignment().partitions_size(), 1);
  EXPECT_THAT(client.assignment().partitions(0).partitions(), testing::ElementsAre(1));
  transactions.End({}, {"id", producer, /*commits=*/true, /*raises_epoch=*/true,
                        broker_.node().context().clock->Now(), [](const auto&) {}});
  Run(2);
  EXPECT_THAT(client.offsets, testing::ElementsAre(9));
}

// ---- signs of life ----

TEST_F(ConsumeSessionTest, JoinsOnlyAfterTheReplyToItsToken) {
  ScriptedConsumer& client = Begin("resumable: true");
  client.replies = false;
  client.Write("credit { records: 1 }");  // sent before the token has arrived
  Run(2);
  ASSERT_FALSE(client.responses.empty());
  EXPECT_FALSE(client.responses[0].alive().resume_token().empty());
  EXPECT_EQ(client.responses[0].alive().interval_ms(), 1'000);
  EXPECT_EQ(Group().members_size(), 0) << "a member without a sign of life";
  client.replies = true;
  Run(2);
  EXPECT_FALSE(client.assignment().resumed());
  EXPECT_EQ(client.All(Response::kAssignment)[0].assignment().partitions_size(), 1);
  EXPECT_EQ(client.offsets.size(), 10u);
}

TEST_F(ConsumeSessionTest, EndsIfTheClientNeverReplies) {
  ScriptedConsumer& client = Begin("resumable: true");
  client.replies = false;
  Run(6);
  EXPECT_EQ(client.end(), "DEADLINE_EXCEEDED");
}

TEST_F(ConsumeSessionTest, TheMembershipLastsOnlyWhileTheClientReplies) {
  ScriptedConsumer& client = Open("session_timeout_ms: 1000");  // less than between two `alive`
  Run(30);
  EXPECT_EQ(client.end(), "open");
  client.replies = false;
  Run(3);
  EXPECT_EQ(client.end(), "FENCED_MEMBER_EPOCH") << "a member without a sign of life";
  EXPECT_EQ(Group().members_size(), 0);
}

TEST_F(ConsumeSessionTest, AReplyThatHasWaitedThroughAPauseMakesNoMember) {
  ScriptedConsumer& client = Begin("resumable: true");
  client.replies = false;
  Run(1);
  broker_.node_host.Pause(std::chrono::seconds(6));
  client.Write("alive {}");
  Run(12);
  EXPECT_EQ(client.end(), "LEADER_UNKNOWN") << "a stream went on after a pause";
  EXPECT_EQ(Group().members_size(), 0);
}

// ---- resuming ----

TEST_F(ConsumeSessionTest, AResumeCommitsWhatWasProcessedAndReplacesTheEarlierStream) {
  ScriptedConsumer& first = Open("credit { records: 4 }");
  first.AcknowledgeAll();
  Run(1);
  ASSERT_EQ(Committed(), 4);
  ScriptedConsumer& second = Open("processed { topic: 't' offset: 6 }", first.token);
  EXPECT_EQ(second.assignment().member_id(), first.assignment().member_id());
  EXPECT_TRUE(second.assignment().resumed());
  EXPECT_EQ(second.assignment().revoked_size(), 0);
  EXPECT_EQ(second.offsets, (std::vector<int64_t>{6, 7, 8, 9})) << "the resume wasn't committed";
  Run(30);
  EXPECT_EQ(first.end(), "FENCED_MEMBER_EPOCH") << "the earlier stream joined again";
  EXPECT_EQ(second.end(), "open");
  EXPECT_EQ(Group().members_size(), 1);
}

TEST_F(ConsumeSessionTest, AResumeWithoutOffsetsContinuesTheMembership) {
  ScriptedConsumer& first = Open();
  first.session->OnClosed();
  Run(5);
  EXPECT_TRUE(Open("", first.token).assignment().resumed());
}

TEST_F(ConsumeSessionTest, ThePartitionsOfAClosedStreamMoveAfterItsResumeTimeout) {
  ScriptedConsumer& killed = Open("resume_timeout_ms: 1000");
  Run(30);
  ASSERT_EQ(killed.end(), "open");
  killed.session->OnClosed();
  const ScriptedConsumer& restarted = Open();
  EXPECT_EQ(restarted.offsets.size(), 10u);
  EXPECT_EQ(Group().members_size(), 1);
}

TEST_F(ConsumeSessionTest, AResumeInTimeHasTheWholeSessionTimeoutAgain) {
  ScriptedConsumer& first = Open("resume_timeout_ms: 2000");
  first.session->OnClosed();
  Run(1);
  ScriptedConsumer& second = Open("resume_timeout_ms: 2000", first.token);
  EXPECT_TRUE(second.assignment().resumed());
  second.replies = false;
  Run(8);
  EXPECT_EQ(Group().members_size(), 1);
}

TEST_F(ConsumeSessionTest, TheResumeTimeoutOfAReplacedStreamDoesNotHarmItsSuccessor) {
  ScriptedConsumer& first = Open("resume_timeout_ms: 1000");
  first.replies = false;
  Run(4);  // it has no heartbeat at the coordinator any more, and so doesn't learn of the resume
  ScriptedConsumer& second = Open("", first.token);
  second.replies = false;
  ASSERT_EQ(first.end(), "open");
  first.session->OnClosed();
  Run(6);
  EXPECT_EQ(Group().members_size(), 1);
}

TEST_F(ConsumeSessionTest, AResumeCommitsNothingAfterTheMemberWasFenced) {
  ScriptedConsumer& first = Open();
  ResetAndFence(2);
  Run(1);
  EXPECT_EQ(first.end(), "FENCED_MEMBER_EPOCH");
  ScriptedConsumer& second = Open("processed { topic: 't' offset: 10 }", first.token);
  EXPECT_FALSE(second.assignment().resumed());
  EXPECT_EQ(second.offsets.at(0), 2);

  second.session->OnClosed();
  Run(12);
  ScriptedConsumer& third = Open("processed { topic: 't' offset: 10 }", second.token);
  EXPECT_FALSE(third.assignment().resumed());
  EXPECT_EQ(third.offsets.at(0), 2);
}

TEST_F(ConsumeSessionTest, OffsetsOfADeletedTopicAreNotForItsSuccessor) {
  ScriptedConsumer& first = Open();
  const std::string stale = "{ topic: 't' topic_id: '0123456789abcdef' offset: 7 }";
  ScriptedConsumer& second = Open("processed " + stale, first.token);
  EXPECT_TRUE(second.assignment().resumed());
  ASSERT_EQ(second.assignment().revoked_size(), 1);
  EXPECT_EQ(second.offsets.at(0), 0);
  second.Write("commit { offsets " + stale + " }");
  second.Write("seek { offsets " + stale + " }");
  Run(1);
  EXPECT_EQ(second.Last(Response::kCommitted).committed().results(0).error().reason(),
            "FENCED_MEMBER_EPOCH");
  EXPECT_EQ(Committed(), 0);
}

// Without it, the next reader couldn't report tombstones that were removed before it read them.
TEST_F(ConsumeSessionTest, TheOffsetsOfAClientKeepWhatIsKnownOfTombstones) {
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  ASSERT_TRUE(broker_.CreateTopic("t", 1, {{"cleanup.policy", "compact"}}).ok());
  v1::ProduceRequest request;
  request.set_topic("t");
  for (const char* key : {"a", "b", "c"}) request.add_records()->set_key(key);
  ASSERT_TRUE(broker_.Produce(request).ok());
  ScriptedConsumer& first = Open();
  first.Write("commit { acknowledged: true offsets { topic: 't' offset: 1 } }");
  Run(1);
  ASSERT_EQ(Committed(), 1);
  EXPECT_TRUE(Group().positions(0).committed().has_tombstones_from());
  first.Write("pause { partitions { topic: 't' partitions: 0 } }");
  first.Write("seek { offsets { topic: 't' offset: 0 leader_epoch: 0 } }");
  Run(1);
  ASSERT_EQ(Committed(), 0);
  EXPECT_TRUE(Group().positions(0).committed().has_tombstones_from());
  Open("processed { topic: 't' offset: 2 }", first.token);
  ASSERT_EQ(Committed(), 2);
  EXPECT_TRUE(Group().positions(0).committed().has_tombstones_from());
}

TEST_F(ConsumeSessionTest, ATokenIsBoundToItsPrincipal) {
  ScriptedConsumer& first = Open();
  call_.caller.principal = "User:other";
  ScriptedConsumer& second = Open("processed { topic: 't' offset: 6 }", first.token);
  EXPECT_NE(second.assignment().member_id(), first.assignment().member_id());
  EXPECT_FALSE(second.assignment().resumed());
  EXPECT_EQ(first.end(), "open");
  EXPECT_EQ(Committed(), 0);
}

TEST_F(ConsumeSessionTest, RefusesAnInvalidResume) {
  const std::string token = Open().token;
  for (const std::string& wrong : {std::string("x"), token + "x", "\2" + token.substr(1),
                                   token.substr(0, 17) + std::string(8, '\xff')}) {
    const ScriptedConsumer& client = Open("", wrong);
    ASSERT_EQ(client.end(), "INVALID_ARGUMENT");
    EXPECT_NE(client.finished->message().find("resume_token"), std::string::npos);
  }
  EXPECT_EQ(Open("processed { topic: 't' offset: -1 }", token).end(), "INVALID_ARGUMENT");
  EXPECT_EQ(Open("resume_timeout_ms: 999").end(), "INVALID_ARGUMENT");
  EXPECT_EQ(Open("resume_timeout_ms: 10001").end(), "INVALID_ARGUMENT");
  EXPECT_EQ(OpenOld("resume_timeout_ms: 1000").end(), "INVALID_ARGUMENT");
  const ScriptedConsumer& not_resumable = Begin("", token);
  Run(1);
  EXPECT_EQ(not_resumable.end(), "INVALID_ARGUMENT");
}

// Brokers of different versions serve the same consumer.
TEST(ResumeTokenTest, ItsBytesAndItsMemberIdNeverChange) {
  const std::string bytes(
      "\1"
      "0123456789abcdef"
      "\0\0\1\2"
      "\0\0\0\3",
      25);
  const absl::StatusOr<ResumeToken> token = ResumeToken::Parse(bytes);
  ASSERT_TRUE(token.ok()) << token.status();
  EXPECT_EQ(token->epoch.value(), 258);
  EXPECT_EQ(token->streams, 3u);
  EXPECT_EQ(token->Serialize(), bytes);
  EXPECT_EQ(token->MemberId("User:ada", "g"), "4c8efed4-92c5-83fe-4cc4-f7d96c97192e");
}

TEST_F(ConsumeSessionTest, AReplacedStaticMemberStaysFenced) {
  ScriptedConsumer& first = Open("instance_id: 'i'");
  ScriptedConsumer& second = Open("instance_id: 'i'");
  EXPECT_NE(first.end(), "open");
  const ScriptedConsumer& resumed = Open("instance_id: 'i'", first.token);
  ASSERT_EQ(resumed.end(), "INVALID_ARGUMENT");
  EXPECT_EQ(GetErrorDetail(*resumed.finished)->metadata.at(0).first, "instance_id");
  EXPECT_EQ(second.end(), "open");
}

TEST_F(ConsumeSessionTest, AResumeThatIsClosedAtOnceCommitsAndLeaves) {
  ScriptedConsumer& first = Open();
  first.session->OnClosed();
  ScriptedConsumer& last = Begin("resumable: true processed { topic: 't' offset: 6 }", first.token);
  last.replies = false;
  last.session->OnReadsDone();
  Run(1);
  EXPECT_EQ(last.end(), "OK");
  EXPECT_EQ(Committed(), 6);
  EXPECT_EQ(Group().members_size(), 0);
}

// ---- commits ----

TEST_F(ConsumeSessionTest, ACommitIsAnsweredWithItsIdWhenAllAcknowledgedIsStored) {
  ScriptedConsumer& client = Open("credit { records: 4 }");
  client.Write("commit { commit_id: 7 }");
  Run(1);
  EXPECT_EQ(client.Last(Response::kCommitted).committed().commit_id(), 7);
  client.AcknowledgeAll();
  client.Write("commit { commit_id: 8 acknowledged: true }");
  ASSERT_TRUE(broker_.world.RunUntil([&] { return client.All(Response::kCommitted).size() == 2; },
                                     std::chrono::seconds(5)));
  EXPECT_EQ(client.Last(Response::kCommitted).committed().commit_id(), 8);
  broker_.Kill(sim::SimCrash::kPowerLoss);
  ASSERT_TRUE(broker_.Start().ok());
  EXPECT_EQ(Committed(), 4);
}

TEST_F(ConsumeSessionTest, AcknowledgmentsDoNotUndoTheProgressOfACommit) {
  ScriptedConsumer& client = Open("credit { records: 4 }");
  client.Write("commit { acknowledged: true offsets { topic: 't' offset: 6 } }");
  client.AcknowledgeAll();
  client.Write("commit { acknowledged: true }");
  Run(1);
  EXPECT_EQ(Committed(), 6) << "an acknowledgment moved the offset back";
  client.AcknowledgeAll();
  Run(1);
  EXPECT_EQ(Committed(), 8);
  client.Write("seek { offsets { topic: 't' offset: 0 } }");
  client.AcknowledgeAll();  // from before the seek
  Run(1);
  EXPECT_EQ(Committed(), 0);
  client.AcknowledgeAll();
  Run(1);
  EXPECT_GT(Committed(), 0);
}

TEST_F(ConsumeSessionTest, ReadsNoMoreWhileManyOffsetsWaitForTheCoordinator) {
  ScriptedConsumer& client = OpenOld();
  broker_.node_host.SlowSyncs(std::chrono::seconds(3));
  std::string offsets;
  for (size_t i = 0; i < kConsumeOpenOffsetsMax; ++i) {
    offsets += Cat("offsets { topic: 't' offset: 1 partition: ", i, " } ");
  }
  const int reads = client.reads;
  client.Write(Cat("commit { ", offsets, " }"));
  Run(1);
  EXPECT_EQ(client.reads, reads);
  broker_.node_host.SlowSyncs(Duration(0));
  Run(8);
  EXPECT_EQ(client.reads, reads + 1);
}

TEST_F(ConsumeSessionTest, ASeekReplacesACommitAlsoIfItRepeatsAnEarlierSeek) {
  ScriptedConsumer& client = Open();
  for (const char* request :
       {"seek { offsets { topic: 't' offset: 5 } }", "commit { offsets { topic: 't' offset: 8 } }",
        "seek { offsets { topic: 't' offset: 5 } }"}) {
    client.Write(request);
    Run(1);
  }
  EXPECT_EQ(Committed(), 5);
}

TEST_F(ConsumeSessionTest, ASeekThatCrossesARevocationDecidesWhereTheNextMemberStarts) {
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  ASSERT_TRUE(broker_.CreateTopic("t", 2).ok());
  v1::ProduceRequest request;
  request.set_topic("t");
  for (int i = 0; i < 5; ++i) request.add_records()->set_value("v");
  for (const int32_t partition : {0, 1}) {
    request.set_partition(partition);
    ASSERT_TRUE(broker_.Produce(request).ok());
  }
  ScriptedConsumer& first = Open();
  ScriptedConsumer& second = Open();
  ASSERT_EQ(first.assignment().revoked_size(), 1);
  const int32_t revoked = first.assignment().revoked(0).partitions(0);
  first.Write(
      Cat("seek { generation: 1 offsets { topic: 't' offset: 3 partition: ", revoked, "}}"));
  first.AcknowledgeAll();
  Run(2);
  EXPECT_EQ(second.offsets, (std::vector<int64_t>{3, 4})) << "records were skipped";
}

TEST_F(ConsumeSessionTest, AGroupThatStartsAtTheEndCommitsThatBeforeItsFirstRecord) {
  // Records of this topic don't wait for the disk, but commits do.
  ASSERT_TRUE(broker_.DeleteTopic("t").ok());
  ASSERT_TRUE(broker_.CreateTopic("t", 1, {{"durability", "async"}}).ok());
  ScriptedConsumer& late = Begin("resumable: true offset_reset: OFFSET_RESET_LATEST");
  ASSERT_TRUE(broker_.world.RunUntil([&] { return !late.All(Response::kAssignment).empty(); },
                                     std::chrono::seconds(5)));
  broker_.node_host.SlowSyncs(std::chrono::seconds(2));
  Run(1);
  ASSERT_TRUE(broker_.Produce("t", "v").ok());
  broker_.world.RunFor(std::chrono::milliseconds(100));
  EXPECT_TRUE(late.offsets.empty()) << "a record was sent before the start was committed";
  broker_.node_host.SlowSyncs(Duration(0));
  Run(5);
  EXPECT_EQ(late.offsets, std::vector<int64_t>{0});
}

// ---- sending ----

TEST_F(ConsumeSessionTest, MessagesDoNotGetSmallerAndSmaller) {
  v1::ProduceRequest request;
  request.set_topic("t");
  for (int i = 0; i < 37; ++i) request.add_records()->set_value(std::string(20'000, 'v'));
  for (int i = 0; i < 30; ++i) ASSERT_TRUE(broker_.Produce(request).ok());
  ScriptedConsumer& client = Open("credit { records: 100 }");
  for (int id = 1; client.offsets.size() < 10 + 30 * 37 && id < 1'000; ++id) {
    ASSERT_TRUE(broker_.world.RunUntil(
        [&] { return std::ssize(client.All(Response::kRecords)) >= id; }, std::chrono::seconds(1)));
    client.Write(Cat("acknowledge { message_id: ", id, " }"));
    broker_.world.RunFor(std::chrono::milliseconds(2));
  }
  EXPECT_EQ(client.offsets.size(), 10u + 30 * 37);
  EXPECT_LT(client.All(Response::kRecords).size(), 70u) << "credits have split the messages";
}

// ---- the end ----

TEST_F(ConsumeSessionTest, AStoppingBrokerCommitsAndKeepsTheMember) {
  ScriptedConsumer& client = Open();
  client.AcknowledgeAll();
  client.session->OnStopping();
  broker_.world.RunFor(kHandOverTime);
  EXPECT_EQ(client.end(), "SHUTTING_DOWN");
  EXPECT_TRUE(client.responses.back().has_stopping());
  EXPECT_EQ(Committed(), 10);
  EXPECT_TRUE(Open("", client.token).assignment().resumed());
}

TEST_F(ConsumeSessionTest, AStopEndsEveryStreamInTimeWhenCommitsHang) {
  ScriptedConsumer* const clients[] = {&Open(), &OpenOld("group: 'old'"), &Open("group: 'leaves'")};
  broker_.node_host.SlowSyncs(std::chrono::seconds(5));
  for (ScriptedConsumer* client : clients) client->AcknowledgeAll();
  clients[2]->session->OnReadsDone();
  for (ScriptedConsumer* client : clients) client->session->OnStopping();
  broker_.world.RunFor(kHandOverTime);
  for (ScriptedConsumer* client : clients) EXPECT_EQ(client->end(), "SHUTTING_DOWN");
}

TEST_F(ConsumeSessionTest, AnExpiredLoginCommitsAndKeepsTheMember) {
  ScriptedConsumer& client = Open();
  client.AcknowledgeAll();
  client.session->Recheck(MakeError(Reason::kLoginExpired, "Expired."));
  Run(1);
  EXPECT_EQ(client.end(), "LOGIN_EXPIRED");
  EXPECT_EQ(Committed(), 10);
  EXPECT_TRUE(Open("", client.token).assignment().resumed());
}

TEST_F(ConsumeSessionTest, AFinalErrorLeavesTheGroup) {
  ScriptedConsumer& client = Open();
  client.Write("acknowledge { message_id: 99 }");
  Run(1);
  EXPECT_EQ(client.end(), "INVALID_ARGUMENT");
  EXPECT_EQ(Group().members_size(), 0);
}

TEST_F(ConsumeSessionTest, ABrokerWithoutAControllerServesAStreamWhileItsCallsAreAnswered) {
  ScriptedConsumer& client = Open();
  broker_.cut_off = true;
  Run(30);
  EXPECT_EQ(client.end(), "open");
  broker_.node_host.SlowSyncs(std::chrono::seconds(60));
  Run(12);
  EXPECT_EQ(client.end(), "LEADER_UNKNOWN");
  EXPECT_TRUE(client.responses.back().has_stopping());
}

// ---- clients that can't resume ----

TEST_F(ConsumeSessionTest, AStoppingBrokerWaitsBrieflyForAnOldClientAndLeaves) {
  ScriptedConsumer& client = OpenOld("credit { records: 4 }");
  client.session->OnStopping();
  broker_.world.RunFor(kHandOverTime / 5);
  client.AcknowledgeAll();
  broker_.world.RunFor(kHandOverTime / 5);
  EXPECT_EQ(client.end(), "SHUTTING_DOWN");
  EXPECT_EQ(client.offsets.size(), 4u);
  EXPECT_TRUE(client.All(Response::kAlive).empty());
  EXPECT_TRUE(client.All(Response::kStopping).empty());
  EXPECT_EQ(Committed(), 4);
  EXPECT_EQ(Group().members_size(), 0);

  ScriptedConsumer& static_one = OpenOld("instance_id: 'i'");
  static_one.session->OnStopping();
  broker_.world.RunFor(kHandOverTime);
  EXPECT_EQ(static_one.end(), "SHUTTING_DOWN");
  EXPECT_EQ(Group().members_size(), 1);
}

TEST_F(ConsumeSessionTest, AnOldStreamThatBreaksBeforeItsFirstRecordLeaves) {
  OpenOld("offset_reset: OFFSET_RESET_LATEST").session->OnClosed();
  Run(1);
  EXPECT_EQ(Group().members_size(), 0);
  EXPECT_EQ(Committed(), 10);
}

TEST_F(ConsumeSessionTest, AnOldStreamJoinsAgainUnlessItsBrokerWasPaused) {
  ScriptedConsumer& client = OpenOld();
  ResetAndFence(9);
  Run(2);
  EXPECT_EQ(client.offsets.size(), 11u);
  broker_.node_host.Pause(std::chrono::seconds(20));
  Run(25);
  EXPECT_EQ(client.end(), "LEADER_UNKNOWN") << "a stream went on after a pause";
  EXPECT_EQ(Group().members_size(), 0);
}

class ConsumeStartTest : public ConsumeSessionTest {
 protected:
  void SetUp() override {}
  // Where a new group starts that doesn't say.
  int64_t StartAt(int32_t feature_level) {
    broker_.controller_limits.first_feature_level = feature_level;
    ConsumeSessionTest::SetUp();
    offset_reset_ = v1::OFFSET_RESET_UNSPECIFIED;
    Open();
    Run(5);
    EXPECT_TRUE(Group().positions(0).has_committed());
    return Committed();
  }
};

TEST_F(ConsumeStartTest, IsTheFirstRecord) {
  EXPECT_EQ(StartAt(metadata::kFeatureLevelOfSafeDefaults), 0);
}

TEST_F(ConsumeStartTest, IsTheEndUntilTheUpgradeIsFinalized) {
  EXPECT_EQ(StartAt(metadata::kFeatureLevelOfSafeDefaults - 1), 10);
}

}  // namespace
}  // namespace catamaran::broker
