// The pure parts of a replica: where two logs part, who is in sync, and what is said on the wire.
#include <fstream>
#include <sstream>

#include "base/error.h"
#include "base/transport.h"
#include "broker/peer/frames.h"
#include "broker/replica/core/agreement.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/replica_core.h"
#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

LogOutline Log(int64_t start, int64_t end, std::vector<std::pair<int32_t, int64_t>> epochs) {
  LogOutline log{Offset(start), Offset(end), {}};
  for (const auto& [epoch, at] : epochs) log.epochs.push_back({LeaderEpoch(epoch), Offset(at)});
  return log;
}

TEST(AgreementTest, WhereTheNewestCommonEpochEndsFirst) {
  const LogOutline leader = Log(0, 30, {{1, 0}, {3, 20}});
  EXPECT_EQ(Agree(leader, Log(0, 10, {{1, 0}})), (Agreement{Offset(10), false}));
  EXPECT_EQ(Agree(leader, Log(0, 25, {{1, 0}})), (Agreement{Offset(20), false}));
  // What an epoch wrote that the leader never saw goes, and what was before it stays (KIP-279).
  EXPECT_EQ(Agree(leader, Log(0, 28, {{1, 0}, {2, 15}})), (Agreement{Offset(15), false}));
  EXPECT_EQ(Agree(leader, Log(0, 40, {{1, 0}, {3, 20}})), (Agreement{Offset(30), false}));
}

// Damage has turned the epoch of the batch at 25 from 2 into 3.
TEST(AgreementTest, AnEpochThatTheLogsHaveAtDifferentOffsetsIsNotCommon) {
  const LogOutline intact = Log(0, 37, {{2, 0}, {3, 26}});
  EXPECT_EQ(Agree(intact, Log(0, 26, {{2, 0}, {3, 25}})), (Agreement{Offset(25), false}));
  EXPECT_EQ(Agree(Log(0, 30, {{2, 0}, {3, 25}, {4, 26}}), intact), (Agreement{Offset(25), false}));
  // An epoch only seems to begin at the start of a log.
  EXPECT_EQ(Agree(Log(26, 37, {{3, 26}}), Log(0, 26, {{2, 0}, {3, 25}})),
            (Agreement{Offset(26), false}));
}

// One log lacks the batches from 26 to 29, so the other might have their only copy.
TEST(AgreementTest, AHoleThatHidesTheStartOfAnEpochTruncatesNeitherLog) {
  const LogOutline whole = Log(0, 37, {{2, 0}, {3, 26}});
  const LogOutline damaged = Log(0, 37, {{2, 0}, {3, 30}});
  EXPECT_EQ(Agree(whole, damaged), (Agreement{Offset(37), false}));
  EXPECT_EQ(Agree(damaged, whole), (Agreement{Offset(37), false}));
}

TEST(AgreementTest, NothingInCommonBeginsAnewAtTheLeadersStart) {
  const LogOutline leader = Log(100, 130, {{7, 100}});
  EXPECT_EQ(Agree(leader, Log(0, 50, {{2, 0}})), (Agreement{Offset(100), true}));
  EXPECT_EQ(Agree(leader, Log(0, 0, {})), (Agreement{Offset(100), true}));
  EXPECT_EQ(Agree(leader, Log(100, 100, {})), (Agreement{Offset(100), false}));
  // It had other batches before 110, and retention took them.
  EXPECT_EQ(Agree(leader, Log(110, 110, {{5, 110}})), (Agreement{Offset(100), true}));
  EXPECT_EQ(Agree(Log(0, 0, {}), Log(0, 0, {})), (Agreement{Offset(0), false}));
  // A follower that begins later than what is left of the leader's log after an unclean election.
  EXPECT_EQ(Agree(Log(0, 10, {{1, 0}}), Log(20, 30, {{1, 20}})), (Agreement{Offset(0), true}));
}

