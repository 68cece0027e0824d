// Locks pass to the next leader (Q7), and what a leader reports about work that is held up.
#include <chrono>

#include "tests/broker/queue/fixture.h"

namespace catamaran::broker {
namespace {

using namespace std::chrono_literals;

using LockHandoverTest = LedQueueTest;
using QueueReportTest = LedQueueTest;

TEST_F(LockHandoverTest, OnlyKafkasClientsLoseTheirLocks) {
  Write(5);
  EXPECT_EQ(Get(1, 2, Form::kRecords), "0-1");
  EXPECT_EQ(Get(2, 1, Form::kBatches), "2");
  EXPECT_EQ(Get(3, 1, Form::kRecords), "3");
  MoveLeader()->FollowMetadata();
  const MonotonicTime moved_at = Now().mono;
  EXPECT_EQ(Get(4, 9), "2 4");
  EXPECT_LT(Now().mono - moved_at, 1s) << "the last write has ended the lease";
  EXPECT_EQ(Settle(3, 1, 1, Verdict::kRelease, std::nullopt, true), "LOCK_LOST");
  EXPECT_EQ(Settle(1, 1, 1, Verdict::kRelease, std::nullopt, true), "OK");
  EXPECT_EQ(Settle(3, 3, 3, Verdict::kAccept, std::nullopt, true), "OK");
  EXPECT_EQ(Settle(4, 2, 2, Verdict::kAccept), "OK");
  EXPECT_EQ(Settle(4, 4, 4, Verdict::kAccept), "OK");
  world_.RunFor(31s);
  EXPECT_EQ(Get(5, 9), "0 1x2");
}

TEST_F(LockHandoverTest, ALockThatNobodyClaimsCostsNoAttempt) {
  Configure({{"share.delivery.count.limit", "1"}});
  Write(2);
  EXPECT_EQ(Get(1, 2, Form::kRecords), "0-1");
  MoveLeader()->FollowMetadata();
  EXPECT_EQ(Settle(1, 1, 1, Verdict::kRenew, std::nullopt, true), "OK");
  world_.RunFor(31s);
  EXPECT_EQ(Get(2, 9), "0") << "only the renewed one has used its attempt";
}

TEST_F(LockHandoverTest, TheNextLeaderWaitsForALateHandover) {
  Write(1);
  EXPECT_EQ(Get(1, 1, Form::kRecords), "0");
  world_.RunFor(10s);  // no lease is left
  const auto old = MoveLeader();
  const auto renewed = StartSettle(1, 0, 0, Verdict::kRenew, std::nullopt, true);
  world_.RunFor(500ms);
  has_coordinator_ = false;
  old->FollowMetadata();
  world_.RunFor(500ms);
  has_coordinator_ = true;
  EXPECT_EQ(OutcomeIn(renewed), "OK");
  EXPECT_EQ(Get(2, 1), "");
}

TEST_F(LockHandoverTest, OnlyARecentLeaderThatStillRunsIsAwaited) {
  ComeBack(3);
  Topic("three", 1, {1, 2, 3});
  const TopicPartitionId id = {image_->FindTopic("three")->id, PartitionIndex(0)};
  RecentLeaders leaders;
  const auto awaits_after = [&](Duration time) {
    leaders.Add(Now().mono, image_);
    world_.RunFor(time);
    return leaders.MightHandOver(Now().mono, *image_, id);
  };
  EXPECT_FALSE(awaits_after(1min));
  Fence(1);
  EXPECT_FALSE(awaits_after(1s));
  Drain(2, true);
  EXPECT_TRUE(awaits_after(1s));
  EXPECT_FALSE(awaits_after(3s));
}

TEST_F(LockHandoverTest, ALeaderThatNeverHandsOverCostsItsLocksButNoAttempt) {
  Write(1);
  EXPECT_EQ(Get(1, 1, Form::kRecords), "0");
  const auto old = MoveLeader();
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kRenew, std::nullopt, true), "LOCK_LOST");
  EXPECT_EQ(Get(2, 1), "0");
  EXPECT_EQ(Settle(2, 0, 0, Verdict::kAccept), "OK");
  old->FollowMetadata();
  world_.RunFor(1s);
  queue_->Close(absl::CancelledError());
  queue_ = NewLeader(2);
  EXPECT_EQ(Inspect().start, Offset(1)) << "the late handover was refused";
}

