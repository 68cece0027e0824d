// Recovery of a log in which two files have the same offsets.
#include "absl/algorithm/container.h"
#include "base/batch/filter.h"
#include "gtest/gtest.h"
#include "storage/aside.h"
#include "storage/log/generation.h"
#include "storage/log/inspection.h"
#include "storage/segment/seal.h"
#include "storage/segment/segment.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log/ten_batches.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

TEST(OverlapTest, AStrayNameEndsNoSegment) {
  for (const int64_t base : {4, 5}) {
    for (const size_t bytes : {0u, 500u}) {
      TenBatches log;
      ASSERT_TRUE(WriteFileAtomically(log.disk, SegmentPath(base), std::string(bytes, 'x')).ok());
      ASSERT_EQ(log.Restart(), absl::OkStatus());
      EXPECT_EQ(log.h.ReadBatches(Offset(0)).value().size(), 10u) << base << ", " << bytes;
      EXPECT_EQ(ListAside(log.disk)->logs.size(), bytes > 0 ? 1u : 0u);
    }
  }
}

// The log gets a segment from another life of its replica, whose segments began elsewhere.
class OlderSegmentTest : public ::testing::Test {
 protected:
  // It has the offsets from `base` up to `end`, in epoch 1. Batches of two records are the log's
  // own. Returns the file.
  std::string AddOlderSegment(int base, int end, int records = 2, bool syncs = true) {
    sim::SimFileSystem disk(2);
    LogHarness older(disk, {.segment_bytes = 1});
    EXPECT_TRUE(older.Open().ok());
    for (int offset = 0; offset < end; offset += records) {
      EXPECT_TRUE(older.Append({.records = records}).ok() && (!syncs || older.Sync().ok()));
      if (offset == base) older.log().SetConfig({});
    }
    const std::string file = ReadLogFiles(disk).at(SegmentPath(base));
    WriteLogFiles(log_.disk, {{SegmentPath(base), file}});
    return file;
  }
  // The copy of a segment that two starts leave, which must be the only one.
  std::string CopyAfterTwoStarts(int64_t base) {
    EXPECT_EQ(log_.Restart(), absl::OkStatus());
    EXPECT_TRUE(log_.h.open() && log_.h.log().stats().has_set_aside);
    EXPECT_EQ(log_.Restart(), absl::OkStatus());
    const auto places = log_.disk.List("aside").value_or(std::vector<FileInfo>());
    if (places.size() != 1) return "copies: " + std::to_string(places.size());
    return ReadWholeFile(log_.disk, "aside/0/" + SegmentPath(base), 1 << 20).value_or("");
  }
  std::vector<std::string> Batches() { return log_.h.ReadBatches(Offset(0)).value(); }
  std::string First() { return ReadLogFiles(log_.disk).at(SegmentPath(0)); }

  TenBatches log_;
  const size_t batch_bytes_ = First().size() / 10;
};

TEST_F(OlderSegmentTest, ItLeavesTheLogIfItAddsNothing) {
  const std::vector<std::string> batches = Batches();
  const std::string older = AddOlderSegment(8, 12);
  EXPECT_EQ(CopyAfterTwoStarts(8), older);
  EXPECT_EQ(Batches(), batches);
  EXPECT_TRUE(log_.h.log().damage().is_cut());
  const AsideLog kept = ListAside(log_.disk)->logs.at(0);
  EXPECT_EQ(kept.damage, absl::OkStatus());
  EXPECT_EQ(FirstMissing(kept, log_.h.log()), Offset(12)) << "the partition has all of it";
}

TEST_F(OlderSegmentTest, ACheckpointSaysThatItIsNoPartOfTheLog) {
  const std::vector<std::string> batches = Batches();
  ASSERT_TRUE(log_.h.Close().ok());
  const std::string older = AddOlderSegment(8, 24);
  EXPECT_EQ(CopyAfterTwoStarts(8), older);
  EXPECT_EQ(Batches(), batches);
  EXPECT_FALSE(log_.h.log().damage().is_cut());
}

TEST_F(OlderSegmentTest, ItIsNotKeptIfItsRecordsAreDeleted) {
  ASSERT_TRUE(log_.h.DeleteRecords(Offset(12)).ok() && log_.h.Close().ok());
  AddOlderSegment(8, 12);
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  EXPECT_FALSE(HasAside(log_.disk));
  EXPECT_FALSE(ReadLogFiles(log_.disk).contains(SegmentPath(8)));
}