// Records are deleted on the followers first. Then the leader is lost, and the next one still has
// them: a follower that had stored more meanwhile keeps its place, or it would be in sync with
// nothing (cluster seed 885845442).
TEST(AgreementTest, WhoHasDeletedMoreKeepsItsPlace) {
  const LogOutline leader = Log(0, 189, {{0, 0}});
  EXPECT_EQ(Agree(leader, Log(189, 200, {{2, 189}})), (Agreement{Offset(189), false}));
  EXPECT_EQ(Agree(leader, Log(189, 189, {}), /*held=*/true), (Agreement{Offset(189), false}));
  // It may lack what a stale replica stored again after an unclean election.
  EXPECT_EQ(Agree(leader, Log(189, 189, {})), (Agreement{Offset(0), true}));
  EXPECT_EQ(Agree(leader, Log(190, 200, {{2, 190}})), (Agreement{Offset(0), true}));
}

// A leader that has deleted its front meets a follower that has yet to. Beginning anew, it could
// lose power in the middle, come back with less than all and lead.
TEST(AgreementTest, WhoHasYetToDeleteKeepsWhatItHas) {
  const LogOutline leader = Log(100, 110, {{4, 100}});
  const LogOutline follower = Log(0, 100, {{3, 0}});
  EXPECT_EQ(Agree(leader, follower, /*held=*/true), (Agreement{Offset(100), false}));
  EXPECT_EQ(Agree(leader, follower), (Agreement{Offset(100), true}));
  EXPECT_EQ(Agree(leader, Log(0, 99, {{3, 0}}), /*held=*/true), (Agreement{Offset(100), true}));
}

constexpr BrokerId kSelf{1};
constexpr BrokerId kSecond{2};
constexpr BrokerId kThird{3};
constexpr MonotonicTime kNow{std::chrono::seconds(100)};
constexpr Duration kLag = std::chrono::seconds(10);

metadata::PartitionState State(std::vector<BrokerId> in_sync, int32_t partition_epoch) {
  metadata::PartitionState state;
  state.leader = kSelf;
  state.leader_epoch = LeaderEpoch(4);
  state.partition_epoch = partition_epoch;
  state.replicas = {kSelf, kSecond, kThird};
  state.in_sync_replicas = in_sync;
  return state;
}

class InSyncTest : public ::testing::Test {
 protected:
  void Follow(BrokerId broker, int64_t written, int64_t synced) {
    in_sync_.BeginSession(broker, 9, 7, Offset(10), kNow);
    in_sync_.Acknowledge(broker, 7, Offset(written), Offset(synced), Offset(0), Offset(10),
                         /*sync=*/true, kNow);
  }
  std::optional<InSyncProposal> Propose(MonotonicTime now = kNow) {
    return in_sync_.Propose(Offset(0), Offset(5), end_, /*sync=*/true, 2, kLag, now);
  }
  InSync in_sync_{kSelf};
  Offset end_{10};
};

TEST_F(InSyncTest, AllOfTheMaximalSetCount) {
  in_sync_.Commit(State({kSelf, kSecond}, 1), Offset(5), kNow);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(-1)) << "nothing is known of the follower";
  Follow(kSecond, 10, 8);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(8));
  EXPECT_EQ(in_sync_.WrittenByAll(Offset(10)), Offset(10));
  Follow(kThird, 7, 6);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(8)) << "the third isn't in sync yet";
  ASSERT_TRUE(Propose().has_value());
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(6)) << "and may be at any moment";
  in_sync_.OnUnknown();
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(6)) << "whatever became of the proposal";
  const auto late = Propose();
  ASSERT_TRUE(late.has_value());
  in_sync_.OnRefused(*late);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(6)) << "another one's refusal says nothing";
  in_sync_.Commit(State({kSelf, kSecond}, 2), Offset(10), kNow);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(8)) << "it can't be done any more";
  const auto proposal = Propose();
  ASSERT_TRUE(proposal.has_value());
  in_sync_.OnRefused(*late);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(6)) << "nor does one that comes late";
  in_sync_.OnRefused(*proposal);
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(8));
}

