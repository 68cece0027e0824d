// QueuePartitionCore: what workers do to records.
#include "broker/queue/leader/partition_core.h"

#include <chrono>
#include <utility>

#include "base/check.h"

namespace catamaran::broker {
namespace {

// A record that crashes its worker makes all others of its delivery fail, too. So from half of the
// attempts on deliveries shrink, and the last attempt goes alone (KIP-932).
int32_t DeliverySizeMax(int32_t attempts, int32_t attempts_max, int32_t asked) {
  const int32_t half = (attempts_max + 1) / 2;
  if (attempts == 0) return INT32_MAX;
  if (attempts + 1 >= attempts_max) return 1;
  return attempts < half ? INT32_MAX : std::max(1, asked >> std::min(attempts - half + 1, 30));
}

}  // namespace

void QueuePartitionCore::Configure(QueueConfigRef config) {
  const QueueConfigRef before = std::exchange(config_, std::move(config));
  if (before->jobs != config_->jobs) FollowJobRules();
  if (config_->orders_by_key != runs_.orders_by_key()) ForgetKeys();
}

bool QueuePartitionCore::can_lock() const {
  return runs_.count(RecordPhase::kLocked) < config_->locks_max &&
         runs_.count(RecordPhase::kDying) < kDyingRecordsMax;
}

void QueuePartitionCore::Acquire(Holder holder, const LogExtents& log, Offset from, Offset to,
                                 MonotonicTime now, Allowance* allowance,
                                 std::vector<AcquiredRange>* acquired) {
  for (std::optional<RecordRun> run; can_lock() && (run = runs_.FindReady(from, to));) {
    const int32_t attempts = run->state.attempts;
    allowance->cap = std::min(allowance->cap,
                              DeliverySizeMax(attempts, config_->attempts_max, allowance->asked));
    const int32_t most =
        allowance->fills_batch ? allowance->cap : std::min(allowance->cap, allowance->asked);
    const int64_t room = std::min({run->size(), int64_t{most - allowance->taken},
                                   config_->locks_max - runs_.count(RecordPhase::kLocked)});
    if (room <= 0) return;
    run->end = run->first + room;
    if (!Screen(log, &*run)) continue;
    const int64_t count = run->size();
    from = run->end;
    if (!acquired->empty() && acquired->back().end == run->first &&
        acquired->back().delivery_count == attempts + 1) {
      acquired->back().end = run->end;
    } else {
      acquired->push_back({run->first, run->end, attempts + 1});
    }
    allowance->taken += static_cast<int32_t>(count);
    tally_.delivered += count;
    run->state.phase = RecordPhase::kLocked;
    run->state.holder = holder;
    run->state.is_portable = allowance->is_portable;
    run->state.until = now + config_->lock_duration;
    runs_.Change(*std::move(run));
  }
}

bool QueuePartitionCore::Settle(const SettledRange& range, bool is_repeatable, const Times& now) {
  const bool rejects = range.verdict == Verdict::kReject;
  const bool repeats = is_repeatable && (rejects || range.verdict == Verdict::kAccept);
  int64_t held = 0;
  runs_.ForEach(RecordPhase::kLocked, range.first, range.end, [&](RecordRun run) {
    if (run.state.holder != range.holder) return;
    held += run.size();
    SettleHeld(std::move(run), range, now);
  });
  if (held == range.end - range.first) return true;
  // This replica's compaction can have removed a record that the next leader's log still has.
  if (repeats && end_ < range.end && range.end <= next_ && !runs_.Find(range.first, range.end))
    RaiseEnd(range.end);
  const auto has = [&](RecordPhase phase) { return runs_.Find(phase, range.first, range.end); };
  return repeats && range.end <= next_ && !has(RecordPhase::kWaiting) &&
         !has(RecordPhase::kLocked) && !has(RecordPhase::kDelayed) &&
         !has(RecordPhase::kScheduled) &&
         (rejects || (!has(RecordPhase::kDying) && !has(RecordPhase::kDead)));
}

void QueuePartitionCore::SettleHeld(RecordRun run, const SettledRange& range, const Times& now) {
  run.state.is_unclaimed = false;
  switch (range.verdict) {
    case Verdict::kAccept:
      tally_.accepted += run.size();
      return Store(std::move(run), {.phase = RecordPhase::kDone, .write = taken_ + 1});
    case Verdict::kRelease:
      tally_.released += run.size();
      return Fail(std::move(run), range.duration,
                  range.reason.empty() ? "Its last attempt was released." : range.reason, now);
    case Verdict::kReject:
      ++run.state.attempts;
      return DeadLetterOrDrop(std::move(run),
                              range.reason.empty() ? "It was rejected." : range.reason,
                              config_->drops_dead_records());
    case Verdict::kRenew:
      run.state.until = std::max({run.state.until, run.state.promised,
                                  now.mono + range.duration.value_or(config_->lock_duration)});
      return runs_.Change(std::move(run));
    case Verdict::kLinger:
      run.state.promised = std::max(run.state.promised, run.state.until);
      run.state.until = now.mono + range.duration.value_or(config_->lock_duration);
      return runs_.Change(std::move(run));
    case Verdict::kReturn:
      run.state = run.state.Waiting();
      return runs_.Change(std::move(run));
  }
}

void QueuePartitionCore::Leave(Holder holder, Verdict verdict, const Times& now) {
  const SettledRange all = {.verdict = verdict,
                            .reason = "Its worker left during the last attempt."};
  runs_.ForEach(RecordPhase::kLocked, Offset(0), kEndOfOffsets, [&](RecordRun run) {
    if (run.state.holder == holder) SettleHeld(std::move(run), all, now);
  });
}

void QueuePartitionCore::Fail(RecordRun run, std::optional<Duration> delay, std::string reason,
                              const Times& now) {
  const auto attempts = static_cast<size_t>(++run.state.attempts);
  if (run.state.attempts >= config_->attempts_max)
    return DeadLetterOrDrop(std::move(run), std::move(reason), config_->drops_dead_records());
  const std::vector<Duration>& backoff = config_->backoff;
  if (!delay.has_value() && !backoff.empty())
    delay = backoff[std::min(attempts, backoff.size()) - 1];
  if (delay.value_or(Duration(0)) <= Duration(0)) return Store(std::move(run), {});
  const int64_t delay_ms = std::chrono::ceil<std::chrono::milliseconds>(*delay).count();
  Store(std::move(run), {.phase = RecordPhase::kDelayed,
                         .until = now.mono + *delay,
                         .due = now.wall + (delay_ms + 1),  // the wall clock is rounded down
                         .delay_ms = delay_ms});
}

void QueuePartitionCore::DeadLetterOrDrop(RecordRun run, std::string reason, bool drops) {
  tally_.died += run.size();
  if (drops) {
    tally_.dropped += run.size();
    return Store(std::move(run), {.phase = RecordPhase::kDone, .write = taken_ + 1});
  }
  Store(std::move(run),
        {.phase = RecordPhase::kDying, .write = taken_ + 1, .reason = std::move(reason)});
}

void QueuePartitionCore::Tick(const Times& now, const JobSurroundings& surroundings) {
  circumstances_ = {now.wall, surroundings.trusts_clock, surroundings.retention_ms};
  broker_room_ = surroundings.room;
  EndLocksAndDelays(now);
  WakeDueRecords(now.mono);
}

void QueuePartitionCore::EndLocksAndDelays(const Times& now) {
  while (std::optional<RecordRun> run = runs_.FindEnded(now.mono)) {
    // An unclaimed record might never have left the former leader's broker.
    if (run->state.phase == RecordPhase::kLocked && !run->state.is_unclaimed) {
      tally_.expired += run->size();
      Fail(*std::move(run), std::nullopt, "The lock of its last attempt expired.", now);
    } else {
      run->state = run->state.Waiting();
      runs_.Change(*std::move(run));
    }
  }
}

std::optional<RecordRun> QueuePartitionCore::FindDying(Offset from) const {
  std::optional<RecordRun> run = runs_.Find(RecordPhase::kDying, from);
  while (run.has_value() && run->state.write > stored_) {
    run = runs_.Find(RecordPhase::kDying, run->end);
  }
  return run;
}

void QueuePartitionCore::OnDeadLettersWritten(Offset first, Offset end) {
  runs_.ForEach(RecordPhase::kDying, first, end, [this](RecordRun run) {
    run.state.key = KeyHash::kUnknown;
    Store(std::move(run), {.phase = RecordPhase::kDead});
  });
  ForgetDead(kDeadRecordsMax);
}

bool QueuePartitionCore::is_full_of_dead() const {
  return config_->keeps_dead_without_letters() &&
         runs_.count(RecordPhase::kDead) >= kDeadRecordsMax;
}

void QueuePartitionCore::ForgetDead(int64_t kept) {
  if (config_->keeps_dead_without_letters()) return;
  for (int64_t excess; (excess = runs_.count(RecordPhase::kDead) - kept) > 0;) {
    RecordRun oldest = *runs_.Find(RecordPhase::kDead);
    oldest.end = std::min(oldest.end, oldest.first + excess);
    Discard(oldest);
  }
}

int64_t QueuePartitionCore::Redrive(Offset first, Offset end, bool validate_only) {
  int64_t count = 0;
  runs_.ForEach(RecordPhase::kDead, first, end, [&](RecordRun run) {
    count += run.size();
    run.state.attempts = 0;
    if (!validate_only) Store(std::move(run), {});
  });
  if (count > 0 && !validate_only && runs_.orders_by_key()) ForgetKeys();
  return count;
}

int64_t QueuePartitionCore::DiscardDead(Offset first, Offset end, bool validate_only) {
  int64_t count = 0;
  runs_.ForEach(RecordPhase::kDead, first, end, [&](const RecordRun& run) {
    count += run.size();
    if (!validate_only) Discard(run);
  });
  return count;
}

Offset QueuePartitionCore::start() const {
  Offset start = next_;
  for (const RecordPhase phase : {RecordPhase::kWaiting, RecordPhase::kLocked,
                                  RecordPhase::kDelayed, RecordPhase::kScheduled}) {
    if (const std::optional<RecordRun> run = runs_.Find(phase)) start = std::min(start, run->first);
  }
  return start;
}

QueueCounts QueuePartitionCore::Count(Offset log_end) const {
  QueueCounts counts = {.waiting = runs_.count(RecordPhase::kWaiting),
                        .locked = runs_.count(RecordPhase::kLocked),
                        .delayed = runs_.count(RecordPhase::kDelayed),
                        .dying = runs_.count(RecordPhase::kDying),
                        .dead = runs_.count(RecordPhase::kDead),
                        .deleted = deleted_};
  CountJobs(&counts);
  const bool is_delayed = obstacle() != nullptr && obstacle()->kind == Obstacle::Kind::kDelay;
  (is_delayed ? counts.scheduled : counts.waiting) += std::max<int64_t>(log_end - next_, 0);
  return counts;
}

void QueuePartitionCore::CheckInvariants() const {
  runs_.CheckInvariants();
  CATAMARAN_CHECK(end_ <= next_ && !runs_.Find(next_).has_value(), "it has learned its runs");
  CATAMARAN_CHECK(stored_ <= taken_ && needed_ <= taken_ + 1, "the numbers of writes");
  for (std::optional<RecordRun> run = runs_.Find(end_); run; run = runs_.Find(run->end)) {
    CATAMARAN_CHECK(run->state.attempts == 0 &&
                        (run->state.phase <= RecordPhase::kLocked || run->state.is_parked()),
                    "nothing past the end needs to be stored");
  }
}

}  // namespace catamaran::broker
