// What a replica tells the controller before a move deletes the others (P14 in docs/invariants.md).
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class VerifiedMoveTest : public IntactCopyTest {
 protected:
  // The second is its new and only replica.
  void BeginMove() {
    pair_.move = metadata::PartitionMove{{kFirst}, {kSecond}};
    pair_.Admit();
  }
  // The second has the offsets 0 to 9 and lacks 10 when the move to it is canceled.
  void CancelMove() {
    pair_.Connect(false);
    pair_.Tell(kFirst, /*both=*/false);
    pair_.Write("keyA", "value");
    pair_.move = metadata::PartitionMove{{kFirst}, {kFirst}};
    pair_.Tell(kFirst, /*both=*/false);
    pair_.Connect(true);
    pair_.Run(40, seconds(1));
  }
  bool ReportsVerified(BrokerId id) {
    pair_.core(id).RepeatReport();
    return ReportOf(id).verified_at.has_value();
  }
};

TEST_F(VerifiedMoveTest, TheReplicaThatStaysRepairsItsLogFirst) {
  Rot(kSecond, 0);
  BeginMove();
  EXPECT_TRUE(ReportsVerified(kSecond));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
  EXPECT_FALSE(ReportsVerified(kFirst));
}

TEST_F(VerifiedMoveTest, TheMoveWaitsUntilTheRepairIsPossible) {
  Rot(kSecond, 0);
  pair_.Connect(false);
  BeginMove();
  pair_.Run(20, seconds(1));
  EXPECT_FALSE(ReportsVerified(kSecond));
  pair_.Connect(true);
  pair_.Run(40, seconds(1));
  EXPECT_TRUE(ReportsVerified(kSecond));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(VerifiedMoveTest, DamageThatIsFoundLaterTakesTheReportBack) {
  BeginMove();
  ASSERT_TRUE(ReportsVerified(kSecond));
  pair_.Connect(false);
  Rot(kSecond, 4);
  pair_.core(kSecond).Scrub(pair_.now());
  pair_.Run(2);
  EXPECT_FALSE(ReportsVerified(kSecond));
  pair_.Run(20, seconds(1));
  EXPECT_FALSE(ReportsVerified(kSecond)) << "it has given the repair up";
  pair_.Connect(true);
  pair_.Run(40, seconds(1));
  EXPECT_TRUE(ReportsVerified(kSecond));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(VerifiedMoveTest, AReplicaThatWasOutOfSyncVerifiesAgain) {
  BeginMove();
  pair_.Tell(kFirst, /*both=*/false);
  Rot(kSecond, 4);
  pair_.Admit();
  EXPECT_TRUE(ReportsVerified(kSecond));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(VerifiedMoveTest, AVerifiedLeaderStillReportsWhatItHasCommitted) {
  pair_.move = metadata::PartitionMove{{kFirst, kSecond}, {kFirst}};
  pair_.other_is_eligible = true;
  pair_.Tell(kFirst, /*both=*/false);
  const auto report = ReportOf(kFirst);
  EXPECT_FALSE(report.verified_at.has_value()) << "the controller would ignore the rest";
  EXPECT_EQ(report.committed.end, Offset(10));
  pair_.committed = report.committed;
  pair_.Tell(kFirst, /*both=*/false);
  EXPECT_TRUE(ReportsVerified(kFirst));
}

TEST_F(VerifiedMoveTest, ACancelledMovesReplicaRepairsTheOldOne) {
  Rot(kFirst, 4);
  CancelMove();
  EXPECT_TRUE(ReportsVerified(kFirst));
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 11u);
}

TEST_F(VerifiedMoveTest, ACancelledMovesReplicaCopiesNoMore) {
  CancelMove();
  EXPECT_TRUE(ReportsVerified(kFirst));
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(10));
}

TEST_F(VerifiedMoveTest, ACancelledMovesReplicaCatchesUpWithALeaderThatStaysDamaged) {
  for (BrokerId id : {kFirst, kSecond}) Rot(id, 4);
  CancelMove();
  EXPECT_FALSE(ReportsVerified(kFirst));
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(11));
}

}  // namespace
}  // namespace catamaran::broker