TEST_F(InSyncTest, WhoCaughtUpInThisEpochJoins) {
  in_sync_.Commit(State({kSelf}, 1), Offset(6), kNow);
  EXPECT_FALSE(Propose().has_value());
  in_sync_.BeginSession(kSecond, 9, 7, Offset(10), kNow);
  EXPECT_FALSE(Propose().has_value()) << "it hasn't said what it holds";
  in_sync_.Acknowledge(kSecond, 7, Offset(10), Offset(5), Offset(0), Offset(10), /*sync=*/true,
                       kNow);
  EXPECT_FALSE(Propose().has_value()) << "below the epoch's start";
  in_sync_.Acknowledge(kSecond, 7, Offset(10), Offset(6), Offset(0), Offset(10), /*sync=*/true,
                       kNow);
  const auto proposal = Propose();
  ASSERT_TRUE(proposal.has_value());
  EXPECT_EQ(proposal->members, (std::vector<InSyncProposal::Member>{{kSelf, 0}, {kSecond, 9}}));
  EXPECT_EQ(proposal->partition_epoch, 1);
  EXPECT_FALSE(Propose().has_value()) << "one at a time";
  in_sync_.Commit(State({kSelf, kSecond}, 2), Offset(10), kNow);
  EXPECT_FALSE(Propose().has_value()) << "it's as it should be";
}

TEST_F(InSyncTest, WhoWasToldOfProducersJoinsWhereThatWas) {
  in_sync_.Commit(State({kSelf}, 1), Offset(0), kNow);
  in_sync_.BeginSession(kSecond, 9, 7, Offset(8), kNow);
  in_sync_.SetMinJoinOffset(kSecond, Offset(8));
  in_sync_.Acknowledge(kSecond, 7, Offset(7), Offset(7), Offset(0), Offset(10), /*sync=*/true,
                       kNow);
  EXPECT_FALSE(Propose().has_value()) << "past the high watermark, but not there yet";
  in_sync_.Acknowledge(kSecond, 7, Offset(8), Offset(8), Offset(0), Offset(10), /*sync=*/true,
                       kNow);
  EXPECT_TRUE(Propose().has_value());
}

TEST_F(InSyncTest, WhoWouldShowDeletedRecordsDoesNotJoin) {
  in_sync_.Commit(State({kSelf}, 1), Offset(0), kNow);
  Follow(kSecond, 10, 10);
  EXPECT_FALSE(
      in_sync_.Propose(Offset(3), Offset(5), Offset(10), /*sync=*/true, 2, kLag, kNow).has_value());
  in_sync_.Acknowledge(kSecond, 7, Offset(10), Offset(10), Offset(3), Offset(10), /*sync=*/true,
                       kNow);
  EXPECT_TRUE(
      in_sync_.Propose(Offset(3), Offset(5), Offset(10), /*sync=*/true, 2, kLag, kNow).has_value());
}

TEST_F(InSyncTest, NothingIsDeletedWhileOthersMayLead) {
  metadata::PartitionState state = State({kSelf, kSecond}, 1);
  in_sync_.Commit(state, Offset(0), kNow);
  Follow(kSecond, 10, 10);
  in_sync_.Acknowledge(kSecond, 7, Offset(10), Offset(10), Offset(4), Offset(10), /*sync=*/true,
                       kNow);
  EXPECT_EQ(in_sync_.LogStartOfAll(Offset(6)), Offset(4));
  state.partition_epoch = 2;
  state.eligible_leader_replicas = {kThird};
  in_sync_.Commit(state, Offset(0), kNow);
  EXPECT_EQ(in_sync_.LogStartOfAll(Offset(6)), Offset(-1));
}

