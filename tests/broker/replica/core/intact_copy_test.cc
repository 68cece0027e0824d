// Two replicas: a batch that one of them has intact stays readable.
#include "tests/broker/replica/core/intact_copy.h"

namespace catamaran::broker {
namespace {

TEST_F(IntactCopyTest, TwoLogsFillEachOthersHoles) {
  pair_.RestartBoth(config_, [this] {
    Rot(kFirst, 3);
    Rot(kSecond, 6);
  });
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
  EXPECT_TRUE(pair_.core(kSecond).copying());
  EXPECT_EQ(Produce(), absl::OkStatus());
}

TEST_F(IntactCopyTest, AHoleThatAnAbsentReplicaMightFillStopsWritesAndLaterReads) {
  pair_.Connect(false);
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 3); });
  pair_.Lead(kFirst);
  pair_.Run(300);
  EXPECT_EQ(ReasonOf(Produce()), Reason::kOverloaded) << "it takes writes behind a hole";
  EXPECT_EQ(pair_.core(kFirst).view().high_watermark, Offset(3));
  EXPECT_EQ(Read(2), absl::OkStatus());
  EXPECT_EQ(pair_.core(kFirst).unreadable().value_or(Unreadable()).awaited,
            metadata::BrokerList{kSecond});
  pair_.Connect(true);
  pair_.Run(10);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u);
  EXPECT_EQ(pair_.core(kFirst).unreadable(), std::nullopt);
}

TEST_F(IntactCopyTest, ALeaderWithAHoleTellsNoReaderOfALoss) {
  pair_.Connect(false);
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 3); });
  pair_.Lead(kFirst);
  absl::Status answer;
  ReadCommand command;
  command.offset = Offset(3);
  command.last_read_epoch = LeaderEpoch(0);  // not in this log
  command.reply = [&answer](const absl::Status& status, const ReadOutcome&) { answer = status; };
  pair_.core(kFirst).Read(std::move(command), pair_.now());
  pair_.Run(1);
  EXPECT_EQ(ReasonOf(answer), Reason::kOverloaded) << answer;
}

TEST_F(IntactCopyTest, AHoleThatNoReplicaCanFillIsNamedAndWritesGoOn) {
  pair_.RestartBoth(config_, [this] {
    for (BrokerId id : {kFirst, kSecond}) Rot(id, 3);
  });
  pair_.Lead(kFirst);
  pair_.Run(30);
  pair_.Admit();
  EXPECT_EQ(Produce(), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Read(3)), Reason::kCorruptLog);
  EXPECT_EQ(Read(4), absl::OkStatus());
  EXPECT_EQ(pair_.core(kFirst).unreadable().value().range,
            (storage::DamagedRange{Offset(3), Offset(4)}));
}

TEST_F(IntactCopyTest, ALeaderWhoseLogIsShorterThanItRemembersStepsDown) {
  pair_.RestartBoth(config_, [this] {
    ASSERT_TRUE(
        storage::DestroyLogDirectory(pair_.disk(kFirst), "t-0", storage::Cause::kUnassigned).ok());
  });
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.core(kSecond).log()->end(), Offset(10)) << "the intact replica was truncated";
  EXPECT_EQ(ReasonOf(Produce()), Reason::kLeaderUnknown);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down);
  EXPECT_EQ(report.committed.end, Offset(10));
}

TEST_F(IntactCopyTest, ARestartedLeaderWithTooFewInSyncServesAndReportsItsBounds) {
  pair_.DeleteBefore(Offset(4));
  pair_.Connect(false);
  pair_.other_is_eligible = true;
  pair_.RestartBoth(config_,
                    [this] { ASSERT_TRUE(pair_.disk(kFirst).Remove("t-0/log-start").ok()); });
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.core(kFirst).view().high_watermark, Offset(10)) << "it hides its latest records";
  EXPECT_EQ(ReasonOf(Read(2)), Reason::kOffsetOutOfRange) << "deleted records are back";
  const auto report = ReportOf(kFirst);
  EXPECT_EQ(report.committed.end, Offset(10));
  EXPECT_EQ(report.start, Offset(4));
}

