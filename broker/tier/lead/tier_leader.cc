#include "broker/tier/lead/tier_leader.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker::tier {
namespace {

constexpr int kLongPatience = 20;
// Errors that aren't the bucket's, such as those of a failover, count when they have lasted.
constexpr int kQuietFailures = 4;
constexpr Duration kRepairWait = std::chrono::seconds(4);

}  // namespace

TierLeader::TierLeader(TierContext* context, JobLimits* limits, LedLog log)
    : context_(context),
      log_(std::move(log)),
      upload_{&TierLeader::IsUploadDue, &TierLeader::RunUpload, &limits->uploads},
      release_{&TierLeader::IsReleaseDue, &TierLeader::RunRelease, &limits->checks},
      retention_{&TierLeader::IsRetentionDue, &TierLeader::RunRetention, &limits->checks},
      audit_{&TierLeader::IsAuditDue, &TierLeader::RunAudit, &limits->audits, kLongPatience},
      repair_{&TierLeader::IsRepairDue, &TierLeader::RunRepair, &limits->repairs, kLongPatience} {}

void TierLeader::OnReport(LedLog log) {
  log_ = std::move(log);
  Advance();
}

void TierLeader::Advance() {
  if (is_closed_) return;
  committer_.Advance(log_);
  if (!is_settling_) Settle();
  if (log_.state && !plans_sweep_) MaybePlanSweep();
  committer_.Advance(log_);
  if (!log_.state) return;
  if (!upload_.is_running) {
    upload_.weight =
        std::min(1 + kObjectWeight * log_.pending.bytes / log_.config.object_bytes, kObjectWeight);
  }
  if (asked_ && !asked_->has_begun) repair_.again = {};
  const std::array others = {&upload_, &release_, &retention_, &audit_};
  const bool repairs = repair_.is_running || (IsRepairDue() && context_->Now() >= repair_.again);
  if (!repairs) {
    for (Job* job : others) MaybeStart(*job);
  }
  if (!repairs || std::none_of(others.begin(), others.end(), std::mem_fn(&Job::is_running)))
    MaybeStart(repair_);
  if (asked_.has_value()) AnswerRepair();
}

void TierLeader::Close() {
  is_closed_ = true;
  if (!asked_.has_value()) return;
  asked_->outcome = MakeError(Reason::kLeaderUnknown,
                              "The partition's leader changed during the repair. Retry it.");
  AnswerRepair();
}

// ---- jobs ----

void TierLeader::MaybeStart(Job& job) {
  if (job.is_running) return;
  if (!(this->*job.is_due)()) return End(job);
  if (context_->Now() < job.again) return;
  job.is_running = true;
  job.semaphore->Enter(job.weight, [this, self = shared_from_this(), &job] {
    if (!is_closed_ && (this->*job.is_due)()) return (this->*job.run)();
    job.semaphore->Leave(job.weight);
    job.is_running = false;
  });
}

template <class Value>
Result<Value> TierLeader::After(Job& job, std::function<void(Value)> next) {
  return [this, self = shared_from_this(), &job, next](absl::StatusOr<Value> result) {
    job.semaphore->Leave(job.weight);
    if (is_closed_) return;
    result.ok() ? next(*std::move(result)) : End(job, result.status());
    Advance();
  };
}

void TierLeader::End(Job& job, const absl::Status& status) {
  job.is_running = false;
  job.error = status;
  job.failures = status.ok() ? 0 : job.failures + 1;
  job.again = {};
  if (status.ok()) return;
  const Duration pause_max = context_->options.pause_max;
  job.again = context_->Now() +
              std::min(DoublingPause(pause_max / 64, job.failures), job.patience * pause_max);
  if (job.failures == 1 && ReasonOf(status) == Reason::kStorageFailed)
    Warn(Cat("can't use the bucket. ", Explain(status)));
  if (LossOf(status).has_value()) OnReadFailed(status);
  if (&job == &repair_ && asked_ && asked_->has_begun && !asked_->outcome)
    asked_->outcome = MakeError(ReasonOf(status), Explain(status));
}

void TierLeader::Commit(std::function<bool(TierState&)> change, Committer::Ended ended) {
  committer_.Add([change](std::optional<TierState>& next) { return next && change(*next); },
                 std::move(ended));
}

void TierLeader::Warn(std::string_view text) const {
  const metadata::TopicRef topic = context_->metadata->image()->FindTopic(log_.partition.topic);
  if (context_->warn && topic != nullptr)
    context_->warn(Cat(topic->name, "-", log_.partition.partition.value(), " ", text));
}

void TierLeader::OnReadFailed(const absl::Status& error) {
  const std::optional<storage::DamagedRange> loss = LossOf(error);
  if (!loss.has_value()) {
    read_error_ = error;
    read_error_until_ = context_->Now() + context_->options.pause_max / 3;
  } else if (log_.state && !is_damaged() && loss->to > state().start) {
    Warn(Cat("keeps all its records on the disks. ", error.message()));
    NoteLoss(*loss);
  }
}

