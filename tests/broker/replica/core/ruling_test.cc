#include "broker/replica/core/ruling.h"

#include <vector>

#include "gtest/gtest.h"

namespace catamaran::broker {
namespace {

using Copy = Witness::Copy;

constexpr Ruling kWaits{Ruling::Kind::kWait};
constexpr Ruling kIsLost{Ruling::Kind::kLost};
constexpr Ruling kEnds{Ruling::Kind::kEndLog};
constexpr Ruling kEndsAndKeeps{Ruling::Kind::kEndLog, /*sets_aside=*/true};
constexpr Ruling kGivesUp{Ruling::Kind::kGiveUpLog};
constexpr Ruling kGivesUpAndKeeps{Ruling::Kind::kGiveUpLog, /*sets_aside=*/true};

constexpr Witness kSilent{.is_candidate = true};
constexpr Witness kCleanCandidate{.copy = Copy::kNone, .is_candidate = true, .is_clean = true};
constexpr Witness kSuspectCandidate{.copy = Copy::kNone, .is_candidate = true};
constexpr Witness kLagging{.copy = Copy::kNone, .is_clean = true};
constexpr Witness kAlsoDamaged{.copy = Copy::kDamaged, .is_candidate = true, .is_clean = true};

class RulingTest : public testing::Test {
 protected:
  Ruling Rule(const std::vector<Witness>& witnesses) const { return RuleOn(damage_, witnesses); }

  DamageFacts damage_{.leads = true, .from = Offset(4), .to = Offset(6), .committed = Offset(4)};
};

TEST_F(RulingTest, ALeadersLogNeverEndsAtACommittedBatch) {
  damage_.committed = Offset(5);
  damage_.looks_torn = damage_.has_waited = true;
  EXPECT_EQ(Rule({kCleanCandidate, kCleanCandidate}), kIsLost);
  EXPECT_EQ(Rule({kCleanCandidate, kSilent}), kWaits);
}

TEST_F(RulingTest, OnlyACleanCandidateEndsTheWaitForASilentReplica) {
  EXPECT_EQ(Rule({kCleanCandidate, kSilent}), kWaits);
  damage_.has_waited = damage_.looks_torn = true;
  EXPECT_EQ(Rule({kCleanCandidate, kSilent}), kEnds);
  EXPECT_EQ(Rule({kSuspectCandidate, kSilent}), kWaits);
  EXPECT_EQ(Rule({kLagging, kSilent}), kWaits);
  EXPECT_EQ(Rule({kSuspectCandidate, {.is_excused = true}}), kEnds);
}

TEST_F(RulingTest, WhatNothingExplainsIsSetAside) {
  EXPECT_EQ(Rule({kSuspectCandidate, kLagging}), kEndsAndKeeps);
  EXPECT_EQ(Rule({kCleanCandidate, kLagging}), kEnds);
  damage_.looks_torn = true;
  EXPECT_EQ(Rule({kSuspectCandidate, kLagging}), kEnds);
}

TEST_F(RulingTest, ABatchThatTwoReplicasHaveHadMightBeAcknowledged) {
  damage_.has_waited = true;
  EXPECT_EQ(Rule({kAlsoDamaged, kLagging}), kIsLost);
  EXPECT_EQ(Rule({kAlsoDamaged, kSilent}), kWaits);
  EXPECT_EQ(Rule({kAlsoDamaged, kCleanCandidate}), kEndsAndKeeps);
}

TEST_F(RulingTest, ABatchThatMightBeTheSameIsNoProofOfAbsence) {
  const Witness unproven{.copy = Copy::kUnproven};
  EXPECT_EQ(Rule({unproven, kCleanCandidate}), kEndsAndKeeps);
}

TEST_F(RulingTest, OnlyAProofOfAbsenceEndsTheWaitForAnOfferToBeSetAside) {
  const Witness offered{.copy = Copy::kOffered, .is_candidate = true, .is_clean = true};
  damage_.has_waited = true;
  EXPECT_EQ(Rule({offered, kLagging}), kWaits);
  EXPECT_EQ(Rule({offered, kCleanCandidate}), kEndsAndKeeps);
}

TEST_F(RulingTest, ASoleReplicaKeepsTheBatchesBehindItsDamage) {
  EXPECT_EQ(Rule({}), kIsLost);
  damage_.looks_torn = true;
  EXPECT_EQ(Rule({}), kEnds);
}

// The new replica of a move can have the last intact copy.
TEST_F(RulingTest, OnlyAnUncleanElectionGivesUpABatchWithoutAllAnswers) {
  damage_.committed = Offset(6);
  damage_.has_waited = true;
  EXPECT_EQ(Rule({kAlsoDamaged, {.is_excused = true}}), kWaits);
  damage_.accepts_loss = true;
  EXPECT_EQ(Rule({kAlsoDamaged, kSilent}), kIsLost);
}

TEST_F(RulingTest, NothingEndsBehindALostBatch) {
  damage_.follows_loss = true;
  EXPECT_EQ(Rule({kCleanCandidate, kCleanCandidate}), kIsLost);
}

TEST_F(RulingTest, ALeaderMakesWayOnlyForALogThatHasItsNewestRecords) {
  damage_.committed = damage_.acknowledged = Offset(10);
  Witness other{.copy = Copy::kOtherForm, .is_candidate = true, .shares = Offset(8)};
  EXPECT_EQ(Rule({other, kLagging}), kIsLost);
  other.is_clean = true;
  EXPECT_EQ(Rule({other, kLagging}), kIsLost) << "it can still copy them";
  other.shares = Offset(10);
  EXPECT_EQ(Rule({other, kLagging}), kGivesUp);
  damage_.committed = Offset(8);
  EXPECT_EQ(Rule({other, kLagging}), kGivesUpAndKeeps);
  damage_.must_keep_log = true;
  EXPECT_EQ(Rule({other, kLagging}), kIsLost);
}

TEST_F(RulingTest, ALeaderMakesWayIfNoLogCanEverGetItsNewestRecords) {
  damage_.acknowledged = Offset(10);
  const Witness other{.copy = Copy::kOtherForm, .is_candidate = true, .shares = Offset(5)};
  EXPECT_EQ(Rule({other, kLagging}), kGivesUpAndKeeps);
  EXPECT_EQ(Rule({other, kSilent}), kWaits);
  damage_.committed = Offset(6);
  EXPECT_EQ(Rule({other, kLagging}), kIsLost);
}

// Two power failures with a deletion between them leave a torn gap across the log start.
TEST_F(RulingTest, MakingWayAtATornGapRaisesNoAlarm) {
  damage_.looks_torn = true;
  damage_.acknowledged = Offset(10);
  const Witness other{
      .copy = Copy::kOtherForm, .is_candidate = true, .is_clean = true, .shares = Offset(5)};
  EXPECT_EQ(Rule({other, kLagging}), kGivesUp);
}

TEST_F(RulingTest, AFollowerKeepsOnlyWhatItsLeaderHasLostToo) {
  damage_.leads = false;
  EXPECT_EQ(Rule({kSilent}), kWaits);
  EXPECT_EQ(Rule({kAlsoDamaged}), kIsLost);
  EXPECT_EQ(Rule({kCleanCandidate}), kGivesUp);
  damage_.committed = Offset(6);
  EXPECT_EQ(Rule({kCleanCandidate}), kGivesUpAndKeeps);
  damage_.looks_torn = true;
  EXPECT_EQ(Rule({kCleanCandidate}), kEnds);
  EXPECT_TRUE(Rule({{.copy = Copy::kOtherForm}}).needs_consent);
}

}  // namespace
}  // namespace catamaran::broker