TEST_F(IntactCopyTest, AFollowerRepairsThePlaceWhereItMustTruncate) {
  pair_.Connect(false);
  pair_.Produce("unacknowledged", "value", [](auto) {});
  pair_.Run(1);
  Rot(kFirst, 9);
  pair_.failures_expected = 1;
  pair_.Lead(kSecond, /*both=*/true);
  pair_.Connect(true);
  for (int i = 0; i < 30; ++i, pair_.Run(1)) ASSERT_GE(pair_.core(kFirst).log()->end(), Offset(10));
  EXPECT_TRUE(pair_.core(kFirst).copying());
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(IntactCopyTest, AWriteThatFindsItsFileGoneCanBeRetried) {
  pair_.Run(20);
  ASSERT_TRUE(pair_.disk(kFirst).Remove(path_).ok());
  EXPECT_EQ(ReasonOf(Produce()), Reason::kOutcomeUnknown);
  pair_.Run(5);
  EXPECT_EQ(pair_.proposal.value().members.at(0).broker, kSecond) << "it stays the leader";
}

TEST_F(IntactCopyTest, ADeletionThatFindsItsDirectoryGoneCanBeRetried) {
  pair_.Run(20);
  ASSERT_TRUE(
      storage::DestroyLogDirectory(pair_.disk(kFirst), "t-0", storage::Cause::kUnassigned).ok());
  pair_.failures_expected = 100;
  pair_.DeleteBefore(Offset(5));
  EXPECT_EQ(ReasonOf(pair_.deletion), Reason::kOutcomeUnknown) << pair_.deletion;
}

TEST_F(IntactCopyTest, TheLastInSyncReplicaStepsDownWhenItsDirectoryIsGone) {
  pair_.Lead(kFirst);
  pair_.Run(20);
  ASSERT_TRUE(
      storage::DestroyLogDirectory(pair_.disk(kFirst), "t-0", storage::Cause::kUnassigned).ok());
  EXPECT_EQ(ReasonOf(Produce()), Reason::kOutcomeUnknown);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down) << "the partition waits for a restart";
  EXPECT_EQ(report.end, Offset(0));
  EXPECT_EQ(report.committed.end, Offset(10));
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(IntactCopyTest, SoDoesALeaderWhoseOnlySuccessorIsDown) {
  AppendOnlyToTheFirst();
  pair_.Lead(kFirst);
  pair_.Run(20);
  ASSERT_TRUE(
      storage::DestroyLogDirectory(pair_.disk(kFirst), "t-0", storage::Cause::kUnassigned).ok());
  Produce().IgnoreError();
  pair_.Run(20);
  EXPECT_TRUE(ReportOf(kFirst).steps_down) << "the partition waits for a restart";
}

TEST_F(IntactCopyTest, AWrongLengthShiftsNoRepair) {
  pair_.RestartBoth(config_, [] {});
  pair_.Lead(kFirst, /*both=*/true);
  ASSERT_TRUE(pair_.disk(kFirst).FlipBit(path_, 3 * batch_bytes_ + 11, 1));
  Rot(kFirst, 4);
  Rot(kSecond, 7);
  Read(4).IgnoreError();
  pair_.Run(10);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u) << "the last intact copy was overwritten";
}

TEST_F(IntactCopyTest, DamageIsNamedWhileAnEmptyFollowerKeepsAsking) {
  pair_.absent = {BrokerId(3)};
  pair_.RestartBoth(config_, [this] {
    ASSERT_TRUE(
        storage::DestroyLogDirectory(pair_.disk(kSecond), "t-0", storage::Cause::kUnassigned).ok());
  });
  pair_.Connect(false);
  pair_.Lead(kFirst);
  Rot(kFirst, 3);
  pair_.Connect(true);
  pair_.Run(200);
  EXPECT_EQ(pair_.core(kFirst).unreadable().value_or(Unreadable()).range,
            (storage::DamagedRange{Offset(3), Offset(4)}));
}