TEST_F(OlderSegmentTest, ItEndsTheSegmentBeforeItIfItReachesFurther) {
  const std::string first = First();
  AddOlderSegment(8, 24);
  EXPECT_EQ(CopyAfterTwoStarts(0), first);
  EXPECT_EQ(First(), first.substr(0, 4 * batch_bytes_));
  EXPECT_EQ(Batches().size(), 12u);
}

TEST_F(OlderSegmentTest, TheTwoAreNeverMerged) {
  ASSERT_TRUE(log_.disk.FlipBit(SegmentPath(0), 5 * batch_bytes_ + 70, 0));
  const std::string first = First();
  AddOlderSegment(8, 12);
  EXPECT_EQ(CopyAfterTwoStarts(0), first);
  EXPECT_EQ(log_.h.log().end(), Offset(12));
  EXPECT_TRUE(log_.h.log().damage().is_cut());
  EXPECT_EQ(FirstMissing(ListAside(log_.disk)->logs.at(0), log_.h.log()), Offset(12));
}

TEST_F(OlderSegmentTest, ItCanBeginWithinTheFirstBatch) {
  const std::string first = First();
  AddOlderSegment(1, 23, /*records=*/1);
  EXPECT_EQ(CopyAfterTwoStarts(0), first);
  EXPECT_EQ(log_.h.log().end(), Offset(23));
  EXPECT_EQ(log_.h.log().damage().holes().at(0).to, Offset(1));
}

