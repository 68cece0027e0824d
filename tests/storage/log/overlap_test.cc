// Recovery of a log in which two files have the same offsets.
#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "base/batch/filter.h"
#include "gtest/gtest.h"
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
      const std::string stray = "topic-3/" + SegmentFileName(Offset(base), kLogSuffix);
      ASSERT_TRUE(WriteFileAtomically(log.disk, stray, std::string(bytes, 'x')).ok());
      ASSERT_EQ(log.Restart(), absl::OkStatus());
      EXPECT_EQ(log.h.ReadBatches(Offset(0)).value().size(), 10u) << base << ", " << bytes;
    }
  }
}

// The log gets a segment from another life of its replica, whose segments began elsewhere.
class OlderSegmentTest : public ::testing::Test {
 protected:
  // It has the offsets from `base` up to `end`, in epoch 1. Batches of two records are the log's
  // own.
  void AddOlderSegment(int base, int end, int records = 1, bool syncs = true) {
    sim::SimFileSystem disk(2);
    LogHarness older(disk, {.segment_bytes = 1});
    ASSERT_TRUE(older.Open().ok());
    for (int offset = 0; offset < end; offset += records) {
      ASSERT_TRUE(older.Append({.records = records}).ok() && (!syncs || older.Sync().ok()));
      if (offset == base) older.log().SetConfig({});
    }
    const std::string path = SegmentPath(base);
    ASSERT_TRUE(WriteFileAtomically(log_.disk, path, ReadLogFiles(disk).at(path)).ok());
    whole_ = ReadWholeFile(log_.disk, path_, 1 << 20).value();
  }
  // The copy of a segment that two starts leave, which must be the only one.
  std::string CopyAfterTwoStarts(int64_t base = 0) {
    EXPECT_EQ(log_.Restart(), absl::OkStatus());
    EXPECT_TRUE(log_.h.open() && log_.h.log().stats().has_set_aside && log_.h.log().is_cut());
    EXPECT_EQ(log_.Restart(), absl::OkStatus());
    const auto places = log_.disk.List("aside").value_or(std::vector<FileInfo>());
    if (places.size() != 1) return "copies: " + std::to_string(places.size());
    return ReadWholeFile(log_.disk, "aside/" + places[0].name + "/" + SegmentPath(base), 1 << 20)
        .value_or("");
  }
  // Two starts keep these batches in one file, and set nothing aside.
  void ExpectOnly(const std::vector<std::string>& batches) {
    for (int start = 0; start < 2; ++start) {
      ASSERT_EQ(log_.Restart(), absl::OkStatus());
      EXPECT_EQ(log_.h.ReadBatches(Offset(0)).value(), batches);
      EXPECT_TRUE(log_.h.log().is_cut());
    }
    EXPECT_FALSE(HasAside(log_.disk));
    EXPECT_EQ(absl::c_count_if(ReadLogFiles(log_.disk),
                               [](const auto& file) { return file.first.ends_with(kLogSuffix); }),
              1);
  }
  // Calls `check` with the log that the next start finds.
  void CrashAtEachStepOfTheStart(absl::FunctionRef<void(LogHarness&)> check) {
    const auto files = ReadLogFiles(log_.disk);
    bool has_crashed = true;
    for (uint64_t operation = 1; has_crashed; ++operation) {
      SCOPED_TRACE(operation);
      sim::SimFileSystem disk(operation);
      WriteLogFiles(disk, files);
      ASSERT_TRUE(disk.SyncAll().ok());
      disk.SetCrashAfter(operation);
      has_crashed = !LogHarness(disk).Open().ok();
      ASSERT_EQ(has_crashed, disk.crashed());
      disk.SetCrashAfter(0);
      disk.Restart(sim::SimCrash::kPowerLoss);
      LogHarness again(disk);
      ASSERT_EQ(again.Open(), absl::OkStatus());
      check(again);
    }
  }
  // Then nothing backs the batches that the older segment cuts off.
  void LoseHistory() { ASSERT_TRUE(log_.disk.Remove("topic-3/history").ok()); }
  std::vector<std::string> Batches() { return log_.h.ReadBatches(Offset(0)).value(); }

  TenBatches log_;
  const std::string path_ = SegmentPath(0);
  std::string whole_;  // that file before the start
};

