// A queue's leader loses no record in silence: it keeps dead ones that have no letters, and counts
// those that the log has lost.
#include <chrono>
#include <set>

#include "base/batch/filter.h"
#include "tests/broker/queue/jobs_fixture.h"

namespace catamaran::broker {
namespace {

class QueueLossesTest : public JobsTest {
 protected:
  void SetUp() override {
    JobsTest::SetUp();
    Configure({{"share.dead.records", "keep"}});
  }
  // Compacts the last batch, and waits until no window has it.
  void Compact(const std::set<int64_t>& removed) {
    BatchFilter filter(1 << 20);
    const auto keeps = [&](const FilteredRecord& record) {
      return !removed.contains(record.offset.value());
    };
    ASSERT_TRUE(filter.Run(batches_[end_].view(), keeps).ok());
    batches_[end_] = Buffer::Copy(filter.batch());
    world_.RunFor(std::chrono::seconds(20));
  }
  void DeleteBefore(int64_t offset) {
    start_ = Offset(offset);
    FireWatch();
  }
};

TEST_F(QueueLossesTest, ADeadRecordWithoutALetterCanBeRedrivenAfterAFailover) {
  Configure({{"share.delivery.count.limit", "1"}});
  Write(3);
  EXPECT_EQ(Get(1, 3), "0-2");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kReject), "OK");
  EXPECT_EQ(Settle(1, 1, 1, Verdict::kRelease), "OK");
  EXPECT_EQ(Settle(1, 2, 2, Verdict::kAccept), "OK");
  FailOver();
  EXPECT_EQ(Settled().counts.dead, 2);
  EXPECT_EQ(Inspect(end_).redriven, 2);
  EXPECT_EQ(Get(2, 3), "0-1");
  EXPECT_TRUE(letters_.empty());
}

TEST_F(QueueLossesTest, AnInvalidTimeIsKeptAndNamedButAnExpiredJobIsOnlyCounted) {
  WriteJobs(
      {Job{{{"catamaran.deliver-at", "1900000000"}}}, ExpiringIn(-std::chrono::seconds(1), Job())});
  EXPECT_TRUE(WorkOff().empty());
  const QueueReport report = Settled();
  EXPECT_EQ(report.counts.dead, 1);
  EXPECT_EQ(report.counts.dropped_invalid, 0);
  EXPECT_EQ(report.counts.dropped_expired, 1);
  EXPECT_THAT(report.jobs_at_risk, testing::HasSubstr("not seconds"));
}

TEST_F(QueueLossesTest, AFullCoordinatorMakesItForgetNoDeadRecord) {
  Write(4);
  EXPECT_EQ(Get(1, 4), "0-3");
  is_over_memory_limit_ = true;
  EXPECT_EQ(Settle(1, 0, 3, Verdict::kReject), "OK");
  EXPECT_EQ(Settled().counts.dead, 4);
}

TEST(QueueLossesCoreTest, AtTheLimitOfDeadRecordsItBeginsNoNewOnes) {
  LoadedQueue loaded = {.state_epoch = 1, .end = Offset(kDeadRecordsMax + 1)};
  loaded.pages = {{.runs = {{Offset(0), loaded.end, Fate::kDead}}}};
  const auto config = metadata::EffectiveQueueConfig({{"share.dead.records", "keep"}});
  QueuePartitionCore core(std::make_shared<metadata::QueueConfig>(config), loaded, {});
  core.ForgetDead(kDeadRecordsMax);
  EXPECT_EQ(core.Count(loaded.end).dead, kDeadRecordsMax + 1);
  EXPECT_EQ(core.NextToLearn(/*begins_new=*/true), std::nullopt);
  core.DiscardDead(Offset(0), Offset(2), /*validate_only=*/false);
  EXPECT_EQ(core.NextToLearn(/*begins_new=*/true), loaded.end);
}

TEST_F(QueueLossesTest, ADeletedDeadRecordCountsOnlyWithoutALetter) {
  Write(2);
  EXPECT_EQ(Get(1, 2), "0-1");
  EXPECT_EQ(Settle(1, 0, 1, Verdict::kReject), "OK");
  Settled();
  DeleteBefore(1);
  EXPECT_EQ(Inspect().counts.deleted, 1);
  Reconfigure({{"errors.deadletterqueue.topic.name", "dead"}});
  DeleteBefore(2);
  EXPECT_EQ(Inspect().counts.deleted, 1);
}

TEST_F(QueueLossesTest, CountsWhatCompactionHasTakenFromTheBacklogOnce) {
  Write(3);
  batches_[end_] = Buffer::Copy(MakeFillerBatch(Offset(0), end_, LeaderEpoch(0)));
  Write(5);
  Compact({3, 5, 7});
  EXPECT_EQ(Get(1, 9), "4 6");
  EXPECT_EQ(Settled().counts.deleted, 6);
  EXPECT_TRUE(Acquire(2, 0, Form::kRecords).partitions.empty()) << "it's no error of a worker";
  FailOver();
  EXPECT_EQ(Get(2, 9), "4 6");
  const QueueReport report = Inspect();
  EXPECT_EQ(report.counts.deleted, 6);
  EXPECT_TRUE(report.has_recent_deletion);
}

TEST_F(QueueLossesTest, CountsAKnownRecordThatCompactionTakesButNoFinishedOne) {
  Write(4);
  EXPECT_EQ(Get(1, 1), "0");
  EXPECT_EQ(Settle(1, 0, 0, Verdict::kAccept), "OK");
  Compact({0, 2});
  EXPECT_EQ(Get(2, 9), "1 3");
  EXPECT_EQ(Settled().counts.deleted, 1);
  FailOver();
  EXPECT_EQ(Get(3, 9), "1 3");
  EXPECT_EQ(Inspect().counts.deleted, 1);
}

TEST_F(QueueLossesTest, OffsetsThatNeverHadAJobAreNoLossEvenAfterTheirDeletion) {
  Configure({{"share.isolation.level", "read_committed"}});
  Append(MakeSkipBatch(Offset(0), Offset(1'000), LeaderEpoch(0)), 1'000);
  Write({"a"}, {.producer_id = ProducerId(7),
                .producer_epoch = ProducerEpoch(0),
                .base_sequence = Sequence(0),
                .transactional = true});
  aborted_ = {{ProducerId(7), Offset(1'000), Offset(1'001)}};
  EXPECT_EQ(Get(1, 9), "");
  DeleteBefore(end_.value());
  Settled();
  FailOver();
  const QueueReport report = Inspect();
  EXPECT_EQ(report.counts.deleted, 0);
  EXPECT_FALSE(report.has_recent_deletion);
}

}  // namespace
}  // namespace catamaran::broker