TEST_F(InSyncTest, WhoLagsLeaves) {
  in_sync_.Commit(State({kSelf, kSecond, kThird}, 1), Offset(10), kNow);
  Follow(kSecond, 10, 10);
  Follow(kThird, 3, 3);
  EXPECT_FALSE(Propose(kNow + kLag).has_value());
  const auto proposal = Propose(kNow + kLag + Duration(1));
  ASSERT_TRUE(proposal.has_value());
  EXPECT_EQ(proposal->members, (std::vector<InSyncProposal::Member>{{kSelf, 0}, {kSecond, 0}}));
}

// Otherwise one that comes in while much is written would go at once, and come again.
TEST_F(InSyncTest, WhoJoinsHasTimeToCatchUpWithWhatIsWritten) {
  in_sync_.Commit(State({kSelf}, 1), Offset(0), kNow);
  Follow(kSecond, 6, 6);
  const MonotonicTime later = kNow + 2 * kLag;
  ASSERT_TRUE(Propose(later).has_value()) << "it has what is committed";
  in_sync_.Commit(State({kSelf, kSecond}, 2), Offset(10), later);
  EXPECT_FALSE(Propose(later + kLag).has_value());
  EXPECT_TRUE(Propose(later + kLag + Duration(1)).has_value()) << "it had its time";
}

// Its disk hangs: the high watermark waits for it though it has all in memory.
TEST_F(InSyncTest, WhoWritesAndCannotSyncLagsToo) {
  in_sync_.Commit(State({kSelf, kSecond, kThird}, 1), Offset(10), kNow);
  Follow(kSecond, 10, 10);
  Follow(kThird, 10, 9);
  const auto proposal = Propose(kNow + kLag + Duration(1));
  ASSERT_TRUE(proposal.has_value());
  EXPECT_EQ(proposal->members, (std::vector<InSyncProposal::Member>{{kSelf, 0}, {kSecond, 0}}));
}

TEST_F(InSyncTest, WhoHasAllOfAnIdleLogDoesNotLagAtTheNextWrite) {
  in_sync_.Commit(State({kSelf, kSecond, kThird}, 1), Offset(10), kNow);
  Follow(kSecond, 10, 10);
  Follow(kThird, 10, 10);
  MonotonicTime now = kNow;
  for (int i = 0; i < 30; ++i) {
    now = now + std::chrono::seconds(2);
    EXPECT_FALSE(Propose(now).has_value());
  }
  end_ = Offset(11);
  EXPECT_FALSE(Propose(now + std::chrono::seconds(1)).has_value());
  EXPECT_TRUE(Propose(now + kLag + Duration(1)).has_value()) << "now it does";
}

TEST_F(InSyncTest, NothingMovesBelowTheMinimumNorWhileOthersAreEligible) {
  metadata::PartitionState state = State({kSelf}, 1);
  in_sync_.Commit(state, Offset(0), kNow);
  EXPECT_FALSE(in_sync_.MayCommit(2));
  EXPECT_TRUE(in_sync_.MayCommit(1));
  state.partition_epoch = 2;
  state.eligible_leader_replicas = {kSecond};
  in_sync_.Commit(state, Offset(0), kNow);
  EXPECT_FALSE(in_sync_.MayCommit(1)) << "the controller counts on the second";
}

// A producer was told that all in sync have synced a record of an async topic. Who comes later
// could otherwise lead without it after a loss of power (cluster seed 780164202).
TEST_F(InSyncTest, WhoJoinsHasSyncedWhatWasPromised) {
  in_sync_.Commit(State({kSelf, kThird}, 1), Offset(0), kNow);
  in_sync_.PromiseSynced(Offset(8));
  const auto propose = [this] {
    return in_sync_.Propose(Offset(0), Offset(5), end_, /*sync=*/false, 2, kLag, kNow);
  };
  Follow(kSecond, 10, 7);
  EXPECT_FALSE(propose().has_value());
  Follow(kSecond, 10, 8);
  EXPECT_TRUE(propose().has_value());
}