TEST_F(OlderSegmentTest, TheBatchesThatItCutsOffAreSetAside) {
  LoseHistory();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12));
  ASSERT_EQ(CopyAfterTwoStarts(), whole_);
  EXPECT_EQ(log_.h.log().end(), Offset(12));
}

TEST_F(OlderSegmentTest, SoTheyAreIfItBeginsWithinABatch) {
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(9, 12));
  EXPECT_EQ(CopyAfterTwoStarts(), whole_);
}

// The break before it must never look like a torn end, behind which all would be deleted.
TEST_F(OlderSegmentTest, ACrashDuringTheStartLosesNoLaterSegment) {
  LoseHistory();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(9, 10, /*records=*/1, /*syncs=*/false));
  CrashAtEachStepOfTheStart([](LogHarness& again) { EXPECT_EQ(again.log().end(), Offset(10)); });
}

// Only a history can say which of the two epochs is the log's.
TEST_F(OlderSegmentTest, ItYieldsToTheBatchesThatHaveReplacedItsOwn) {
  ASSERT_TRUE(log_.h.Append(BatchSpec(), LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(20, 23));
  const std::string older = ReadLogFiles(log_.disk).at(SegmentPath(20));
  EXPECT_EQ(CopyAfterTwoStarts(20), older);
  EXPECT_EQ(Batches(), batches);
}

TEST_F(OlderSegmentTest, ARivalIsSetAsideWithoutThem) {
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const auto position = static_cast<size_t>(log_.h.log().stats().size_bytes);
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  LoseHistory();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(23, 26));
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  const auto copy = [this](const std::string& place, const std::string& path) {
    return ReadWholeFile(log_.disk, place + path, 1 << 20).value_or("");
  };
  EXPECT_EQ(copy("aside/0/", path_), whole_);
  EXPECT_EQ(copy("aside/1/", path_), whole_.substr(0, position));
  EXPECT_NE(copy("aside/1/", SegmentPath(23)), "");
}

TEST_F(OlderSegmentTest, AFullDiskGetsOnlyThem) {
  ASSERT_TRUE(log_.h.Append({.value_bytes = 100'000}).ok() && log_.h.Sync().ok());
  const auto position = static_cast<size_t>(log_.h.log().stats().size_bytes);
  ASSERT_TRUE(log_.h.Append({.records = 2}).ok() && log_.h.Sync().ok());
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(21, 22));
  log_.disk.SetCapacity(log_.disk.used_bytes() + 150'000);
  EXPECT_EQ(CopyAfterTwoStarts(), std::string(position, '\0') + whole_.substr(position));
}

TEST_F(OlderSegmentTest, ALogThatIsAsideAlreadyKeepsThem) {
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12));
  log_.h.Drop();
  const LogConfig config{.is_aside = true};
  EXPECT_EQ(ReasonOf(LogHarness(log_.disk, config).Open()), Reason::kCorruptLog);
  EXPECT_EQ(ReadWholeFile(log_.disk, path_, 1 << 20).value(), whole_);
}

TEST_F(OlderSegmentTest, NothingIsSetAsideIfItHasAllTheirOffsets) {
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 20));
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  EXPECT_EQ(log_.h.log().end(), Offset(20));
  EXPECT_FALSE(log_.h.log().stats().has_set_aside);
}

