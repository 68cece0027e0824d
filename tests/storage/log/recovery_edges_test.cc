// Recovery beside a stray segment, on a full disk, and with a log start that no checkpoint knows.
#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

// Ten synced batches of two records.
struct TenBatches {
  explicit TenBatches(bool seals) : h(disk, {.opens_damaged = true, .seals = seals}) {
    EXPECT_TRUE(h.Open().ok());
    for (int i = 0; i < 10; ++i) EXPECT_TRUE(h.Append({.records = 2}).ok() && h.Sync().ok());
  }
  absl::Status Restart() {
    h.Drop();
    disk.Restart(sim::SimCrash::kProcessOnly);
    return h.Open();
  }

  sim::SimFileSystem disk{1};
  LogHarness h;
};

TEST(RecoveryEdgesTest, AStrayNameEndsNoSegment) {
  for (const int64_t base : {4, 5}) {
    for (const size_t bytes : {0u, 500u}) {
      TenBatches log(/*seals=*/true);
      const std::string stray = "topic-3/" + SegmentFileName(Offset(base), kLogSuffix);
      ASSERT_TRUE(WriteFileAtomically(log.disk, stray, std::string(bytes, 'x')).ok());
      ASSERT_EQ(log.Restart(), absl::OkStatus());
      EXPECT_EQ(log.h.ReadBatches(Offset(0)).value().size(), 10u) << base << ", " << bytes;
    }
  }
}

TEST(RecoveryEdgesTest, SealedBatchesBehindPlainOnesNeedNoSpace) {
  TenBatches log(/*seals=*/false);
  log.h.log().SetConfig({.opens_damaged = true, .seals = true});
  for (int i = 0; i < 400; ++i) ASSERT_TRUE(log.h.Append(BatchSpec()).ok());
  log.disk.SetCapacity(log.disk.used_bytes());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.log().end(), Offset(420));
}

TEST(RecoveryEdgesTest, AnAcceptedHoleIsFoundByTimeOnceItIsRepaired) {
  TenBatches log(/*seals=*/true);
  const auto position = static_cast<uint64_t>(log.h.log().stats().size_bytes);
  ASSERT_TRUE(log.h.Append({.timestamp = TimestampMs(5'000)}).ok() &&
              log.h.Append(BatchSpec()).ok());
  const std::vector<Buffer> intact = log.h.Read(Offset(20)).value().batches_runs;
  ASSERT_TRUE(
      log.disk.FlipBit("topic-3/" + SegmentFileName(Offset(0), kLogSuffix), position + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  PartitionLog& holed = log.h.log();
  holed.AcceptHoles();
  MaintenanceJob scrub = holed.TakeScrub(Offset(20), holed.end(), SIZE_MAX, 0).value();
  scrub.Run();
  const ScrubResult found = *scrub.scrubbed();
  ASSERT_TRUE(holed.FinishMaintenance(std::move(scrub)).ok() && found.damaged);
  MaintenanceJob repair = holed.RepairFrom(found, intact).value();
  repair.Run();
  ASSERT_EQ(holed.FinishMaintenance(std::move(repair)), absl::OkStatus());
  const auto first = holed.PlanTimestampLookup(TimestampMs(5'000), holed.end())().value();
  EXPECT_EQ(first.value_or(OffsetAndTimestamp()).offset, Offset(20));
}

TEST(RecoveryEdgesTest, ALongerFileDoesNotPassForACompactedLogsSegment) {
  TenBatches log(/*seals=*/true);
  log.h.log().SetConfig(
      {.segment_bytes = 1, .compact = true, .keeps_behind_gaps = true, .seals = true});
  ASSERT_TRUE(log.h.Append(BatchSpec()).ok() && log.h.Maintain().ok());
  const std::string path = "topic-3/" + SegmentFileName(Offset(0), kLogSuffix);
  const auto file = log.disk.Open(path, OpenMode::kReadWrite).value();
  ASSERT_TRUE(file->WriteAt(file->Size().value(), "more").ok());
  DropCaches();
  EXPECT_EQ(ReasonOf(log.h.Read(Offset(0)).status()), Reason::kCorruptLog);
}

TEST(RecoveryEdgesTest, DeletedRecordsCountAsCommitted) {
  TenBatches log(/*seals=*/true);
  ASSERT_TRUE(log.h.DeleteRecords(Offset(5)).ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.log().once_committed(), (LogMark{LeaderEpoch(1), Offset(5)}));
}

}  // namespace
}  // namespace catamaran::storage