TEST_F(IntactCopyTest, TheScrubCoversTheActiveSegment) {
  Rot(kSecond, 5);
  pair_.Scrub(kSecond);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

// Each has the batch that the other lacks. The follower must give up its log, which is compacted.
TEST_F(IntactCopyTest, ALeaderVerifiesAndRepairsItsLogBeforeAFollowerDeletesItsOwn) {
  config_.log.compact = true;
  pair_.Configure(config_);
  pair_.Lead(kFirst);
  Rot(kFirst, 3);
  Rot(kSecond, 6);
  pair_.GiveUp(kSecond);
  for (int i = 0; i < 30 && !pair_.core(kSecond).needs_rebuild(); ++i) pair_.Run(1);
  ASSERT_TRUE(pair_.core(kSecond).needs_rebuild());
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u) << "the last intact copy may be deleted";
}

TEST_F(IntactCopyTest, ADamagedFollowerStaysEligibleUntilTheLeaderIsVerified) {
  config_.log.compact = true;
  pair_.Configure(config_);
  pair_.Run(10);
  pair_.holds_job = kFirst;
  Rot(kSecond, 6);
  pair_.GiveUp(kSecond);
  pair_.Run(10);
  EXPECT_EQ(pair_.proposal.value().members.size(), 1u) << "writes wait for the damaged log";
  EXPECT_TRUE(pair_.proposal.value().lost.empty()) << "the leader can't make way any more";
  pair_.FinishHeldJob();
  pair_.Run(30);
  EXPECT_EQ(pair_.proposal.value().lost, metadata::BrokerList{kSecond});
}

TEST_F(IntactCopyTest, TheLastInSyncReplicaOfACompactedTopicRepairsABatchWithoutRemains) {
  config_.log.compact = true;
  pair_.Configure(config_);
  pair_.Lead(kFirst);
  Zero(kFirst, 3, 4);
  pair_.Scrub(kFirst);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u);
}

TEST_F(IntactCopyTest, ALeaderEndsItsLogAtAHoleWhoseBatchesOnlyItHad) {
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 10); });
  pair_.Lead(kFirst);
  pair_.Connect(true);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down);
  EXPECT_EQ(report.end, Offset(10)) << "no follower can ever copy this log";
  EXPECT_FALSE(Has(kFirst, "keyB")) << "the other log shows no sign of loss";
}

TEST_F(IntactCopyTest, ALeaderWithoutASuccessorEndsItsLogAtDamageThatOnlyItHas) {
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 10); });
  pair_.other_is_eligible = false;
  pair_.Connect(true);
  pair_.Lead(kFirst);
  EXPECT_EQ(ReportOf(kFirst).end, Offset(10)) << "no follower can ever copy this log";
  EXPECT_TRUE(Has(kFirst, "keyB")) << "it might have been acknowledged";
}

TEST_F(IntactCopyTest, SoDoesOneThatFindsSuchDamageLater) {
  config_.min_insync_replicas = 2;
  pair_.Configure(config_);
  AppendOnlyToTheFirst();
  pair_.other_is_eligible = false;
  pair_.Lead(kFirst);
  Rot(kFirst, 10);
  pair_.Connect(true);
  pair_.Run(80);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down);
  EXPECT_EQ(report.end, Offset(10)) << "no follower can ever copy this log";
  EXPECT_TRUE(Has(kFirst, "keyB")) << "it might have been acknowledged";
}

TEST_F(IntactCopyTest, NothingBeforeAHoleBetweenTwoEpochsCountsAsCommitted) {
  pair_.Lead(kFirst, /*both=*/true);
  for (const char* key : {"keyA", "keyB"}) pair_.Write(key, "value");
  pair_.Connect(false);
  pair_.RestartBoth(config_, [this] {
    RemoveCheckpoints(kFirst);
    RemoveHistory(kFirst);
    Rot(kFirst, 10);
  });
  pair_.Lead(kFirst);
  ASSERT_EQ(pair_.core(kFirst).log()->damage().holes().size(), 1u);
  EXPECT_EQ(pair_.core(kFirst).view().high_watermark, Offset(0)) << "they might be an older copy's";
  pair_.Connect(true);
  EXPECT_EQ(pair_.core(kFirst).view().high_watermark, Offset(12));
}

