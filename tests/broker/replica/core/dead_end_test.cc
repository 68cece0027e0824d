// A leader with a damaged batch that no other replica has ever had, so that none can copy past it.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

class DeadEndTest : public IntactCopyTest {
 protected:
  // The first leads without a successor, and only it has the offsets 10 and 11.
  void LeadAlone(int32_t min_in_sync) {
    config_.min_insync_replicas = min_in_sync;
    pair_.Configure(config_);
    AppendOnlyToTheFirst();
    pair_.other_is_eligible = false;
    pair_.Lead(kFirst);
  }
  void BlockAside() {
    ASSERT_TRUE(WriteFileAtomically(pair_.disk(kFirst), "aside", "no directory").ok());
    pair_.failures_expected = 1;
  }
  void ExpectACutAfterAPause() {
    pair_.Run(50);
    EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(12));
    ASSERT_TRUE(pair_.disk(kFirst).Remove("aside").ok());
    pair_.Run(100);
    EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(10));
    EXPECT_TRUE(Has(kFirst, "keyB"));
  }
};

TEST_F(DeadEndTest, ItStepsDownOnlyWhenTheRestIsSetAside) {
  LeadAlone(2);
  Rot(kFirst, 10);
  pair_.holds_job = kFirst;
  pair_.Connect(true);
  for (int i = 0; i < 200 && !pair_.disk(kFirst).Stat("aside").ok(); ++i) {
    pair_.has_held_job() ? pair_.FinishHeldJob(/*holds_next=*/true) : pair_.Run(1);
  }
  EXPECT_FALSE(ReportOf(kFirst).steps_down) << "the new epoch would cancel the cut";
  pair_.FinishHeldJob();
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down);
  EXPECT_EQ(report.end, Offset(10));
}

class PassingDamageTest : public DeadEndTest, public ::testing::WithParamInterface<bool> {};
INSTANTIATE_TEST_SUITE_P(HasSuccessor, PassingDamageTest, ::testing::Bool());

TEST_P(PassingDamageTest, ALastCopyThatCanBeReadAgainIsKept) {
  config_.min_insync_replicas = 2;
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] {
    const auto file = pair_.disk(kSecond).Open(path_, OpenMode::kReadWrite);
    ASSERT_TRUE((*file)->WriteAt(10 * batch_bytes_, "a cut tail").ok());
  });
  pair_.other_is_eligible = GetParam();
  pair_.Lead(kFirst);
  Rot(kFirst, 10);
  pair_.Connect(true);
  pair_.Run(20);
  Rot(kFirst, 10);  // the same bit again
  pair_.Run(100);
  EXPECT_EQ(pair_.core(kFirst).log()->health(), absl::OkStatus());
  EXPECT_TRUE(Has(kSecond, "keyB"));
}

TEST_F(DeadEndTest, ACopyThatFailsIsRepeatedAfterAPause) {
  LeadAlone(2);
  Rot(kFirst, 10);
  BlockAside();
  pair_.Connect(true);
  pair_.Run(50);  // until it has read the batch again
  ExpectACutAfterAPause();
}

TEST_F(DeadEndTest, ALeaderThatCannotCopyMakesWayForASuccessor) {
  config_.min_insync_replicas = 2;
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] {
    Rot(kFirst, 10);
    const auto file = pair_.disk(kSecond).Open(path_, OpenMode::kReadWrite);
    ASSERT_TRUE((*file)->WriteAt(10 * batch_bytes_, "a cut tail").ok());
  });
  BlockAside();
  pair_.refusal = absl::OkStatus();
  pair_.Connect(true);
  pair_.Lead(kFirst);
  pair_.Run(30);
  EXPECT_TRUE(pair_.proposal.value().members.empty());
  EXPECT_TRUE(pair_.core(kFirst).might_be_last_copy());
}

TEST_F(DeadEndTest, ACopyAtAHoleIsRepeatedAfterAPause) {
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 10); });
  pair_.other_is_eligible = false;
  BlockAside();
  pair_.Connect(true);
  pair_.Lead(kFirst);
  ExpectACutAfterAPause();
}

TEST_F(DeadEndTest, RecordsThatConsumersCouldReadAreNeverCut) {
  pair_.Connect(false);
  pair_.Wipe(kSecond);
  pair_.core(kSecond).SetConfig(config_, pair_.now());
  pair_.LeadUncleanly(kFirst);
  Rot(kFirst, 3);
  pair_.Connect(true);
  pair_.Run(80);
  EXPECT_EQ(Read(9), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Read(3)), Reason::kCorruptLog);
}

TEST_F(DeadEndTest, SegmentsWhoseDeletionOnlyTheBrokerRemembersAreNoHole) {
  config_.log.segment_bytes = 1;
  pair_.Configure(config_);
  pair_.Write("keyA", "value");
  pair_.DeleteBefore(Offset(11));
  pair_.Run(10);
  pair_.Connect(false);
  pair_.Produce("keyB", "value", [](auto) {});
  pair_.Run(1);
  pair_.RestartBoth(config_, [this] {
    RemoveCheckpoints(kFirst);
    ASSERT_TRUE(pair_.disk(kFirst).Remove("t-0/log-start").ok());
    ASSERT_TRUE(
        storage::DestroyLogDirectory(pair_.disk(kSecond), "t-0", storage::Cause::kUnassigned).ok());
  });
  pair_.Connect(true);
  pair_.Lead(kFirst);
  pair_.Run(50);
  EXPECT_EQ(pair_.core(kSecond).log()->log_start(), Offset(11));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 1u);
}

TEST_F(DeadEndTest, ALeaderDoesNotWaitForAFollowerThatWaitsForItsVerification) {
  AppendOnlyToTheFirst();
  pair_.remembers = false;
  pair_.RestartBoth(config_, [this] { Rot(kSecond, 9); });
  pair_.Lead(kFirst);
  Rot(kFirst, 10);
  pair_.GiveUp(kSecond);
  pair_.refusal = absl::OkStatus();
  pair_.Connect(true);
  pair_.Run(80);
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(10));
  EXPECT_TRUE(ReportOf(kFirst).steps_down);
}

}  // namespace
}  // namespace catamaran::broker
