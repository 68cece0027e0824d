// QueuePartitionCore: its stored form, and which of its pages have changed.
#include <algorithm>
#include <chrono>

#include "broker/queue/leader/partition_core.h"

namespace catamaran::broker {
namespace {

// Nobody can renew a lock while its partition changes hands, so this much of that time is free.
constexpr int64_t kHandoverGraceMs = 10'000;

RunState HandedOver(const StoredRun& run, const Times& now) {
  const int64_t left_ms = std::min(run.delay_ms, run.due + kHandoverGraceMs - now.wall);
  if (left_ms <= 0) return {.attempts = run.attempts};
  return {.phase = RecordPhase::kLocked,
          .is_portable = true,
          .is_unclaimed = true,
          .attempts = run.attempts,
          .holder = run.holder,
          .until = now.mono + std::chrono::milliseconds(left_ms)};
}

RunState StateOf(const StoredRun& run, const Times& now) {
  if (run.holder != Holder(0)) return HandedOver(run, now);
  if (run.fate == Fate::kDead) return {.phase = RecordPhase::kDead, .attempts = run.attempts};
  if (run.fate == Fate::kDying) {
    return {.phase = RecordPhase::kDying, .attempts = run.attempts, .reason = run.reason};
  }
  if (run.delay_ms == 0 || run.due <= now.wall) return {.attempts = run.attempts};
  // Whatever the two clocks say, it waits no longer than its whole delay.
  const TimestampMs due = std::min(run.due, now.wall + run.delay_ms);
  return {.phase = RecordPhase::kDelayed,
          .attempts = run.attempts,
          .until = now.mono + std::chrono::milliseconds(due - now.wall),
          .due = due,
          .delay_ms = run.delay_ms};
}

StoredRun StoredFormOf(Offset first, Offset end, const RunState& state) {
  return {.first = first,
          .end = end,
          .fate = state.phase == RecordPhase::kDying  ? Fate::kDying
                  : state.phase == RecordPhase::kDead ? Fate::kDead
                                                      : Fate::kWaiting,
          .attempts = state.attempts,
          .due = state.delay_ms > 0 ? state.due : TimestampMs(0),
          .delay_ms = state.delay_ms,
          .reason = state.reason,
          .holder = state.delay_ms > 0 ? state.holder : Holder(0),
          .scheduled = state.scheduled};
}

bool Continues(const StoredRun& before, const StoredRun& run) {
  return before.end == run.first && before.scheduled == run.scheduled && before.fate == run.fate &&
         before.attempts == run.attempts && before.due == run.due &&
         before.delay_ms == run.delay_ms && before.reason == run.reason &&
         before.holder == run.holder;
}

}  // namespace

QueuePartitionCore::QueuePartitionCore(QueueConfigRef config, const LoadedQueue& loaded,
                                       const Times& now)
    : config_(std::move(config)),
      runs_(config_->orders_by_key),
      end_(loaded.end),
      next_(loaded.end),
      deleted_(loaded.deleted),
      finished_jobs_(loaded.finished_jobs),
      dropped_jobs_(loaded.dropped_jobs) {
  for (const QueuePage& page : loaded.pages) {
    if (page.longest_wait_ms > 0) longest_waits_[page.index] = page.longest_wait_ms;
    for (const StoredRun& run : page.runs) {
      RunState state = StateOf(run, now);
      if (IsOpen(state.phase)) state.scheduled = run.scheduled;
      if (state.phase == RecordPhase::kWaiting && run.scheduled > TimestampMs(0)) {
        state.phase = RecordPhase::kScheduled;  // the first Tick ends that if it's due
        state.due = DueOf(run.scheduled);
      }
      runs_.Add({run.first, run.end, std::move(state)});
      // Or a later leader could bring back a lock that has ended here.
      if (run.holder != Holder(0)) MarkPages(run.first, run.end);
    }
  }
}

void QueuePartitionCore::MarkPages(Offset first, Offset end) {
  needed_ = taken_ + 1;
  for (int64_t index = first.value() / kQueuePageOffsets; index * kQueuePageOffsets < end.value();
       ++index) {
    changed_pages_[index] = needed_;
  }
}

void QueuePartitionCore::RaiseEnd(Offset end) {
  needed_ = taken_ + 1;
  // One run marks its whole page.
  while (const std::optional<RecordRun> run = runs_.Find(end_, end)) {
    const int64_t next_page = run->first.value() / kQueuePageOffsets + 1;
    MarkPages(run->first, run->first + 1);
    end_ = std::min(end, Offset(next_page * kQueuePageOffsets));
  }
  end_ = std::max(end_, end);
}

void QueuePartitionCore::Store(RecordRun run, RunState state) {
  RaiseEnd(run.end);
  MarkPages(run.first, run.end);
  state.attempts = run.state.attempts;
  state.key = run.state.key;
  state.scheduled = IsOpen(state.phase) ? run.state.scheduled : TimestampMs(0);
  runs_.Change({run.first, run.end, std::move(state)});
}

void QueuePartitionCore::Discard(const RecordRun& run) {
  if (run.first < end_) MarkPages(run.first, std::min(run.end, end_));
  runs_.Remove(run);
}

QueuePage QueuePartitionCore::PageAt(int64_t index) {
  QueuePage page = {.index = index};
  const Offset first(index * kQueuePageOffsets);
  const Offset end = std::min(first + kQueuePageOffsets, end_);
  bool has_schedule = false;
  if (longest_waits_.contains(index)) page.runs.reserve(kQueuePageOffsets);
  runs_.Scan(first, end, [&](Offset from, Offset to, const RunState& state) {
    if (state.phase == RecordPhase::kDone) return;
    has_schedule |= state.scheduled > TimestampMs(0);
    StoredRun stored = StoredFormOf(from, to, state);
    if (!page.runs.empty() && Continues(page.runs.back(), stored)) {
      page.runs.back().end = stored.end;
    } else {
      page.runs.push_back(std::move(stored));
    }
  });
  if (page.runs.size() < kQueuePageOffsets / 4) page.runs.shrink_to_fit();
  if (!has_schedule) longest_waits_.erase(index);
  if (longest_waits_.contains(index)) page.longest_wait_ms = longest_waits_.at(index);
  return page;
}

QueueWrite QueuePartitionCore::TakeWrite() {
  // Passes markers, or they would count as deleted records one day.
  const std::optional<RecordRun> unchanged = runs_.Find(end_);
  end_ = unchanged.has_value() ? unchanged->first : next_;
  if (finished_jobs_.below <= end_) finished_jobs_ = {};
  QueueWrite write = {.number = ++taken_,
                      .end = end_,
                      .deleted = deleted_,
                      .finished_jobs = finished_jobs_,
                      .dropped_jobs = dropped_jobs_};
  for (const auto& [index, number] : changed_pages_) write.pages.push_back(PageAt(index));
  return write;
}

QueueWrite QueuePartitionCore::TakeLastWrite(const Times& now) {
  EndLocksAndDelays(now);
  runs_.ForEach(RecordPhase::kLocked, Offset(0), kEndOfOffsets, [&](RecordRun run) {
    if (!run.state.is_portable) return;
    RunState state = run.state;
    const Duration left = std::max(state.until, state.promised) - now.mono;
    state.delay_ms = std::chrono::ceil<std::chrono::milliseconds>(left).count();
    state.due = now.wall + state.delay_ms;
    Store(std::move(run), std::move(state));
  });
  QueueWrite write = TakeWrite();
  write.number = kLastWrite;
  return write;
}

void QueuePartitionCore::OnStored(int64_t number) {
  stored_ = std::max(stored_, number);
  std::erase_if(changed_pages_, [this](const auto& page) { return page.second <= stored_; });
  runs_.ForEach(RecordPhase::kDone, Offset(0), kEndOfOffsets, [this](const RecordRun& run) {
    if (run.state.write <= stored_) runs_.Remove(run);
  });
}

}  // namespace catamaran::broker
