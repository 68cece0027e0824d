// Jobs that share their syncs end as if each had run alone, whatever fails.
#include <list>
#include <optional>

#include "base/latched_file_system.h"
#include "gtest/gtest.h"
#include "storage/log/open_job.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_files.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

enum class Shared : uint8_t { kCloses, kCheckpoints, kDeletions, kFirstWrites, kRecoveries };

class SharingLogs {
 public:
  SharingLogs(Shared what, uint64_t seed, int count)
      : disk(seed), what_(what), files_(LatchSyncFailures(&disk)) {
    for (int i = 0; i < count; ++i) {
      Log& log = logs_.emplace_back(*files_, absl::StrCat("topic", i, "-3"));
      EXPECT_TRUE(log.harness.Open().ok());
      what == Shared::kFirstWrites ? PrepareFirstWrite(log, i) : Fill(log, i);
    }
    if (what != Shared::kRecoveries) return;
    for (Log& log : logs_) log.harness.Drop();
    DropCaches();
    disk.Restart(sim::SimCrash::kProcessOnly);
  }

  // Returns how many jobs have failed.
  int Run() {
    if (what_ == Shared::kFirstWrites) {
      Write();
    } else if (what_ == Shared::kRecoveries) {
      Recover();
    } else {
      Maintain();
    }
    return static_cast<int>(
        std::count_if(logs_.begin(), logs_.end(), [](const Log& log) { return !log.is_done; }));
  }

  // Makes the first writes durable as the sync service does for a few logs: file by file.
  void SyncWritten() {
    for (Log& log : logs_) {
      if (what_ == Shared::kFirstWrites && log.is_done && log.harness.Sync().ok()) ++log.durable;
    }
  }

  void LosePowerAndCheck() {
    DropCaches();
    disk.Restart();
    disk.SetFaults({});
    disk.SetCapacity(sim::kSimDiskCapacityBytesDefault);
    for (const Log& log : logs_) what_ == Shared::kDeletions ? CheckGone(log) : CheckWhole(log);
  }

  sim::SimFileSystem disk;

 private:
  static constexpr BatchSpec kBatch{.value_bytes = 800};
  struct Log {
    Log(FileSystem& fs, const std::string& name) : directory(name), harness(fs, Salted(), name) {}
    std::string directory;
    LogHarness harness;
    size_t durable = 0;  // batches
    bool is_done = false;
  };

  // One batch is synced, and one isn't. Every third log has an older clean stop behind it.
  static void Fill(Log& log, int i) {
    LogHarness& harness = log.harness;
    EXPECT_TRUE(harness.Append(kBatch).ok() && harness.Sync().ok());
    log.durable = 1;
    EXPECT_TRUE(i % 3 != 0 || (harness.Close().ok() && harness.Open().ok()));
    EXPECT_TRUE(harness.Append(kBatch, LeaderEpoch(1 + i % 2)).ok());
    // This one was only opened since its clean stop.
    EXPECT_TRUE(i != 1 || (harness.Close().ok() && harness.Open().ok()));
  }
  // A third of the logs has no directory yet. The others were stopped cleanly, and half of those
  // need a new segment by now.
  static void PrepareFirstWrite(Log& log, int i) {
    if (i % 3 == 2) return;
    EXPECT_TRUE(log.harness.Append(kBatch).ok() && log.harness.Close().ok());
    EXPECT_TRUE(log.harness.Open().ok());
    log.durable = 1;
    if (i % 3 == 1) log.harness.now = log.harness.now + LogConfig().segment_ms;
  }

  template <class Job>
  static void RunSharing(std::list<Job>& jobs) {
    std::vector<Job*> all;
    for (Job& job : jobs) all.push_back(&job);
    Job::ShareSyncs(all);
    for (Job& job : jobs) job.Run();
  }

  void Maintain() {
    std::list<MaintenanceJob> jobs;
    for (Log& each : logs_) {
      PartitionLog& log = each.harness.log();
      if (what_ == Shared::kCheckpoints) {
        log.OnClockStep(each.harness.now, 1);
        jobs.push_back(*log.TakeMaintenance(each.harness.now, log.end()));
      } else {
        jobs.push_back(what_ == Shared::kCloses ? log.Close() : log.Delete());
      }
      EXPECT_TRUE(jobs.back().can_share_syncs());
    }
    RunSharing(jobs);
    for (Log& log : logs_) {
      log.is_done = log.harness.log().FinishMaintenance(std::move(jobs.front())).ok();
      jobs.pop_front();
      if (log.is_done) log.durable = 2;
    }
  }