TEST_F(LockHandoverTest, ALockThatEndedLongBeforeTheLoadCostsNoAttempt) {
  Write(1);
  EXPECT_EQ(Get(1, 1, Form::kRecords), "0");
  MoveLeader()->FollowMetadata();
  world_.RunFor(1min);
  EXPECT_EQ(Get(2, 1), "0");
}

TEST_F(LockHandoverTest, ALockThatWasReturnedDoesNotComeBack) {
  Write(1);
  EXPECT_EQ(Get(1, 1, Form::kRecords), "0");
  MoveLeader()->FollowMetadata();
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kReturn, std::nullopt, true), "OK");
  queue_->Close(absl::CancelledError());
  queue_ = NewLeader(2);
  EXPECT_EQ(Get(2, 1), "0");
}

TEST_F(LockHandoverTest, ARenewalUndoesWhatABrokenStreamHasCut) {
  Write(2);
  EXPECT_EQ(Get(1, 2, Form::kRecords), "0-1");
  EXPECT_EQ(Settle(1, 0, 1, Verdict::kLinger, 5s), "OK");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kRenew, 0s), "OK");
  world_.RunFor(20s);
  EXPECT_EQ(Get(2, 2), "1x2");
}

TEST_F(QueueReportTest, RecordsBehindAnOpenTransactionWaitAndAge) {
  Configure({{"share.isolation.level", "read_committed"}});
  Write(1);
  open_at_ = end_;
  Write(3);
  EXPECT_EQ(Get(1, 9), "0");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kAccept), "OK");
  world_.RunFor(90s);
  QueueReport report = Inspect();
  EXPECT_EQ(report.counts.waiting, 3);
  EXPECT_EQ(report.counts.behind_transactions, 3);
  EXPECT_GE(report.counts.oldest_age_ms, 90'000);
  EXPECT_EQ(report.unstable_producer, ProducerId(7));
  EXPECT_LT(report.unstable_age_ms, 1'000) << "the records might have old timestamps";
  world_.RunFor(10s);
  EXPECT_GE(Inspect().unstable_age_ms, 100'000);
  EXPECT_EQ(Get(1, 9), "");

  open_at_.reset();
  FireWatch();
  report = Inspect();
  EXPECT_EQ(report.counts.waiting, 3);
  EXPECT_EQ(report.counts.behind_transactions, 0);
}

TEST_F(QueueReportTest, OutcomesCountForAMinute) {
  Write(6);
  EXPECT_EQ(Get(1, 6), "0-5");
  EXPECT_EQ(Settle(1, 0, 2, Verdict::kAccept), "OK");
  EXPECT_EQ(Settle(1, 3, 4, Verdict::kRelease), "OK");
  EXPECT_EQ(Settle(1, 5, 5, Verdict::kReject), "OK");
  const auto outcomes = [this] {
    const QueueCounts counts = Inspect().counts;
    return Cat(counts.accepted_last_minute, " ", counts.failed_last_minute, " ",
               counts.died_last_minute);
  };
  world_.RunFor(50s);
  EXPECT_EQ(outcomes(), "3 2 1");
  world_.RunFor(11s);
  EXPECT_EQ(outcomes(), "0 0 0");
}

TEST_F(QueueReportTest, OnlyASettlementThatStallsIsADelay) {
  Write(1);
  EXPECT_EQ(Get(1, 1), "0");
  is_coordinator_silent_ = true;
  const auto settled = StartSettle(1, 0, 0, Verdict::kAccept);
  EXPECT_EQ(Acquire(2, 1).delay, absl::OkStatus());
  world_.RunFor(3s);
  EXPECT_EQ(ReasonOf(Acquire(2, 1).delay), Reason::kLeaderUnknown);
}

}  // namespace
}  // namespace catamaran::broker
