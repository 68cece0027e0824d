// A log that nobody writes to still frees its space, and is compacted.
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/compaction/compaction_model.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

int CountLogFiles(FileSystem& disk) {
  const std::vector<FileInfo> files = *disk.List("topic-3");
  return static_cast<int>(std::count_if(files.begin(), files.end(), [](const FileInfo& file) {
    return file.name.ends_with(".log");
  }));
}

// Crashes `work` at each of its disk operations, in both ways, and then runs `check`.
void CrashEverywhere(const LogConfig& config, const std::function<void(LogHarness&)>& prepare,
                     const std::function<bool(LogHarness&)>& work,
                     const std::function<void(LogHarness&, FileSystem&)>& check) {
  for (uint64_t at = 1;; ++at) {
    for (uint64_t seed = 0; seed < 6; ++seed) {
      SCOPED_TRACE(testing::Message() << "operation " << at << ", seed " << seed);
      sim::SimFileSystem disk(at * 100 + seed);
      LogHarness h(disk, config);
      ASSERT_TRUE(h.Open().ok());
      prepare(h);
      ASSERT_TRUE(h.Sync().ok());
      disk.SetCrashAfter(at);
      const bool is_whole = work(h);
      h.Drop();
      disk.Restart(seed == 0 ? sim::SimCrash::kProcessOnly : sim::SimCrash::kPowerLoss);
      const absl::Status opened = h.Open();
      ASSERT_TRUE(opened.ok()) << opened;
      check(h, disk);
      if (is_whole || testing::Test::HasFailure()) return;
    }
  }
}

TEST(IdleLogTest, TheActiveSegmentGoesWithItsLastRecord) {
  for (const bool by_age : {false, true}) {
    sim::SimFileSystem disk(1);
    LogHarness h(disk, {.retention_ms = 1'000});
    ASSERT_TRUE(h.Open().ok());
    ASSERT_TRUE(h.Append({.value_bytes = 100'000, .timestamp = h.now}).ok());
    if (by_age) h.now = h.now + 2'000;
    if (!by_age) {
      ASSERT_TRUE(h.DeleteRecords(Offset(1)).ok());
    }
    ASSERT_TRUE(h.Maintain().ok());
    EXPECT_LT(disk.used_bytes(), 30'000u);
    EXPECT_FALSE(h.log().has_deleted_segments());
    EXPECT_EQ(h.Append(BatchSpec())->base_offset, Offset(1));
    ASSERT_TRUE(h.Close().ok());
    ASSERT_TRUE(h.Open().ok());
    EXPECT_EQ(h.ReadBatches(Offset(1))->size(), 1u);
  }
}

TEST(IdleLogTest, ALogWithoutSegmentsKeepsItsEndAndItsProducersThroughEveryCrash) {
  static constexpr BatchSpec kLast{.producer = ProducerId(7)};
  CrashEverywhere(
      {.segment_bytes = 300},
      [](LogHarness& h) {
        for (int i = 0; i < 5; ++i) ASSERT_TRUE(h.Append(BatchSpec()).ok());
        ASSERT_TRUE(h.Append(kLast).ok());
      },
      [](LogHarness& h) {
        if (!h.DeleteRecords(Offset(6)).ok() || !h.Maintain().ok()) return false;
        h.log().damage().MoveRecoveryPoint();
        return h.Maintain().ok() && h.Append(BatchSpec()).ok() && h.Sync().ok();
      },
      [](LogHarness& h, FileSystem& disk) {
        ASSERT_GE(h.log().end(), Offset(6));
        EXPECT_TRUE(h.Append(kLast)->duplicate);
        EXPECT_TRUE(h.ReadBatches(h.log().log_start()).ok());
        ASSERT_TRUE(h.DeleteRecords(h.log().end()).ok());
        ASSERT_TRUE(h.Maintain().ok());
        EXPECT_EQ(CountLogFiles(disk), 0);
      });
}

TEST(IdleLogTest, ReplacedValuesGoAfterSegmentMsThroughEveryCrash) {
  const auto has_old_value = [](LogHarness& h) {
    DropCaches();
    const std::vector<std::string> batches = *h.ReadBatches(Offset(0));
    EXPECT_NE(batches.at(batches.size() - 1).find("new"), std::string::npos);
    return std::any_of(batches.begin(), batches.end(),
                       [](const auto& batch) { return batch.find("secret") != batch.npos; });
  };
  CrashEverywhere(
      {.segment_ms = 1'000, .delete_old_segments = false, .compact = true},
      [](LogHarness& h) {
        ASSERT_TRUE(h.Append(MakeKeyedBatch({{"a", "secret"}})).ok());
        ASSERT_TRUE(h.Append(MakeKeyedBatch({{"a", "new"}})).ok());
        ASSERT_TRUE(h.Maintain().ok() && h.Compact().ok());
        h.now = h.now + 2'000;
      },
      [](LogHarness& h) {
        return h.Maintain().ok() && h.Compact().ok() &&
               h.Append(MakeKeyedBatch({{"b", "new"}})).ok() && h.Sync().ok();
      },
      [&](LogHarness& h, FileSystem&) {
        h.now = h.now + 100'000;
        ASSERT_TRUE(h.Maintain().ok() && h.Compact().ok());
        EXPECT_FALSE(has_old_value(h));
        ASSERT_TRUE(h.Append(MakeKeyedBatch({{"c", "new"}})).ok());
        ASSERT_TRUE(h.Close().ok() && h.Open().ok());
        EXPECT_FALSE(has_old_value(h));
      });
}

TEST(IdleLogTest, ABusyLogGetsRetentionBetweenItsCheckpoints) {
  sim::SimFileSystem disk(1);
  LogHarness h(disk, {.segment_bytes = 100, .retention_bytes = 300});
  ASSERT_TRUE(h.Open().ok());
  for (int round = 0; round < 30; ++round) {
    ASSERT_TRUE(h.Append(BatchSpec()).ok());  // a segment of its own
    if (auto job = h.log().TakeMaintenance(h.now, h.log().end())) {
      job->Run();
      ASSERT_TRUE(h.log().FinishMaintenance(*std::move(job)).ok());
    }
  }
  EXPECT_LT(CountLogFiles(disk), 10);
}

}  // namespace
}  // namespace catamaran::storage