TEST_F(OlderSegmentTest, ReplacedBatchesEndNoSegmentBesideTheirOlderHistory) {
  const std::string history = ReadLogFiles(log_.disk).at("topic-3/history");
  ASSERT_TRUE(log_.h.Append({.records = 5}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(21, 23));
  WriteLogFiles(log_.disk, {{"topic-3/history", history}});
  const std::string older = ReadLogFiles(log_.disk).at(SegmentPath(21));
  EXPECT_EQ(CopyAfterTwoStarts(21), older);
  EXPECT_EQ(Batches(), batches);
}

TEST_F(OlderSegmentTest, ItYieldsIfTheHistoryRefutesItsLaterEpoch) {
  log_.h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(log_.h.Append({.records = 4}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::string older = ReadLogFiles(log_.disk).at(SegmentPath(20));
  ASSERT_TRUE(log_.h.Truncate(Offset(20)).ok());
  log_.h.log().SetConfig({});
  ASSERT_TRUE(log_.h.Append({.records = 2}).ok());
  ASSERT_TRUE(log_.h.Append({.records = 4}, LeaderEpoch(5)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  ASSERT_FALSE(ReadLogFiles(log_.disk).contains(SegmentPath(20)));
  WriteLogFiles(log_.disk, {{SegmentPath(20), older}});
  EXPECT_EQ(CopyAfterTwoStarts(20), older);
  EXPECT_EQ(Batches(), batches);
}

// The leader of epoch 5 still had a batch of epoch 1 where this log had one of epoch 3.
TEST(OverlapTest, AnOlderHistoryRefutesNoFileBeforeALaterEpoch) {
  for (const bool has_own_file : {false, true}) {  // the later epoch
    TenBatches log;
    ASSERT_TRUE(log.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log.h.Sync().ok());
    const LogFiles older = ReadLogFiles(log.disk);
    ASSERT_TRUE(log.h.Truncate(Offset(20)).ok());
    log.h.log().SetConfig({.segment_bytes = 1});
    ASSERT_TRUE(log.h.Append(BatchSpec()).ok());
    if (!has_own_file) log.h.log().SetConfig({});
    ASSERT_TRUE(log.h.Append(BatchSpec(), LeaderEpoch(5)).ok() && log.h.Sync().ok());
    const std::vector<std::string> batches = log.h.ReadBatches(Offset(0)).value();
    WriteLogFiles(log.disk, older);
    ASSERT_EQ(log.Restart(), absl::OkStatus());
    EXPECT_EQ(log.h.ReadBatches(Offset(0)).value_or(std::vector<std::string>()), batches);
  }
}

// Nothing shows that the first file was synced, so its zeros end the log.
TEST_F(OlderSegmentTest, ACopyIsSetAsideIfTheLogEndsBeforeIt) {
  ASSERT_TRUE(log_.h.Truncate(Offset(2)).ok());
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(log_.h.Append({.records = 2}).ok());
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(30, 34, /*records=*/2));
  const std::string older = ReadLogFiles(log_.disk).at(SegmentPath(30));
  WriteLogFiles(log_.disk, {{path_, whole_.replace(512, 512, 512, '\0')}});
  EXPECT_EQ(CopyAfterTwoStarts(30), older);
}

// The history refutes them, so here the first file is the older one.
TEST_F(OlderSegmentTest, BatchesOfALaterEpochThatWereTruncatedSupersedeNothing) {
  ASSERT_TRUE(log_.h.Append({.records = 5}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::string older = ReadLogFiles(log_.disk).at(path_);
  ASSERT_TRUE(log_.h.Truncate(Offset(20)).ok());
  log_.h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(log_.h.Append(BatchSpec(), LeaderEpoch(2)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  WriteLogFiles(log_.disk, {{path_, older}});
  EXPECT_EQ(CopyAfterTwoStarts(), older);
  EXPECT_EQ(Batches(), batches);
}

// An older directory under an open log: its first segment is shorter, and appends go on behind it.
TEST_F(OlderSegmentTest, TheLogKeepsTheBatchesThatOnlyOneOfTheTwoHas) {
  const std::string history = ReadLogFiles(log_.disk).at("topic-3/history");
  const auto batch_bytes = static_cast<size_t>(log_.h.log().stats().size_bytes) / 10;
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(3)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12, /*records=*/2));
  whole_.replace(4 * batch_bytes, 2 * batch_bytes, 2 * batch_bytes, '\0');
  WriteLogFiles(log_.disk, {{path_, whole_}, {"topic-3/history", history}});
  CrashAtEachStepOfTheStart(
      [&](LogHarness& again) { EXPECT_EQ(again.ReadBatches(Offset(0)).value(), batches); });
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  EXPECT_TRUE(log_.h.log().is_cut());
  EXPECT_FALSE(HasAside(log_.disk));
}

TEST_F(OlderSegmentTest, WhatNeitherHasIsAHole) {
  const auto batch_bytes = static_cast<size_t>(log_.h.log().stats().size_bytes) / 10;
  const std::vector<std::string> last = log_.h.ReadBatches(Offset(16)).value();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12, /*records=*/2));
  whole_.replace(4 * batch_bytes, 4 * batch_bytes, 4 * batch_bytes, '\0');
  WriteLogFiles(log_.disk, {{path_, whole_}});
  ASSERT_EQ(log_.Restart(), absl::OkStatus());
  ASSERT_EQ(log_.h.log().holes().size(), 1u);
  EXPECT_EQ(log_.h.log().holes()[0].from, Offset(12));
  EXPECT_EQ(log_.h.ReadBatches(Offset(16)).value(), last);
  EXPECT_FALSE(HasAside(log_.disk));
}

TEST_F(OlderSegmentTest, BatchesThatALaterLeaderHasReplacedGetNoSegment) {
  const std::string older = ReadLogFiles(log_.disk).at(path_);
  const std::string history = ReadLogFiles(log_.disk).at("topic-3/history");
  ASSERT_TRUE(log_.h.Truncate(Offset(8)).ok());
  log_.h.log().SetConfig({.segment_bytes = 1});
  ASSERT_TRUE(log_.h.Append({.records = 2}, LeaderEpoch(2)).ok() && log_.h.Sync().ok());
  const std::vector<std::string> batches = Batches();
  WriteLogFiles(log_.disk, {{path_, older}, {"topic-3/history", history}});
  EXPECT_EQ(CopyAfterTwoStarts(), older);
  EXPECT_EQ(Batches(), batches);
}

TEST_F(OlderSegmentTest, CopiesOfTheLogsBatchesEndNoSegment) {
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(4, 8, /*records=*/2));
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 14, /*records=*/2));
  ASSERT_TRUE(log_.disk.FlipBit(SegmentPath(8), 70, 0));
  ExpectOnly(batches);
}

TEST_F(OlderSegmentTest, NorDoesADamagedCopyOfTheLogsEnd) {
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 20, /*records=*/2));
  ASSERT_TRUE(log_.disk.FlipBit(SegmentPath(8), 200, 0));
  ExpectOnly(batches);
}

