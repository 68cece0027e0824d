// Orders the disk work that comes in floods, one job for each of thousands of logs. It keeps them
// out of the pool's queues, where an acknowledgment would wait behind them (README.md).
#pragma once

#include <array>
#include <map>
#include <memory>
#include <variant>
#include <vector>

#include "base/executor.h"
#include "base/mutex.h"
#include "storage/log/open_job.h"
#include "storage/sync_service.h"

namespace catamaran::storage {

// Thread-safe. Own it with a shared_ptr.
class DiskScheduler : public std::enable_shared_from_this<DiskScheduler> {
 public:
  // The removal of a directory that no log has open.
  struct Sweep {};
  // A WriteJob must be the first one of its log.
  using Job = std::variant<Sweep, OpenJob*, WriteJob*, MaintenanceJob*>;

  // Numbers the jobs in the order of their arrival.
  using Ticket = uint64_t;

  // `pool` and `sync` must outlive it. `threads` is the setting threads.io.
  DiskScheduler(IoPool& pool, const SyncService& sync, int threads)
      : pool_(pool), sync_(sync), threads_(threads) {}

  // As IoPool::Submit(). `run` must call the job's Run(), and `done` must own the job. A log has at
  // most one write and one other job here.
  Ticket Submit(Job job, Task run, Executor* reply_to, Task done);
  // Something waits for this job. A routine one or a step of compaction becomes a hurried one, and
  // a sweep a deletion.
  void Hurry(Ticket ticket);
  // For a stop: the waiting jobs of this executor that can do without it end unrun.
  void DropRoutine(Executor* reply_to);

  // The most jobs that it has on this lane of the pool at a time.
  static int JobsMax(IoLane lane, int threads);

 private:
  struct Work {
    Job job;
    Task run;
    Executor* reply_to = nullptr;
    Task done;
  };
  struct Queue {
    std::map<Ticket, Work> waiting;
    int running = 0;  // batches
  };
  struct Batch {
    std::vector<Work> works;
    bool shares_syncs = false;
  };

  Batch TakeBatch(DiskLine line) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void StartWaiting(DiskLine line);
  template <class Kind>
  static void ShareSyncsOf(const Batch& batch);
  void OnDone(DiskLine line, Batch& batch);
  Queue& QueueOf(DiskLine line) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_) {
    return queues_[static_cast<size_t>(line)];
  }

  IoPool& pool_;
  const SyncService& sync_;
  const int threads_;
  Mutex mu_;
  Ticket last_ticket_ ABSL_GUARDED_BY(mu_) = 0;
  std::array<Queue, kDiskLines> queues_ ABSL_GUARDED_BY(mu_);
};

}  // namespace catamaran::storage
