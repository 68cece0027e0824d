// ReplicaShard: runs the maintenance jobs of logs, including their closes.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/replica/driver/replica_shard.h"

namespace catamaran::broker {

void ReplicaShard::StartMaintenance(const ReplicaRef& replica, storage::MaintenanceJob job) {
  auto running = std::make_shared<storage::MaintenanceJob>(std::move(job));
  replica->job = disk_->Submit(
      running.get(),
      [running, tell = seams_.on_deleted, partition = replica->core.identity().directory,
       leads = replica->core.leading(), tier = replica->core.tier()]() {
        running->Run();
        if (!running->status().ok() || !tell) return;
        for (storage::DeletedSegment segment : running->deleted_segments()) {
          if (tier) {
            segment.reason = segment.last >= tier->start ? storage::DeletionReason::kInBucket
                                                         : storage::DeletionReason::kTierStart;
          }
          tell(partition, segment, leads);
        }
      },
      executor_,
      [weak = weak_from_this(), replica, running]() {
        if (auto self = weak.lock()) self->OnMaintenanceDone(replica, std::move(*running));
      });
}

// A follower begins to copy only when its job has ended, and acknowledgments wait for that. So does
// the next log in the directory of one that closes.
void ReplicaShard::MaybeHurry(Replica& replica) {
  if (!replica.job.has_value() || stopping_) return;
  const bool is_closing = !replica.turn.has_value();
  if (!is_closing && (replica.core.leading() || replica.core.copying())) return;
  disk_->Hurry(*std::exchange(replica.job, std::nullopt));
}

void ReplicaShard::DelayCompaction(MonotonicTime until) {
  executor_->Post([self = shared_from_this(), until] {
    self->compaction_from_ = until;
    for (const auto& [id, replica] : self->replicas_) replica->core.DelayCompaction(until);
  });
}

void ReplicaShard::OnMaintenanceDone(const ReplicaRef& replica, storage::MaintenanceJob job) {
  replica->job = std::nullopt;
  Counters& counters = *seams_.counters;
  const storage::CompactionProgress compacted = job.compaction();
  if (job.status().ok()) {
    counters.Add(Counter::kSegmentsDeleted, static_cast<int64_t>(job.deleted_segments().size()));
    counters.Add(Counter::kCompactionBytesRead, compacted.bytes_read);
    counters.Add(Counter::kCompactionBytesFreed, std::max<int64_t>(0, compacted.bytes_freed));
  } else if (!absl::IsCancelled(job.status())) {
    Warn(absl::StrCat("maintenance of ", replica->core.identity().directory,
                      " failed: ", std::string(job.status().message())));
    if (ReasonOf(job.status()) == Reason::kStorageFull) space_->NoteMaintenanceRefused();
    // If one log isn't closed cleanly, the broker doesn't report a clean stop.
    const storage::DiskLine line = job.line();
    const bool closing = line == storage::DiskLine::kClose || line == storage::DiskLine::kDeletion;
    if (closing && !std::exchange(replica->failed, true)) counters.Change(Gauge::kLogsFailed, 1);
  }
  if (compacted.run_ended) counters.Add(Counter::kCompactionRuns);
  const bool has_loaded = job.status().ok() && replica->core.truncating();
  if (has_loaded) replica->verified_log_id = 0;  // a verification begins it again
  auto on_verified = std::exchange(replica->on_verified, nullptr);
  absl::StatusOr<storage::ScrubResult> verified;
  if (on_verified != nullptr && job.status().ok()) verified = *job.scrubbed();
  if (on_verified != nullptr && !job.status().ok()) verified = job.status();
  replica->core.OnMaintenanceDone(std::move(job), Now());
  if (has_loaded && replica->core.log()->stats().has_set_aside) NoteTailAside(*replica->core.log());
  Drain(replica);
  if (on_verified != nullptr) on_verified(replica, verified);
}

}  // namespace catamaran::broker
