// ReplicaShard: runs the maintenance jobs of logs, including their closes.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {

void ReplicaShard::StartMaintenance(const ReplicaRef& replica, storage::MaintenanceJob job) {
  const bool closing = replica->core.phase() == ReplicaPhase::kClosing;
  if (closing && stopping_ && job.deleted_segments().empty() && seams_.sync->can_sync_all()) {
    waiting_closes_.emplace_back(replica, std::move(job));
    if (std::exchange(closes_run_, true)) return;
    return executor_->Post([self = shared_from_this()] { self->StartWaitingCloses(); });
  }
  auto running = std::make_shared<storage::MaintenanceJob>(std::move(job));
  // A stop waits for closing logs, and many close at the same time, so they use the lane with more
  // threads.
  seams_.pool->Submit(
      closing ? IoLane::kSync : IoLane::kBackground,
      [running, tell = seams_.on_deleted, partition = replica->core.identity().directory,
       leads = replica->core.leading()]() {
        running->Run();
        if (!running->status().ok() || !tell) return;
        for (const auto& segment : running->deleted_segments()) tell(partition, segment, leads);
      },
      executor_,
      [self = shared_from_this(), replica, running, closing]() {
        self->OnMaintenanceDone(replica, std::move(*running), closing);
      });
}

void ReplicaShard::DelayCompaction(MonotonicTime until) {
  executor_->Post([self = shared_from_this(), until] {
    self->compaction_from_ = until;
    for (const auto& [id, replica] : self->replicas_) replica->core.DelayCompaction(until);
  });
}

void ReplicaShard::StartWaitingCloses() {
  closes_run_ = !waiting_closes_.empty();
  if (!closes_run_) return;
  auto running = std::make_shared<decltype(waiting_closes_)>(std::exchange(waiting_closes_, {}));
  seams_.pool->Submit(
      IoLane::kSync,
      [running] {
        std::vector<storage::MaintenanceJob*> jobs;
        for (auto& [replica, job] : *running) jobs.push_back(&job);
        storage::MaintenanceJob::RunTogether(jobs);
      },
      executor_,
      [self = shared_from_this(), running] {
        for (auto& [replica, job] : *running) {
          self->OnMaintenanceDone(replica, std::move(job), /*closing=*/true);
        }
        self->StartWaitingCloses();
      });
}

void ReplicaShard::OnMaintenanceDone(const ReplicaRef& replica, storage::MaintenanceJob job,
                                     bool closing) {
  Counters& counters = *seams_.counters;
  const storage::CompactionProgress compacted = job.compaction();
  if (job.status().ok()) {
    counters.Add(Counter::kSegmentsDeleted, static_cast<int64_t>(job.deleted_segments().size()));
    counters.Add(Counter::kCompactionBytesRead, compacted.bytes_read);
    counters.Add(Counter::kCompactionBytesFreed, std::max<int64_t>(0, compacted.bytes_freed));
  } else {
    Warn(absl::StrCat("maintenance of ", replica->core.identity().directory,
                      " failed: ", std::string(job.status().message())));
    if (ReasonOf(job.status()) == Reason::kStorageFull) space_->NoteMaintenanceRefused();
    // If one log isn't closed cleanly, the broker doesn't report a clean stop.
    if (closing && !std::exchange(replica->failed, true)) counters.Change(Gauge::kLogsFailed, 1);
  }
  if (compacted.run_ended) counters.Add(Counter::kCompactionRuns);
  replica->core.OnMaintenanceDone(std::move(job), Now());
  Drain(replica);
}

}  // namespace catamaran::broker
