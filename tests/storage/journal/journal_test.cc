#include "storage/journal/journal.h"

#include <optional>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "storage/data_directory.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/journal/journaled_logs.h"
#include "tests/storage/other_file_system.h"

namespace catamaran::storage {
namespace {

class JournalTest : public testing::Test {
 protected:
  using Operation = sim::SimDiskOperation;
  static constexpr uint64_t kRecordsPerFile = 4;

  void SetUp() override { ASSERT_TRUE(Start().ok()); }

  absl::Status Start() {
    CATAMARAN_RETURN_IF_ERROR(DataDirectory::Open(files_, {.node = BrokerId(1)}, random_).status());
    logs_.emplace(files_, kRecordsPerFile * kJournalBlockBytes);
    for (const std::string& name : names_) CATAMARAN_RETURN_IF_ERROR((*logs_)[name].Open());
    return absl::OkStatus();
  }
  absl::Status LosePower() {
    logs_.reset();
    DropCaches();
    disk_.Restart();
    return Start();
  }
  absl::Status WriteToAll(size_t bytes = 600) {
    for (const std::string& name : names_) {
      CATAMARAN_RETURN_IF_ERROR((*logs_)[name].Append(BatchSpec{.value_bytes = bytes}).status());
    }
    return logs_->Sync(names_);
  }
  void WriteRounds(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) ASSERT_TRUE(WriteToAll().ok());
  }
  // Appends to one other log until the first file, which must be full, is due to be retired.
  void PaceRetirement() {
    ASSERT_TRUE((*logs_)["z-3"].Open().ok());
    for (uint64_t i = 1; i < kRecordsPerFile; ++i) {
      ASSERT_TRUE((*logs_)["z-3"].Append(BatchSpec()).ok() && logs_->Sync({"z-3"}).ok());
    }
    logs_->background.Run();
  }
  void ExpectEverywhere(size_t batches) {
    for (const std::string& name : names_) {
      EXPECT_EQ((*logs_)[name].ReadBatches(Offset(0)).value().size(), batches) << name;
    }
  }
  std::vector<std::string> JournalFiles() {
    std::vector<std::string> found;
    const auto all = disk_.List("");
    for (const FileInfo& file : *all) {
      if (file.name.starts_with("journal.")) found.push_back(file.name);
    }
    return found;
  }

  Random random_{1};
  sim::SimFileSystem disk_{1};
  OtherFileSystem files_{&disk_, /*reliable=*/true};
  std::vector<std::string> names_ = {"a-3", "b-3", "c-3", "d-3", "e-3"};
  std::optional<JournaledLogs> logs_;
};

TEST_F(JournalTest, ARoundOfSmallAppendsTakesOneWriteAndOneSync) {
  WriteRounds(1);
  const uint64_t before = disk_.operation_count();
  WriteRounds(1);
  EXPECT_EQ(disk_.operation_count() - before, names_.size() + 2) << "a write for each log";
  EXPECT_EQ(files_.syncs_of_all, 0);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(2);
  EXPECT_THAT(JournalFiles(), testing::IsEmpty());
}

TEST_F(JournalTest, LargeAppendsAndASingleLogNeedNone) {
  ASSERT_TRUE(WriteToAll(kJournaledBytesPerLogMax).ok());
  names_.resize(1);
  WriteRounds(1);
  EXPECT_THAT(JournalFiles(), testing::IsEmpty());
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(2);
}

TEST_F(JournalTest, ALogThatMustNotUseItDoesNot) {
  for (const std::string& name : names_) (*logs_)[name].log().SetConfig({});
  WriteRounds(2);
  EXPECT_THAT(JournalFiles(), testing::IsEmpty());
}

TEST_F(JournalTest, WhileBothFilesAreFullTheSegmentsAreSynced) {
  WriteRounds(2 * kRecordsPerFile);
  EXPECT_EQ(files_.syncs_of_all, 0);
  WriteRounds(1);
  EXPECT_EQ(files_.syncs_of_all, 1);
  logs_->background.Run();
  EXPECT_EQ(files_.syncs_of_all, 2);
  WriteRounds(kRecordsPerFile);
  EXPECT_EQ(files_.syncs_of_all, 2);
  EXPECT_EQ(JournalFiles().size(), 2u);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(3 * kRecordsPerFile + 1);
}

TEST_F(JournalTest, AFullFileIsRetiredLogByLog) {
  WriteRounds(kRecordsPerFile);
  const std::string first = JournalFiles().at(0);
  PaceRetirement();
  EXPECT_FALSE(disk_.Stat(first).ok());
  EXPECT_EQ(files_.syncs_of_all, 0);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile);
}