void TierLeader::NoteLoss(const storage::DamagedRange& range) {
  notes_loss_ = true;
  const auto note = [range](TierState& next) {
    if (next.is_damaged()) return false;
    next.damaged_from = range.from;
    next.damaged_to = range.to;
    return true;
  };
  Commit(note, [this](bool) { notes_loss_ = false; });
}

void TierLeader::Settle() {
  is_settling_ = true;
  const auto settle = [this](std::optional<TierState>& next) {
    is_swept_empty_ &= log_.config.ends && next && next->is_empty();
    if (is_swept_empty_ && log_.local_start >= next->released) {
      next.reset();
    } else {
      next = next ? Settled(log_, is_contested()) : TierState();
    }
    return true;
  };
  committer_.Add(settle, [this](bool) { is_settling_ = false; });
}

// ---- uploads and deletions ----

bool TierLeader::IsUploadDue() const {
  const bool is_due =
      log_.is_upload_due || (log_.config.uploads && given_up_ && given_up_->to > state().end());
  return is_due && state().has_begun && log_.joins && log_.local_start <= state().end() &&
         log_.stable > state().end() && !(sweep_ && sweep_->takes_all);
}

void TierLeader::RunUpload() {
  const auto commit = [this](const Upload& upload) {
    const auto add = [this, upload](TierState& next) {
      return !log_.config.ends && AddUpload(upload, &next);
    };
    Commit(add, [this](bool is_committed) {
      if (is_committed) context_->counters->Add(Counter::kTierUploads);
      End(upload_);
    });
  };
  UploadObject(context_, log_, log_.config.object_bytes * upload_.weight / kObjectWeight, given_up_,
               After<Upload>(upload_, commit));
}

// While anything is wrong with the bucket, the disks keep their copy.
bool TierLeader::IsReleaseDue() const {
  return std::min(log_.expired_locally, state().end()) > state().released && log_.joins &&
         !log_.config.ends && !is_damaged() && ReasonOf(upload_.error) != Reason::kStorageFailed &&
         !is_contested();
}

void TierLeader::RunRelease() {
  const auto commit = [this](Offset verified) {
    const auto release = [this, verified](TierState& next) {
      next.released =
          std::clamp(std::min(verified, log_.expired_locally), next.released, next.end());
      return IsReleaseDue();
    };
    Commit(release, [this](bool) { End(release_); });
  };
  VerifyObjects(context_, log_, std::min(log_.expired_locally, state().end()),
                After<Offset>(release_, commit));
}

bool TierLeader::IsRetentionDue() const {
  if (state().is_empty() || is_contested()) return false;
  if (!kept_ || kept_->start != state().start || !kept_->first) return true;
  return ExpiryOf(*kept_->first, state().bytes - kept_->first->bytes, log_) != Expiry::kKept;
}

void TierLeader::RunRetention() {
  const auto commit = [this, before = log_](const Kept& kept) {
    const auto move = [this, before, kept](TierState& next) {
      const bool has_same_rules = log_.retention_ms == before.retention_ms &&
                                  log_.retention_bytes == before.retention_bytes;
      if (next.start != before.state->start || next.end() < before.state->end() || !has_same_rules)
        return false;
      next.bytes += kept.bytes - before.state->bytes;
      MoveStart(log_, kept.start, &next);
      return !is_contested();
    };
    Commit(move, [this, kept, has_moved = kept.start > before.state->start](bool is_committed) {
      kept_ = is_committed ? std::optional(kept) : std::nullopt;
      End(retention_);
      if (is_committed && !has_moved)
        retention_.again =
            context_->Now() + kLongPatience * context_->options.pause_max;  // see kIfLaterIs
    });
  };
  FindKept(context_, log_, After<Kept>(retention_, commit));
}

// ---- audits ----

// The commit comes first. It proves the leadership, and ends all earlier commands.
void TierLeader::MaybePlanSweep() {
  const bool has_ended = log_.config.ends && state().is_empty();
  if (sweep_ && !audit_.is_running &&
      (sweep_->takes_all != has_ended || sweep_->end > state().end()))
    sweep_.reset();
  const int64_t interval_ms = context_->options.audit_interval / std::chrono::milliseconds(1);
  if (!log_.now.may_age || state().audited_at == kNoTimestamp ||
      log_.now.wall - state().audited_at < interval_ms)
    return;
  if (sweep_ || is_damaged() || repair_.is_running ||
      (has_ended ? upload_.is_running : !state().has_begun))
    return;
  plans_sweep_ = true;
  const auto stamp = [this, before = state().audited_at](TierState& next) {
    if (next.audited_at != before || !log_.now.may_age || log_.now.wall <= before) return false;
    next.audited_at = log_.now.wall;
    next.audited_start = next.start;
    next.audited_end = next.end();
    return true;
  };
  Commit(stamp, [this, sweep = Sweep{state().audited_start, state().audited_end, has_ended}](
                    bool is_committed) {
    plans_sweep_ = false;
    if (is_committed && (!sweep.takes_all || (state().is_empty() && !upload_.is_running)))
      sweep_ = sweep;
  });
}

bool TierLeader::IsAuditDue() const {
  return sweep_ && sweep_->end <= state().end() && !is_damaged() && log_.joins &&
         log_.local_start <= state().end();
}

