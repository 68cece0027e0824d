// LedPartition: its requests, and the step that moves them all forward.
#include "broker/queue/leader/led_partition.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/image/safe_defaults.h"

namespace catamaran::broker {
namespace {

// After a worker's request, windows are read ahead and kept for this long.
constexpr Duration kDemandTime = std::chrono::seconds(5);
// A request for so many records makes reads large.
constexpr int32_t kManyRecords = 50;
// Far above the interval of the coordinator's inspections, so only forgotten partitions go.
constexpr Duration kUnusedTimeMax = std::chrono::minutes(2);

// A settlement or inspection that takes this long is a stall.
constexpr Duration kStallTime = std::chrono::seconds(2);
// A transaction's timestamps can be older than it is. They count once it has stayed for this long.
constexpr int64_t kUnstableSeenMs = 5'000;

absl::Status LockLost() {
  return MakeError(Reason::kLockLost,
                   "The record isn't locked for this delivery any more: it was settled, its lock "
                   "has expired, or its partition's leader has failed. If it isn't finished, it's "
                   "delivered again.");
}

// For a settlement whose write isn't confirmed. `refusal` is for one that wasn't applied.
void FailSettle(PendingSettle pending, const absl::Status& refusal) {
  const bool is_applied = !pending.outcomes.empty();
  pending.outcomes.resize(pending.ranges.size(), refusal);
  for (absl::Status& outcome : pending.outcomes) {
    if (!is_applied || !outcome.ok()) continue;
    outcome = MakeError(
        Reason::kOutcomeUnknown,
        Cat("The settlement might not be stored. Send it again. The cause: ", refusal.message()));
  }
  pending.reply(std::move(pending.outcomes));
}

}  // namespace

LedPartition::LedPartition(std::shared_ptr<QueueHome> home, QueueOfPartition* queue,
                           const metadata::TopicState& topic, PartitionIndex index)
    : home_(std::move(home)),
      queue_(queue),
      id_{topic.id, index},
      topic_(topic.name),
      epoch_(topic.partitions[static_cast<size_t>(index.value())].leader_epoch),
      last_session_(home_->random.Next() >> 1),
      now_(home_->Now()),
      used_at_(now_.mono) {}

bool LedPartition::FollowMetadata() {
  if (stage_ == Stage::kClosed) return false;
  now_ = home_->Now();
  const metadata::ImageRef image = home_->seams->image();
  if (std::exchange(revision_, image->revision()) == image->revision()) return true;
  const metadata::PartitionState* const state = image->FindPartition(id_);
  // After an undelete, the partition begins again under the topic's name of that time.
  const metadata::TopicRef named = image->FindNamedTopic(id_.topic);
  if (state == nullptr || named == nullptr || named->name != topic_ ||
      state->leader != home_->self || state->leader_epoch != epoch_) {
    absl::Status why = home_->seams->FindLed(id_).status();
    why.Update(MakeError(Reason::kLeaderUnknown,
                         "The partition's leader is changing. Retry after a short pause."));
    state == nullptr ? Close(why) : HandOver(why);
    return false;
  }
  const QueueConfigRef before = std::exchange(config_, queue_->ConfigIn(*image));
  if (config_->jobs.any()) retention_ms_ = home_->seams->RetentionOf(id_);
  is_mirrored_ = named->mirror && named->mirror->follows();
  names_losses_ = image->feature_level() >= metadata::kFeatureLevelOfSafeDefaults;
  if (before == config_ || stage_ != Stage::kServing) return true;
  if (before->read_committed == config_->read_committed) {
    session_.core->Configure(config_);
    if (DecodeAlike(*before, *config_)) return true;
    DropWindows(/*all=*/true);
    session_.probed = Offset(-1);
    WakeBy(now_.mono);  // records can be due now
  } else {              // it has learned the wrong records
    StartOver(MakeError(Reason::kLeaderUnknown, "The queue's isolation level has changed."));
  }
  return true;
}

void LedPartition::Close(const absl::Status& reason) {
  if (std::exchange(stage_, Stage::kClosed) == Stage::kClosed) return;
  ++generation_;
  DropWindows(/*all=*/true);
  HoldScheduleRoom(0);
  session_ = {};
  if (timer_ != kNoTimer) home_->executor->Cancel(timer_);
  FailWaiters(reason);
  for (PendingSettle& pending : std::exchange(settles_, {})) FailSettle(std::move(pending), reason);
  for (PendingInspection& pending : std::exchange(inspections_, {})) pending.reply(reason);
  queue_->OnClosed(id_);
}

void LedPartition::HandOver(const absl::Status& reason) {
  if (stage_ == Stage::kServing) {
    QueueWrite write = session_.core->TakeLastWrite(home_->Now());
    write.partition = id_;
    write.session = session_.id;
    queue_->OnHandOver(std::move(write));
  }
  Close(reason);
}

void LedPartition::FailWaiters(const absl::Status& status) {
  for (const std::shared_ptr<PendingAcquire>& waiter : std::exchange(waiters_, {})) {
    if (!waiter->is_open()) continue;
    waiter->answer.partitions.push_back({.partition = id_, .status = status});
    waiter->Answer(*home_->executor);
  }
}

bool LedPartition::HasWaiters() {
  while (!waiters_.empty() && !waiters_.front()->is_open()) waiters_.pop_front();
  return !waiters_.empty();
}

// ---- requests ----

void LedPartition::Offer(PendingAcquire& pending) {
  const AcquireRequest& request = pending.request;
  if (now_.mono >= demand_until_ && !HasWaiters()) demands_records_ = demands_many_ = false;
  demands_records_ |= request.form == AcquireRequest::Form::kRecords;
  demands_many_ |= request.records_max >= kManyRecords;
  used_at_ = now_.mono;
  demand_until_ = now_.mono + kDemandTime;
  Advance(&pending);
}

void LedPartition::Await(std::shared_ptr<PendingAcquire> pending) {
  if (waiters_.size() >= sweep_waiters_at_) {
    std::erase_if(waiters_, [](const auto& waiter) { return !waiter->is_open(); });
    sweep_waiters_at_ = 2 * waiters_.size() + 16;
  }
  waiters_.push_back(std::move(pending));
  if (home_->window_bytes > home_->window_bytes_max) Advance();  // it reads only for waiters
}

void LedPartition::Settle(PendingSettle pending) {
  // A broker returns all of a holder when it gives up a request, which might still wait here.
  for (const SettledRange& range : pending.ranges) {
    if (range.verdict != Verdict::kReturn || range.end != kEndOfOffsets) continue;
    for (const std::shared_ptr<PendingAcquire>& waiter : waiters_) {
      if (waiter->request.holder == range.holder) waiter->Answer(*home_->executor);
    }
  }
  // Kafka's clients have no locks from an earlier leader, and can't repeat a settlement.
  if (stage_ != Stage::kServing && !pending.is_repeatable) {
    FailSettle(std::move(pending), LockLost());
  } else {
    used_at_ = now_.mono;
    pending.deadline = now_.mono + kSettleTimeMax;
    settles_.push_back(std::move(pending));
  }
  Advance();
}

void LedPartition::Leave(Holder holder, Verdict verdict) {
  if (!FollowMetadata() || stage_ != Stage::kServing) return;
  session_.core->Leave(holder, verdict, now_);
  Advance();
}

void LedPartition::Inspect(PendingInspection pending) {
  used_at_ = now_.mono;
  pending.deadline = now_.mono + kInspectTimeMax;
  inspections_.push_back(std::move(pending));
  Advance();
}

// ---- the step ----

void LedPartition::Advance(PendingAcquire* incoming) {
  if (!FollowMetadata()) return;
  if (stage_ == Stage::kServing) Tick();
  AnswerPendingSettles();
  AnswerPendingInspections();
  const bool is_wanted =
      incoming != nullptr || HasWaiters() || !settles_.empty() || !inspections_.empty();
  if (stage_ == Stage::kServing) {
    ServeWaiters();
    if (incoming != nullptr) FillAnswer(*incoming);
    WriteDeadLetters();
    MaybeRead();
    DropWindows(/*all=*/false);
    MaybeReadBounds();
    UpdateCounters();
    const QueuePartitionCore& core = *session_.core;
    const bool is_stored = core.stored_number() >= core.needed_number();
    if (!is_stored || session_.wants_lease || session_.wants_check) queue_->OnDue(id_);
    HoldScheduleRoom(core.runs().scheduled_count());
    WakeBy(core.next_tick());
    WakeForJobs(is_wanted);
    if (is_wanted || core.runs().count(RecordPhase::kLocked) > 0) used_at_ = now_.mono;
  } else if (stage_ == Stage::kUnloaded && is_wanted) {
    now_.mono >= pause_.until() ? Load() : WakeBy(pause_.until());
  }
  if (!is_wanted && now_.mono >= used_at_ + kUnusedTimeMax) return Close(absl::CancelledError());
  WakeBy(std::max(used_at_, now_.mono - kUnusedTimeMax / 2) + kUnusedTimeMax);
}

void LedPartition::AnswerPendingSettles() {
  QueuePartitionCore* const core = session_.core.has_value() ? &*session_.core : nullptr;
  std::erase_if(settles_, [&](PendingSettle& pending) {
    if (core != nullptr && pending.outcomes.empty()) {
      for (const SettledRange& range : pending.ranges) {
        const bool is_held = core->Settle(range, pending.is_repeatable, now_);
        pending.outcomes.push_back(is_held ? absl::OkStatus() : LockLost());
        if (range.verdict == Verdict::kRenew || range.verdict == Verdict::kLinger) continue;
        pending.number = core->needed_number();
      }
    }
    if (core != nullptr && core->stored_number() >= pending.number) {
      pending.reply(std::move(pending.outcomes));
    } else if (now_.mono >= pending.deadline) {
      FailSettle(std::move(pending), DelayCause());
    } else {
      WakeBy(pending.deadline);
      return false;
    }
    return true;
  });
}

void LedPartition::AnswerPendingInspections() {
  std::erase_if(inspections_, [this](PendingInspection& pending) {
    if (stage_ == Stage::kServing && TryAnswerInspection(pending)) return true;
    if (now_.mono < pending.deadline) {
      WakeBy(pending.deadline);
      return false;
    }
    pending.reply(pending.number == 0
                      ? DelayCause()
                      : MakeError(Reason::kOutcomeUnknown,
                                  Cat("The ", pending.inspection.discards ? "discard" : "redrive",
                                      " might not be stored. Repeat it.")));
    return true;
  });
}

bool LedPartition::TryAnswerInspection(PendingInspection& pending) {
  const QueueInspection& asked = pending.inspection;
  QueuePartitionCore& core = *session_.core;
  if (!std::exchange(pending.has_compared, true)) {
    session_.wants_check |=
        asked.state_epoch != session_.state_epoch || session_.is_over_memory_limit;
  }
  if (session_.wants_check || session_.is_checking) return false;
  // The probe comes first, since it shows which dead records the log has lost.
  if (!pending.has_probed && !knows_oldest()) return false;
  if (!pending.redriven.has_value()) {
    pending.has_probed = true;
    pending.redriven =
        asked.discards
            ? core.DiscardDead(asked.redrive_first, asked.redrive_end, asked.validate_only)
            : core.Redrive(asked.redrive_first, asked.redrive_end, asked.validate_only);
    if (asked.redrive_first < asked.redrive_end) pending.number = core.needed_number();
  }
  if (core.stored_number() < pending.number) return false;
  if (!pending.has_probed_unstable && !knows_unstable()) return false;
  QueueReport report = Report();
  report.redriven = *pending.redriven;
  pending.reply(std::move(report));
  return true;
}

QueueReport LedPartition::Report() {
  const QueuePartitionCore& core = *session_.core;
  const auto age_of = [this](TimestampMs at) {
    return at >= TimestampMs(0) ? std::max<int64_t>(now_.wall - at, 0) : 0;
  };
  QueueReport report = {.start = core.start(),
                        .end = std::max(readable_end(), core.next()),
                        .leader_epoch = epoch_,
                        .counts = core.Count(readable_end()),
                        .dead_letter_error = session_.dead_letter_error,
                        .limit = Limit(),
                        .finished_jobs = core.finished_jobs()};
  QueueCounts& counts = report.counts;
  const bool has_unscheduled = core.oldest_due().unscheduled < report.end;
  if (has_unscheduled) {
    counts.oldest_age_ms = age_of(session_.probed_timestamp.value_or(kNoTimestamp));
  }
  counts.oldest_age_ms =
      std::max(counts.oldest_age_ms, age_of(core.oldest_due().earliest.value_or(kNoTimestamp)));
  report.jobs_at_risk = WhyJobsAreAtRisk(counts);
  UpdateCounters();
  report.has_recent_deletion = IsRecent(core.dropped_jobs().deleted_at);
  outcomes_.AddTo(now_.mono, &counts);
  counts.behind_transactions = behind_transactions();
  if (counts.behind_transactions == 0) return report;
  counts.waiting += counts.behind_transactions;
  report.unstable_producer = session_.view.unstable_producer;
  if (!knows_unstable()) return report;
  const int64_t age_ms = age_of(session_.unstable_timestamp);
  const int64_t seen_ms = (now_.mono - session_.unstable_seen_at) / std::chrono::milliseconds(1);
  if (!has_unscheduled) counts.oldest_age_ms = std::max(counts.oldest_age_ms, age_ms);
  report.unstable_age_ms = seen_ms < kUnstableSeenMs ? seen_ms : std::max(seen_ms, age_ms);
  return report;
}

bool LedPartition::is_busy() const {
  return stage_ != Stage::kServing || session_.is_reading || session_.wants_lease ||
         (session_.writing.has_value() && session_.core->runs().ready_count() > 0);
}

absl::Status LedPartition::DelayCause() const {
  const std::string name = Cat(topic_, "-", id_.partition.value());
  if (!last_error_.ok()) {
    return MakeError(Reason::kLeaderUnknown,
                     Cat("The queue can't serve ", name, " at present. ", last_error_.message()));
  }
  const auto stalls = [this](const auto& pending, Duration time) {
    return absl::c_any_of(pending, [&](const auto& each) {
      return each.deadline - time + kStallTime <= home_->clock->Now();
    });
  };
  if (is_busy() || stalls(settles_, kSettleTimeMax) || stalls(inspections_, kInspectTimeMax)) {
    return MakeError(Reason::kLeaderUnknown,
                     Cat("The queue waits for its coordinator, or for the disk of ", name,
                         ". Retry after a short pause."));
  }
  return Limit();
}

absl::Status LedPartition::Limit() const {
  const RunTable& runs = session_.core->runs();
  const auto limit = [&](int64_t count, const char* what) {
    return MakeError(Reason::kOverloaded, Cat("The queue has ", count, " records of ", topic_, "-",
                                              id_.partition.value(), what));
  };
  if (session_.blocked_at >= session_.core->start() && now_.mono < session_.blocked_until) {
    return MakeError(Reason::kLeaderUnknown,
                     Cat("The queue can't read ", topic_, "-", id_.partition.value(), " at offset ",
                         session_.blocked_at.value(), ". ", session_.blocked_by.message()));
  }
  if (runs.count(RecordPhase::kDying) >= kDyingRecordsMax) {
    return limit(kDyingRecordsMax,
                 " that wait for their dead letters, and delivers no more. "
                 "'catamaran queue describe' shows the cause.");
  }
  if (std::string why = WhyJobsWait(); !why.empty())
    return MakeError(Reason::kOverloaded, std::move(why));
  if (session_.core->next() >= readable_end() && runs.ready_count() == 0) return absl::OkStatus();
  if (!session_.core->can_lock()) {
    return limit(config_->locks_max, " locked, which is its share.partition.max.record.locks.");
  }
  if (runs.count(RecordPhase::kDelayed) >= kDelayedRecordsMax) {
    return limit(kDelayedRecordsMax, " that wait for a retry, and begins no new ones.");
  }
  if (session_.core->is_full_of_dead()) {
    return limit(kDeadRecordsMax,
                 " that are dead and have no dead letters, and begins no new ones. Run 'catamaran "
                 "queue redrive' or 'catamaran queue discard'.");
  }
  if (runs.count(RecordPhase::kWaiting) >= kWaitingRecordsMax && runs.ready_count() == 0) {
    return limit(kWaitingRecordsMax,
                 " that wait for earlier ones of their keys, and looks no "
                 "further ahead.");
  }
  if (!session_.is_over_memory_limit) return absl::OkStatus();
  return MakeError(Reason::kOverloaded,
                   "The queue's coordinator has used up its memory for queues, or their owner its "
                   "budget, so they begin no new records. Let workers finish the delayed ones, "
                   "redrive or discard dead ones, or reset or delete queues.");
}

void LedPartition::CheckInvariants() const {
  CATAMARAN_CHECK(session_.core.has_value() == (stage_ == Stage::kServing), "a core serves");
  if (session_.core.has_value()) session_.core->CheckInvariants();
}

void LedPartition::UpdateCounters() {
  const QueueTally tally = session_.core->TakeTally();
  session_.unreported_deleted += tally.deleted;
  if (tally.all_deleted > 0 && names_losses_) session_.core->DateDeletion(now_.wall);
  outcomes_.Add(now_.mono, tally);
  for (const auto& [counter, count] : {std::pair(Counter::kQueueDeliveries, tally.delivered),
                                       {Counter::kQueueAccepted, tally.accepted},
                                       {Counter::kQueueReleased, tally.released},
                                       {Counter::kQueueExpired, tally.expired},
                                       {Counter::kQueueDropped, tally.dropped},
                                       {Counter::kQueueDeleted, tally.all_deleted},
                                       {Counter::kQueueJobsExpired, tally.jobs_expired},
                                       {Counter::kQueueInvalidTimes, tally.invalid_times},
                                       {Counter::kQueueFiltered, tally.filtered}}) {
    if (count > 0) home_->counters->Add(counter, count);
  }
}

void LedPartition::WakeBy(MonotonicTime when) {
  if (when >= wake_at_) return;
  if (timer_ != kNoTimer) home_->executor->Cancel(timer_);
  wake_at_ = when;
  timer_ = home_->executor->PostAt(when, [weak = weak_from_this()] {
    const std::shared_ptr<LedPartition> self = weak.lock();
    if (self == nullptr) return;
    self->timer_ = kNoTimer;
    self->wake_at_ = kNever;
    self->Advance();
  });
}

void LedPartition::StartOver(const absl::Status& why) {
  const Reason reason = ReasonOf(why);
  if (reason == Reason::kUnknownQueue || reason == Reason::kWrongGroupType ||
      reason == Reason::kLimitExceeded || reason == Reason::kCorruptLog) {
    return Close(why);
  }
  ++generation_;
  if (std::exchange(stage_, Stage::kUnloaded) != Stage::kServing) pause_.OnFailure(now_.mono);
  last_error_ = why;
  DropWindows(/*all=*/true);
  HoldScheduleRoom(0);
  session_ = {};
  std::erase_if(settles_, [&why](PendingSettle& pending) {
    if (pending.outcomes.empty()) return false;
    FailSettle(std::move(pending), why);
    return true;
  });
  for (PendingInspection& old : inspections_) {
    old = {std::move(old.inspection), std::move(old.reply), old.deadline};
  }
  WakeBy(now_.mono);
}

}  // namespace catamaran::broker