TEST_F(JournalTest, TheAppendsSetThePaceOfARetirement) {
  WriteRounds(kRecordsPerFile + 1);
  const uint64_t before = disk_.operation_count();
  logs_->background.Run();
  EXPECT_EQ(disk_.operation_count() - before, 2u + 2) << "the seal, and two of five logs";
  EXPECT_FALSE(logs_->journal().has_chores());
}

TEST_F(JournalTest, TheLastRecordOfAFullFileIsNotTakenForTorn) {
  WriteRounds(kRecordsPerFile);
  const std::string first = JournalFiles().at(0);
  WriteRounds(1);
  logs_->background.Run();
  ASSERT_TRUE(disk_.FlipBit(first, (kRecordsPerFile - 1) * kJournalBlockBytes + 100, 3));
  EXPECT_EQ(ReasonOf(LosePower()), Reason::kCorruptLog);
}

TEST_F(JournalTest, WhatAFailedSyncOfOneLogDroppedIsReplayed) {
  WriteRounds(kRecordsPerFile);
  disk_.FailNext(Operation::kSync, 1, "e-3/");
  PaceRetirement();
  EXPECT_EQ(ReasonOf(WriteToAll()), Reason::kStorageFailed);
  ASSERT_TRUE(LosePower().ok());
  for (const std::string& name : names_) EXPECT_GE((*logs_)[name].log().end(), Offset(4));
}

TEST_F(JournalTest, ALogThatIsNoLongerOpenTakesASyncOfAll) {
  WriteRounds(kRecordsPerFile);
  (*logs_)["c-3"].Drop();
  PaceRetirement();
  EXPECT_EQ(files_.syncs_of_all, 1);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile);
}

TEST_F(JournalTest, ARemovedFileStaysRemovedWithoutASyncOfAll) {
  const std::string segment = "/00000000000000000000.log";
  WriteRounds(kRecordsPerFile);
  const std::string first = JournalFiles().at(0);
  for (const std::string& name : names_) ASSERT_TRUE(disk_.Remove(name + segment).ok());
  PaceRetirement();
  EXPECT_FALSE(disk_.Stat(first).ok());
  EXPECT_EQ(files_.syncs_of_all, 0);
  disk_.Restart();
  for (const std::string& name : names_) EXPECT_FALSE(disk_.Stat(name + segment).ok()) << name;
}

TEST_F(JournalTest, ADirectoryThatSomebodyMovedAwayAndBackKeepsItsRecords) {
  WriteRounds(kRecordsPerFile);
  for (const std::string& name : names_) ASSERT_TRUE(disk_.Rename(name, name + ".moved").ok());
  PaceRetirement();
  for (const std::string& name : names_) ASSERT_TRUE(disk_.Rename(name + ".moved", name).ok());
  ASSERT_TRUE(disk_.SyncDirectory("").ok());
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile);
}

TEST_F(JournalTest, ADeletedLogTakesNoSyncOfAll) {
  WriteRounds(kRecordsPerFile);
  const std::string first = JournalFiles().at(0);
  ASSERT_TRUE((*logs_)["c-3"].Delete().ok());
  std::erase(names_, "c-3");
  PaceRetirement();
  EXPECT_FALSE(disk_.Stat(first).ok());
  EXPECT_EQ(files_.syncs_of_all, 0);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile);
}

TEST_F(JournalTest, ClosedFilesDontEachSyncAll) {
  WriteRounds(kRecordsPerFile);
  DropCaches();
  PaceRetirement();
  EXPECT_EQ(files_.syncs_of_all, 2);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile);
}

