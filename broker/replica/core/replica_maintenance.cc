// ReplicaCore: work that no request asks for: retention, checkpoints, and retries after failures.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"

namespace catamaran::broker {

bool ReplicaCore::is_idle() const {
  if (phase_ != ReplicaPhase::kServing || !role_begun_ || !log_->health().ok()) return false;
  if (write_in_flight_ || maintenance_in_flight_ || made_room_ || log_->compacting()) return false;
  if (state_.move) return false;
  const size_t replicas = state_.replicas.size();
  if (state_.in_sync_replicas.size() != replicas || high_watermark_ != log_->end()) return false;
  if (!leading()) return copying();
  const auto started = std::count_if(followers_.begin(), followers_.end(),
                                     [](const Copying& copying) { return copying.started; });
  return static_cast<size_t>(started) + 1 == replicas && in_sync_.unresolved().empty() &&
         wanted_log_start_ <= log_->log_start();
}

void ReplicaCore::Maintain(const Times& now) {
  MaybeAskForRebuild();
  // A disk error might be temporary. If it isn't, the log is copied again.
  if (phase_ == ReplicaPhase::kFailed && is_replicated() && MayOpenAgain()) {
    refusal_ = absl::OkStatus();
    nobody_takes_over_ = false;
    in_sync_ = InSync(self_);
    Become(ReplicaPhase::kUnopened);
  }
  // The log of a replicated partition is always open: the other replicas depend on it.
  if (phase_ == ReplicaPhase::kUnopened && is_replica_ && is_replicated()) Open();
  if (phase_ == ReplicaPhase::kFailed && leading() && is_replicated()) {
    in_sync_.Commit(state_, Offset(0), now.mono);
    Propose(in_sync_.Resign());
  }
  if (phase_ != ReplicaPhase::kServing) return;
  if (!HandleClockStep(now)) return;
  log_->SetAging(now.may_age);
  if (!role_begun_) {
    log_->StopCompaction();
    return;
  }
  if (leading()) MaybePropose(now);
  turned_away_ = scrub_job_in_flight_;
  MaybeVerifyForMove(now);
  if (maintenance_in_flight_ || log_->lacks_producers()) return;
  // Jobs that free space come first, but not twice in a row, so that checkpoints get a turn.
  if (!std::exchange(made_room_, false)) {
    const bool decides_retention = leading() && is_replicated();
    const std::optional<Offset> start =
        decides_retention ? log_->RetentionStart(now.wall, high_watermark_) : std::nullopt;
    if (start.has_value()) {
      wanted_log_start_ = std::max(wanted_log_start_, *start);
      CopyMore(now);
    }
    deletion_failed_ = false;
    MaybeMoveLogStart();
    made_room_ = maintenance_in_flight_;
    if (made_room_) return;
  }
  if (std::optional<storage::MaintenanceJob> job =
          log_->TakeMaintenance(now.wall, high_watermark_, !is_replicated())) {
    TakeMaintenanceJob(*std::move(job));
    return;
  }
  MaybeCompact(now);
}

// A machine can start with a clock that is years off and set it a moment later. Returns false if
// the clock was set but the log can't be told yet: the write in flight has old timestamps.
bool ReplicaCore::HandleClockStep(const Times& now) {
  const Duration passed = now.mono - looked_at_clock_.mono;
  const int64_t step = now.wall - looked_at_clock_.wall -
                       std::chrono::duration_cast<std::chrono::milliseconds>(passed).count();
  const bool is_set = std::abs(step) >= kClockStepMs;
  if (is_set && (write_in_flight_ || truncating_)) return false;
  looked_at_clock_ = now;
  if (is_set) log_->OnClockStep(now.wall, step);
  return true;
}

void ReplicaCore::OnMaintenanceDone(storage::MaintenanceJob job, const Times& now) {
  CATAMARAN_CHECK(maintenance_in_flight_, identity_.directory);
  maintenance_in_flight_ = false;
  const bool deleted = std::exchange(deleting_to_, Offset(0)) != Offset(0);
  if (closing_job_in_flight_) {
    // Nothing more can be done about a failed close: the next start recovers as after a crash.
    closing_job_in_flight_ = false;
    might_lose_tail_ = !log_->FinishMaintenance(std::move(job)).ok() || !log_->health().ok();
    Become(ReplicaPhase::kClosed);
    Out().closed = true;
    return;
  }
  const Offset forgotten = job.compaction().forgotten_before;
  const bool scrubbed = std::exchange(scrub_job_in_flight_, false);
  const absl::Status status =
      scrubbed ? FinishScrubJob(std::move(job)) : log_->FinishMaintenance(std::move(job));
  // Compaction found damage and left it unchanged.
  if (!scrubbed && ReasonOf(status) == Reason::kCorruptLog && log_->health().ok()) {
    GiveUpIfOthersHaveIt(status);
  }
  if (forgotten > Offset(0) && status.ok()) OnDeletionsForgotten(forgotten);
  high_watermark_ = std::clamp(high_watermark_, log_->log_start(), log_->end());
  if (std::exchange(truncating_, false)) {
    OnTruncated(status, now);
  } else if (std::exchange(keeping_aside_, false)) {
    Out().kept_aside = status.ok();
    if (!status.ok()) {
      kept_aside_from_.reset();
      if (following()) FollowAgain(kKeepAsideAgainAfter, now);
    }
  } else if (!status.ok() && !scrubbed) {
    deletion_failed_ = deleted;
    // Otherwise the deletion is retried: other replicas might have started it.
    const bool ends = !log_->health().ok() ||
                      (deleted && !is_replicated() && ReasonOf(status) != Reason::kLimitExceeded);
    if (ends) {
      for (DeleteRecordsCommand& command : std::exchange(deletions_, {})) Refuse(&command, status);
      if (!is_replicated()) wanted_log_start_ = log_->log_start();
    }
  }
  if (leading()) wanted_log_start_ = std::max(wanted_log_start_, log_->log_start());
  AnswerDeletions();
  if (phase_ == ReplicaPhase::kServing) {
    if (status.ok()) MaybeMoveLogStart();
    if (following()) {
      if (!status.ok() && follow_.phase == FollowPhase::kLearning) {
        FollowAgain(kFollowAgainAfterDamage, now);
      }
      // A failed log can't delete records either, and the leader must not wait for that.
      if (copying() && !log_->health().ok()) StopCopying(follow_.session, now);
      MaybeTruncate(now);
      MaybeKeepProducers();
      MaybeFollow(now);
      SendPosition();
    }
    MaybeStage(now);
    // The next job frees the space of deleted records, which a full disk might be waiting for.
    const bool frees = status.ok() && log_->has_deleted_segments();
    if ((turned_away_ || frees) && !maintenance_in_flight_) Maintain(now);
    if (scrub_ != nullptr && (scrub_->urgent || scrub_->damage.has_value())) ScrubOn(now);
    if (log_->compacting()) WakeBy(compact_again_);
  }
  MaybeFinishClosing();
}

}  // namespace catamaran::broker
