// QueuePartitionCore: records that wait for their times, expire, or aren't for this queue.
#include <algorithm>
#include <utility>

#include "base/periodic.h"
#include "broker/queue/leader/partition_core.h"

namespace catamaran::broker {

int64_t QueuePartitionCore::schedule_room() const {
  return std::min(broker_room_, kScheduledPerPartitionMax - runs_.scheduled_count());
}

const Obstacle* QueuePartitionCore::obstacle() const {
  if (!obstacle_.has_value() || obstacle_->offset != next_ ||
      circumstances_.HasReached(obstacle_->due)) {
    return nullptr;
  }
  if (obstacle_->kind == Obstacle::Kind::kDelay) return &*obstacle_;
  const bool needs_room = obstacle_->due != kBehindItsKey || runs_.WouldPark(obstacle_->key, next_);
  return needs_room && schedule_room() <= 0 ? &*obstacle_ : nullptr;
}

Offset QueuePartitionCore::LearnRun(RecordRun run, const JobTerms& terms) {
  const bool is_before_position = config_->jobs.obeys_headers && run.first < finished_jobs_.below;
  if (is_before_position) run.end = std::min(run.end, finished_jobs_.below);
  if (terms.is_filtered || (is_before_position && terms.scheduled < finished_jobs_.before)) {
    if (terms.is_filtered) tally_.filtered += run.size();
    RaiseEnd(run.end);  // so that neither other settings nor retention count them again
    return run.end;
  }
  if (!circumstances_.HasReached(terms.delayed)) {
    obstacle_ = {Obstacle::Kind::kDelay, run.first, terms.delayed};
    return run.first;
  }
  // With its schedule, a record that is due by now doesn't make the position fall back to it.
  // A later time might be invalid, so only Postponed stores it.
  if (is_before_position && terms.scheduled <= circumstances_.now)
    run.state.scheduled = terms.scheduled;
  const Judgment judgment = Judge(terms, circumstances_);
  const bool waits = judgment.kind == Judgment::Kind::kLater;
  const bool takes_room = waits || runs_.WouldPark(run.state.key, run.first);
  const int64_t room =
      takes_room ? schedule_room() : kWaitingRecordsMax - runs_.count(RecordPhase::kWaiting);
  if (room <= 0) {
    if (takes_room)
      obstacle_ = {Obstacle::Kind::kRoom, run.first, waits ? judgment.due : kBehindItsKey,
                   run.state.key};
    return run.first;
  }
  run.end = run.first + std::min(run.size(), room);
  if (waits) run.state = Postponed(run, terms, judgment.due);
  if (takes_room) broker_room_ -= run.size();
  const Offset end = run.end;
  runs_.Add(std::move(run));
  if (waits) RaiseEnd(end);
  return end;
}

RunState QueuePartitionCore::Postponed(const RecordRun& run, const JobTerms& terms,
                                       TimestampMs due) {
  RunState state = run.state.Waiting();
  state.phase = RecordPhase::kScheduled;
  state.due = due;
  // Otherwise it's stored as it was, and a new leader judges it again.
  if (due != terms.scheduled) return state;
  state.scheduled = due;
  const int64_t wait_ms = terms.timestamp >= TimestampMs(0) ? due - terms.timestamp : 0;
  for (int64_t page = run.first.value() / kQueuePageOffsets;
       page * kQueuePageOffsets < run.end.value(); ++page) {
    int64_t& longest = longest_waits_[page];
    longest = std::max(longest, wait_ms);
  }
  return state;
}

bool QueuePartitionCore::Screen(const LogExtents& log, RecordRun* run) {
  const bool has_rules = config_->jobs.any();
  for (const Extent& extent : log.From(run->first)) {
    if (extent.first >= run->end) break;
    if (!has_rules && !extent.terms.has_too_many_headers) continue;
    const Judgment judgment = Judge(extent.terms, circumstances_);
    if (judgment.kind == Judgment::Kind::kReady) continue;
    if (extent.first > run->first) {
      run->end = extent.first;
      break;
    }
    run->end = std::min(run->end, extent.end);
    Refuse(*run, extent.terms, judgment);
    return false;
  }
  return true;
}

void QueuePartitionCore::Refuse(RecordRun run, const JobTerms& terms, const Judgment& judgment) {
  const bool has_letter = !config_->dead_letter_topic.empty();
  bool drops = config_->drops_dead_records();
  switch (judgment.kind) {
    case Judgment::Kind::kReady:
      return;
    case Judgment::Kind::kLater:
      run.state = Postponed(run, terms, judgment.due);
      return Store(run, run.state);
    case Judgment::Kind::kFiltered:
      tally_.filtered += run.size();
      return Store(std::move(run), {.phase = RecordPhase::kDone, .write = taken_ + 1});
    case Judgment::Kind::kExpired:
      tally_.jobs_expired += run.size();
      drops = !has_letter;  // no redrive would deliver it
      if (drops) dropped_jobs_.expired += run.size();
      break;
    case Judgment::Kind::kUndecodable:
      break;
    case Judgment::Kind::kInvalid:
      tally_.invalid_times += run.size();
      if (has_letter) break;
      if (drops) dropped_jobs_.invalid += run.size();
      dropped_jobs_.invalid_at = circumstances_.now;
      dropped_jobs_.fault = judgment.fault;
      break;
  }
  DeadLetterOrDrop(std::move(run), DeathReasonOf(terms, judgment), drops);
}

// Their stored form stays as it is.
void QueuePartitionCore::WakeDueRecords(MonotonicTime now) {
  if (now < wakes_from_) return;
  while (runs_.first_due().has_value() && circumstances_.HasReached(*runs_.first_due())) {
    const RecordRun& run = runs_.FirstDue();
    runs_.Change({run.first, run.end, run.state.Waiting()});
    wakes_from_ = NextPeriod(now, kDueRecordsPeriod);  // the same for all partitions of a broker
  }
}

std::optional<TimestampMs> QueuePartitionCore::next_due() const {
  std::optional<TimestampMs> due = runs_.first_due();
  if (obstacle() != nullptr) due = std::min(obstacle()->due, due.value_or(obstacle()->due));
  return due;
}

TimestampMs QueuePartitionCore::DueOf(TimestampMs scheduled) const {
  return config_->jobs.obeys_headers ? scheduled : TimestampMs(0);
}

// No other rule can bring a record before the time in its header.
void QueuePartitionCore::FollowJobRules() {
  obstacle_.reset();
  runs_.ForEach(RecordPhase::kScheduled, Offset(0), kEndOfOffsets, [this](RecordRun run) {
    if (run.state.is_parked()) return;
    const TimestampMs due = DueOf(run.state.scheduled);
    if (std::exchange(run.state.due, due) != due) runs_.Change(std::move(run));
  });
}

// Below the result's offset, each open record has a schedule, and each record that isn't learned is
// finished or scheduled by `finished_jobs_`. The result's time is the earliest of all these.
FinishedJobs QueuePartitionCore::finished_jobs() const {
  if (!config_->jobs.obeys_headers) return {};
  FinishedJobs jobs = finished_jobs_;
  if (jobs.below <= next_) jobs = {next_, TimestampMs(INT64_MAX)};
  for (const RunTable::Front& front : {runs_.due_front(), runs_.scheduled_front()}) {
    jobs.below = std::min(jobs.below, front.unscheduled);
    jobs.before = std::min(jobs.before, front.earliest.value_or(jobs.before));
  }
  return jobs.below > start() ? jobs : FinishedJobs();
}

RunTable::Front QueuePartitionCore::oldest_due() const {
  RunTable::Front front = runs_.due_front();
  // Their times no longer count.
  if (!config_->jobs.obeys_headers && front.earliest.has_value()) front = {start()};
  front.unscheduled = std::min(front.unscheduled, next_);
  return front;
}

void QueuePartitionCore::CountJobs(QueueCounts* counts) const {
  counts->scheduled = runs_.count(RecordPhase::kScheduled);
  const TimestampMs due = next_due().value_or(TimestampMs(0));
  counts->next_due_ms = due > kOnceClockIsTrusted && due != kBehindItsKey ? due.value() : 0;
  counts->longest_wait_ms = config_->jobs.delay_ms;
  for (const auto& [page, wait_ms] : longest_waits_) {
    counts->longest_wait_ms = std::max(counts->longest_wait_ms, wait_ms);
  }
  counts->dropped_expired = dropped_jobs_.expired;
  counts->dropped_invalid = dropped_jobs_.invalid;
}

}  // namespace catamaran::broker
