// ReplicaCore: verifies the stored log and repairs it from other replicas. Logs are identical byte
// for byte, so damage is overwritten with another replica's batches. Clients are at most told to
// retry after a moment. Compacted logs differ, so a damaged one is deleted and copied again.
#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/replica/core/replica_core.h"
#include "metadata/image/partition_rules.h"
#include "storage/segment/binding.h"

namespace catamaran::broker {
namespace {

// How soon a reader retries after it hit damage.
constexpr int64_t kRepairRetryMs = 100;

}  // namespace

void ReplicaCore::AddReadTask(absl::AnyInvocable<void()> read,
                              absl::AnyInvocable<void(const Times&)> then) {
  ++reads_in_flight_;
  Out().read_tasks.push_back({std::move(read), std::move(then)});
}

void ReplicaCore::OnReadTaskDone(Output::ReadTask task, const Times& now) {
  CATAMARAN_CHECK(reads_in_flight_ > 0 && !closing_job_in_flight_, identity_.directory);
  --reads_in_flight_;
  if (phase_ == ReplicaPhase::kServing) task.then(now);
  MaybeTruncate(now);
  MaybeFinishClosing();
}

// ---- verifying ----

bool ReplicaCore::Scrub(const Times& now) {
  if (phase_ != ReplicaPhase::kServing || !role_begun_ || !log_->health().ok()) return false;
  if (scrub_ == nullptr) {
    const auto sealed = log_->NextSealed(scrubbed_to_, high_watermark_);
    if (!sealed.has_value()) {
      // A full round passed the known damage and left nothing damaged.
      const bool is_clean = !std::exchange(met_damage_, false) && scrubbed_to_ >= damaged_before_;
      if (is_clean) damaged_before_ = Offset(0);
      scrubbed_to_ = Offset(0);
      return false;
    }
    BeginScrub(sealed->first, sealed->second, /*urgent=*/false);
  }
  ScrubOn(now);
  return true;
}

void ReplicaCore::BeginScrub(Offset from, Offset to, bool urgent) {
  scrub_ = std::make_unique<Scrubbing>();
  scrub_->begin = scrub_->from = from;
  scrub_->to = to;
  scrub_->urgent = urgent;
}

void ReplicaCore::MaybeVerifyForMove(const Times& now) {
  if (!config_.keeps_aside || verified_for_move_ || !metadata::AwaitsVerification(state_)) return;
  if (!metadata::Holds(state_.move->target, self_) || !log_->health().ok()) return;
  if (!metadata::Holds(state_.in_sync_replicas, self_) || now.mono < verify_again_) return;
  if (maintenance_in_flight_ || (scrub_ != nullptr && (scrub_->urgent || scrub_->damage))) return;
  verified_for_move_ = log_->log_start() == log_->end();
  if (verified_for_move_) return;
  verify_again_ = now.mono + kVerifyAgainAfter;
  BeginScrub(log_->log_start(), log_->end(), /*urgent=*/true);
  scrub_->for_move = true;
  ScrubOn(now);
}

std::optional<int32_t> ReplicaCore::VerifiedAt() const {
  const bool serves = phase_ == ReplicaPhase::kServing && log_->health().ok();
  return serves && verified_for_move_ ? std::optional(state_.partition_epoch) : std::nullopt;
}

void ReplicaCore::EndScrub() {
  if (!scrub_->urgent) scrubbed_to_ = scrub_->to;
  scrub_ = nullptr;
}

void ReplicaCore::ScrubOn(const Times& now) {
  if (scrub_ == nullptr || maintenance_in_flight_ || phase_ != ReplicaPhase::kServing) return;
  std::optional<storage::MaintenanceJob> job;
  if (!scrub_->damage.has_value()) {
    job = log_->TakeScrub(scrub_->from, scrub_->to, kScrubStepBytes, scrub_->digest);
  } else if (scrub_->batches.empty()) {
    return AskForBatches(now);
  } else {
    job = log_->RepairFrom(*scrub_->damage, std::exchange(scrub_->batches, {}));
  }
  if (!job.has_value()) return EndScrub();  // deleted since, or the log has failed
  scrub_job_in_flight_ = true;
  TakeMaintenanceJob(*std::move(job));
}

void ReplicaCore::TakeMaintenanceJob(storage::MaintenanceJob job) {
  CATAMARAN_CHECK(!maintenance_in_flight_, identity_.directory);
  maintenance_in_flight_ = true;
  Out().maintenance = std::move(job);
}

absl::Status ReplicaCore::FinishScrubJob(storage::MaintenanceJob job) {
  std::optional<storage::ScrubResult> found;
  if (job.scrubbed() != nullptr) found = *job.scrubbed();
  const absl::Status status = log_->FinishMaintenance(std::move(job));
  if (found.has_value()) Out().scrubbed_bytes += static_cast<int64_t>(found->bytes);
  if (scrub_ == nullptr) return status;  // closed meanwhile
  if (!found.has_value()) {
    if (!status.ok()) {
      EndScrub();
      return status;
    }
    ++Out().damages_repaired;
    unreadable_.reset();
    lost_ = {};
    scrub_->ask_again = MonotonicTime();
    scrub_->damage = std::nullopt;
    return status;
  }
  if (!status.ok()) {  // a read error: a waiting reader or the next round tries again
    scrub_ = nullptr;
    return status;
  }
  if (found->next > scrub_->from) scrub_->attempts = 0;
  scrub_->from = std::max(scrub_->from, found->next);
  scrub_->digest = found->digest;
  if (found->damaged) {
    if (scrub_->attempts == 0) ++Out().damages_found;
    // No replica has deleted records, but damage among them can hide all records that follow.
    if (CanRepair(found->next) && found->next >= log_->log_start()) {
      scrub_->damage = *found;
    } else {
      GiveUpIfOthersHaveIt(DamageAt(found->next));
      Survey(std::max(found->next, log_->log_start()));
      EndScrub();
    }
  } else if (scrub_->from >= scrub_->to) {
    FinishScrub();
  }
  return status;
}

absl::Status ReplicaCore::DamageAt(Offset offset) const {
  return MakeError(
      Reason::kCorruptLog,
      absl::StrCat("The log in ", identity_.directory, " is damaged at offset ", offset.value(),
                   ". The replica has to be copied again from another replica."),
      {{"directory", identity_.directory}});
}

// The whole range is intact here. The followers compare their bindings to check that it is the same
// everywhere (S11 in docs/invariants.md).
void ReplicaCore::FinishScrub() {
  const Scrubbing done = *scrub_;
  EndScrub();
  verified_for_move_ |= done.for_move;
  if (done.begin <= log_->log_start() && done.to >= damaged_before_) damaged_before_ = Offset(0);
  if (DiffersFromOthers() || log_->log_start() > done.begin) return;
  if (done.expected.has_value() && *done.expected != done.digest) {
    ++Out().damages_found;
    log_->ReportCorruption(
        MakeError(Reason::kCorruptLog,
                  absl::StrCat("The log in ", identity_.directory,
                               " has different batches than its leader's ", "between offsets ",
                               done.begin.value(), " and ", done.to.value(),
                               ". The replica has to be copied again from another replica."),
                  {{"directory", identity_.directory}}));
    return;
  }
  if (!leading() || done.urgent) return;
  for (const Copying& copying : followers_) {
    if (!copying.started) continue;
    SendToFollower(copying.to, LogDigest{copying.session, done.begin, done.to, done.digest});
  }
}

void ReplicaCore::OnLogDigest(BrokerId from, const LogDigest& digest) {
  if (!following() || from != state_.leader || !copying() || digest.session != follow_.session ||
      phase_ != ReplicaPhase::kServing || DiffersFromOthers() || digest.from < log_->log_start() ||
      digest.from >= digest.to || digest.to > log_->end()) {
    return;
  }
  auto found = std::make_shared<absl::StatusOr<uint32_t>>(absl::CancelledError());
  AddReadTask(
      [found, plan = log_->PlanDigest(digest.from, digest.to)]() mutable { *found = plan(); },
      [this, digest, found](const Times& now) {
        const bool same = !found->ok() || **found == digest.digest;
        if (same || scrub_ != nullptr || digest.from < log_->log_start()) return;
        BeginScrub(digest.from, digest.to, /*urgent=*/true);
        scrub_->expected = digest.digest;
        ScrubOn(now);
      });
}

// ---- repairing ----

// Each replica compacts its own log. Compacted logs still differ after the policy changes.
bool ReplicaCore::DiffersFromOthers() const { return config_.log.compact || log_->is_compacted(); }

// Records past the high watermark might exist on no other replica.
bool ReplicaCore::CanRepair(Offset damaged) const {
  return is_replicated() && !DiffersFromOthers() && damaged < high_watermark_;
}

// Records that the log has damage, at an unknown offset, that no replica could repair.
void ReplicaCore::NoteDamage() {
  damaged_before_ = log_->end();
  met_damage_ = true;
}

// Finds out which offsets a reader can't get here, for the operator.
void ReplicaCore::Survey(Offset at) {
  const bool is_known =
      unreadable_.has_value() && at >= unreadable_->from && unreadable_->to > log_->log_start();
  if (is_known || phase_ != ReplicaPhase::kServing || truncating_ || !log_->health().ok()) return;
  if (std::exchange(surveying_, true)) return;
  auto found = std::make_shared<std::optional<storage::DamagedRange>>();
  AddReadTask([found, survey = log_->PlanDamageSurvey(at)]() mutable { *found = survey(); },
              [this, found](const Times&) {
                surveying_ = false;
                if (found->has_value()) unreadable_ = *found;
              });
}

std::optional<Unreadable> ReplicaCore::unreadable() const {
  if (!leading()) return std::nullopt;
  if (phase_ == ReplicaPhase::kFailed && !OthersMayLead(state_)) return Unreadable{{}, refusal_};
  if (phase_ != ReplicaPhase::kServing) return std::nullopt;
  if (!log_->health().ok() && !OthersMayLead(state_)) return Unreadable{{}, log_->health()};
  if (!unreadable_.has_value() || unreadable_->to <= log_->log_start()) return std::nullopt;
  return Unreadable{unreadable_, absl::OkStatus()};
}

// Marks the log as corrupt: a leader resigns, and the log is copied again. The only in-sync replica
// instead continues to serve what it has.
void ReplicaCore::GiveUpIfOthersHaveIt(const absl::Status& damage) {
  const bool others = leading() ? state_.in_sync_replicas.size() > 1 : is_replicated();
  if (others) return log_->ReportCorruption(damage);
  NoteDamage();
}

absl::Status ReplicaCore::RepairAfterRead(Offset at, const absl::Status& status, const Times& now,
                                          bool anywhere) {
  // An unreadable sector often becomes readable when it is rewritten.
  const bool unreadable = ReasonOf(status) == Reason::kStorageFailed && CanRepair(at) &&
                          phase_ == ReplicaPhase::kServing;
  if (ReasonOf(status) != Reason::kCorruptLog && !unreadable) {
    if (ReasonOf(status) == Reason::kStorageFailed) Survey(at);
    return status;
  }
  if (phase_ != ReplicaPhase::kServing) {  // the log was given up meanwhile and is copied again
    return is_replicated() ? RetryLater("has to be read from another replica") : status;
  }
  // This log can't be rewritten, and no other replica could answer.
  if (leading() && !log_->health().ok() && !OthersMayLead(state_) && !IsSomebodyAway()) {
    return status;
  }
  if (!CanRepair(at)) {
    if (!is_replicated() && at >= log_->recovery_point()) log_->MoveRecoveryPoint();
    GiveUpIfOthersHaveIt(status);
    Survey(at);
    // The reader retries if another replica might serve it soon. Otherwise it gets the error.
    const bool passing = is_replicated() && (!log_->health().ok() || !in_sync_.AreAllStuck());
    return passing ? RetryLater("has to be read from another replica") : status;
  }
  // Repair has failed here: report the error, unless an absent replica might have the records.
  const bool is_lost = at >= lost_.from && at <= lost_.to && leading();
  if (is_lost) Survey(at);
  if (is_lost && HoldersOf(at).empty()) {
    return IsSomebodyAway() ? RetryLater("has to be read from a replica whose broker is down")
                            : status;
  }
  const bool mends = scrub_ != nullptr && (scrub_->urgent || scrub_job_in_flight_);
  if (!mends) {
    const auto sealed = log_->NextSealed(at, high_watermark_);
    const bool within = sealed.has_value() && !anywhere;
    BeginScrub(at, within ? sealed->second : high_watermark_, /*urgent=*/true);
    ScrubOn(now);
  }
  // All followers were asked in vain. They are asked again, in case their disks recover.
  if (is_lost && !IsSomebodyAway()) return status;
  return RetryLater("is being repaired from another replica");
}

// If a corrupt log can't be opened and another replica has the records, the client can retry.
absl::Status ReplicaCore::WhyRefused() const {
  bool others = false;
  for (const metadata::BrokerList* holders :
       {&state_.in_sync_replicas, &state_.eligible_leader_replicas, &state_.last_known_eligible}) {
    others = others || std::any_of(holders->begin(), holders->end(),
                                   [this](BrokerId id) { return id != self_; });
  }
  return others && ReasonOf(refusal_) == Reason::kCorruptLog
             ? RetryLater("has to be read from another replica")
             : refusal_;
}

absl::Status ReplicaCore::RetryLater(std::string_view what) const {
  return MakeError(
      Reason::kOverloaded,
      absl::StrCat("A damaged place of ", identity_.directory, " ", std::string(what),
                   ". Retry after a short pause."),
      {{"partition", identity_.directory}, {"retry_delay_ms", absl::StrCat(kRepairRetryMs)}});
}

// ---- copying the log again ----

// Whether opening the log failed with a disk error. Such a log can't be repaired in place.
bool ReplicaCore::IsUnreadable() const {
  return phase_ == ReplicaPhase::kFailed && ReasonOf(refusal_) == Reason::kStorageFailed;
}

// If other replicas have the log, opening is tried a few times, and once more before the log is
// deleted: the whole disk might have had a temporary problem.
bool ReplicaCore::MayOpenAgain() const {
  if (!IsUnreadable()) return false;
  if (leading() && OthersMayLead(state_) && !nobody_takes_over_) return false;
  return !following() || failed_openings_ < kFailedOpeningsMax ||
         (rebuild_granted_ && failed_openings_ == kFailedOpeningsMax);
}

bool ReplicaCore::IsDamaged() const {
  const bool settled = phase_ == ReplicaPhase::kFailed || phase_ == ReplicaPhase::kServing;
  if (!settled) return false;
  if (IsUnreadable()) return failed_openings_ >= kFailedOpeningsMax;
  const absl::Status& health = log_ == nullptr ? refusal_ : log_->health();
  return !health.ok() && ReasonOf(health) == Reason::kCorruptLog;
}

// The leader might be about to add this replica to the in-sync set, based on its earlier reports.
// So the leader must discard those reports before the log is deleted.
void ReplicaCore::MaybeAskForRebuild() {
  if (!IsDamaged() || !following() || rebuild_granted_) return;
  rebuild_asked_ = ++last_session_;
  if (rebuild_first_asked_ == 0) rebuild_first_asked_ = rebuild_asked_;
  SendToLeader(state_.leader, RebuildRequest{rebuild_asked_, epoch_});
}

void ReplicaCore::OnRebuildRequest(BrokerId from, int64_t broker_epoch,
                                   const RebuildRequest& request, const Times& now) {
  const bool leads = phase_ == ReplicaPhase::kServing && leading() && role_begun_ &&
                     request.leader_epoch == epoch_ && log_->health().ok();
  if (!leads || !in_sync_.MayFollow(from, broker_epoch, request.session)) return;
  // Records that are damaged on this leader might be intact in the follower's log.
  if (log_->log_start() < damaged_before_) {
    in_sync_.SetStuck(from, Offset(0));
    const bool is_deleted = unreadable_.has_value() && unreadable_->to <= log_->log_start();
    if (!is_deleted || scrub_ != nullptr) return;
    unreadable_.reset();
    BeginScrub(log_->log_start(), damaged_before_, /*urgent=*/true);
    return ScrubOn(now);
  }
  EndCopying(from);
  in_sync_.BeginRemoval(from, broker_epoch, request.session, log_->end(), now.mono);
  if (in_sync_.IsRemoved(from)) {
    SendToFollower(from, RebuildAnswer{request.session});
  } else {
    MaybePropose(now);
  }
}

void ReplicaCore::OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer) {
  if (!following() || from != state_.leader || rebuild_asked_ == 0) return;
  // Any answer in this epoch is valid: this replica hasn't followed since its first request.
  rebuild_granted_ = rebuild_granted_ ||
                     (answer.session >= rebuild_first_asked_ && answer.session <= rebuild_asked_);
}

