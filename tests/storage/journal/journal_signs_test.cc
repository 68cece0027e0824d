// New epochs in the journal, and the signs that an invalid last record leaves.
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "storage/journal/journal_file.h"
#include "storage/segment/checkpoint_file.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/journal/journaled_logs.h"
#include "tests/storage/log_files.h"

namespace catamaran::storage {
namespace {

// The log "i" is idle. The journal's first record has "a", "b" and "c", and its last "a" and "b".
class JournalSignsTest : public testing::Test {
 protected:
  void SetUp() override {
    logs_.config.salt = kTestSalt;
    for (const std::string& name : names_) ASSERT_TRUE(logs_[name].Open().ok());
    ASSERT_TRUE(logs_["i"].Append(BatchSpec()).ok() && logs_["i"].Close().ok());
    Round({"a", "b", "c"});
    Round({"a", "b"});
    path_ = disk_.List("")->back().name;
    ASSERT_TRUE(path_.starts_with("journal."));
    journal_ = ReadWholeFile(disk_, path_, 1 << 20).value();
    last_bytes_ = kFrameHeaderBytes + LoadBigEndian<uint32_t>(&journal_[kJournalBlockBytes + 8]) +
                  kFrameTrailerBytes;
  }
  // Returns the number of its disk operations.
  uint64_t Round(const std::vector<std::string>& names, LeaderEpoch epoch = LeaderEpoch(1)) {
    const uint64_t before = disk_.operation_count();
    for (const std::string& name : names) EXPECT_TRUE(logs_[name].Append(BatchSpec(), epoch).ok());
    EXPECT_TRUE(logs_.Sync(names).ok());
    return disk_.operation_count() - before;
  }
  // The logs that have a sign of loss after this journal's replay, and another power failure.
  std::string SignsOf(const std::string& journal) {
    EXPECT_TRUE(WriteFileAtomically(disk_, path_, journal).ok());
    EXPECT_EQ(ReplayJournal(disk_, 0), absl::OkStatus());
    disk_.Restart();
    std::string signs;
    for (const std::string& name : names_) {
      if (disk_.Remove(name + "/cut").ok()) signs += name;
    }
    return signs;
  }

  const std::vector<std::string> names_ = {"a", "b", "c", "i"};
  sim::SimFileSystem disk_{1};
  JournaledLogs logs_{disk_, 4 * kJournalBlockBytes};
  std::string path_;
  std::string journal_;
  size_t last_bytes_ = 0;
};

TEST_F(JournalSignsTest, ANewEpochTakesNoSyncOfItsOwn) {
  EXPECT_EQ(Round({"a", "b", "c"}), 3u + 2) << "a write for each, and the journal's write and sync";
  const uint64_t size = disk_.Stat("a/history")->size;
  EXPECT_EQ(Round({"a", "b", "c"}, LeaderEpoch(2)), 2 * 3u + 2) << "and a write of each history";
  const std::string history = ReadWholeFile(disk_, "a/history", 1 << 20).value();
  ASSERT_GT(history.size(), size);
  disk_.Restart();
  ASSERT_TRUE(disk_.Open("a/history", OpenMode::kReadWrite).value()->Truncate(size).ok());
  ASSERT_TRUE(ReplayJournal(disk_, 0).ok());
  EXPECT_EQ(ReadWholeFile(disk_, "a/history", 1 << 20).value(), history);
}

TEST_F(JournalSignsTest, AnIntactJournalLeavesNoSign) { EXPECT_EQ(SignsOf(journal_), ""); }

TEST_F(JournalSignsTest, ATornLastRecordLeavesNoSignInAnIdleLog) {
  for (size_t kept = 0; kept <= last_bytes_ - kFrameTrailerBytes; ++kept) {
    for (const size_t zeros : {(kJournalBlockBytes - kept) % 512, kJournalBlockBytes - kept}) {
      const std::string signs =
          SignsOf(journal_.substr(0, kJournalBlockBytes + kept) + std::string(zeros, '\0'));
      const bool has_id = kept >= kFrameHeaderBytes + sizeof(uint64_t);
      ASSERT_TRUE(signs == "ab" || signs == "abc" || (signs.empty() && !has_id)) << kept << signs;
    }
  }
}

TEST_F(JournalSignsTest, AFileThatEndsWithinASectorLeavesASignInEveryLog) {
  EXPECT_EQ(SignsOf(journal_.substr(0, 40)), "abci");
}

TEST_F(JournalSignsTest, AWrongFirstNameInTheLastRecordLeavesASignInEveryLog) {
  std::string damaged = journal_;
  for (const size_t byte : {40, 41}) damaged[kJournalBlockBytes + byte] ^= 1;
  EXPECT_EQ(SignsOf(damaged), "abci");
}

TEST_F(JournalSignsTest, TwoInvalidRecordsAtTheEndLeaveASignInEveryLog) {
  std::string damaged = journal_;
  for (const size_t at : {size_t{0}, kJournalBlockBytes}) damaged[at + kFrameHeaderBytes - 1] ^= 4;
  EXPECT_EQ(SignsOf(damaged), "abci");
}

TEST_F(JournalSignsTest, OneWrongBitInTheLastRecordLeavesASignInEveryLog) {
  for (size_t bit = 0; bit < last_bytes_ * 8; ++bit) {
    std::string damaged = journal_;
    damaged[kJournalBlockBytes + bit / 8] ^= static_cast<char>(1 << bit % 8);
    // With a wrong length, the checksum isn't found. But then the entries are intact.
    const bool is_in_length = bit / 8 >= 8 && bit / 8 < kFrameHeaderBytes;
    const std::string signs = SignsOf(damaged);
    ASSERT_TRUE(is_in_length ? signs.starts_with("ab") : signs == "abci") << bit << signs;
  }
}

}  // namespace
}  // namespace catamaran::storage