TEST_F(OlderSegmentTest, NorDoTheyBelowTheCheckpoint) {
  const std::vector<std::string> batches = Batches();
  log_.h.log().MoveRecoveryPoint();
  ASSERT_TRUE(log_.h.Maintain().ok());
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12, /*records=*/2));
  ExpectOnly(batches);
}

TEST_F(OlderSegmentTest, ItStaysIfItHasABatchThatIsDamagedInTheLog) {
  const auto batch_bytes = static_cast<uint64_t>(log_.h.log().stats().size_bytes) / 10;
  ASSERT_TRUE(log_.disk.FlipBit(path_, 5 * batch_bytes + 70, 0));
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12, /*records=*/2));
  LoseHistory();
  EXPECT_EQ(CopyAfterTwoStarts(), whole_);
  EXPECT_EQ(Batches().size(), 6u);
}

TEST_F(OlderSegmentTest, ItStaysIfItsDamageReachesBeyondTheLog) {
  const auto batch_bytes = static_cast<uint64_t>(log_.h.log().stats().size_bytes) / 10;
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(16, 22, /*records=*/2));
  ASSERT_TRUE(log_.disk.FlipBit(SegmentPath(16), 2 * batch_bytes + 70, 0));
  const std::string damaged = ReadLogFiles(log_.disk).at(SegmentPath(16));
  EXPECT_EQ(CopyAfterTwoStarts(16), damaged);
}

TEST_F(OlderSegmentTest, AnInspectionNamesTheBatchesThatItLeavesOut) {
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12));
  const LogInspection found = InspectLog(log_.disk, "topic-3", {}).value();
  EXPECT_TRUE(absl::c_any_of(found.files, [](const InspectedFile& file) {
    return file.is_damaged && file.name == SegmentFileName(Offset(0), kLogSuffix) &&
           file.text == "overlaps another segment; its batches from offset 8 on aren't shown";
  }));
}

TEST_F(OlderSegmentTest, ACrashWhileItIsRemovedLosesNoBatch) {
  const std::vector<std::string> batches = Batches();
  ASSERT_NO_FATAL_FAILURE(AddOlderSegment(8, 12, /*records=*/2));
  CrashAtEachStepOfTheStart(
      [&](LogHarness& again) { EXPECT_EQ(again.ReadBatches(Offset(0)).value(), batches); });
}

TEST(OverlapTest, ASegmentThatReachesBeyondAnOlderCompactedOneIsSetAside) {
  for (const int end : {4, 6}) {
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
    ASSERT_EQ(h.Open(), absl::OkStatus());
    EXPECT_EQ(h.log().end(), Offset(4));
    EXPECT_EQ(ReadWholeFile(disk, "aside/0/" + SegmentPath(1), 1 << 20).value_or(""),
              end > 4 ? later : "");
  }
}

}  // namespace
}  // namespace catamaran::storage
