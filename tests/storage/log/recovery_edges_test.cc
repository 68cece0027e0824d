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

std::string FirstSegmentFile(std::string_view suffix) {
  return "topic-3/" + SegmentFileName(Offset(0), suffix);
}

void RepairAt(PartitionLog& log, Offset damaged, const std::vector<Buffer>& intact) {
  MaintenanceJob scrub = log.TakeScrub(damaged, log.end(), SIZE_MAX, 0).value();
  scrub.Run();
  const ScrubResult found = *scrub.scrubbed();
  ASSERT_TRUE(log.FinishMaintenance(std::move(scrub)).ok() && found.damaged);
  MaintenanceJob repair = log.RepairFrom(found, intact).value();
  repair.Run();
  ASSERT_EQ(log.FinishMaintenance(std::move(repair)), absl::OkStatus());
}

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
  ASSERT_TRUE(log.disk.FlipBit(FirstSegmentFile(kLogSuffix), position + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  PartitionLog& holed = log.h.log();
  holed.AcceptHoles();
  ASSERT_NO_FATAL_FAILURE(RepairAt(holed, Offset(20), intact));
  const auto first = holed.PlanTimestampLookup(TimestampMs(5'000), holed.end())().value();
  EXPECT_EQ(first.value_or(OffsetAndTimestamp()).offset, Offset(20));
}

TEST(RecoveryEdgesTest, AnUnprovenLastBatchBehindAHoleIsASignOfLoss) {
  for (const bool is_bound : {true, false}) {
    TenBatches log(/*seals=*/false);
    const auto batch_bytes = static_cast<uint64_t>(log.h.log().stats().size_bytes) / 10;
    ASSERT_TRUE(log.disk.FlipBit(FirstSegmentFile(kLogSuffix), 8 * batch_bytes + 70, 0));
    ASSERT_TRUE(is_bound || log.disk.Remove(FirstSegmentFile(kBindSuffix)).ok());
    ASSERT_EQ(log.Restart(), absl::OkStatus());
    EXPECT_EQ(log.h.log().end(), Offset(20));
    EXPECT_EQ(log.h.log().is_cut(), !is_bound);
  }
}

TEST(RecoveryEdgesTest, ALookUpByTimeBeginsWhereReadsDo) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk, {.index_interval_bytes = 4096, .opens_damaged = true});
  ASSERT_TRUE(h.Open().ok());
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(h.Append({.value_bytes = 5'000}).ok() && h.Sync().ok());
  ASSERT_TRUE(h.DeleteRecords(Offset(1)).ok());
  // Nothing proves the batch behind this damage, so a search wouldn't take it.
  ASSERT_TRUE(disk.FlipBit(FirstSegmentFile(kLogSuffix), 70, 0));
  ASSERT_TRUE(
      disk.Open(FirstSegmentFile(kBindSuffix), OpenMode::kReadWrite).value()->Truncate(0).ok());
  const auto first = h.log().PlanTimestampLookup(TimestampMs(1'000), h.log().end())();
  ASSERT_EQ(first.status(), absl::OkStatus());
  EXPECT_EQ(first->value_or(OffsetAndTimestamp()).offset, Offset(1));
}

TEST(RecoveryEdgesTest, ATransactionInAnAcceptedHoleIsUndecidedOnceItIsRepaired) {
  TenBatches log(/*seals=*/true);
  const auto position = static_cast<uint64_t>(log.h.log().stats().size_bytes);
  ASSERT_TRUE(log.h.Append({.producer = ProducerId(7), .transactional = true}).ok());
  ASSERT_TRUE(log.h.Append(BatchSpec()).ok());
  const std::vector<Buffer> intact = log.h.Read(Offset(20)).value().batches_runs;
  ASSERT_TRUE(log.disk.FlipBit(FirstSegmentFile(kLogSuffix), position + 70, 0));
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  log.h.log().AcceptHoles();
  ASSERT_TRUE(log.h.Maintain().ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());  // only the checkpoint remembers the hole now
  ASSERT_TRUE(log.h.log().holes().empty());

  ASSERT_NO_FATAL_FAILURE(RepairAt(log.h.log(), Offset(20), intact));
  EXPECT_TRUE(log.h.log().UndecidedAt(Offset(20)).has_value());
  ASSERT_EQ(log.Restart(), absl::OkStatus());  // before the next checkpoint, so it reads all again
  EXPECT_TRUE(log.h.log().HasOpenTransaction(ProducerId(7)));
}

TEST(RecoveryEdgesTest, AnEmptyFileOfADeletedSegmentChangesNothing) {
  TenBatches log(/*seals=*/true);
  log.h.log().MoveRecoveryPoint();
  ASSERT_TRUE(log.h.Maintain().ok());
  const std::string checkpoint = ReadWholeFile(log.disk, "topic-3/checkpoint", 4096).value();
  ASSERT_TRUE(log.h.DeleteRecords(Offset(20)).ok() && log.h.Maintain().ok());
  ASSERT_TRUE(log.h.Append(BatchSpec()).ok() && log.h.Sync().ok());
  ASSERT_TRUE(WriteFileAtomically(log.disk, "topic-3/checkpoint", checkpoint).ok());
  ASSERT_TRUE(WriteFileAtomically(log.disk, FirstSegmentFile(kLogSuffix), "").ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.ReadBatches(Offset(20)).value().size(), 1u);
}

TEST(RecoveryEdgesTest, DeletedRecordsCountAsCommitted) {
  TenBatches log(/*seals=*/true);
  ASSERT_TRUE(log.h.DeleteRecords(Offset(5)).ok());
  ASSERT_EQ(log.Restart(), absl::OkStatus());
  EXPECT_EQ(log.h.log().once_committed(), (LogMark{LeaderEpoch(1), Offset(5)}));
}

}  // namespace
}  // namespace catamaran::storage
