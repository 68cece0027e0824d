// Two replicas of a compacted topic, whose batches differ.
#include "gtest/gtest.h"
#include "storage/segment/segment.h"
#include "tests/broker/replica/core/pair.h"
#include "tests/storage/log_harness.h"

namespace catamaran::broker {
namespace {

// The second has lost nothing, but hasn't seen that the first compacted the log.
class CompactedCopyTest : public ::testing::Test {
 protected:
  CompactedCopyTest() {
    config_.log.delete_retention_ms = 3'600'000;
    pair_.Configure(config_);
    pair_.StopCompacting(kSecond);
    for (const char* key : {"kept", "a", "a", "a", "a", "a"}) pair_.Write(key, "value");
    pair_.Connect(false);
  }
  // Of the gap that compaction has left in the first segment, if `at` is 100.
  void Rot(uint64_t at) {
    const auto files = *pair_.disk(kFirst).List("t-0");
    const auto first = std::find_if(files.begin(), files.end(), [](const FileInfo& file) {
      return file.name.ends_with(storage::kLogSuffix);
    });
    ASSERT_TRUE(pair_.disk(kFirst).FlipBit("t-0/" + first->name, at, 0));
    storage::DropCaches();
  }

  Pair pair_;
  ReplicaConfig config_ = Compacted();
};

TEST_F(CompactedCopyTest, ReadersWaitForAFollowerWhoseBatchesDoNotFit) {
  pair_.Run(20);
  Rot(100);
  pair_.failures_expected = 100;
  pair_.Connect(true);
  for (int i = 0; i < 5; ++i, pair_.Run(2)) {
    pair_.Read(kFirst, Offset(1));
    EXPECT_EQ(ReasonOf(pair_.read), Reason::kOverloaded) << pair_.read;
  }
}

TEST_F(CompactedCopyTest, ALogWhoseCompactionMissesAFileCanStillLead) {
  pair_.Run(20);
  const auto files = *pair_.disk(kFirst).List("t-0");
  for (const FileInfo& file : files) {
    const bool has_generation = std::count(file.name.begin(), file.name.end(), '.') == 2;
    if (!has_generation || !file.name.ends_with(storage::kLogSuffix)) continue;
    ASSERT_TRUE(pair_.disk(kFirst).Remove("t-0/" + file.name).ok());
  }
  storage::DropCaches();
  pair_.failures_expected = 100;
  for (int i = 0; i < 8; ++i) pair_.Write("b", "value");
  pair_.Run(20);
  ASSERT_LT(pair_.failures_expected, 100);
  EXPECT_EQ(pair_.core(kFirst).log()->health(), absl::OkStatus());
}

TEST_F(CompactedCopyTest, AFollowerStartsOverOnlyWhenTheLeaderIsWhole) {
  config_.log.delete_retention_ms = 0;
  pair_.Configure(config_);
  pair_.StopCompacting(kSecond);
  pair_.Write("a", std::nullopt);
  for (int i = 0; i < 8; ++i) pair_.Write("b", "value");
  pair_.Run(20);
  ASSERT_GT(pair_.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(6));
  Rot(40);
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_TRUE(pair_.ValuesOf(kSecond).contains("kept")) << "the last intact copy was deleted";
  EXPECT_EQ(pair_.ValuesOf(kFirst), pair_.ValuesOf(kSecond));
}

TEST_F(CompactedCopyTest, AnOlderCopyOfAFollowerThatHasStartedOverBringsNoKeyBack) {
  sim::SimFileSystem& disk = pair_.disk(kSecond);
  std::map<std::string, std::string> older;
  for (const auto files = *disk.List("t-0"); const FileInfo& file : files)
    older["t-0/" + file.name] = *ReadWholeFile(disk, "t-0/" + file.name, 1 << 20);
  pair_.CompactAll();
  pair_.Write("a", std::nullopt);
  for (int i = 0; i < 8; ++i) pair_.Write("b", "value");
  pair_.Run(20);
  ASSERT_GT(pair_.core(kFirst).log()->compactor().tombstones_complete_from(), Offset(6));
  pair_.Connect(true);
  pair_.Run(30);
  ASSERT_EQ(pair_.ValuesOf(kSecond), pair_.ValuesOf(kFirst));

  pair_.Connect(false);
  pair_.Wipe(kSecond);
  ASSERT_TRUE(disk.MakeDirectory("t-0").ok());
  for (const auto& [path, bytes] : older) ASSERT_TRUE(WriteFileAtomically(disk, path, bytes).ok());
  ++pair_.broker_epoch;
  pair_.Tell(kFirst, /*both=*/false);
  ASSERT_TRUE(pair_.ValuesOf(kSecond).contains("a"));
  pair_.Connect(true);
  pair_.Run(30);
  EXPECT_EQ(pair_.ValuesOf(kSecond), pair_.ValuesOf(kFirst));
}

TEST_F(CompactedCopyTest, AWriteTableKeepsTheRecordsOfTwoMinutesWhateverTheWallClockSays) {
  pair_.Connect(true);
  pair_.Admit();
  config_.is_write_table = true;
  config_.log.min_compaction_lag_ms = 120'000;
  pair_.RestartBoth(config_, [this] { pair_.SetWallClockAhead(3'600'000); });
  pair_.Lead(kFirst, /*both=*/true);
  pair_.Run(115, seconds(1));
  EXPECT_FALSE(pair_.core(kSecond).log()->compactor().is_compacted());
  pair_.Run(20, seconds(1));
  EXPECT_TRUE(pair_.core(kSecond).log()->compactor().is_compacted());
}

}  // namespace
}  // namespace catamaran::broker
