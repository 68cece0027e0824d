// Counts the syncs of the sync service: their number, their duration, and whether one failed. The
// service itself has no metrics. It runs one job per sync, so the pool that it uses counts them.
#pragma once

#include <atomic>
#include <memory>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/executor.h"
#include "broker/metrics/metrics.h"
#include "storage/sync_service.h"

namespace catamaran::broker {

// Thread-safe. All arguments must outlive it.
class RoundMeter final : public IoPool {
 public:
  RoundMeter(IoPool* pool, Clock* clock, Counters* counters)
      : pool_(pool), clock_(clock), counters_(counters) {}

  // How long the running sync has taken so far; 0: none is running.
  Duration Running() const {
    const Duration::rep began = began_->load();
    return began < 0 ? Duration(0) : clock_->Now() - MonotonicTime() - Duration(began);
  }

  void Submit(IoLane lane, Task job, Executor* reply_to, Task done) override {
    auto timed = [job = std::move(job), clock = clock_, counters = counters_,
                  under_way = began_]() mutable {
      MonotonicTime began = clock->Now();
      Duration::rep mine = (began - MonotonicTime()).count();
      under_way->store(mine);
      job();
      under_way->compare_exchange_strong(mine, -1);  // the next sync might have started
      counters->Add(Counter::kLogSyncs);
      counters->Observe(Histogram::kLogSync, clock->Now() - began);
    };
    pool_->Submit(lane, std::move(timed), reply_to, std::move(done));
  }

 private:
  IoPool* const pool_;
  Clock* const clock_;
  Counters* const counters_;
  const std::shared_ptr<std::atomic<Duration::rep>> began_ =
      std::make_shared<std::atomic<Duration::rep>>(-1);
};

// Counts a failed sync. Once only, since the service latches the failure.
class SyncFailureMeter final : public storage::SyncService {
 public:
  SyncFailureMeter(std::unique_ptr<storage::SyncService> inner, Counters* counters)
      : inner_(std::move(inner)), counters_(counters) {}

  using SyncService::Sync;
  void Sync(std::vector<std::shared_ptr<File>> files, std::vector<storage::JournalEntry> entries,
            Executor* reply_to, storage::SyncDone done) override {
    auto counted = [done = std::move(done), failed = failed_,
                    counters = counters_](const absl::Status& status) mutable {
      if (!status.ok() && !failed->exchange(true)) counters->Add(Counter::kLogSyncErrors);
      done(status);
    };
    inner_->Sync(std::move(files), std::move(entries), reply_to, std::move(counted));
  }
  bool PrefersSyncAll(size_t logs) const override { return inner_->PrefersSyncAll(logs); }

 private:
  const std::unique_ptr<storage::SyncService> inner_;
  Counters* const counters_;
  const std::shared_ptr<std::atomic<bool>> failed_ = std::make_shared<std::atomic<bool>>(false);
};

}  // namespace catamaran::broker