TEST_F(InSyncTest, APromiseHoldsWhenTheFirstFollowerIsAdded) {
  metadata::PartitionState alone = State({kSelf}, 1);
  alone.replicas = {kSelf};
  in_sync_.Commit(alone, Offset(0), kNow);
  in_sync_.PromiseSynced(Offset(8));
  EXPECT_EQ(in_sync_.SyncedByEnough(Offset(9), 1), Offset(9));
  EXPECT_EQ(in_sync_.SyncedByEnough(Offset(9), 2), Offset(0)) << "too few are in sync";
  in_sync_.Commit(State({kSelf}, 2), Offset(10), kNow);
  EXPECT_EQ(in_sync_.promised_synced(), Offset(8));
}

// Between two states that the leader has seen it may have been removed, and be empty now.
TEST_F(InSyncTest, WhoMayHaveBeenMadeAnewBeginsAnew) {
  in_sync_.Commit(State({kSelf, kSecond}, 1), Offset(0), kNow);
  Follow(kSecond, 10, 10);
  Follow(kThird, 10, 10);
  in_sync_.Commit(State({kSelf, kSecond}, 3), Offset(10), kNow);
  EXPECT_EQ(std::as_const(in_sync_).Find(kThird)->session, 0u);
  EXPECT_NE(std::as_const(in_sync_).Find(kSecond)->session, 0u) << "in sync by this leader's word";
  EXPECT_FALSE(Propose().has_value());
  Follow(kThird, 10, 10);
  in_sync_.Commit(State({kSelf, kSecond}, 4), Offset(10), kNow);
  EXPECT_TRUE(Propose().has_value()) << "nothing can have happened to it";
}

TEST_F(InSyncTest, WhoseLogIsDamagedIsForgottenBeforeItIsMadeAnew) {
  in_sync_.Commit(State({kSelf, kSecond, kThird}, 1), Offset(0), kNow);
  Follow(kSecond, 10, 10);
  Follow(kThird, 10, 10);
  in_sync_.BeginRemoval(kThird, 9, 8, Offset(10), kNow);
  EXPECT_FALSE(in_sync_.IsRemoved(kThird)) << "it's counted on";
  const auto proposal = Propose();
  ASSERT_TRUE(proposal.has_value()) << "at once, not when it lags";
  EXPECT_EQ(proposal->members, (std::vector<InSyncProposal::Member>{{kSelf, 0}, {kSecond, 0}}));
  EXPECT_EQ(proposal->lost, metadata::BrokerList{kThird});
  EXPECT_FALSE(in_sync_.IsRemoved(kThird));

  metadata::PartitionState state = State({kSelf, kSecond}, 2);
  state.eligible_leader_replicas = {kThird};
  in_sync_.Commit(state, Offset(10), kNow);
  EXPECT_FALSE(in_sync_.IsRemoved(kThird)) << "it may be elected";
  const auto again = Propose();
  ASSERT_TRUE(again.has_value()) << "which the controller has to know";
  EXPECT_EQ(again->lost, metadata::BrokerList{kThird});
  in_sync_.Commit(State({kSelf, kSecond}, 3), Offset(10), kNow);
  EXPECT_TRUE(in_sync_.IsRemoved(kThird));
  EXPECT_FALSE(in_sync_.Acknowledge(kThird, 7, Offset(10), Offset(10), Offset(0), Offset(10),
                                    /*sync=*/true, kNow));
  EXPECT_FALSE(Propose().has_value()) << "what it held once doesn't count";
  EXPECT_FALSE(in_sync_.IsRemoved(kSecond));
}