TEST_F(IntactCopyTest, BatchesThatACutLogLacksStayReadableOrAreKeptAside) {
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] {
    Rot(kFirst, 10);
    Rot(kSecond, 9);
  });
  pair_.Lead(kFirst);
  pair_.Connect(true);
  EXPECT_EQ(ReportOf(kFirst).end, Offset(10));
  pair_.other_is_eligible = false;
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
  EXPECT_TRUE(Has(kFirst, "keyB")) << "it might have been acknowledged";
}

TEST_F(IntactCopyTest, ALeaderEndsItsLogAtABatchThatOnlyItHadAndKeepsTheRestAside) {
  AppendOnlyToTheFirst();
  pair_.remembers = false;
  pair_.RestartBoth(config_, [this] { Rot(kSecond, 9); });
  pair_.Lead(kFirst);
  Rot(kFirst, 10);
  pair_.Connect(true);
  pair_.Run(70);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down && report.is_cut);
  EXPECT_EQ(report.end, Offset(10));
  EXPECT_TRUE(Has(kFirst, "keyB")) << "it might have been acknowledged";
  EXPECT_TRUE(pair_.kept_in_doubt > 0 && pair_.kept_as_lost == 0) << "no loss is known";
}

TEST_F(IntactCopyTest, ALeaderWaitsForNoAbsentReplicaIfASoundCandidateLacksItsHole) {
  AppendOnlyToTheFirst();
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 10); });
  pair_.absent = {BrokerId(3)};
  pair_.Lead(kFirst);
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(10));
}

// Until the reload, the log doesn't know whether the batch belongs to a transaction.
TEST_F(IntactCopyTest, AFilledHoleStaysAboveTheHighWatermarkIfTheReloadFails) {
  pair_.Connect(false);
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 3); });
  pair_.Lead(kFirst);
  pair_.disk(kFirst).FailNext(sim::SimDiskOperation::kTruncate, 1, "t-0/");
  pair_.failures_expected = 1;
  pair_.Connect(true);
  pair_.Run(10);
  ASSERT_EQ(pair_.core(kFirst).log()->damage().holes().at(0).from, Offset(4));
  EXPECT_EQ(pair_.core(kFirst).view().high_watermark, Offset(3));
}

// The second fills a hole while it's in sync, and the reload finds that its last batches are gone.
class ShortenedFollowerTest : public IntactCopyTest {
 protected:
  ShortenedFollowerTest() {
    pair_.remembers = false;
    pair_.RestartBoth(config_, [this] {
      RemoveCheckpoints(kSecond);
      Rot(kSecond, 3);
    });
    pair_.holds_job = kSecond;
    pair_.Lead(kFirst, /*both=*/true);
    pair_.Connect(false);
    Zero(kSecond, 8, 10);
    pair_.FinishHeldJob();
    pair_.Run(5);
  }
};

TEST_F(ShortenedFollowerTest, ItStepsDownIfItIsElected) {
  ASSERT_EQ(pair_.core(kSecond).log()->end(), Offset(8));
  pair_.Lead(kSecond);
  EXPECT_EQ(ReportOf(kSecond).end, Offset(8)) << "it leads without the last two records";
}

TEST_F(ShortenedFollowerTest, ItLeadsOnceItHasTheBatchesAgain) {
  pair_.Connect(true);
  ASSERT_EQ(pair_.core(kSecond).log()->end(), Offset(10));
  pair_.Lead(kSecond);
  pair_.Write("new", "value");
  EXPECT_TRUE(Has(kSecond, "new"));
}

TEST_F(IntactCopyTest, AHoleThatIsFilledInPartHasThoseBatches) {
  pair_.RestartBoth(config_, [this] {
    for (uint64_t offset : {3u, 4u}) Rot(kFirst, offset);
    Rot(kSecond, 4);
  });
  pair_.Lead(kFirst);
  pair_.Run(30);
  EXPECT_EQ(Read(3), absl::OkStatus());
  EXPECT_EQ(ReasonOf(Read(4)), Reason::kCorruptLog);
}

TEST_F(IntactCopyTest, BatchesBehindAGapThatAnotherReplicaFillsAreKept) {
  RestartWithAGap([this] { Shorten(kSecond, 8); });
  pair_.Lead(kFirst);
  pair_.Run(10);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u) << "the last copies were cut off";
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(IntactCopyTest, AFollowerHelpsWithTheBatchesBehindItsGap) {
  RestartWithAGap([this] { Rot(kSecond, 8); });
  pair_.Lead(kSecond);
  pair_.Run(10);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 10u);
  EXPECT_EQ(pair_.ValuesOf(kSecond).size(), 10u);
}

