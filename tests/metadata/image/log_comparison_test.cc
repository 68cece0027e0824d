// Elections by the replicas' logs: a test for each row of the table in metadata/README.md.
#include "metadata/image/log_comparison.h"

#include "gtest/gtest.h"
#include "metadata/image/partition_rules.h"

namespace catamaran::metadata {
namespace {

class LogComparisonTest : public ::testing::Test {
 protected:
  // All three have restarted, and are eligible.
  LogComparisonTest() {
    for (int32_t id = 1; id <= 3; ++id) {
      brokers_[BrokerId(id)].id = BrokerId(id);
      state_.replicas.emplace_back(id);
    }
    state_.eligible_leader_replicas = state_.replicas;
    state_.leader_epoch = LeaderEpoch(9);
  }
  static LogMark Mark(int32_t epoch, int64_t end) { return {LeaderEpoch(epoch), Offset(end)}; }
  // `marks`: where each of its epochs ends.
  LogEnd& Report(int32_t id, std::vector<LogMark> marks) {
    marks.insert(marks.begin(), LogMark());
    LogEnd log{BrokerId(id), 0, marks.back().epoch, marks.back().end};
    log.earlier.assign(marks.begin(), marks.end() - 1);
    ReportLogEnd(log, state_);
    return *const_cast<LogEnd*>(FindLogEnd(brokers_, BrokerId(id), state_));
  }
  void Absent(int32_t id) { brokers_[BrokerId(id)].fenced = true; }
  int32_t Leader(int32_t has_waited = -1) {
    election_ = Elect({brokers_, 2, unclean_, BrokerId(has_waited), forced_}, state_);
    return state_.leader.value();
  }

