#include "broker/replica/core/maintainer.h"

#include <algorithm>
#include <utility>

#include "broker/replica/core/rewind.h"
#include "broker/replica/core/role.h"
#include "metadata/image/table_rules.h"

namespace catamaran::broker {
namespace {

// A step reads 8 MiB. So compaction reads 80 MiB/s, which leaves the disk to the appends, or eight
// times what is appended if that is more. A run at the default ratio reads three times that.
constexpr Duration kCompactionStepInterval = std::chrono::milliseconds(100);
constexpr uint64_t kWrittenBytesPerStep = 1 << 20;
// A burst of appends hurries only so many steps.
constexpr uint64_t kWrittenBytesMax = 64 * kWrittenBytesPerStep;

}  // namespace

// A machine can start with a clock that is years off and set it a moment later. Returns false if
// the clock was set but the log can't be told yet: the write in flight has old timestamps.
bool Maintainer::HandleClockStep() {
  const Duration passed = replica_.now.mono - looked_at_clock_.mono;
  const int64_t step = replica_.now.wall - looked_at_clock_.wall -
                       std::chrono::duration_cast<std::chrono::milliseconds>(passed).count();
  const bool is_set = std::abs(step) >= kClockStepMs;
  if (is_set && (replica_.writing() || replica_.truncating())) return false;
  looked_at_clock_ = replica_.now;
  if (is_set) replica_.log->OnClockStep(replica_.now.wall, step);
  return true;
}

void Maintainer::TakeTurn(bool scrubbing) {
  storage::PartitionLog& log = *replica_.log;
  turned_away_ = scrubbing;
  if (replica_.maintaining() || log.producers().lacks_producers()) return;
  const bool retains =
      !replica_.partition.tier && !MightBeRewound(replica_);  // a tier has its own rules
  // Jobs that free space come first, but not twice in a row, so that checkpoints get a turn.
  if (!std::exchange(made_room_, false)) {
    if (Leader* leader = AsLeader(role_);
        leader != nullptr && retains && replica_.is_replicated()) {
      const auto start = log.RetentionStart(replica_.now.wall, replica_.high_watermark);
      if (start.has_value()) leader->DeleteBefore(*start);
    }
    deletion_failed_ = false;
    MaybeMoveLogStart();
    made_room_ = replica_.maintaining();
    if (made_room_) return;
  }
  // A busy log has a checkpoint due in every turn. A run that has begun continues by its timer.
  constexpr int kBusyTurnsMax = 4;
  if (busy_turns_ == kBusyTurnsMax) {
    busy_turns_ = 0;
    if (replica_.config.log.compact && !log.compactor().compacting()) MaybeCompact();
    if (replica_.maintaining()) return;
  }
  std::optional<storage::MaintenanceJob> job = log.TakeMaintenance(
      replica_.now.wall, replica_.high_watermark, retains && !replica_.is_replicated());
  busy_turns_ = job.has_value() ? busy_turns_ + 1 : 0;
  if (job.has_value()) return replica_.StartJob(JobKind::kRoutine, *std::move(job));
  if (replica_.config.log.compact || log.compactor().compacting()) MaybeCompact();
}

void Maintainer::OnMaintenanceDone(JobKind kind, const absl::Status& status) {
  deleting_to_ = Offset(0);
  if (!status.ok() && (kind == JobKind::kRoutine || kind == JobKind::kDeletion)) {
    deletion_failed_ = kind == JobKind::kDeletion;
  }
  // The next job frees the space of deleted records, which a full disk might be waiting for.
  round_due_ = turned_away_ || (status.ok() && replica_.log->has_deleted_segments());
}

void Maintainer::OnTick() {
  if (replica_.serving() && replica_.log->compactor().compacting()) MaybeCompact();
}

bool Maintainer::Advance() {
  MaybeMoveLogStart();
  // The timer starts the next step, so that other jobs get a turn in between.
  if (replica_.log->compactor().compacting() && MayCompact()) replica_.WakeBy(NextCompactionStep());
  return std::exchange(round_due_, false) && !replica_.maintaining();
}

void Maintainer::MaybeMoveLogStart() {
  if (replica_.maintaining() || deletion_failed_ || replica_.has_holes()) return;
  Offset start(0);
  if (const Leader* leader = AsLeader(role_)) start = leader->LogStartDue();
  if (const Follower* follower = AsFollower(role_)) start = follower->LogStartDue();
  if (start > Offset(0) && start > replica_.log->log_start()) MoveLogStart(start);
}

void Maintainer::MoveLogStart(Offset start) {
  absl::StatusOr<storage::MaintenanceJob> job =
      replica_.log->DeleteRecordsBefore(start, replica_.high_watermark);
  if (!job.ok()) return;
  deleting_to_ = start;
  replica_.StartJob(JobKind::kDeletion, *std::move(job));
}

bool Maintainer::MayCompact() const {
  return !replica_.maintaining() && replica_.knows_partition() &&
         !replica_.log->producers().lacks_producers();
}

MonotonicTime Maintainer::NextCompactionStep() const {
  if (written_since_step_ >= kWrittenBytesPerStep)
    return std::max(compact_from_, replica_.now.mono);
  return std::max(compact_from_, compact_again_);
}

// A new leader of a `write` table learns the request ids of two minutes from the log (K4). The
// topic's min.compaction.lag.ms doesn't keep those records if the wall clock jumps at a restart.
Offset Maintainer::EndOfOldRequests() {
  constexpr Duration kAge = std::chrono::milliseconds(metadata::kTableCompactionLagMsMin);
  constexpr Duration kNoteEvery = kAge / 12;
  const MonotonicTime now = replica_.now.mono;
  if (past_ends_.empty() || now >= past_ends_.back().at + kNoteEvery)
    past_ends_.push_back({replica_.high_watermark, now});
  const auto is_old = [&](size_t i) { return past_ends_[i].at + kAge <= now; };
  while (past_ends_.size() > 1 && is_old(1)) past_ends_.erase(past_ends_.begin());
  return is_old(0) ? past_ends_.front().end : Offset(0);
}

// Runs one step. Each replica compacts its own log. Tombstones that a follower has yet to copy
// stay.
void Maintainer::MaybeCompact() {
  if (!MayCompact() || replica_.now.mono < NextCompactionStep()) return;
  const Leader* leader = AsLeader(role_);
  const Offset copied = leader != nullptr ? leader->SentToAll() : replica_.high_watermark;
  Offset stable = replica_.last_stable();
  if (replica_.config.is_write_table) stable = std::min(stable, EndOfOldRequests());
  std::optional<storage::MaintenanceJob> job = replica_.log->compactor().TakeCompaction(
      replica_.now.wall, {replica_.high_watermark, stable, copied});
  if (!job.has_value()) return;
  compact_again_ = replica_.now.mono + kCompactionStepInterval;
  written_since_step_ = std::clamp(written_since_step_, kWrittenBytesPerStep, kWrittenBytesMax) -
                        kWrittenBytesPerStep;
  replica_.StartJob(JobKind::kRoutine, *std::move(job));
}

}  // namespace catamaran::broker
