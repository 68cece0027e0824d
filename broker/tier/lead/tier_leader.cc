#include "broker/tier/lead/tier_leader.h"

#include <algorithm>

#include "base/backoff.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"

namespace catamaran::broker::tier {
namespace {

constexpr int kLongPatience = 20;
// Errors that aren't the bucket's, such as those of a failover, count when they have lasted.
constexpr int kQuietFailures = 4;
constexpr Duration kRepairWait = std::chrono::seconds(4);
constexpr size_t kSuspectsMax = 10'000;

// The state can name only one range. That stays the one that it had, if it's still lost, since the
// next leader might not notice that one otherwise.
void MarkLost(const std::vector<storage::DamagedRange>& lost, TierState* state) {
  const auto marked = std::find_if(lost.begin(), lost.end(), [state](const auto& range) {
    return range.from < state->damaged_to && range.to > state->damaged_from;
  });
  const storage::DamagedRange range = marked != lost.end() ? *marked : lost.front();
  state->damaged_from = range.from;
  state->damaged_to = range.to;
}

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
    return;
  }
  if (!log_.state || loss->to <= state().start) return;
  if (suspects_.size() < kSuspectsMax && suspects_.insert(loss->to - 1).second) repair_.again = {};
  if (is_damaged()) return;
  Warn(Cat("keeps all its records on the disks. ", error.message()));
  NoteLoss(*loss);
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
  const auto commit = [this](metadata::TimeBound verified) {
    const auto release = [this, verified](TierState& next) {
      next.released =
          std::clamp(std::min(verified.end, log_.expired_locally), next.released, next.end());
      next.released_times = {std::min(verified.end, next.released), verified.latest};
      return IsReleaseDue();
    };
    Commit(release, [this](bool) { End(release_); });
  };
  VerifyObjects(context_, log_, std::min(log_.expired_locally, state().end()),
                After<metadata::TimeBound>(release_, commit));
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
      (sweep_->takes_all != has_ended || sweep_->end > state().audited_end ||
       sweep_->end > state().end()))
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

void TierLeader::AskForRepair(const TierRepairOrder& order, Result<TierRepair> done) {
  if (asked_ && asked_->order != order && !asked_->outcome) {
    return done(
        MakeError(Reason::kOverloaded,
                  "Another repair of this partition is running. Retry after a short pause."));
  }
  if (!asked_ || asked_->order != order) {
    asked_ = AskedRepair{order};
    // A person's request ends the folder's pause, as an upload does that is read back.
    context_->failed_uploads.OnReadBack(FolderOf(log_.partition), absl::OkStatus(), context_->Now(),
                                        context_->options.pause_max);
  }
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
  RepairTerms terms{.suspects = suspects_, .seen = found_lost_, .is_asked = is_asked};
  if (state().is_damaged()) terms.suspects.insert(state().damaged_to - 1);
  if (is_asked) terms.histories = asked_->order.histories;
  if (is_asked && asked_->order.accepts_loss) terms.accepted = shown_;
  Rebuild(context_, log_, terms,
          After<Rebuilt>(repair_,
                         std::bind_front(&TierLeader::OnRebuilt, this, terms, state().manifest)));
}

void TierLeader::OnRebuilt(const RepairTerms& terms, const std::string& manifest,
                           const Rebuilt& rebuilt) {
  TierRepair repair{.is_finished = true, .lost = rebuilt.lost, .others = rebuilt.others};
  if (log_.unreadable && log_.unreadable->to > state().end()) {
    repair.lost.push_back({std::max(log_.unreadable->from, state().end()), log_.unreadable->to});
    if (terms.Accepts(repair.lost)) given_up_ = log_.unreadable;
  }
  const bool is_accepted = terms.Accepts(repair.lost);
  repair.has_changed = repair.lost.empty() ? rebuilt.is_new || state().is_damaged() : is_accepted;
  Rebuilt taken = rebuilt;
  // A person gives up all that is lost, or nothing.
  if (taken.gives_up && !is_accepted) taken.is_new = taken.gives_up = false;
  if (taken.gives_up) taken.lost.clear();
  const auto replace = [this, manifest, taken](TierState& next) {
    if (next.manifest != manifest || (taken.is_new && !Replace(log_, taken, &next))) return false;
    MarkLost(taken.lost.empty() ? std::vector<storage::DamagedRange>(1) : taken.lost, &next);
    return true;
  };
  Commit(replace, [this, terms, taken, repair](bool is_committed) {
    if (is_committed) return EndRepair(terms, taken, repair);
    End(repair_,
        MakeError(Reason::kOverloaded, "Records were deleted during the repair. Retry it."));
  });
}

void TierLeader::EndRepair(const RepairTerms& terms, const Rebuilt& rebuilt,
                           const TierRepair& repair) {
  if (terms.is_asked) asked_->outcome = repair;
  if (rebuilt.is_new) sweep_.reset();
  kept_.reset();
  if (rebuilt.is_new || terms.is_asked) upload_.again = release_.again = retention_.again = {};
  // Without a new manifest, the pieces that a stand-in could replace are still in it.
  if (rebuilt.is_new || rebuilt.lost.empty())
    std::erase_if(suspects_, [&terms](Offset each) { return terms.suspects.contains(each); });
  const bool is_news = std::exchange(found_lost_, rebuilt.lost) != rebuilt.lost;
  if (rebuilt.lost.empty()) {
    if (repair.has_changed || rebuilt.is_new) Warn("is repaired in the bucket");
    return End(repair_);
  }
  suspects_.insert(rebuilt.suspects.begin(), rebuilt.suspects.end());
  if (is_news) repair_.failures = 0;  // so the second look, which can leave holes, comes soon
  if (rebuilt.is_new)
    Warn("serves all records that the bucket still has. Reads of the lost ones fail");
  End(repair_, MakeError(Reason::kCorruptLog, "Records are lost."));
}

void TierLeader::CheckInvariants() const {
  if (is_closed_ || !log_.state) return;
  for (const Job* job : {&upload_, &release_, &retention_, &audit_}) {
    CATAMARAN_CHECK(!job->is_running || !repair_.is_running, "a repair runs alone");
    CATAMARAN_CHECK((job->failures == 0) == job->error.ok(), "a failure has its error");
  }
  CATAMARAN_CHECK(!asked_ || asked_->has_begun || !asked_->outcome,
                  "a repair answers when it ends");
  CATAMARAN_CHECK(state().start <= state().released && state().released <= state().end(),
                  "only uploaded records are released");
  Offset last(0);
  for (const metadata::TierRun& run : state().runs) {
    CATAMARAN_CHECK(last <= run.from && run.from < run.to && run.to <= state().end(),
                    "the runs follow each other, and end with the tier");
    last = run.to;
  }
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