TEST_F(OlderSegmentTest, ItYieldsToTheBatchesThatHaveReplacedItsOwn) {
  const std::string older_history = ReadLogFiles(log_.disk).at("topic-3/history");
  ASSERT_TRUE(log_.h.Append({.records = 5}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  const std::string older = AddOlderSegment(20, 24);
  EXPECT_EQ(CopyAfterTwoStarts(20), older);
  EXPECT_EQ(Batches(), batches);

  ASSERT_TRUE(ConfirmAside(log_.disk).ok());
  WriteLogFiles(log_.disk, {{SegmentPath(20), older}, {"topic-3/history", older_history}});
  EXPECT_EQ(CopyAfterTwoStarts(20), older);
  EXPECT_EQ(Batches(), batches);
}

// The history refutes them, so here the first file is the older one.
TEST_F(OlderSegmentTest, BatchesOfALaterEpochThatWereTruncatedSupersedeNothing) {
  ASSERT_TRUE(log_.h.Append({.records = 5}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::string older = First();
  ASSERT_TRUE(log_.h.Truncate(Offset(20)).ok());
  log_.h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(log_.h.Append(BatchSpec(), LeaderEpoch(2)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  WriteLogFiles(log_.disk, {{SegmentPath(0), older}});
  EXPECT_EQ(CopyAfterTwoStarts(0), older);
  EXPECT_EQ(Batches(), batches);
}

TEST_F(OlderSegmentTest, ARivalIsSetAsideWithoutTheBatchesThatItCutsOff) {
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const size_t position = First().size();
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  ASSERT_TRUE(log_.disk.Remove("topic-3/history").ok());
  const std::string first = First();
  AddOlderSegment(23, 26, /*records=*/1);
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  const auto copy = [this](const std::string& place, int64_t base) {
    return ReadWholeFile(log_.disk, place + SegmentPath(base), 1 << 20).value_or("");
  };
  EXPECT_EQ(copy("aside/0/", 0), first);
  EXPECT_EQ(copy("aside/1/", 0), first.substr(0, position));
  EXPECT_NE(copy("aside/1/", 23), "");
}

// The break before it must never look like a torn end, behind which the log would be cut.
TEST_F(OlderSegmentTest, ACrashDuringTheStartLosesNeitherFile) {
  const std::string first = First();
  AddOlderSegment(9, 22, /*records=*/1, /*syncs=*/false);
  const LogFiles files = ReadLogFiles(log_.disk);
  bool has_crashed = true;
  for (uint64_t operation = 1; has_crashed; ++operation) {
    SCOPED_TRACE(operation);
    sim::SimFileSystem disk(operation);
    WriteLogFiles(disk, files);
    ASSERT_TRUE(disk.SyncAll().ok());
    disk.SetCrashAfter(operation);
    has_crashed = !LogHarness(disk).Open().ok();
    disk.SetCrashAfter(0);
    disk.Restart(sim::SimCrash::kPowerLoss);
    LogHarness again(disk);
    ASSERT_EQ(again.Open(), absl::OkStatus());
    EXPECT_EQ(again.log().end(), Offset(22));
    EXPECT_EQ(ReadWholeFile(disk, "aside/0/" + SegmentPath(0), 1 << 20).value_or(""), first);
  }
}

TEST_F(OlderSegmentTest, WithoutRoomForTheCopyBothStay) {
  const std::string older = AddOlderSegment(8, 24);
  const std::string first = First();
  log_.disk.SetCapacity(log_.disk.used_bytes());
  EXPECT_EQ(ReasonOf(log_.Restart()), Reason::kStorageFull);
  EXPECT_EQ(First(), first);
  EXPECT_EQ(ReadLogFiles(log_.disk).at(SegmentPath(8)), older);
}

TEST_F(OlderSegmentTest, ALogThatIsAsideAlreadyKeepsBoth) {
  AddOlderSegment(8, 12);
  log_.h.Drop();
  const LogFiles files = ReadLogFiles(log_.disk);
  EXPECT_EQ(ReasonOf(LogHarness(log_.disk, {.is_aside = true}).Open()), Reason::kCorruptLog);
  EXPECT_EQ(ReadLogFiles(log_.disk), files);
}

TEST_F(OlderSegmentTest, AnOpenLogKeepsAFileThatHasTheNameOfItsNextSegment) {
  const std::string older = AddOlderSegment(20, 24);
  log_.h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(log_.h.Append(BatchSpec(), LeaderEpoch(3)).ok());
  EXPECT_EQ(Batches().size(), 11u);
  EXPECT_EQ(ReadLogFiles(log_.disk).at(SegmentPath(20, ".log.1.torn")), older);
}

TEST_F(OlderSegmentTest, AnInspectionNamesTheFileThatItLeavesOut) {
  AddOlderSegment(8, 12);
  const LogInspection found = InspectLog(log_.disk, "topic-3", {}).value();
  EXPECT_TRUE(absl::c_any_of(found.files, [](const InspectedFile& file) {
    return file.is_damaged && file.name == SegmentFileName(Offset(8), kLogSuffix) &&
           file.text == "overlaps another segment; its batches aren't shown";
  }));
}

TEST(OverlapTest, ASegmentThatReachesBeyondAnOlderCompactedOneIsSetAside) {
  for (const auto& [end, has_checkpoint] :
       {std::pair(4, false), {6, false}, {4, true}, {6, true}}) {
    sim::SimFileSystem disk(1);
    LogHarness h(disk, {.segment_bytes = 1});
    ASSERT_TRUE(h.Open().ok());
    for (int offset = 0; offset < end; ++offset) {
      ASSERT_TRUE(h.Append(BatchSpec()).ok() && h.Sync().ok());
      if (offset == 1) h.log().SetConfig({});
    }
    const std::string later = ReadLogFiles(disk).at(SegmentPath(1));
    const SegmentName name{Offset(0), kDatedGenerationMin + 2};
    std::string gap = MakeFillerBatch(Offset(0), Offset(4), LeaderEpoch(1));
    const SealedHead head =
        SealBatch({TestPartition(), 0, Offset(0)}, {name, 0}, ParseBatchHeader(gap).value(), {});
    absl::c_copy(head, gap.begin());
    WriteLogFiles(disk, {{"topic-3/" + SegmentFileName(name, kLogSuffix), gap}});
    h.Drop();
    if (has_checkpoint) {
      ASSERT_TRUE(disk.Remove(SegmentPath(1)).ok() && h.Open().ok() && h.Close().ok());
      WriteLogFiles(disk, {{SegmentPath(1), later}});
    }
    ASSERT_EQ(h.Open(), absl::OkStatus());
    EXPECT_EQ(h.log().end(), Offset(4));
    EXPECT_EQ(ReadWholeFile(disk, "aside/0/" + SegmentPath(1), 1 << 20).value_or(""),
              end > 4 ? later : "");
  }
}

}  // namespace
}  // namespace catamaran::storage
