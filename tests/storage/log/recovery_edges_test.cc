// Recovery beside a wrong length, on a full disk, and with a log start that no checkpoint knows.
#include "base/batch/filter.h"
#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log/ten_batches.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

void RepairAt(PartitionLog& log, Offset damaged, const std::vector<Buffer>& intact) {
  MaintenanceJob scrub = log.damage().TakeScrub(damaged, log.end(), SIZE_MAX, 0).value();
  scrub.Run();
  const ScrubResult found = *scrub.scrubbed();
  ASSERT_TRUE(log.FinishMaintenance(std::move(scrub)).ok() && found.damaged);
  MaintenanceJob repair = log.damage().RepairFrom(found, Bound(intact)).value();
  repair.Run();
  ASSERT_EQ(log.FinishMaintenance(std::move(repair)), absl::OkStatus());
}

// Nothing shows that these batches were synced, so a torn one would end the log.
TEST(RecoveryEdgesTest, AWrongLengthIsNoTornEnd) {
  for (int bit = 0; bit < 32; ++bit) {
    SCOPED_TRACE(testing::Message() << "bit " << bit);
    sim::SimFileSystem disk(1);
    LogHarness h(disk, {.segment_bytes = 1});
    ASSERT_TRUE(h.Open().ok());
    for (int i = 0; i < 4; ++i) ASSERT_TRUE(h.Append(BatchSpec()).ok());
    h.Drop();
    for (const int64_t base : {1, 3}) {
      ASSERT_TRUE(disk.FlipBit(SegmentPath(base), sizeof(int64_t) + bit / 8, bit % 8));
    }
    const std::string last = ReadLogFiles(disk).at(SegmentPath(3));
    ASSERT_EQ(h.Open(), absl::OkStatus());
    ASSERT_EQ(h.log().end(), Offset(3));
    EXPECT_EQ(h.log().damage().holes().size(), 1u);
    EXPECT_EQ(ReadWholeFile(disk, "aside/0/" + SegmentPath(3), 1 << 20).value_or(""), last);
  }
}