TEST(CopyThrottleTest, SpreadsBytesOverTime) {
  CopyThrottle throttle;
  const MonotonicTime now = MonotonicTime() + std::chrono::seconds(100);
  throttle.Charge(1'000'000, now);
  EXPECT_LE(throttle.FreeAt(), now) << "no limit";
  throttle.SetRate(500'000);
  throttle.Charge(1'000'000, now);
  EXPECT_EQ(throttle.FreeAt(), now + std::chrono::seconds(2));
  throttle.Charge(250'000, now);
  EXPECT_EQ(throttle.FreeAt(), now + std::chrono::milliseconds(2'500)) << "of another shard";
  throttle.Charge(500'000, now + std::chrono::seconds(60));
  EXPECT_EQ(throttle.FreeAt(), now + std::chrono::seconds(61)) << "nothing is saved up";
  throttle.SetRate(0);
  EXPECT_LE(throttle.FreeAt(), now);
}

TEST_F(InSyncTest, AnotherEpochEndsSessions) {
  in_sync_.Commit(State({kSelf, kSecond}, 1), Offset(5), kNow);
  Follow(kSecond, 10, 10);
  EXPECT_FALSE(in_sync_.MayFollow(kSecond, 9, 7)) << "that request came before";
  EXPECT_FALSE(in_sync_.MayFollow(kSecond, 8, 70)) << "of a process that is gone";
  EXPECT_TRUE(in_sync_.MayFollow(kSecond, 10, 1));
  metadata::PartitionState next = State({kSelf, kSecond}, 2);
  next.leader_epoch = LeaderEpoch(5);
  in_sync_.Commit(next, Offset(10), kNow);
  EXPECT_FALSE(in_sync_.Acknowledge(kSecond, 7, Offset(10), Offset(10), Offset(0), Offset(10),
                                    /*sync=*/true, kNow));
  EXPECT_EQ(in_sync_.SyncedByAll(Offset(10)), Offset(-1));
}

// ---- frames ----

std::string Example(const std::string& name) {
  std::ifstream file("docs/formats.md");
  std::string bytes;
  bool inside = false;
  for (std::string line; std::getline(file, line);) {
    if (inside && line == "```") break;
    std::istringstream words(inside ? line : "");
    for (std::string word; words >> word;) {
      bytes.push_back(static_cast<char>(std::stoi(word, nullptr, 16)));
    }
    if (line == "```hex " + name) inside = true;
  }
  return bytes;
}

TopicPartitionId Partition() {
  return {TopicId{*Uuid::FromString("00112233-4455-4677-8899-aabbccddeeff")}, PartitionIndex(3)};
}

TEST(ReplicationFramesTest, ThePagesExample) {
  const PeerMessage position{Partition(),
                             FollowerPosition{7, Offset(1002), Offset(1002), Offset(1000)}};
  OutgoingFrame frame;
  AppendMessage(position, &frame);
  EXPECT_EQ(JoinParts(frame.Take()).view(), Example("replica-position"));
}

TEST(ReplicationFramesTest, EveryMessageComesBack) {
  FollowRequest request{5, LeaderEpoch(4), 17, Log(3, 9, {{1, 3}, {4, 7}})};
  OutgoingFrame frame;
  AppendMessage(Heartbeat{}, &frame);
  AppendMessage(PeerMessage{Partition(), request}, &frame);
  AppendMessage(PeerMessage{Partition(), FollowAnswer{5, {Offset(7), true}}}, &frame);
  CopiedBatches copies{5, Offset(8), Offset(2), Offset(9), 1234, {}};
  copies.runs = {Buffer::Copy("first"), Buffer::Copy("second")};
  AppendMessage(PeerMessage{Partition(), copies}, &frame);
  AppendMessage(PeerMessage{Partition(), SessionEnd{5}}, &frame);
  AppendMessage(PeerMessage{Partition(), ProducersRequest{5, ProducerId(3)}}, &frame);
  AppendMessage(PeerMessage{Partition(), ProducersAnswer{5, ProducerId(9), Buffer::Copy("some")}},
                &frame);

  const LogDigest digest{5, Offset(1), Offset(9), 0x01020304};
  AppendMessage(PeerMessage{Partition(), digest}, &frame);
  const RebuildRequest rebuild{8, LeaderEpoch(4)};
  AppendMessage(PeerMessage{Partition(), rebuild}, &frame);
  AppendMessage(PeerMessage{Partition(), RebuildAnswer{8}}, &frame);
  const BatchRequest wish{
      9, Offset(4), {LeaderEpoch(2), Offset(7)}, BatchRequest::Need::kAnyForm, LeaderEpoch(1)};
  AppendMessage(PeerMessage{Partition(), wish}, &frame);
  const BatchAnswer refusal{9,
                            BatchAnswer::Verdict::kDeleted,
                            Offset(5),
                            78,
                            {},
                            {LeaderEpoch(1), Offset(6)},
                            {LeaderEpoch(3), Offset(12)},
                            true};
  AppendMessage(PeerMessage{Partition(), refusal}, &frame);
  const BatchAnswer damaged{.verdict = BatchAnswer::Verdict::kDamaged, .damaged_to = Offset(8)};
  AppendMessage(PeerMessage{Partition(), damaged}, &frame);

  const Buffer bytes = JoinParts(frame.Take());
  const auto read = ParseFrame(bytes);
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->size(), 13u);
  const auto& body = [&](size_t i) -> const auto& {
    return std::get<PeerMessage>((*read)[i]).body;
  };
  EXPECT_EQ(std::get<FollowRequest>(body(1)), request);
  EXPECT_EQ(std::get<FollowAnswer>(body(2)).agreement, (Agreement{Offset(7), true}));
  const auto& batches = std::get<CopiedBatches>(body(3));
  EXPECT_EQ(batches.high_watermark, Offset(8));
  EXPECT_EQ(batches.binding, 1234u);
  EXPECT_FALSE(batches.as_fed);
  ASSERT_EQ(batches.runs.size(), 1u);
  EXPECT_EQ(batches.runs[0].view(), "firstsecond");
  EXPECT_EQ(std::get<SessionEnd>(body(4)).session, 5u);
  EXPECT_EQ(std::get<ProducersRequest>(body(5)), (ProducersRequest{5, ProducerId(3)}));
  EXPECT_EQ(std::get<ProducersAnswer>(body(6)).next, ProducerId(9));
  EXPECT_EQ(std::get<ProducersAnswer>(body(6)).producers.view(), "some");
  EXPECT_EQ(std::get<LogDigest>(body(7)), digest);
  EXPECT_EQ(std::get<RebuildRequest>(body(8)), rebuild);
  EXPECT_EQ(std::get<RebuildAnswer>(body(9)).session, 8u);
  EXPECT_EQ(std::get<BatchRequest>(body(10)), wish);
  EXPECT_EQ(std::get<BatchAnswer>(body(11)).verdict, refusal.verdict);
  EXPECT_EQ(std::get<BatchAnswer>(body(11)).log_start, refusal.log_start);
  EXPECT_EQ(std::get<BatchAnswer>(body(11)).mark, refusal.mark);
  EXPECT_EQ(std::get<BatchAnswer>(body(11)).end, refusal.end);
  EXPECT_TRUE(std::get<BatchAnswer>(body(11)).is_sound);
  EXPECT_EQ(std::get<BatchAnswer>(body(12)).verdict, damaged.verdict);
  EXPECT_EQ(std::get<BatchAnswer>(body(12)).damaged_to, damaged.damaged_to);
  for (size_t size = 1; size < bytes.size(); ++size) {
    const auto cut = ParseFrame(bytes.Sub(0, size));
    EXPECT_TRUE(!cut.ok() || cut->size() < 13u) << size;
  }
}

TEST(ReplicationFramesTest, ProducersAreChecked) {
  OutgoingFrame frame;
  AppendMessage(PeerMessage{Partition(), ProducersAnswer{5, ProducerId(9), Buffer::Copy("some")}},
                &frame);
  std::string bytes(JoinParts(frame.Take()).view());
  bytes.back() ^= 1;
  EXPECT_FALSE(ParseFrame(Buffer::Copy(bytes)).ok());
}

TEST(ReplicationFramesTest, CopiesSayThatOnlyASourceHasCompactedThem) {
  OutgoingFrame frame;
  AppendMessage(PeerMessage{Partition(), CopiedBatches{.as_fed = true}}, &frame);
  const std::vector<LinkMessage> read = ParseFrame(JoinParts(frame.Take())).value();
  EXPECT_TRUE(std::get<CopiedBatches>(std::get<PeerMessage>(read.at(0)).body).as_fed);
}

TEST(ReplicationFramesTest, CopiesSayWhenTheirSegmentArrived) {
  const auto through_frame = [](storage::SegmentDates dates) {
    OutgoingFrame frame;
    AppendMessage(PeerMessage{Partition(), CopiedBatches{.as_fed = true, .dates = dates}}, &frame);
    return ParseFrame(JoinParts(frame.Take()));
  };
  const storage::SegmentDates dates = {TimestampMs(5), TimestampMs(9)};
  const std::vector<LinkMessage> read = through_frame(dates).value();
  const auto& copies = std::get<CopiedBatches>(std::get<PeerMessage>(read.at(0)).body);
  EXPECT_EQ(copies.dates, dates);
  EXPECT_TRUE(copies.as_fed);
  EXPECT_FALSE(through_frame({TimestampMs(9), TimestampMs(5)}).ok());
}

// A leader has one copy of a batch, however many followers get it.
TEST(ReplicationFramesTest, LargeBatchesAreShared) {
  const Buffer large = Buffer::Copy(std::string(100'000, 'b'));
  CopiedBatches copies{5, Offset(8), Offset(2), Offset(9), 1234, {}};
  copies.runs = {Buffer::Copy("small"), large};
  OutgoingFrame frame;
  AppendMessage(PeerMessage{Partition(), copies}, &frame);
  AppendMessage(Heartbeat{}, &frame);
  const size_t size = frame.size();
  const std::vector<Buffer> parts = frame.Take();
  EXPECT_EQ(frame.size(), 0u);
  ASSERT_EQ(parts.size(), 3u);
  EXPECT_EQ(parts[1].data(), large.data());
  const Buffer bytes = JoinParts(parts);
  EXPECT_EQ(bytes.size(), size);
  const auto read = ParseFrame(bytes);
  ASSERT_TRUE(read.ok()) << read.status();
  ASSERT_EQ(read->size(), 2u);
  const auto& batches = std::get<CopiedBatches>(std::get<PeerMessage>((*read)[0]).body);
  EXPECT_EQ(batches.runs.at(0).view(), "small" + std::string(large.view()));
}

// A follower hears of an election before its leader does. The refusal must reach it, or it waits
// for as long as the connection holds.
TEST(ReplicaCoreTest, WhoAsksOneThatDoesNotLeadYetIsAnsweredAsAFollower) {
  ReplicaCore replica(kSelf, storage::LogIdentity{"t-0", {}}, ReplicaConfig(), 0);
  metadata::PartitionState state;
  state.replicas = {kSelf, kSecond, kThird};
  state.leader = kSecond;  // who asks led until now, and this replica doesn't know better
  replica.SetPartition(state, "two:2", Times());
  replica.TakeOutput();
  FollowRequest request;
  request.session = 7;
  request.leader_epoch = LeaderEpoch(5);
  replica.OnFollow(kSecond, 1, request, nullptr, Times());
  const ReplicaCore::Output output = replica.TakeOutput();
  ASSERT_EQ(output.messages.size(), 1u);
  EXPECT_EQ(output.messages[0].to, kSecond);
  EXPECT_FALSE(output.messages[0].to_leader);
  EXPECT_EQ(std::get<SessionEnd>(output.messages[0].message.body).session, 7u);
}

}  // namespace
}  // namespace catamaran::broker