  std::map<BrokerId, BrokerInfo> brokers_;
  PartitionState state_;
  bool unclean_ = false;
  bool forced_ = false;
  Election election_ = Election::kUnchanged;
};

TEST_F(LogComparisonTest, TheLongestLeadsOnceAllHaveReported) {
  Report(1, {Mark(0, 19)});
  Report(2, {});
  EXPECT_EQ(Leader(/*has_waited=*/1), -1) << "a running replica hasn't reported";
  Report(3, {Mark(0, 20)}).is_cut = true;
  EXPECT_EQ(Leader(), 3) << "a shorter log leads";
  EXPECT_EQ(election_, Election::kChanged);
}

TEST_F(LogComparisonTest, ACandidatesLogStartCountsOnlyIfAnotherLogReachesIt) {
  ReportLogEnd({BrokerId(1), 0, kNoLeaderEpoch, Offset(5'000), /*start=*/Offset(5'000)}, state_);
  ReportLogEnd({BrokerId(2), 0, kNoLeaderEpoch, Offset(15), /*start=*/Offset(15)}, state_);
  Report(3, {Mark(0, 20)});
  EXPECT_EQ(Leader(), 3);
  EXPECT_EQ(state_.log_start, Offset(15));
}

TEST_F(LogComparisonTest, OfEqualLogsAWholeOneLeads) {
  Report(1, {Mark(0, 20)}).is_damaged = true;
  Report(2, {Mark(0, 20)});
  Report(3, {Mark(0, 20)});
  EXPECT_EQ(Leader(), 2);
}

TEST_F(LogComparisonTest, ACandidateWithoutASignGoesOnAfterItsWait) {
  Absent(3);
  Report(1, {Mark(0, 20)});
  Report(2, {Mark(0, 21)}).is_cut = true;
  EXPECT_EQ(Leader(), -1) << "it didn't wait for the third";
  EXPECT_EQ(Leader(/*has_waited=*/2), -1) << "a cut log vouches for the others";
  EXPECT_EQ(Leader(/*has_waited=*/1), 2);
}

TEST_F(LogComparisonTest, CandidatesThatAllShowASignWaitForAPerson) {
  Absent(3);
  ReportBounds(Mark(0, 20), Offset(5), state_);
  Report(1, {Mark(0, 10)});
  Report(2, {Mark(0, 20)}).is_cut = true;
  EXPECT_EQ(Leader(1), -1) << "a log that lacks committed records vouches for the others";
  EXPECT_EQ(CompareLogs(brokers_, state_).absent, BrokerList{BrokerId(3)});
  unclean_ = forced_ = true;
  EXPECT_EQ(Leader(), 2);
  EXPECT_EQ(election_, Election::kMayHaveLost);
  EXPECT_EQ(state_.committed, LogMark());
  EXPECT_EQ(state_.log_start, Offset(0));
}

TEST_F(LogComparisonTest, ALogThatCannotBeReadCountsAsAbsent) {
  Report(1, {Mark(0, 19)}).is_cut = true;
  Report(2, {Mark(0, 19)}).is_cut = true;
  Report(3, {}).end = kUnreadableLogEnd;
  EXPECT_EQ(Leader(1), -1);
}

// Its tail might have been acknowledged after the last mark that anybody remembers.
TEST_F(LogComparisonTest, ALogThatCannotBeReadIsAwaitedAlthoughACutOneHasAllKnownCommits) {
  ReportBounds(Mark(0, 19), Offset(0), state_);
  Report(1, {}).is_cut = true;
  Report(2, {Mark(0, 19)}).is_cut = true;
  Report(3, {}).end = kUnreadableLogEnd;
  EXPECT_EQ(Leader(1), -1);
  Report(3, {Mark(0, 20)});
  EXPECT_EQ(Leader(), 3);
}

TEST_F(LogComparisonTest, NoLogLeadsThatLacksWhatAnotherKnowsToBeCommitted) {
  ReportBounds(Mark(0, 20), Offset(0), state_);
  for (int32_t id = 1; id <= 3; ++id) Report(id, {Mark(0, 19)});
  EXPECT_EQ(Leader(1), -1);
  Report(2, {Mark(0, 20)});
  EXPECT_EQ(Leader(), 2);
  EXPECT_TRUE(state_.eligible_leader_replicas.empty()) << "a short log stays eligible";
}

TEST_F(LogComparisonTest, AnOlderCopyWithRecordsThatWereGivenUpLosesToTheCommittedOnes) {
  ReportBounds(Mark(0, 20), Offset(0), state_);
  Report(1, {Mark(0, 15), Mark(1, 25)});
  Report(2, {Mark(0, 20)});
  Report(3, {Mark(0, 20)});
  EXPECT_EQ(Leader(), 2);
}

TEST_F(LogComparisonTest, AnotherReplicaLeadsOnlyIfItHasAllOfTheBestCandidate) {
  state_.eligible_leader_replicas = {BrokerId(1), BrokerId(2)};
  const PartitionState before = state_;
  for (const int64_t common : {20, 19}) {
    state_ = before;
    Report(1, {Mark(0, 20)}).is_cut = true;
    Report(2, {});
    Report(3, {Mark(0, common), Mark(1, 30)});
    EXPECT_EQ(Leader(), common == 20 ? 3 : 1) << "the logs have " << common << " in common";
    EXPECT_EQ(election_, Election::kChanged);
  }
}

TEST_F(LogComparisonTest, AnotherReplicaLeadsDespiteItsDamageUntilItHasMadeWay) {
  state_.eligible_leader_replicas = {BrokerId(1), BrokerId(2)};
  Report(1, {Mark(0, 20)});
  Report(2, {});
  LogEnd& damaged = Report(3, {Mark(0, 30)});
  damaged.is_damaged = true;
  EXPECT_EQ(CompareLogs(brokers_, state_).best, BrokerList{BrokerId(3)});
  damaged.has_made_way = true;
  EXPECT_EQ(Leader(), 1) << "the elections never end";
}

TEST_F(LogComparisonTest, ADamagedLogDisplacesACleanCandidateForGoodOnlyIfNobodyIsAbsent) {
  state_.eligible_leader_replicas = {BrokerId(1)};
  Report(2, {});
  Report(3, {Mark(0, 30)}).is_damaged = true;
  LogEnd& candidate = Report(1, {Mark(0, 20)});
  EXPECT_EQ(CompareLogs(brokers_, state_, /*candidates_stay=*/false).best, BrokerList{BrokerId(3)});
  Absent(2);
  EXPECT_EQ(CompareLogs(brokers_, state_, /*candidates_stay=*/false).best, BrokerList{BrokerId(1)});
  candidate.is_cut = true;
  EXPECT_EQ(CompareLogs(brokers_, state_, /*candidates_stay=*/false).best, BrokerList{BrokerId(3)});
}

TEST_F(LogComparisonTest, TheSettingForUncleanElectionsComparesFirst) {
  unclean_ = true;
  Absent(3);
  Report(1, {Mark(0, 19)}).is_cut = true;
  EXPECT_EQ(Leader(1), -1);
  Report(2, {Mark(0, 20)}).is_cut = true;
  EXPECT_EQ(Leader(), -1);
  EXPECT_EQ(Leader(1), 2);
  EXPECT_EQ(election_, Election::kMayHaveLost);
}

TEST_F(LogComparisonTest, ASoleReplicaLeadsAtOnceUnlessItHasSteppedDown) {
  state_.eligible_leader_replicas = state_.replicas = {BrokerId(1)};
  ASSERT_EQ(Leader(), 1);
  ReportBounds(Mark(0, 100), Offset(0), state_);
  StepDown({BrokerId(1)}, state_);
  EXPECT_EQ(Leader(1), -1);
  ++brokers_[BrokerId(1)].epoch;
  EXPECT_EQ(Leader(1), -1) << "a restart has ended the wait";
  ReportLogEnd({BrokerId(1), 1, LeaderEpoch(0), Offset(100)}, state_);
  EXPECT_EQ(Leader(), 1);
}

TEST_F(LogComparisonTest, BoundsFromBeforeAnUncleanElectionAreVoid) {
  state_.unclean_epoch = LeaderEpoch(4);
  ReportBounds(Mark(3, 100), Offset(50), state_);
  EXPECT_EQ(state_.committed, LogMark());
  EXPECT_EQ(state_.log_start, Offset(0));
}

}  // namespace
}  // namespace catamaran::metadata