TEST_F(JournalTest, OneSyncOfAllCoversEveryFileThatWasClosedBefore) {
  const auto sync_each = [this] {
    for (const std::string& name : names_) {
      ASSERT_TRUE((*logs_)[name].Append(BatchSpec{.value_bytes = kJournaledBytesPerLogMax}).ok());
      ASSERT_TRUE(logs_->Sync({name}).ok());
    }
  };
  for (int round = 1; round <= 2; ++round) {
    WriteRounds(1);
    DropCaches();
    sync_each();
    EXPECT_EQ(files_.syncs_of_all, round);
  }
}

TEST_F(JournalTest, AFileGrowsWithItsLogsUpToTheBoundAndIsRetiredLogByLog) {
  logs_.emplace(files_, kRecordsPerFile * kJournalBlockBytes, /*seed=*/1, /*widens=*/true);
  for (const std::string& name : names_) ASSERT_TRUE((*logs_)[name].Open().ok());
  WriteRounds(2 * kRecordsPerFile);
  ASSERT_EQ(JournalFiles().size(), 1u);
  const std::string first = JournalFiles().at(0);
  for (int i = 0; i < 6; ++i) {
    EXPECT_TRUE(i > 4 || disk_.Stat(first).ok());
    WriteRounds(1);
    EXPECT_EQ(JournalFiles().size(), 2u);
    logs_->background.Run();
  }
  EXPECT_FALSE(disk_.Stat(first).ok());
  EXPECT_EQ(files_.syncs_of_all, 0);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(2 * kRecordsPerFile + 6);
}

TEST_F(JournalTest, AWideFileIsReplayed) {
  WriteRounds(1);
  const auto file = disk_.Open(JournalFiles().at(0), OpenMode::kReadWrite);
  ASSERT_TRUE((*file)->WriteAt(kJournalFileBytesMax, "x").ok() && (*file)->SyncData().ok());
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(1);
}

TEST_F(JournalTest, ARoundOfManyLogsSyncsItsFewLargeOnesOneByOne) {
  logs_.emplace(files_, kJournalFileBytesMax);
  names_.clear();
  for (size_t i = 0; i < 256; ++i) {
    LogHarness& log = (*logs_)[names_.emplace_back(absl::StrCat("t", i, "-3"))];
    const size_t bytes = i < 4 ? kJournaledBytesPerLogMax : 600;
    ASSERT_TRUE(log.Open().ok() && log.Append(BatchSpec{.value_bytes = bytes}).ok());
  }
  ASSERT_TRUE(logs_->Sync(names_).ok());
  EXPECT_EQ(JournalFiles().size(), 1u);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(1);
}

TEST(JournalPiecesTest, ASegmentIsWrittenBackWheneverItCompletesAPiece) {
  sim::SimFileSystem disk(1);
  JournaledLogs logs(disk, kJournalFileBytesMax);
  ASSERT_TRUE(logs["a-3"].Open().ok() && logs["b-3"].Open().ok());
  ASSERT_TRUE(logs["b-3"].Append(BatchSpec()).ok());
  int pieces = 0;
  for (int i = 0; i < 64; ++i) {
    ASSERT_TRUE(logs["a-3"].Append(BatchSpec{.value_bytes = 16 << 10}).ok());
    ASSERT_TRUE(logs.Sync({"a-3", "b-3"}).ok());
    pieces += logs.journal().has_chores();
    logs.background.Run();
  }
  EXPECT_EQ(pieces, 4);
}

TEST_F(JournalTest, AFailedWriteCostsNoRecordAndAFailedSyncIsFinal) {
  WriteRounds(1);
  disk_.FailNext(Operation::kWrite, 1, "journal.");
  WriteRounds(2);
  disk_.FailNext(Operation::kSync, 1, "journal.");
  EXPECT_EQ(ReasonOf(WriteToAll()), Reason::kStorageFailed);
  EXPECT_FALSE(logs_->journal().RetireFullFiles().ok());
  ASSERT_TRUE(LosePower().ok());
  for (const std::string& name : names_) EXPECT_GE((*logs_)[name].log().end(), Offset(3));
}

TEST_F(JournalTest, WhatAFailedSyncOfTheSegmentsDroppedIsReplayed) {
  WriteRounds(2 * kRecordsPerFile);
  disk_.FailNext(Operation::kSyncAll);
  logs_->background.Run();
  EXPECT_EQ(ReasonOf(logs_->journal().Clear()), Reason::kStorageFailed);
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(2 * kRecordsPerFile);
}