TEST_F(IntactCopyTest, AGapThatTheLeaderLacksEndsAFollowersLog) {
  RestartWithAGap([this] { Shorten(kSecond, 6); });
  pair_.Lead(kSecond);
  EXPECT_TRUE(pair_.core(kFirst).copying()) << "it copies its whole log again";
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(6));
}

TEST_F(IntactCopyTest, ALeaderThatEndsItsLogAtAGapStepsDown) {
  RestartWithAGap([this] { Shorten(kSecond, 7); });
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.core(kFirst).unreadable(), std::nullopt);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down) << "another log might be longer now";
  EXPECT_EQ(report.end, Offset(7));
  pair_.Lead(kFirst);
  pair_.Admit();
  EXPECT_EQ(Produce(), absl::OkStatus());
}

TEST_F(IntactCopyTest, AGapWaitsForAnAbsentReplicaUnlessTheElectionWasUnclean) {
  pair_.Connect(false);
  RestartWithAGap([] {});
  pair_.Lead(kFirst);
  pair_.Run(20);
  EXPECT_EQ(pair_.core(kFirst).unreadable().value_or(Unreadable()).awaited,
            metadata::BrokerList{kSecond});
  pair_.Run(60);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.steps_down) << "no command can end the wait";
  EXPECT_EQ(report.end, Offset(10));
  pair_.other_is_eligible = false;
  pair_.LeadUncleanly(kFirst);
  pair_.Run(20);
  EXPECT_EQ(pair_.core(kFirst).log()->end(), Offset(6));
  EXPECT_EQ(Produce(), absl::OkStatus());
}

