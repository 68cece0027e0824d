// A damaged log opens with what it has, says what it lacks, and becomes whole with another's help.
#include <functional>
#include <map>

#include "base/batch/filter.h"
#include "gtest/gtest.h"
#include "storage/journal/journal.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/segment.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

enum class Stop : uint8_t { kClean, kKilled, kKilledWithoutCheckpoint };

// Two equal logs of 30 batches with 3 records each, in 5 segments and 3 epochs.
struct TwoLogs {
  explicit TwoLogs(Stop stop, Offset start = Offset(0)) {
    for (LogHarness* each : {&good, &bad}) {
      EXPECT_TRUE(each->Open().ok());
      for (int i = 0; i < 30; ++i) {
        const BatchSpec batch{
            3, 200, TimestampMs(1'000), ProducerId(i % 4), ProducerEpoch(0), Sequence(i / 4 * 3)};
        EXPECT_TRUE(each->Append(batch, LeaderEpoch(2 + i / 11)).ok());
        EXPECT_TRUE(each->Sync().ok());
        if (i == 14 && stop != Stop::kKilledWithoutCheckpoint) {
          EXPECT_TRUE(each->Maintain().ok());
        }
        if (i == 15 && start > Offset(0)) {
          EXPECT_TRUE(each->DeleteRecords(start).ok());
        }
      }
    }
    bad.log().SetHighWatermark(Offset(90));
    if (stop == Stop::kClean) {
      EXPECT_TRUE(bad.Close().ok());
    }
    bad.Drop();
    DropCaches();
  }

  void LoseHistory() { EXPECT_TRUE(disk.Remove("topic-3/history").ok()); }
  void Shorten(const std::string& path, uint64_t size) {
    EXPECT_TRUE((*disk.Open(path, OpenMode::kReadWrite))->Truncate(size).ok());
  }
  absl::Status Run(MaintenanceJob job) {
    job.Run();
    return bad.log().FinishMaintenance(std::move(job));
  }
  absl::Status FillHoles() {
    while (!bad.log().damage().holes().empty()) {
      const LogHole hole = bad.log().damage().holes().front();
      const Offset start = good.log().log_start();
      if (hole.from == hole.to || hole.from < start) {
        if (hole.from < hole.to && bad.log().log_start() == start)
          return absl::DataLossError("stuck");
        CATAMARAN_RETURN_IF_ERROR(Run(bad.log().damage().Reload(start, bad.now)));
        continue;
      }
      CATAMARAN_ASSIGN_OR_RETURN(
          MaintenanceJob job,
          bad.log().damage().FillHole(0, Bound(good.Read(hole.from, 1'500)->batches_runs)));
      CATAMARAN_RETURN_IF_ERROR(Run(std::move(job)));
    }
    return absl::OkStatus();
  }
  absl::Status Scrub() {
    for (Offset from = good.log().log_start(); from < bad.log().end();) {
      MaintenanceJob job = *bad.log().damage().TakeScrub(from, bad.log().end(), SIZE_MAX, 0);
      job.Run();
      const ScrubResult found = *job.scrubbed();
      CATAMARAN_RETURN_IF_ERROR(bad.log().FinishMaintenance(std::move(job)));
      from = found.next;
      if (!found.damaged) continue;
      CATAMARAN_RETURN_IF_ERROR(
          Run(*bad.log().damage().RepairFrom(found, Bound(good.Read(from)->batches_runs))));
    }
    return absl::OkStatus();
  }
  void ExpectToHeal(bool shows_loss = true) {
    ASSERT_EQ(bad.Open(), absl::OkStatus());
    const Offset start = good.log().log_start();
    ASSERT_LE(bad.log().log_start(), start) << "a loss has moved the log start";
    if (bad.log().end() < good.log().end()) {
      EXPECT_EQ(bad.log().damage().is_cut(), shows_loss) << "the sign of a shorter log";
    }
    ASSERT_EQ(FillHoles(), absl::OkStatus());
    ASSERT_EQ(Scrub(), absl::OkStatus());
    if (bad.log().end() < good.log().end()) {
      ASSERT_EQ(bad.AppendCopies(*good.ReadBatches(bad.log().end())), absl::OkStatus());
    }
    DropCaches();
    EXPECT_TRUE(bad.ReadBatches(start) == good.ReadBatches(start));
    EXPECT_TRUE(bad.log().producers().EncodeProducerState() ==
                good.log().producers().EncodeProducerState());
    EXPECT_EQ(bad.log().epochs().back(), good.log().epochs().back());
  }

  const LogConfig config = Salted({.segment_bytes = 4 << 10, .index_interval_bytes = 1'000});
  sim::SimFileSystem good_disk{1};
  sim::SimFileSystem disk{2};
  LogHarness good{good_disk, config};
  LogHarness bad{disk, config};
};

TEST(SalvageTest, ADamagedOffsetDoesNotEndAHole) {
  for (uint64_t first = 0; first < 4; ++first) {
    for (const auto& [byte, bit] : {std::pair(4u, 1), {7u, 0}, {7u, 1}}) {
      SCOPED_TRACE(testing::Message() << first << " " << byte << " " << bit);
      TwoLogs logs(Stop::kKilledWithoutCheckpoint);
      const uint64_t size = logs.good.ReadBatches(Offset(75))->front().size();
      ASSERT_TRUE(logs.disk.FlipBit(SegmentPath(75), first * size + 100, 0));
      ASSERT_TRUE(logs.disk.FlipBit(SegmentPath(75), (first + 1) * size + byte, bit));
      logs.ExpectToHeal();
    }
  }
}

TEST(SalvageTest, EachHarmOfEachFileHeals) {
  using Harm = std::function<void(TwoLogs&, const std::string&, uint64_t)>;
  const std::map<std::string, Harm> harms = {
      {"first bit", [](TwoLogs& logs, auto& path, auto) { logs.disk.FlipBit(path, 0, 0); }},
      {"epoch", [](TwoLogs& logs, auto& path, auto) { logs.disk.FlipBit(path, 14, 2); }},
      {"middle bit",
       [](TwoLogs& logs, auto& path, auto size) { logs.disk.FlipBit(path, size / 2, 3); }},
      {"last bit",
       [](TwoLogs& logs, auto& path, auto size) { logs.disk.FlipBit(path, size - 1, 7); }},
      {"zeros", [](TwoLogs& logs, auto& path,
                   auto size) { logs.disk.Damage(path, 0, std::string(size, '\0')); }},
      {"halved", [](TwoLogs& logs, auto& path, auto size) { logs.Shorten(path, size / 2); }},
      {"emptied", [](TwoLogs& logs, auto& path, auto) { logs.Shorten(path, 0); }},
      {"missing", [](TwoLogs& logs, auto& path, auto) { logs.disk.Remove(path).IgnoreError(); }},
  };
  for (Stop stop : {Stop::kClean, Stop::kKilled, Stop::kKilledWithoutCheckpoint}) {
    const std::vector<FileInfo> files = *TwoLogs(stop).disk.List("topic-3");
    for (const FileInfo& file : files) {
      for (const auto& [name, harm] : harms) {
        SCOPED_TRACE(file.name + ": " + name + ", stop " + std::to_string(static_cast<int>(stop)));
        TwoLogs logs(stop);
        harm(logs, "topic-3/" + file.name, file.size);
        // No other file of the log knows this segment. Only the broker's high watermarks do.
        const bool is_traceless =
            stop != Stop::kClean && name == "missing" && "topic-3/" + file.name == SegmentPath(75);
        logs.ExpectToHeal(/*shows_loss=*/!is_traceless);
      }
    }
  }
}

TEST(SalvageTest, AMissingFirstSegmentDoesNotMoveTheLogStart) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(0)).ok());
  logs.ExpectToHeal();
}

TEST(SalvageTest, ALogThatStartsWithinAMissingBatchGetsAllOfIt) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint, Offset(4));
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(0)).ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  ASSERT_EQ(logs.FillHoles(), absl::OkStatus());
  EXPECT_TRUE(logs.bad.ReadBatches(Offset(4)) == logs.good.ReadBatches(Offset(4)));
}

TEST(SalvageTest, AHoleThatBeginsAmongDeletedRecordsKeepsItsEpochs) {
  for (const int64_t start : {31, 32}) {  // the epoch 3 begins at 33, and the next segment at 45
    TwoLogs logs(Stop::kKilledWithoutCheckpoint, Offset(start));
    logs.disk.Remove("topic-3/checkpoint").IgnoreError();
    logs.Shorten(SegmentPath(30), 100);
    for (int life = 0; life < 2; ++life) {
      ASSERT_EQ(logs.bad.Open(), absl::OkStatus());
      ASSERT_FALSE(logs.bad.log().damage().holes().empty());
      EXPECT_EQ(logs.bad.log().epochs(), logs.good.log().epochs());
      logs.bad.Drop();
    }
    logs.ExpectToHeal();
  }
}

TEST(SalvageTest, TheCheckpointStandsInForALostLogStart) {
  TwoLogs logs(Stop::kClean, Offset(20));
  ASSERT_TRUE(logs.disk.Remove("topic-3/log-start").ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_EQ(logs.bad.log().log_start(), Offset(20));
  EXPECT_TRUE(logs.bad.log().damage().holes().empty());
}

TEST(SalvageTest, DeletedSegmentsAreNoHoleIfAnIdleLogCrashesAndLosesItsLogStart) {
  for (const Offset start : {Offset(50), Offset(90)}) {  // some segments, and all
    TwoLogs logs(Stop::kClean);
    ASSERT_TRUE(logs.bad.Open().ok());
    ASSERT_TRUE(logs.bad.DeleteRecords(start).ok());
    ASSERT_TRUE(logs.bad.Maintain().ok());
    ASSERT_FALSE(logs.disk.Stat(SegmentPath(0)).ok());
    logs.bad.Drop();
    logs.Shorten("topic-3/log-start", 3);
    ASSERT_TRUE(logs.bad.Open().ok());
    EXPECT_EQ(logs.bad.log().log_start(), start);
    EXPECT_TRUE(logs.bad.log().damage().holes().empty());
  }
}

TEST(SalvageTest, AStopJustAfterADeletionLeavesACheckpointThatKnowsOfIt) {
  TwoLogs logs(Stop::kClean);
  ASSERT_TRUE(logs.bad.Open().ok());
  ASSERT_TRUE(logs.Run(*logs.bad.log().DeleteRecordsBefore(Offset(50), Offset(90))).ok());
  ASSERT_TRUE(logs.bad.Close().ok());
  ASSERT_TRUE(logs.disk.Remove("topic-3/log-start").ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_EQ(logs.bad.log().log_start(), Offset(50));
}

TEST(SalvageTest, TheSignOfACutOutlastsRestartsUntilItIsForgotten) {
  TwoLogs logs(Stop::kClean);
  logs.Shorten(SegmentPath(75), 100);
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_EQ(logs.bad.log().damage().once_committed(), (LogMark{LeaderEpoch(4), Offset(90)}));
  ASSERT_TRUE(logs.bad.Close().ok());
  logs.disk.Restart();
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_TRUE(logs.bad.log().damage().is_cut()) << "the second start shows no sign";
  logs.bad.log().damage().ForgetCut();
  ASSERT_TRUE(logs.bad.Maintain().ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_FALSE(logs.bad.log().damage().is_cut());
}

TEST(SalvageTest, NoCheckpointHidesAHoleUntilItIsAccepted) {
  TwoLogs logs(Stop::kKilled);
  logs.disk.FlipBit(SegmentPath(60), 1'000, 0);
  for (int start = 0; start < 2; ++start) {
    ASSERT_TRUE(logs.bad.Open().ok());
    ASSERT_EQ(logs.bad.log().damage().holes().size(), 1u) << "a checkpoint has hidden the hole";
    ASSERT_TRUE(logs.bad.Maintain().ok());
    ASSERT_TRUE(logs.bad.Close().ok());
  }
  ASSERT_TRUE(logs.bad.Open().ok());
  logs.bad.log().damage().AcceptHoles();
  EXPECT_EQ(logs.bad.log().damage().TakeSuspect(), (DamagedRange{Offset(63), Offset(66)}));
  ASSERT_TRUE(logs.bad.Append(BatchSpec(), LeaderEpoch(4)).ok());
  ASSERT_TRUE(logs.bad.Close().ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  EXPECT_TRUE(logs.bad.log().damage().holes().empty());
  EXPECT_EQ(ReasonOf(logs.bad.Read(Offset(63)).status()), Reason::kCorruptLog);
  EXPECT_EQ(logs.bad.ReadBatches(Offset(66))->size(), 9u);
}

TEST(SalvageTest, APowerFailureAtAnyPointOfTheHealingLosesNoOtherBatch) {
  for (uint64_t operations = 1;; ++operations) {
    SCOPED_TRACE(operations);
    TwoLogs logs(Stop::kKilledWithoutCheckpoint);
    ASSERT_TRUE(logs.disk.Remove(SegmentPath(0)).ok() && logs.disk.SyncAll().ok());
    logs.disk.Damage(SegmentPath(45), 1'024, std::string(512, '\0'));
    logs.disk.SetCrashAfter(operations);
    if (logs.bad.Open().ok() && logs.FillHoles().ok() && !logs.disk.crashed()) break;
    logs.bad.Drop();
    logs.disk.Restart();
    ASSERT_TRUE(logs.bad.Open().ok());
    ASSERT_EQ(logs.bad.log().end(), Offset(90));
    logs.ExpectToHeal();
  }
}

TEST(SalvageTest, ATruncationCutsWhereItShouldOrNowhere) {
  for (uint64_t at = 0; at < 2'000; at += 11) {
    SCOPED_TRACE(at);
    TwoLogs logs(Stop::kClean);
    ASSERT_TRUE(logs.bad.Open().ok());
    logs.disk.FlipBit(SegmentPath(75), at, 0);
    if (!logs.bad.Truncate(Offset(84)).ok()) {
      ASSERT_EQ(logs.bad.log().end(), Offset(90));
      ASSERT_TRUE(logs.bad.log().health().ok() &&
                  logs.bad.log().damage().TakeSuspect().has_value());
      ASSERT_EQ(logs.Scrub(), absl::OkStatus());
      ASSERT_EQ(logs.bad.Truncate(Offset(84)), absl::OkStatus());
    }
    ASSERT_EQ(logs.bad.log().end(), Offset(84)) << "the truncation cut at the damage";
  }
}

TEST(SalvageTest, ADamagedHeaderAmongDeletedRecordsHidesNoOthers) {
  for (uint64_t at = 0; at < kBatchHeaderBytes; ++at) {
    SCOPED_TRACE(at);
    TwoLogs logs(Stop::kClean, /*start=*/Offset(18));
    logs.disk.FlipBit(SegmentPath(15), at, 5);
    ASSERT_TRUE(logs.bad.Open().ok());
    ASSERT_TRUE(logs.bad.ReadBatches(Offset(18)) == logs.good.ReadBatches(Offset(18)));
  }
}

TEST(SalvageTest, ATruncationFailsIfTheFileWasReplacedByACopy) {
  TwoLogs logs(Stop::kKilled);
  ASSERT_TRUE(logs.bad.Open().ok());
  MaintenanceJob job = *logs.bad.log().TruncateTo(Offset(81), logs.bad.now, Cause::kReplaced);
  const std::string path = SegmentPath(75);
  ASSERT_TRUE(WriteFileAtomically(logs.disk, path, *ReadWholeFile(logs.disk, path, 1 << 20)).ok());
  EXPECT_EQ(ReasonOf(logs.Run(std::move(job))), Reason::kCorruptLog) << "the cut batches are back";
}

TEST(SalvageTest, NoAppendContinuesAReplacedBatchOfAnOlderCopy) {
  for (const bool by_replay : {false, true}) {
    SCOPED_TRACE(by_replay);
    sim::SimFileSystem disk(1);
    Journal journal(disk, Random(1), {.file_bytes = 1 << 20});
    const LogConfig config{.uses_journal = by_replay};
    LogHarness h(journal, config);
    ASSERT_TRUE(h.Open().ok() && h.Append({.records = 1}, LeaderEpoch(1)).ok());
    const LogFiles older = {{SegmentPath(0), ReadLogFiles(disk).at(SegmentPath(0))}};
    ASSERT_TRUE(h.Truncate(Offset(0)).ok() && h.Append({.records = 1}, LeaderEpoch(2)).ok());
    ASSERT_TRUE(h.log().TakeSync().files.front()->SyncData().ok());
    if (!by_replay) WriteLogFiles(disk, older);
    ASSERT_TRUE(h.Append({.records = 1}, LeaderEpoch(2)).ok() && h.Sync(&journal).ok());
    if (by_replay) WriteLogFiles(disk, older);
    h.Drop();
    ASSERT_TRUE(ReplayJournal(disk, UINT64_MAX).ok());
    LogHarness after(disk, config);
    ASSERT_TRUE(after.Open().ok());
    EXPECT_EQ(after.log().damage().holes().size(), 1u) << "the replaced batch is back";
  }
}

TEST(SalvageTest, AnIdentityWithAWrongBitNeedsNoBatchAsProof) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk);
  ASSERT_TRUE(h.Open().ok() && h.Append({.records = 1}).ok());
  h.Drop();
  ASSERT_TRUE(disk.Remove("topic-3/history").ok() && disk.FlipBit("topic-3/topic-id", 20, 0));
  const auto file = disk.Open("topic-3/00000000000000000000.log", OpenMode::kReadWrite);
  ASSERT_TRUE((*file)->Truncate(30).ok());
  ASSERT_EQ(h.Open(), absl::OkStatus());
  EXPECT_TRUE(h.log().damage().is_cut());
}

TEST(SalvageTest, AnyIntactBatchProvesALostIdentity) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  logs.LoseHistory();
  ASSERT_TRUE(logs.disk.Remove("topic-3/topic-id").ok());
  const std::vector<FileInfo> files = *logs.disk.List("topic-3");
  for (const FileInfo& file : files) {
    if (file.name.ends_with(kLogSuffix)) logs.disk.FlipBit("topic-3/" + file.name, 14, 0);
  }
  LogIdentity other = logs.good.log().identity();
  other.partition.partition = PartitionIndex(4);
  EXPECT_EQ(ReasonOf(PartitionLog::Open(logs.disk, other, logs.config, logs.bad.now).status()),
            Reason::kCorruptLog);
  logs.ExpectToHeal();
}

TEST(SalvageTest, ASegmentThatVanishesIsDamageAndNoDeletion) {
  TwoLogs logs(Stop::kClean);
  ASSERT_TRUE(logs.bad.Open().ok());
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(15)).ok());
  EXPECT_EQ(ReasonOf(logs.bad.Read(Offset(15)).status()), Reason::kCorruptLog);
  ASSERT_EQ(logs.Scrub(), absl::OkStatus());
  EXPECT_TRUE(logs.bad.ReadBatches(Offset(0)) == logs.good.ReadBatches(Offset(0)));
}

// An older copy of a segment can be from before the log was copied again, with other boundaries.
TEST(SalvageTest, ASegmentEndsWhereTheNextOneBegins) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  const std::string more = *ReadWholeFile(logs.disk, SegmentPath(30), 1 << 20);
  const auto file = *logs.disk.Open(SegmentPath(15), OpenMode::kReadWrite);
  ASSERT_TRUE(file->WriteAt(*file->Size(), more.substr(0, 1'000)).ok());
  logs.ExpectToHeal();
}

TEST(SalvageTest, AnEmptiedLogThatNothingNamesStartsOver) {
  TwoLogs logs(Stop::kClean);
  ASSERT_TRUE(logs.bad.Open().ok() && logs.bad.DeleteRecords(Offset(90)).ok());
  ASSERT_TRUE(logs.bad.Maintain().ok() && logs.bad.Close().ok());
  logs.LoseHistory();
  ASSERT_TRUE(logs.disk.Remove("topic-3/topic-id").ok());
  ASSERT_EQ(logs.bad.Open(), absl::OkStatus());
  EXPECT_TRUE(logs.bad.log().damage().is_cut());
  ASSERT_TRUE(logs.bad.Append(BatchSpec()).ok() && logs.bad.Close().ok());
  ASSERT_EQ(logs.bad.Open(), absl::OkStatus());
  EXPECT_TRUE(logs.bad.Read(Offset(0)).ok()) << "the old log start has come back";
}

// With the end 0, it would seem to have lost committed records, and couldn't lead.
TEST(SalvageTest, AnEmptiedLogKeepsItsStartIfAnythingNamesIt) {
  for (const std::string_view proof : {"history", "other bits", "marks"}) {
    SCOPED_TRACE(proof);
    const bool is_remembered = proof == "marks";
    TwoLogs logs(Stop::kClean);
    ASSERT_TRUE(logs.bad.Open().ok() && logs.bad.DeleteRecords(Offset(90)).ok());
    ASSERT_TRUE(logs.bad.Maintain().ok() && logs.bad.Close().ok());
    logs.disk.FlipBit("topic-3/topic-id", 20, 0);
    if (proof != "history") logs.LoseHistory();
    ASSERT_TRUE(proof == "other bits" || logs.disk.Remove("topic-3/topic-id").ok());
    const auto log = PartitionLog::Open(logs.disk, logs.good.log().identity(), logs.config,
                                        logs.bad.now, Offset(is_remembered ? 90 : 0));
    ASSERT_EQ(log.status(), absl::OkStatus());
    EXPECT_EQ((*log)->log_start(), Offset(90));
    EXPECT_EQ((*log)->end(), Offset(90));
    EXPECT_EQ((*log)->last_epoch(), LeaderEpoch(4));
    EXPECT_FALSE((*log)->damage().is_cut());
  }
}

TEST(SalvageTest, ATruncationOfAllRecordsKeepsTheStartWhicheverFileIsLost) {
  for (const std::string lost : {"topic-3/log-start", "topic-3/topic-id"}) {
    TwoLogs logs(Stop::kClean, Offset(30));
    ASSERT_TRUE(logs.bad.Open().ok() && logs.disk.Remove(lost).ok());
    ASSERT_EQ(logs.Run(*logs.bad.log().TruncateTo(Offset(30), logs.bad.now, Cause::kReplaced)),
              absl::OkStatus());
    EXPECT_EQ(logs.bad.log().end(), Offset(30)) << lost;
    logs.bad.Drop();
    logs.disk.Restart(sim::SimCrash::kProcessOnly);
    ASSERT_EQ(logs.bad.Open(), absl::OkStatus());
    EXPECT_EQ(logs.bad.log().log_start(), Offset(30)) << lost;
    EXPECT_EQ(logs.bad.Append(BatchSpec())->base_offset, Offset(30)) << lost;
  }
}

TEST(SalvageTest, ALogThatNothingNamesOpensOnlyIfItsRecordsAreRemembered) {
  TwoLogs logs(Stop::kClean);
  const std::vector<FileInfo> files = *logs.disk.List("topic-3");
  for (const FileInfo& file : files) {
    if (!file.name.ends_with(kLogSuffix)) logs.Shorten("topic-3/" + file.name, 0);
  }
  LogConfig config = logs.config;
  ++config.salt;  // so no seal names it
  const auto open = [&](Offset remembered) {
    return PartitionLog::Open(logs.disk, logs.good.log().identity(), config, logs.bad.now,
                              remembered);
  };
  EXPECT_EQ(ReasonOf(open(Offset(0)).status()), Reason::kCorruptLog);
  const auto log = open(Offset(90));
  ASSERT_EQ(log.status(), absl::OkStatus());
  EXPECT_TRUE((*log)->damage().is_cut() && HasAside(logs.disk));
}

TEST(SalvageTest, ALogWithZerosInAllFilesStartsOver) {
  TwoLogs logs(Stop::kClean);
  const std::vector<FileInfo> files = *logs.disk.List("topic-3");
  for (const FileInfo& file : files) {
    logs.disk.Damage("topic-3/" + file.name, 0, std::string(file.size, '\0'));
  }
  logs.ExpectToHeal();
}

TEST(SalvageTest, ALogWithoutATopicIdOpensIfItsFirstBatchIsCut) {
  for (const uint64_t size : {kBatchHeaderBytes - 1, kBatchHeaderBytes}) {
    TwoLogs logs(Stop::kKilledWithoutCheckpoint);
    const std::vector<FileInfo> files = *logs.disk.List("topic-3");
    for (const FileInfo& file : files) {
      if (file.name.ends_with(kLogSuffix)) logs.Shorten("topic-3/" + file.name, size);
    }
    logs.Shorten("topic-3/topic-id", 3);
    if (size < kBatchHeaderBytes) logs.LoseHistory();  // such a log has nothing to lose
    logs.ExpectToHeal();
  }
}

TEST(SalvageTest, AnAcceptedHoleKeepsItsEpochAndIsNoDeletion) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  logs.disk.Damage(SegmentPath(0), 0, std::string(100, '\0'));
  logs.disk.FlipBit(SegmentPath(30), 1'000, 0);  // the first batch of epoch 3
  ASSERT_TRUE(logs.bad.Open().ok());
  logs.bad.log().damage().AcceptHoles();
  ASSERT_TRUE(logs.bad.Close().ok() && logs.bad.Open().ok());
  EXPECT_EQ(logs.bad.log().EpochAt(Offset(33)), LeaderEpoch(3));
  EXPECT_EQ(logs.bad.log().log_start(), Offset(0));
}

TEST(SalvageTest, AHoleTakesItsEpochsFromBatchesThatDontFit) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  logs.LoseHistory();
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(30)).ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  ASSERT_NE(logs.bad.log().epochs(), logs.good.log().epochs());
  const Buffer compacted =
      Buffer::FromString(MakeFillerBatch(Offset(0), Offset(33), LeaderEpoch(2)) +
                         MakeFillerBatch(Offset(33), Offset(66), LeaderEpoch(3)));
  EXPECT_EQ(ReasonOf(logs.Run(*logs.bad.log().damage().FillHole(0, Bound({compacted})))),
            Reason::kCorruptLog);
  logs.bad.log().damage().AcceptHoles();
  ASSERT_TRUE(logs.bad.Close().ok() && logs.bad.Open().ok());
  EXPECT_EQ(logs.bad.log().epochs(), logs.good.log().epochs());
}

TEST(SalvageTest, AHoleTakesNoEpochWhoseEndIsUnknown) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  logs.LoseHistory();
  for (const int64_t base : {30, 45, 60}) ASSERT_TRUE(logs.disk.Remove(SegmentPath(base)).ok());
  ASSERT_TRUE(logs.bad.Open().ok());
  const Buffer part = Buffer::FromString(MakeFillerBatch(Offset(0), Offset(33), LeaderEpoch(2)) +
                                         MakeFillerBatch(Offset(33), Offset(40), LeaderEpoch(3)));
  EXPECT_FALSE(logs.Run(*logs.bad.log().damage().FillHole(0, Bound({part}))).ok());
  EXPECT_NE(logs.bad.log().EpochAt(Offset(70)), LeaderEpoch(3));
}

TEST(SalvageTest, ARepairOverwritesNoIntactBatch) {
  TwoLogs logs(Stop::kClean);
  sim::SimFileSystem disk(3);
  LogHarness other(disk, logs.config);
  ASSERT_TRUE(other.Open().ok() && other.Append(BatchSpec{3, 300}, LeaderEpoch(2)).ok());
  logs.disk.FlipBit(SegmentPath(0), 100, 0);
  ASSERT_TRUE(logs.bad.Open().ok());
  MaintenanceJob scrub = *logs.bad.log().damage().TakeScrub(Offset(0), Offset(3), SIZE_MAX, 0);
  scrub.Run();
  const ScrubResult first = *scrub.scrubbed();
  ASSERT_TRUE(logs.bad.log().FinishMaintenance(std::move(scrub)).ok() && first.damaged);
  EXPECT_FALSE(logs.Run(*logs.bad.log().damage().RepairFrom(
                            first, Bound(other.Read(Offset(0))->batches_runs)))
                   .ok());
  EXPECT_TRUE(logs.bad.Read(Offset(3)).ok());
}

TEST(SalvageTest, AFilledSegmentIsFoundByTime) {
  TwoLogs logs(Stop::kKilledWithoutCheckpoint);
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(0)).ok());
  logs.ExpectToHeal();
  const auto found = logs.bad.log().PlanTimestampLookup(TimestampMs(1'000), Offset(90))();
  EXPECT_EQ(found.value().value().offset, Offset(0));
}

TEST(SalvageTest, NothingIsWrittenIntoAFileThatWasRemoved) {
  TwoLogs logs(Stop::kClean);
  ASSERT_TRUE(logs.bad.Open().ok() && logs.bad.Read(Offset(75)).ok());
  ASSERT_TRUE(logs.disk.Remove(SegmentPath(75)).ok());
  EXPECT_EQ(ReasonOf(logs.bad.Append(BatchSpec(), LeaderEpoch(4)).status()), Reason::kCorruptLog);
}

}  // namespace
}  // namespace catamaran::storage
