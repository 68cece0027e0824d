// The scrub finds every flipped bit, mends it from another replica's log, and changes nothing else.
#include "base/error.h"
#include "gtest/gtest.h"
#include "storage/segment/binding.h"
#include "storage/segment/segment.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

constexpr size_t kAll = 1 << 30;

class ScrubTest : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_TRUE(good_.Open().ok());
    ASSERT_TRUE(bad_.Open().ok());
    for (int i = 0; i < 40; ++i) {
      const BatchSpec batch{.records = 3, .value_bytes = 200};
      ASSERT_TRUE(good_.Append(batch).ok());
      ASSERT_TRUE(bad_.Append(batch).ok());
    }
    ASSERT_TRUE(good_.Maintain(Offset(0)).ok());
    ASSERT_TRUE(bad_.Maintain(Offset(0)).ok());
    finished_ = bad_.log().damage().NextFinished(Offset(0), bad_.log().end());
    ASSERT_TRUE(finished_.has_value());
  }

  ScrubResult Verify(LogHarness& harness, Offset damaged_to = Offset(0)) {
    std::optional<MaintenanceJob> job = harness.log().damage().TakeScrub(
        finished_->first, finished_->second, kAll, 0, /*skips=*/false, damaged_to);
    CATAMARAN_CHECK(job.has_value(), "there is something to verify");
    job->Run();
    const ScrubResult result = *job->scrubbed();
    EXPECT_TRUE(harness.log().FinishMaintenance(*std::move(job)).ok());
    return result;
  }
  absl::Status Mend(const ScrubResult& place) {
    auto read = good_.Read(place.next, 1);
    if (!read.ok()) return read.status();
    std::optional<MaintenanceJob> job =
        bad_.log().damage().RepairFrom(place, Bound(read->batches_runs));
    if (!job.has_value()) return absl::NotFoundError("nothing to mend");
    job->Run();
    EXPECT_EQ(job->scrubbed(), nullptr);
    return bad_.log().FinishMaintenance(*std::move(job));
  }
  static LogConfig Small() { return {.segment_bytes = 8 << 10}; }

  sim::SimFileSystem good_disk_{1};
  sim::SimFileSystem bad_disk_{2};
  LogHarness good_{good_disk_, Small()};
  LogHarness bad_{bad_disk_, Small()};
  std::optional<std::pair<Offset, Offset>> finished_;
};

TEST_F(ScrubTest, EqualLogsHaveEqualDigestsByBatchesAndByBindings) {
  const ScrubResult good = Verify(good_);
  EXPECT_FALSE(good.damaged);
  EXPECT_EQ(good.next, finished_->second);
  EXPECT_GT(good.bytes, 0u);
  EXPECT_EQ(Verify(bad_).digest, good.digest);
  ReadJob job = *good_.log().PlanRead(finished_->first, kAll, finished_->second);
  EXPECT_EQ(BindingOfRuns(TestPartition(), job.Run()->batches_runs), good.digest);
}

TEST_F(ScrubTest, AnyFlippedBitIsFoundAndMended) {
  const uint32_t digest = Verify(good_).digest;
  const std::string log = "topic-3/" + SegmentFileName(finished_->first, kLogSuffix);
  const uint64_t size = good_disk_.Stat(log)->size;
  for (uint64_t byte = 0; byte < size; byte += 37) {
    SCOPED_TRACE(byte);
    ASSERT_TRUE(bad_disk_.FlipBit(log, byte, static_cast<int>(byte % 8)));
    const ScrubResult found = Verify(bad_);
    ASSERT_TRUE(found.damaged && Mend(found).ok());
    const ScrubResult after = Verify(bad_);
    ASSERT_FALSE(after.damaged);
    ASSERT_EQ(after.digest, digest);
  }
  DropCaches();
  EXPECT_EQ(bad_.ReadBatches(Offset(0)).value(), good_.ReadBatches(Offset(0)).value());
  const std::string mended = *ReadWholeFile(bad_disk_, log, kAll);
  bad_disk_.Crash();
  bad_disk_.Restart();
  EXPECT_EQ(*ReadWholeFile(bad_disk_, log, kAll), mended);
}

// Or each round of a repair would read all the rest of it.
TEST_F(ScrubTest, ADamagedRangeIsSearchedOnlyOnce) {
  const std::string log = "topic-3/" + SegmentFileName(finished_->first, kLogSuffix);
  ASSERT_TRUE(bad_disk_.Damage(log, 0, std::string(3'000, '\0')));
  const ScrubResult first = Verify(bad_);
  ASSERT_TRUE(first.damaged && Mend(first).ok());
  const ScrubResult second = Verify(bad_);
  EXPECT_TRUE(second.damaged && second.next > first.next);
  EXPECT_EQ(second.following, first.following);
  EXPECT_EQ(Verify(bad_, finished_->second).following, finished_->second) << "it has searched";
}

// Nobody could mend it: the others have deleted it, too.
TEST_F(ScrubTest, DeletedDamageHidesNothingBehindIt) {
  ASSERT_TRUE(bad_.DeleteRecords(Offset(6)).ok());
  const std::string path = "topic-3/" + SegmentFileName(finished_->first, kLogSuffix);
  ASSERT_TRUE(bad_disk_.FlipBit(path, 100, 1));
  const ScrubResult deleted = Verify(bad_);
  EXPECT_FALSE(deleted.damaged);
  EXPECT_EQ(deleted.next, finished_->second);
  ASSERT_TRUE(bad_disk_.FlipBit(path, 4'000, 1));
  const ScrubResult found = Verify(bad_);
  EXPECT_TRUE(found.damaged);
  EXPECT_GE(found.next, Offset(6));
  ASSERT_TRUE(Mend(found).ok());
  EXPECT_FALSE(Verify(bad_).damaged);
}

TEST_F(ScrubTest, BatchesThatDoNotFitAreRefused) {
  ASSERT_TRUE(bad_disk_.FlipBit("topic-3/" + SegmentFileName(finished_->first, kLogSuffix), 30, 1));
  const ScrubResult found = Verify(bad_);
  ASSERT_TRUE(found.damaged);
  sim::SimFileSystem disk(3);
  LogHarness other(disk, Small());
  ASSERT_TRUE(other.Open().ok());
  ASSERT_TRUE(other.Append({.records = 200}).ok());
  auto read = other.Read(Offset(0));
  ASSERT_TRUE(read.ok());
  std::optional<MaintenanceJob> job =
      bad_.log().damage().RepairFrom(found, Bound(read->batches_runs));
  ASSERT_TRUE(job.has_value());
  job->Run();
  EXPECT_EQ(ReasonOf(bad_.log().FinishMaintenance(*std::move(job))), Reason::kCorruptLog);
  EXPECT_TRUE(bad_.log().health().ok()) << "another replica's batches might fit";
}

TEST_F(ScrubTest, WhatIsDeletedMeanwhileNeedsNoMending) {
  ASSERT_TRUE(bad_disk_.FlipBit("topic-3/" + SegmentFileName(finished_->first, kLogSuffix), 30, 1));
  const ScrubResult found = Verify(bad_);
  ASSERT_TRUE(found.damaged);
  ASSERT_TRUE(bad_.DeleteRecords(finished_->second).ok());
  EXPECT_TRUE(absl::IsNotFound(Mend(found)));
}

}  // namespace
}  // namespace catamaran::storage