bool ReplicaCore::needs_rebuild() const {
  return rebuild_granted_ && IsDamaged() && !MayOpenAgain() && is_dispensable();
}

bool ReplicaCore::is_dispensable() const {
  return following() && !metadata::Holds(state_.in_sync_replicas, self_) &&
         !metadata::Holds(state_.eligible_leader_replicas, self_) &&
         !metadata::Holds(state_.last_known_eligible, self_);
}

// ---- batches for others ----

std::vector<BrokerId> ReplicaCore::HoldersOf(Offset offset) const {
  std::vector<BrokerId> holders;
  for (const FollowerState& follower : in_sync_.followers()) {
    if (follower.session != 0 && follower.written_end > offset) holders.push_back(follower.broker);
  }
  return holders;
}

// Whether a replica that isn't following now might have the damaged records. A reader that got a
// final error would skip records that are available again when that broker returns.
bool ReplicaCore::IsSomebodyAway() const {
  const std::vector<FollowerState>& others = in_sync_.followers();
  return leading() && std::any_of(others.begin(), others.end(),
                                  [](const FollowerState& other) { return other.session == 0; });
}

void ReplicaCore::AskForBatches(const Times& now) {
  if (now.mono < scrub_->ask_again) return WakeBy(scrub_->ask_again);
  if (++scrub_->attempts > kRepairAttemptsMax) {
    lost_ = {scrub_->damage->next, std::max(scrub_->damage->next, scrub_->begin)};
    NoteDamage();
    Survey(lost_.to);
    return EndScrub();
  }
  scrub_->ask_again = now.mono + kRepairAgainAfter;
  WakeBy(scrub_->ask_again);
  scrub_->request = ++last_session_;
  const RepairRequest request{scrub_->request, scrub_->damage->next};
  if (following()) return SendToLeader(state_.leader, request);
  const std::vector<BrokerId> able = HoldersOf(request.from);
  if (able.empty()) return;
  SendToFollower(able[static_cast<size_t>(scrub_->attempts) % able.size()], request);
}