void TierLeader::RunAudit() {
  Audit(context_, log_, *sweep_, After<bool>(audit_, [this](bool has_swept) {
          is_swept_empty_ = std::exchange(sweep_, std::nullopt)->takes_all && has_swept;
          End(audit_);
        }));
}

// ---- repairs ----

void TierLeader::AskForRepair(bool accepts_loss, Result<TierRepair> done) {
  if (asked_ && asked_->accepts_loss != accepts_loss && !asked_->outcome) {
    return done(
        MakeError(Reason::kOverloaded,
                  "Another repair of this partition is running. Retry after a short pause."));
  }
  if (!asked_ || asked_->accepts_loss != accepts_loss) asked_ = AskedRepair{accepts_loss};
  if (asked_->waiting.empty()) asked_->until = context_->Now() + kRepairWait;
  asked_->waiting.push_back(std::move(done));
  Advance();
}

// An outcome waits a moment for the request that follows an unfinished one.
void TierLeader::AnswerRepair() {
  const bool is_late = context_->Now() >= asked_->until;
  if (!is_late && (!asked_->outcome || asked_->waiting.empty())) return;
  asked_->until = context_->Now() + kRepairWait;
  if (asked_->outcome && asked_->outcome->ok() && !asked_->waiting.empty())
    shown_ = (*asked_->outcome)->lost;
  for (auto& done : std::exchange(asked_->waiting, {}))
    done(asked_->outcome.value_or(TierRepair()));
  if (asked_->outcome) asked_.reset();
}

bool TierLeader::IsRepairDue() const {
  return (asked_ && !asked_->has_begun) || (state().is_damaged() && !is_contested());
}

void TierLeader::RunRepair() {
  const bool is_asked = asked_ && !std::exchange(asked_->has_begun, true);
  RepairTerms terms{is_asked};
  if (is_asked && asked_->accepts_loss) terms.accepted = shown_;
  Rebuild(context_, log_, terms,
          After<Rebuilt>(repair_,
                         std::bind_front(&TierLeader::OnRebuilt, this, terms, state().manifest)));
}

void TierLeader::OnRebuilt(RepairTerms terms, const std::string& manifest, const Rebuilt& rebuilt) {
  TierRepair repair{.is_finished = true, .lost = rebuilt.lost};
  if (log_.unreadable && log_.unreadable->to > state().end()) {
    repair.lost.push_back({std::max(log_.unreadable->from, state().end()), log_.unreadable->to});
    if (terms.Accepts(repair.lost)) given_up_ = log_.unreadable;
  }
  const bool is_accepted = terms.Accepts(repair.lost);
  if (!rebuilt.lost.empty() && !is_accepted) {
    NoteLoss(rebuilt.lost.front());
    if (terms.adopts) asked_->outcome = repair;
    return End(repair_, MakeError(Reason::kCorruptLog, "Records are lost."));
  }
  repair.has_changed = repair.lost.empty() ? rebuilt.is_new || state().is_damaged() : is_accepted;
  const auto replace = [this, manifest, rebuilt](TierState& next) {
    if (next.manifest != manifest) return false;
    next.damaged_from = next.damaged_to = Offset(0);
    return !rebuilt.is_new || Replace(log_, rebuilt, &next);
  };
  Commit(replace, [this, terms, repair, is_new = rebuilt.is_new](bool is_committed) {
    if (!is_committed)
      return End(repair_, MakeError(Reason::kOverloaded,
                                    "Records were deleted during the repair. Retry it."));
    if (terms.adopts) asked_->outcome = repair;
    if (is_new) sweep_.reset();
    kept_.reset();
    if (repair.has_changed || is_new) Warn("is repaired in the bucket");
    if (is_new || terms.adopts) upload_.again = release_.again = retention_.again = {};
    End(repair_);
  });
}

TierLeaderStatus TierLeader::status() const {
  TierLeaderStatus status{log_.partition, log_.state, log_.local_bytes, log_.pending.bytes,
                          log_.config.uploads ? log_.lag : Duration(0)};
  absl::Status error;
  for (const Job* job : {&upload_, &release_, &retention_, &audit_, &repair_}) {
    const Reason reason = ReasonOf(job->error);
    const bool is_in_state = reason == Reason::kCorruptLog && state().is_damaged();
    if (!is_in_state && (reason == Reason::kStorageFailed || job->failures > kQuietFailures))
      error.Update(job->error);
  }
  error.Update(committer_.error());
  if (context_->Now() < read_error_until_) error.Update(read_error_);
  if (!error.ok()) {
    status.stall = Explain(error);
  } else if (!log_.joins) {
    status.stall =
        "The leader's log doesn't continue the records in the bucket. Let another replica lead, "
        "with 'catamaran broker drain'.";
  } else if (!state().has_begun && log_.config.uploads &&
             context_->Now() > since_ + context_->options.pause_max) {
    status.stall =
        "Uploads begin when all replicas are running. Start their brokers, or reassign the "
        "partition.";
  }
  return status;
}

}  // namespace catamaran::broker::tier
