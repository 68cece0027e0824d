// Logs that are closed together end as if each had been closed alone, whatever fails.
#include <list>
#include <optional>

#include "base/latched_file_system.h"
#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

// Each log has one synced batch and one that isn't. The first one also has an older clean stop
// behind it, and the last one has a segment that still needs its index.
class LogsToClose {
 public:
  LogsToClose(uint64_t seed, int count) : disk(seed), files_(LatchSyncFailures(&disk)) {
    for (int i = 0; i < count; ++i) {
      LogConfig config;
      if (i + 1 == count) config.segment_bytes = 1'000;
      LogHarness& log = logs_.emplace_back(*files_, config, absl::StrCat("topic", i, "-3"));
      EXPECT_TRUE(log.Open().ok() && log.Append(kBatch).ok() && log.Sync().ok());
      EXPECT_TRUE(i > 0 || (log.Close().ok() && log.Open().ok()));
      EXPECT_TRUE(log.Append(kBatch).ok());
    }
  }

  // Returns how many closes have failed.
  int Close() {
    std::vector<MaintenanceJob*> jobs;
    for (LogHarness& log : logs_) jobs.push_back(&jobs_.emplace_back(log.log().Close()));
    MaintenanceJob::RunTogether(jobs);
    return static_cast<int>(
        std::count_if(jobs.begin(), jobs.end(), [](auto* job) { return !job->status().ok(); }));
  }

  void LosePowerAndCheck() {
    DropCaches();
    disk.Restart();
    disk.SetFaults({});
    disk.SetCapacity(sim::kSimDiskCapacityBytesDefault);
    int i = 0;
    for (const MaintenanceJob& job : jobs_) {
      LogHarness log(disk, {}, absl::StrCat("topic", i++, "-3"));
      const absl::Status opened = log.Open();
      ASSERT_TRUE(opened.ok()) << "VIOLATION: " << opened;
      const auto batches = log.ReadBatches(Offset(0));
      ASSERT_TRUE(batches.ok()) << "VIOLATION: " << batches.status();
      ASSERT_GE(batches->size(), job.status().ok() ? 2 : 1) << "VIOLATION: batches are lost";
      ASSERT_TRUE(!job.status().ok() || log.log().stats().recovered_bytes == 0)
          << "VIOLATION: a closed log needs recovery";
    }
  }

  sim::SimFileSystem disk;

 private:
  static constexpr BatchSpec kBatch{.value_bytes = 800};
  const std::unique_ptr<FileSystem> files_;
  std::list<LogHarness> logs_;
  std::list<MaintenanceJob> jobs_;
};

TEST(CloseTogetherTest, MoreLogsNeedNoMoreSyncs) {
  const auto operations = [](int count) {
    LogsToClose logs(1, count);
    const uint64_t before = logs.disk.operation_count();
    EXPECT_EQ(logs.Close(), 0);
    return logs.disk.operation_count() - before;
  };
  EXPECT_EQ(operations(50) - operations(10), 40 * 4) << "create, truncate, write and rename";
}

TEST(CloseTogetherTest, PowerFailsAtEveryOperation) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    for (uint64_t operation = 1; !HasFailure(); ++operation) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", operation " << operation);
      LogsToClose logs(seed, 5);
      logs.disk.SetCrashAfter(operation);
      const int failed = logs.Close();
      const bool crashed = logs.disk.crashed();
      EXPECT_EQ(failed > 0, crashed);
      logs.disk.SetCrashAfter(0);
      logs.LosePowerAndCheck();
      if (!crashed) break;
    }
  }
}

TEST(CloseTogetherTest, TheDiskFailsOrIsFull) {
  int failed = 0;
  for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    LogsToClose logs(seed, 5);
    logs.disk.SetFaults(
        {.write_error = 0.05, .sync_error = 0.05, .metadata_error = 0.05, .no_descriptor = 0.05});
    if (seed % 2 == 0) logs.disk.SetCapacity(logs.disk.used_bytes() + seed * 20);
    failed += logs.Close();
    logs.LosePowerAndCheck();
  }
  EXPECT_GT(failed, 0);
}

}  // namespace
}  // namespace catamaran::storage