TEST_F(IntactCopyTest, AFollowerEndsItsLogAtACompactedGapOnceTheLeaderIsWhole) {
  RestartWithAGap([] {});
  config_ = Compacted();
  config_.log.keeps_behind_breaks = true;
  pair_.Configure(config_);
  pair_.other_is_eligible = false;
  pair_.Connect(false);
  pair_.Lead(kSecond);
  for (const char* key : {"key6", "a", "b", "c", "d", "e"}) pair_.Write(key, "new");
  pair_.Run(20);
  const auto [path, at] = Find(kSecond, "key9").value();
  ASSERT_TRUE(pair_.disk(kSecond).FlipBit(path, at, 0));
  storage::DropCaches();
  pair_.failures_expected = 100;
  pair_.Connect(true);
  pair_.Run(60);
  EXPECT_TRUE(Has(kSecond, "key9")) << "the last intact copy was cut off";
  EXPECT_EQ(pair_.core(kFirst).log()->health(), absl::OkStatus())
      << "an alert after a power failure";
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(IntactCopyTest, AGapAcrossTwoEpochsIsFilledByAShorterLog) {
  pair_.Lead(kFirst, /*both=*/true);
  for (const char* key : {"keyA", "keyB", "keyC"}) pair_.Write(key, "value");
  RestartWithAGap([this] {
    Zero(kFirst, 8, 11);
    RemoveHistory(kFirst);
    Shorten(kSecond, 11);
  });
  pair_.Lead(kFirst);
  EXPECT_EQ(pair_.ValuesOf(kFirst).size(), 13u);
}

TEST_F(IntactCopyTest, EachOfTwoLostBatchesGivesAFinalError) {
  for (BrokerId id : {kFirst, kSecond}) {
    for (uint64_t offset : {3u, 7u}) Rot(id, offset);
  }
  Read(3).IgnoreError();
  pair_.Run(5);
  for (int offset : {3, 7}) EXPECT_EQ(ReasonOf(Read(offset)), Reason::kCorruptLog) << offset;
  EXPECT_EQ(pair_.core(kFirst).unreadable().value().range,
            (storage::DamagedRange{Offset(3), Offset(4)}));
}

TEST_F(IntactCopyTest, AFollowerStartsOverIfDeletedDamageKeepsItFromTruncating) {
  pair_.Connect(false);
  pair_.Produce("unacknowledged", "value", [](auto) {});
  pair_.Run(1);
  Zero(kFirst, 2, 10);
  pair_.Lead(kSecond);
  pair_.DeleteBefore(Offset(4));
  pair_.failures_expected = 100;
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_TRUE(pair_.core(kFirst).needs_rebuild());
}

TEST_F(IntactCopyTest, DamageThatWasRepairedLaterDelaysNoRebuild) {
  pair_.Lead(kFirst);
  pair_.Connect(false);
  Rot(kFirst, 3);
  Read(3).IgnoreError();
  pair_.Run(150);
  pair_.Connect(true);
  Read(3).IgnoreError();
  pair_.Run(5);
  ASSERT_EQ(Read(3), absl::OkStatus());
  config_.log.compact = true;
  pair_.Configure(config_);
  Rot(kSecond, 6);
  pair_.GiveUp(kSecond);
  pair_.Run(30);
  EXPECT_TRUE(pair_.core(kSecond).needs_rebuild());
}

TEST_F(IntactCopyTest, AReplicaReportsItsGapAndTheBatchesBehindIt) {
  RestartWithAGap([] {});
  pair_.other_is_eligible = false;
  pair_.Lead(kNoBroker);
  const auto report = ReportOf(kFirst);
  EXPECT_TRUE(report.is_cut && report.is_damaged);
  EXPECT_EQ(report.end, Offset(10));
}

TEST_F(IntactCopyTest, AReportClaimsNoEpochWithinAHole) {
  pair_.Lead(kFirst, /*both=*/true);
  for (const char* key : {"keyA", "keyB", "keyC"}) pair_.Write(key, "value");
  RestartWithAGap([this] {
    Zero(kFirst, 8, 11);
    RemoveHistory(kFirst);
  });
  pair_.Lead(kNoBroker);
  EXPECT_EQ(ReportOf(kFirst).earlier.back(), (LogMark{LeaderEpoch(1), Offset(6)}));
}

TEST_F(IntactCopyTest, AnUncleanLeaderGoesOnWithoutTheBatchesThatAnAbsentReplicaMightHave) {
  pair_.Connect(false);
  pair_.RestartBoth(config_, [this] { Rot(kFirst, 3); });
  pair_.LeadUncleanly(kFirst);
  pair_.Run(20);
  EXPECT_EQ(Produce(), absl::OkStatus());
}

TEST_F(IntactCopyTest, ARepairGoesOnBehindABatchThatNoReplicaHas) {
  Zero(kFirst, 2, 8);
  for (uint64_t offset : {3u, 4u}) Rot(kSecond, offset);
  pair_.Scrub(kFirst);
  for (int offset : {2, 5, 6, 7}) EXPECT_EQ(Read(offset), absl::OkStatus()) << offset;
  for (int offset : {3, 4}) EXPECT_EQ(ReasonOf(Read(offset)), Reason::kCorruptLog) << offset;
  EXPECT_EQ(pair_.core(kFirst).unreadable().value().range,
            (storage::DamagedRange{Offset(3), Offset(5)}));
}

TEST_F(IntactCopyTest, TheLastInSyncReplicaRepairsWhatDamageAmongDeletedRecordsHides) {
  config_.log.segment_bytes = static_cast<int64_t>(batch_bytes_) * 10;
  config_.log.index_interval_bytes = 1;
  pair_.Configure(config_);
  pair_.Write("keyA", "value");
  pair_.DeleteBefore(Offset(4));
  const std::function<void()> harms[] = {
      [this] { Zero(kFirst, 0, 7); }, [this] { Shorten(kFirst, 1); },
      [this] { ASSERT_TRUE(pair_.disk(kFirst).Remove(path_).ok()); }};
  for (const auto& harm : harms) {
    pair_.RestartBoth(config_, [&] {
      pair_.disk(kFirst).Remove("t-0/00000000000000000000.index").IgnoreError();
      harm();
    });
    pair_.Lead(kFirst);
    Read(4).IgnoreError();
    pair_.Run(5);
    ASSERT_EQ(pair_.ValuesOf(kFirst).size(), 7u);
  }
}

}  // namespace
}  // namespace catamaran::broker
