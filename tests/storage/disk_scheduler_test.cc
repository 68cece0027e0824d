// What the scheduler gives to the pool, and when.
#include "storage/disk_scheduler.h"

#include <deque>
#include <list>

#include "gtest/gtest.h"
#include "tests/sim/sim_file_system.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {
namespace {

// Runs its tasks at once.
class InlineShard final : public Executor {
 public:
  void Post(Task task) override { std::move(task)(); }
  TimerId PostAt(MonotonicTime, Task) override { return kNoTimer; }
  bool Cancel(TimerId) override { return false; }
  bool IsCurrent() const override { return true; }
};

class HeldPool final : public IoPool {
 public:
  struct Held {
    IoLane lane;
    Task job;
    Task done;
  };
  void Submit(IoLane lane, Task job, Executor*, Task done) override {
    held.push_back({lane, std::move(job), std::move(done)});
  }
  void Run(size_t index) {
    Held one = std::move(held[index]);
    held.erase(held.begin() + static_cast<ptrdiff_t>(index));
    std::move(one.job)();
    std::move(one.done)();
  }
  // Returns how many there were.
  int RunAll() {
    int count = 0;
    for (; !held.empty(); ++count) Run(0);
    return count;
  }

  std::deque<Held> held;
};

class DiskSchedulerTest : public testing::Test {
 protected:
  void Use(SyncStrategy strategy, int threads = 2) {
    sync_ = MakeSyncService(strategy, disk_, pool_);
    scheduler_ = std::make_shared<DiskScheduler>(pool_, *sync_, threads);
  }
  void SetUp() override { Use(SyncStrategy::kAdaptive); }

  PartitionLog& NewLog() {
    LogHarness& log = logs_.emplace_back(disk_, LogConfig(), absl::StrCat("t", logs_.size(), "-3"));
    EXPECT_TRUE(log.Open().ok() && log.Append(BatchSpec()).ok() && log.Append(BatchSpec()).ok());
    return log.log();
  }
  void Submit(PartitionLog& log, MaintenanceJob job, Executor* shard) {
    auto owned = std::make_shared<MaintenanceJob>(std::move(job));
    last_ticket_ = scheduler_->Submit(
        owned.get(), [owned] { owned->Run(); }, shard,
        [this, owned, &log] {
          const DiskLine line = owned->line();
          ended_.emplace_back(line, log.FinishMaintenance(std::move(*owned)));
        });
  }
  void Delete(int count) {
    for (int i = 0; i < count; ++i) {
      PartitionLog& log = NewLog();
      Submit(log, log.Delete(), &shard_);
    }
  }
  void Checkpoint(int count, Executor* shard) {
    for (int i = 0; i < count; ++i) {
      PartitionLog& log = NewLog();
      log.OnClockStep(kNow, 1);
      Submit(log, *log.TakeMaintenance(kNow, log.end()), shard);
    }
  }
  void Truncate() {
    PartitionLog& log = NewLog();
    Submit(log, *log.TruncateTo(Offset(1), kNow, Cause::kReplaced), &shard_);
  }
  int Ended(DiskLine line, absl::StatusCode code = absl::StatusCode::kOk) const {
    return static_cast<int>(std::count_if(ended_.begin(), ended_.end(), [&](const auto& each) {
      return each.first == line && each.second.code() == code;
    }));
  }