void ReplicaCore::OnRepairRequest(BrokerId from, bool is_follower, const RepairRequest& request) {
  if (phase_ != ReplicaPhase::kServing || !log_->health().ok()) return;
  if (DiffersFromOthers()) {
    RepairAnswer cannot{request.session, storage::BindingOfRuns(identity_.partition, {}), {}};
    return is_follower ? SendToFollower(from, std::move(cannot))
                       : SendToLeader(from, std::move(cannot));
  }
  absl::StatusOr<storage::ReadJob> job = log_->PlanRead(request.from, kRepairBytes, log_->end());
  if (!job.ok()) return;
  struct Reading {
    storage::ReadJob job;
    absl::StatusOr<storage::ReadResult> result = absl::CancelledError();
  };
  auto reading = std::make_shared<Reading>(Reading{*std::move(job)});
  AddReadTask([reading] { reading->result = reading->job.Run(); },
              [this, reading, from, is_follower, request](const Times& now) {
                if (!reading->result.ok()) {
                  RepairAfterRead(request.from, reading->result.status(), now).IgnoreError();
                  return;
                }
                std::vector<Buffer> runs = std::move(reading->result->batches_runs);
                if (runs.empty()) return;
                RepairAnswer answer{request.session,
                                    storage::BindingOfRuns(identity_.partition, runs), runs};
                if (is_follower) {
                  SendToFollower(from, std::move(answer));
                } else {
                  SendToLeader(from, std::move(answer));
                }
              });
}

void ReplicaCore::OnRepairAnswer(RepairAnswer answer, const Times& now) {
  if (scrub_ == nullptr || !scrub_->damage.has_value() || answer.session != scrub_->request ||
      storage::BindingOfRuns(identity_.partition, answer.runs) != answer.binding) {
    return;
  }
  scrub_->request = 0;
  if (answer.runs.empty()) {  // the peer has compacted its log and will never have these batches
    GiveUpIfOthersHaveIt(DamageAt(scrub_->damage->next));
    return EndScrub();
  }
  scrub_->batches = std::move(answer.runs);
  ScrubOn(now);
}

}  // namespace catamaran::broker
