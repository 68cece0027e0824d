// Logs of one data directory with its journal and sync service, on one thread.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/latched_file_system.h"
#include "storage/journal/journal.h"
#include "storage/sync_service.h"
#include "tests/storage/log_harness.h"

namespace catamaran::storage {

// Jobs and tasks wait until Run().
class HeldJobs final : public IoPool, public Executor {
 public:
  void Submit(IoLane, Task job, Executor*, Task) override { Post(std::move(job)); }
  void Post(Task task) override { tasks_.push_back(std::move(task)); }
  TimerId PostAt(MonotonicTime, Task) override { std::abort(); }
  bool Cancel(TimerId) override { return false; }
  bool IsCurrent() const override { return true; }

  void Run() {
    for (; !tasks_.empty(); tasks_.pop_front()) tasks_.front()();
  }

 private:
  std::deque<Task> tasks_;
};

// One life of a process. The directory must have no journal (ReplayJournal()).
class JournaledLogs {
 public:
  // Unless a file `widens` with its logs, a test knows when it's full.
  JournaledLogs(FileSystem& disk, uint64_t file_bytes, uint64_t seed = 1, bool widens = false)
      : files_(LatchSyncFailures(&disk)),
        journal_(*files_, Random(seed),
                 {.file_bytes = file_bytes,
                  .bytes_per_source = file_bytes / 2,
                  .wide_file_bytes = widens ? 2 * file_bytes : file_bytes}),
        service_(MakeSyncService(SyncStrategy::kAdaptive, journal_, rounds_, background)) {
    config.uses_journal = true;
  }

  Journal& journal() { return journal_; }

  // Not open yet, if it's new.
  LogHarness& operator[](const std::string& name) {
    return logs_.try_emplace(name, journal_, config, name).first->second;
  }

  void RequestSync(const std::string& name) {
    PartitionLog& log = (*this)[name].log();
    const SyncTarget target = log.TakeSync();
    service_->Sync(target.files, target.entries, &rounds_,
                   [this, &log, target](const absl::Status& status) {
                     log.FinishSync(target, status);
                     synced_.Update(status);
                   });
  }
  // In one round with the earlier requests.
  absl::Status Sync(const std::vector<std::string>& names) {
    for (const std::string& name : names) RequestSync(name);
    rounds_.Run();
    return synced_;
  }

  LogConfig config;
  HeldJobs background;

 private:
  const std::unique_ptr<FileSystem> files_;
  Journal journal_;
  HeldJobs rounds_;
  absl::Status synced_;
  const std::unique_ptr<SyncService> service_;
  std::map<std::string, LogHarness> logs_;
};

}  // namespace catamaran::storage