TEST_F(JournalTest, ALogIsDeletedWithoutItAndItsSuccessorGetsNoneOfItsRecords) {
  WriteRounds(3);
  disk_.SetCapacity(0);
  for (const std::string& name : names_) ASSERT_TRUE((*logs_)[name].Delete().ok());
  EXPECT_EQ(files_.syncs_of_all, 0);
  disk_.SetCapacity(sim::kSimDiskCapacityBytesDefault);
  for (const std::string& name : names_) ASSERT_TRUE((*logs_)[name].Open().ok());
  WriteRounds(1);
  EXPECT_EQ(files_.syncs_of_all, 1) << "one for all of them";
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(1);
}

TEST_F(JournalTest, ADirectoryIsRenamedWithAllOfItsRecords) {
  WriteRounds(3);
  ASSERT_TRUE(logs_->journal().Rename("a-3", "stray.0").ok());
  ASSERT_TRUE(disk_.SyncDirectory("").ok());
  names_ = {"stray.0"};
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(3);
}

TEST_F(JournalTest, ACleanStopLeavesNone) {
  WriteRounds(kRecordsPerFile + 1);
  ASSERT_TRUE(logs_->journal().Clear().ok());
  disk_.Restart();
  EXPECT_THAT(JournalFiles(), testing::IsEmpty());
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(kRecordsPerFile + 1);
}

TEST_F(JournalTest, ADamagedRecordEndsTheStartUntilAnOperatorDecides) {
  WriteRounds(3);
  const std::string file = JournalFiles().at(0);
  for (uint64_t at = kJournalBlockBytes; at < kJournalBlockBytes + 100; ++at) {
    ASSERT_TRUE(disk_.FlipBit(file, at, 3));
    const absl::Status replayed = ReplayJournal(disk_, 0);
    ASSERT_EQ(ReasonOf(replayed), Reason::kCorruptLog) << at;
    ASSERT_THAT(std::string(replayed.message()), testing::HasSubstr(file));
    ASSERT_TRUE(disk_.FlipBit(file, at, 3));
  }
  ASSERT_TRUE(disk_.Damage(file, 0, std::string(kJournalBlockBytes, '\0')));
  EXPECT_EQ(ReasonOf(LosePower()), Reason::kCorruptLog);
  ASSERT_TRUE(disk_.Remove(file).ok());
  ASSERT_TRUE(Start().ok());
  ExpectEverywhere(3);
}

TEST_F(JournalTest, ItIsNotReplayedIntoABackupThatWasCopiedOverIt) {
  WriteRounds(1);
  const std::string file = JournalFiles().at(0);
  ASSERT_TRUE(disk_.Rename(file, "journal.2" + file.substr(file.rfind('.'))).ok());
  const uint64_t operations = disk_.operation_count();
  EXPECT_EQ(ReasonOf(ReplayJournal(disk_, 1)), Reason::kDirectoryMismatch);
  EXPECT_EQ(disk_.operation_count(), operations);
  EXPECT_TRUE(ReplayJournal(disk_, 3).ok()) << "an older release was started, and has refused";
}

TEST_F(JournalTest, ALogThatFailsIsNamedAndTheOthersAreReplayed) {
  WriteRounds(3);
  disk_.FailNext(Operation::kWrite, 1, "a-3/");
  EXPECT_THAT(std::string(LosePower().message()), testing::HasSubstr("a-3/"));
  ASSERT_TRUE(disk_.Remove(JournalFiles().at(0)).ok());
  names_.erase(names_.begin());
  ASSERT_TRUE(LosePower().ok());
  ExpectEverywhere(3);
}

TEST_F(JournalTest, ReplayFreesTheSpareFileOnAFullDisk) {
  WriteRounds(3);
  logs_.reset();
  DropCaches();
  for (const std::string& name : names_) {
    const auto log = disk_.Open(name + "/00000000000000000000.log", OpenMode::kReadWrite);
    ASSERT_TRUE((*log)->Truncate(0).ok());
  }
  disk_.SetCapacity(disk_.used_bytes());
  ASSERT_TRUE(Start().ok());
  ExpectEverywhere(3);
}

}  // namespace
}  // namespace catamaran::storage