  static constexpr TimestampMs kNow{1'000'000};
  sim::SimFileSystem disk_{1};
  InlineShard shard_;
  std::list<LogHarness> logs_;
  HeldPool pool_;
  DiskScheduler::Ticket last_ticket_ = 0;
  std::unique_ptr<SyncService> sync_;
  std::shared_ptr<DiskScheduler> scheduler_;
  std::vector<std::pair<DiskLine, absl::Status>> ended_;
};

TEST_F(DiskSchedulerTest, AFloodOfDeletionsTakesOneBackgroundThreadAndFewTurns) {
  Delete(1'100);
  ASSERT_EQ(pool_.held.size(), 1u);
  EXPECT_EQ(pool_.held[0].lane, IoLane::kBackground);
  EXPECT_EQ(pool_.RunAll(), 3) << "the first one, 1,024, and the rest";
  EXPECT_EQ(Ended(DiskLine::kDeletion), 1'100);
  const std::vector<FileInfo> left = disk_.List("").value();
  EXPECT_TRUE(
      std::none_of(left.begin(), left.end(), [](const auto& file) { return file.is_directory; }));
}

TEST_F(DiskSchedulerTest, SweepsHoldUpNoOtherJobAndNoStop) {
  int swept = 0;
  int ended = 0;
  for (int i = 0; i < 20; ++i) {
    scheduler_->Submit(
        DiskScheduler::Sweep(), [&swept] { ++swept; }, &shard_, [&ended] { ++ended; });
  }
  Delete(1);
  Checkpoint(1, &shard_);
  ASSERT_EQ(pool_.held.size(), 3u);
  scheduler_->DropRoutine(&shard_);
  EXPECT_EQ(pool_.RunAll(), 3);
  EXPECT_EQ(swept, 1);
  EXPECT_EQ(ended, 20);
}

TEST_F(DiskSchedulerTest, AHurriedJobPassesTheRoutineAndRunsOnce) {
  Use(SyncStrategy::kFdatasync);
  Checkpoint(50, &shard_);
  scheduler_->Hurry(last_ticket_);
  scheduler_->Hurry(last_ticket_);
  ASSERT_EQ(pool_.held.size(), 2u);
  pool_.Run(1);
  EXPECT_TRUE(disk_.Stat("t49-3/checkpoint").ok());
  EXPECT_EQ(pool_.RunAll(), 49);
  EXPECT_EQ(Ended(DiskLine::kRoutine), 50);
}

TEST_F(DiskSchedulerTest, TruncationsAndHurriedJobsDontWaitForEachOther) {
  Checkpoint(5, &shard_);
  for (uint64_t i = 0; i < 4; ++i) scheduler_->Hurry(last_ticket_ - i);
  for (int i = 0; i < 4; ++i) Truncate();
  for (int turn = 1; turn <= 3; ++turn) {
    pool_.Run(1);
    pool_.Run(1);
    EXPECT_EQ(Ended(DiskLine::kAwaited), turn);
    EXPECT_EQ(Ended(DiskLine::kRoutine), turn);
  }
  EXPECT_EQ(pool_.RunAll(), 3);
}

TEST_F(DiskSchedulerTest, AHurriedSweepPassesTheOthers) {
  std::vector<int> swept;
  for (int i = 0; i < 20; ++i) {
    last_ticket_ = scheduler_->Submit(
        DiskScheduler::Sweep(), [&swept, i] { swept.push_back(i); }, &shard_, [] {});
  }
  scheduler_->Hurry(last_ticket_);
  pool_.Run(1);
  EXPECT_EQ(swept, std::vector<int>{19});
  EXPECT_EQ(pool_.RunAll(), 19);
}

TEST_F(DiskSchedulerTest, NewLogsOpenInSmallBatchesWithoutASyncOfAll) {
  std::list<OpenJob> jobs;
  int opened = 0;
  for (int i = 0; i < 400; ++i) {
    OpenJob* job = &jobs.emplace_back(OpenJob{&disk_, {absl::StrCat("new-", i), {}}, {}});
    job->is_at_start = false;
    scheduler_->Submit(
        job, [job] { job->Run(); }, &shard_, [job, &opened] { opened += job->log->ok(); });
  }
  disk_.FailNext(sim::SimDiskOperation::kSyncAll);
  ASSERT_EQ(pool_.held.size(), 4u);
  for (int i = 0; i < 5; ++i) pool_.Run(0);
  EXPECT_EQ(opened, 4 + 8);
  pool_.RunAll();
  EXPECT_EQ(opened, 400);
}

TEST_F(DiskSchedulerTest, MoreThreadsServeEachLine) {
  Use(SyncStrategy::kFdatasync, 16);
  Checkpoint(20, &shard_);
  EXPECT_EQ(pool_.held.size(), 8u);
  Delete(20);
  EXPECT_EQ(pool_.held.size(), 8u + 8);
  EXPECT_EQ(pool_.RunAll(), 40);
}

TEST_F(DiskSchedulerTest, NoLineWaitsForAnother) {
  Delete(50);
  Checkpoint(70, &shard_);
  Truncate();
  ASSERT_EQ(pool_.held.size(), 3u);
  pool_.Run(2);
  EXPECT_EQ(Ended(DiskLine::kAwaited), 1);
  EXPECT_EQ(pool_.RunAll(), 4);
  EXPECT_EQ(ended_.size(), 121u);
}

TEST_F(DiskSchedulerTest, AFewLogsDontSyncTheWholeFileSystem) {
  Delete(1 + static_cast<int>(kAdaptiveLogsMax));
  Checkpoint(1 + 64, &shard_);
  disk_.FailNext(sim::SimDiskOperation::kSyncAll);
  pool_.RunAll();
  EXPECT_EQ(Ended(DiskLine::kRoutine), 1 + 64);
  EXPECT_EQ(Ended(DiskLine::kDeletion), 1 + static_cast<int>(kAdaptiveLogsMax));
}

TEST_F(DiskSchedulerTest, TheStrategyFdatasyncNeverSyncsTheWholeFileSystem) {
  Use(SyncStrategy::kFdatasync);
  Checkpoint(70, &shard_);
  disk_.FailNext(sim::SimDiskOperation::kSyncAll);
  pool_.RunAll();
  EXPECT_EQ(Ended(DiskLine::kRoutine), 70);
}

TEST_F(DiskSchedulerTest, AJobThatCantShareKeepsItsTurn) {
  Checkpoint(70, &shard_);
  LogConfig small;
  small.segment_bytes = 1;
  LogHarness sealed(disk_, small, "sealed-3");
  ASSERT_TRUE(sealed.Open().ok() && sealed.Append(BatchSpec()).ok());
  ASSERT_TRUE(sealed.Append(BatchSpec()).ok());
  MaintenanceJob job = *sealed.log().TakeMaintenance(kNow, sealed.log().end());
  ASSERT_FALSE(job.can_share_syncs());
  Submit(sealed.log(), std::move(job), &shard_);
  Checkpoint(70, &shard_);
  pool_.Run(0);
  pool_.Run(0);
  EXPECT_EQ(Ended(DiskLine::kRoutine), 140);
  Checkpoint(70, &shard_);
  pool_.Run(0);
  EXPECT_EQ(Ended(DiskLine::kRoutine), 141);
  EXPECT_EQ(pool_.RunAll(), 1);
}

TEST_F(DiskSchedulerTest, AStopDropsOnlyTheRoutineOfItsShard) {
  InlineShard other;
  Checkpoint(3, &other);
  Delete(3);
  Truncate();
  Truncate();
  Checkpoint(10, &shard_);
  scheduler_->DropRoutine(&shard_);
  EXPECT_EQ(Ended(DiskLine::kRoutine, absl::StatusCode::kCancelled), 10);
  pool_.RunAll();
  EXPECT_EQ(Ended(DiskLine::kRoutine), 3);
  EXPECT_EQ(Ended(DiskLine::kDeletion), 3);
  EXPECT_EQ(Ended(DiskLine::kAwaited), 2);

  LogHarness& dropped = logs_.back();
  ASSERT_TRUE(dropped.Close().ok() && dropped.Open().ok());
  EXPECT_EQ(dropped.log().end(), Offset(2));
  EXPECT_EQ(dropped.log().stats().recovered_bytes, 0) << "its close was clean";
}

}  // namespace
}  // namespace catamaran::storage