TEST(RecoveryEdgesTest, AnAcceptedHoleIsFoundByTimeOnceItIsRepaired) {
  TenBatches log;
  const auto position = static_cast<uint64_t>(log.h.log().stats().size_bytes);
  ASSERT_TRUE(log.h.Append({.timestamp = TimestampMs(5'000)}).ok() &&
              log.h.Append({.timestamp = TimestampMs(6'000)}).ok());
  const std::vector<Buffer> intact = log.h.Read(Offset(20)).value().batches_runs;
  ASSERT_TRUE(log.disk.FlipBit(SegmentPath(0), position + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  PartitionLog& holed = log.h.log();
  holed.damage().AcceptHoles();
  EXPECT_EQ(ReasonOf(holed.PlanTimestampLookup(TimestampMs(5'000), holed.end())().status()),
            Reason::kCorruptLog);
  ASSERT_NO_FATAL_FAILURE(RepairAt(holed, Offset(20), intact));
  const auto first = holed.PlanTimestampLookup(TimestampMs(5'000), holed.end())().value();
  EXPECT_EQ(first.value_or(OffsetAndTimestamp()).offset, Offset(20));
}

TEST(RecoveryEdgesTest, AHoleBeforeTheLastBatchIsNoSignOfLoss) {
  TenBatches log;
  const auto batch_bytes = static_cast<uint64_t>(log.h.log().stats().size_bytes) / 10;
  ASSERT_TRUE(log.disk.FlipBit(SegmentPath(0), 8 * batch_bytes + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.log().end(), Offset(20));
  EXPECT_FALSE(log.h.log().damage().is_cut());
}

TEST(RecoveryEdgesTest, ALookUpByTimeBeginsWhereReadsDo) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk, {.index_interval_bytes = 4096});
  ASSERT_TRUE(h.Open().ok());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(h.Append({.value_bytes = 5'000}).ok() && h.Sync().ok());
  ASSERT_TRUE(h.DeleteRecords(Offset(1)).ok());
  ASSERT_TRUE(disk.FlipBit(SegmentPath(0), 70, 0));
  const auto first = h.log().PlanTimestampLookup(TimestampMs(1'000), h.log().end())();
  ASSERT_EQ(first.status(), absl::OkStatus());
  EXPECT_EQ(first->value_or(OffsetAndTimestamp()).offset, Offset(1));
}

TEST(RecoveryEdgesTest, ATransactionInAnAcceptedHoleIsUndecidedOnceItIsRepaired) {
  TenBatches log;
  const auto position = static_cast<uint64_t>(log.h.log().stats().size_bytes);
  ASSERT_TRUE(log.h.Append({.producer = ProducerId(7), .transactional = true}).ok());
  ASSERT_TRUE(log.h.Append(BatchSpec()).ok());
  const std::vector<Buffer> intact = log.h.Read(Offset(20)).value().batches_runs;
  ASSERT_TRUE(log.disk.FlipBit(SegmentPath(0), position + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  log.h.log().damage().AcceptHoles();
  ASSERT_TRUE(log.h.Maintain().ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());  // only the checkpoint remembers the hole now
  ASSERT_TRUE(log.h.log().damage().holes().empty());

  ASSERT_NO_FATAL_FAILURE(RepairAt(log.h.log(), Offset(20), intact));
  EXPECT_TRUE(log.h.log().damage().UndecidedAt(Offset(20)).has_value());
  ASSERT_EQ(log.Restart(), absl::OkStatus());  // before the next checkpoint, so it reads all again
  EXPECT_TRUE(log.h.log().producers().HasOpenTransaction(ProducerId(7)));
}

TEST(RecoveryEdgesTest, EachAcceptedHoleIsUndecidedByItself) {
  TenBatches log;
  std::vector<uint64_t> positions;
  for (const int64_t producer : {7, 8}) {
    positions.push_back(static_cast<uint64_t>(log.h.log().stats().size_bytes));
    ASSERT_TRUE(log.h.Append({.producer = ProducerId(producer), .transactional = true}).ok());
    ASSERT_TRUE(log.h.Append(BatchSpec()).ok());
  }
  const std::vector<Buffer> from_first = log.h.Read(Offset(20)).value().batches_runs;
  const std::vector<Buffer> from_second = log.h.Read(Offset(22)).value().batches_runs;
  for (uint64_t at : positions) ASSERT_TRUE(log.disk.FlipBit(SegmentPath(0), at + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  log.h.log().damage().AcceptHoles();
  ASSERT_NO_FATAL_FAILURE(RepairAt(log.h.log(), Offset(22), from_second));
  ASSERT_NO_FATAL_FAILURE(RepairAt(log.h.log(), Offset(20), from_first));
  for (const int64_t offset : {19, 20, 21, 22, 23}) {
    EXPECT_EQ(log.h.log().damage().UndecidedAt(Offset(offset)).has_value(),
              offset == 20 || offset == 22)
        << offset;
  }
}

TEST(RecoveryEdgesTest, AnOlderFileOfCompactedCopiesHidesNoLaterSegment) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk, {.keeps_behind_breaks = true});
  ASSERT_TRUE(h.Open().ok());
  ASSERT_TRUE(h.AppendCopies({MakeFillerBatch(Offset(0), Offset(10), LeaderEpoch(1))}).ok());
  ASSERT_TRUE(h.Append({.records = 20}).ok() && h.Sync().ok());
  const std::string path = "topic-3/" + SegmentFileName({Offset(0), 100'000'001}, kLogSuffix);
  const std::string older = ReadWholeFile(disk, path, 1 << 20).value();
  ASSERT_TRUE(h.Truncate(Offset(10)).ok());
  h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(h.Append({.records = 5}, LeaderEpoch(2)).ok() && h.Sync().ok());
  ASSERT_TRUE(WriteFileAtomically(disk, path, older).ok());
  h.Drop();
  disk.Restart(sim::SimCrash::kProcessOnly);
  ASSERT_EQ(h.Open(), absl::OkStatus());
  EXPECT_EQ(h.log().end(), Offset(15));
  EXPECT_EQ(h.ReadBatches(Offset(0)).value().size(), 2u);
}

TEST(RecoveryEdgesTest, ATruncationThatIsALossLeavesALastingSign) {
  TenBatches log;
  MaintenanceJob job =
      log.h.log().TruncateTo(Offset(0), log.h.now, Cause::kReplaced, /*is_loss=*/true).value();
  job.Run();
  ASSERT_EQ(log.h.log().FinishMaintenance(std::move(job)), absl::OkStatus());
  EXPECT_TRUE(log.h.log().damage().is_cut());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_TRUE(log.h.log().damage().is_cut());
}

TEST(RecoveryEdgesTest, AnEmptyFileOfADeletedSegmentChangesNothing) {
  TenBatches log;
  log.h.log().damage().MoveRecoveryPoint();
  ASSERT_TRUE(log.h.Maintain().ok());
  const std::string checkpoint = ReadWholeFile(log.disk, "topic-3/checkpoint", 4096).value();
  ASSERT_TRUE(log.h.DeleteRecords(Offset(20)).ok() && log.h.Maintain().ok());
  ASSERT_TRUE(log.h.Append(BatchSpec()).ok() && log.h.Sync().ok());
  ASSERT_TRUE(WriteFileAtomically(log.disk, "topic-3/checkpoint", checkpoint).ok());
  ASSERT_TRUE(WriteFileAtomically(log.disk, SegmentPath(0), "").ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.ReadBatches(Offset(20)).value().size(), 1u);
}

TEST(RecoveryEdgesTest, DeletedRecordsCountAsCommitted) {
  TenBatches log;
  ASSERT_TRUE(log.h.DeleteRecords(Offset(5)).ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.log().damage().once_committed(), (LogMark{LeaderEpoch(1), Offset(5)}));
}

}  // namespace
}  // namespace catamaran::storage