  void Write() {
    std::list<WriteJob> jobs;
    for (Log& log : logs_) {
      std::vector<StageRequest> requests;
      requests.push_back({MakeBatch(kBatch), {}});
      jobs.push_back(
          *log.harness.log().Stage(std::move(requests), LeaderEpoch(2), log.harness.now).job);
      EXPECT_TRUE(jobs.back().is_first());
    }
    RunSharing(jobs);
    for (Log& log : logs_) {
      log.is_done = log.harness.log().FinishWrite(std::move(jobs.front())).ok();
      jobs.pop_front();
    }
  }

  void Recover() {
    std::list<OpenJob> jobs;
    for (const Log& log : logs_) {
      jobs.push_back({files_.get(), {log.directory, TestPartition()}, Salted(), log.harness.now});
    }
    RunSharing(jobs);
    for (Log& log : logs_) {
      log.is_done = jobs.front().log->ok();
      if (log.is_done) log.durable = 2;  // only the process has crashed
      jobs.pop_front();
    }
  }

  void CheckWhole(const Log& log) {
    LogHarness again(disk, Salted(), log.directory);
    const absl::Status opened = again.Open();
    ASSERT_TRUE(opened.ok()) << "VIOLATION: " << opened;
    ASSERT_FALSE(HasAside(disk)) << "a crash needs no operator";
    const auto batches = again.ReadBatches(Offset(0));
    ASSERT_TRUE(batches.ok()) << "VIOLATION: " << batches.status();
    ASSERT_GE(batches->size(), log.durable) << "VIOLATION: batches are lost";
    const bool is_covered = what_ == Shared::kCloses || what_ == Shared::kCheckpoints;
    ASSERT_TRUE(!is_covered || !log.is_done || again.log().stats().recovered_bytes == 0)
        << "VIOLATION: recovery reads what a checkpoint covers";
  }

  void CheckGone(const Log& log) {
    const auto left = disk.List(log.directory);
    ASSERT_TRUE(!log.is_done || !left.ok()) << "VIOLATION: a deleted log is back";
    ASSERT_TRUE(!left.ok() || left->empty() ||
                *ReadLogDirectoryIdentity(disk, log.directory) == TestPartition())
        << "VIOLATION: the remains of a log have no identity";
  }

  const Shared what_;
  const std::unique_ptr<FileSystem> files_;
  std::list<Log> logs_;
};

class SharedSyncsTest : public testing::TestWithParam<Shared> {};

TEST_P(SharedSyncsTest, NoLogSyncsAlone) {
  SharingLogs logs(GetParam(), 1, 20);
  logs.disk.FailNext(sim::SimDiskOperation::kSync);
  logs.disk.FailNext(sim::SimDiskOperation::kSyncDirectory);
  EXPECT_EQ(logs.Run(), 0);
}

TEST_P(SharedSyncsTest, PowerFailsAtEveryOperation) {
  for (uint64_t seed = 1; seed <= 10; ++seed) {
    for (uint64_t operation = 1; !HasFailure(); ++operation) {
      SCOPED_TRACE(testing::Message() << "seed " << seed << ", operation " << operation);
      SharingLogs logs(GetParam(), seed, 5);
      logs.disk.SetCrashAfter(operation);
      const int failed = logs.Run();
      const bool crashed = logs.disk.crashed();
      EXPECT_EQ(failed > 0, crashed);
      logs.disk.SetCrashAfter(0);
      logs.SyncWritten();
      logs.LosePowerAndCheck();
      if (!crashed) break;
    }
  }
}

TEST_P(SharedSyncsTest, TheDiskFailsOrIsFull) {
  int failed = 0;
  for (uint64_t seed = 1; seed <= 200 && !HasFailure(); ++seed) {
    SCOPED_TRACE(testing::Message() << "seed " << seed);
    SharingLogs logs(GetParam(), seed, 5);
    logs.disk.SetFaults(
        {.write_error = 0.05, .sync_error = 0.05, .metadata_error = 0.05, .no_descriptor = 0.05});
    if (seed % 2 == 0) logs.disk.SetCapacity(logs.disk.used_bytes() + seed * 20);
    failed += logs.Run();
    logs.SyncWritten();
    logs.LosePowerAndCheck();
  }
  EXPECT_GT(failed, 0);
}

std::string NameOfShared(const testing::TestParamInfo<Shared>& shared) {
  constexpr const char* kNames[] = {"Closes", "Checkpoints", "Deletions", "FirstWrites",
                                    "Recoveries"};
  return kNames[shared.index];
}

INSTANTIATE_TEST_SUITE_P(Jobs, SharedSyncsTest,
                         testing::Values(Shared::kCloses, Shared::kCheckpoints, Shared::kDeletions,
                                         Shared::kFirstWrites, Shared::kRecoveries),
                         NameOfShared);

}  // namespace
}  // namespace catamaran::storage
