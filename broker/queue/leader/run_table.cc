#include "broker/queue/leader/run_table.h"

#include "absl/algorithm/container.h"
#include "base/check.h"

namespace catamaran::broker {
namespace {

bool IsTimed(const RunState& state) {
  return state.phase == RecordPhase::kLocked || state.phase == RecordPhase::kDelayed;
}

bool IsChained(KeyHash key) { return key > KeyHash::kNone; }

std::optional<RecordRun> PartWithin(const RecordRun& run, Offset from, Offset to) {
  const Offset first = std::max(run.first, from);
  const Offset end = std::min(run.end, to);
  if (first >= end) return std::nullopt;
  return RecordRun{first, end, run.state};
}

}  // namespace

bool RunTable::IsReady(const RecordRun& run) const {
  const KeyHash key = run.state.key;
  if (run.state.phase != RecordPhase::kWaiting || key == KeyHash::kUnknown) return false;
  return !IsChained(key) || chains_.lower_bound({key, Offset(0)})->second == run.first;
}

void RunTable::Count(const RunState& state, int64_t records) {
  counts_[static_cast<size_t>(state.phase)] += records;
  if (state.scheduled > TimestampMs(0) || state.phase == RecordPhase::kScheduled)
    scheduled_count_ += records;
}

void RunTable::Insert(RecordRun added) {
  const Offset first = added.first;
  const RecordRun& run = runs_.emplace(first, std::move(added)).first->second;
  const RunState& state = run.state;
  by_phase_[static_cast<size_t>(state.phase)].emplace(first, &run);
  Count(state, run.size());
  if (IsTimed(state)) by_time_.emplace(state.until, run.first);
  if (state.phase == RecordPhase::kScheduled && !state.is_parked())
    by_due_.emplace(state.due, run.first);
  if (IsOpen(state.phase)) BySchedule(state.phase).emplace(state.scheduled, run.first);
  if (orders_by_key_ && IsReady(run)) ready_.emplace(first, &run);
}

RecordRun RunTable::Extract(Runs::iterator it) {
  RecordRun run = std::move(it->second);
  runs_.erase(it);
  const RunState& state = run.state;
  by_phase_[static_cast<size_t>(state.phase)].erase(run.first);
  Count(state, -run.size());
  if (IsTimed(state)) by_time_.erase({state.until, run.first});
  if (state.phase == RecordPhase::kScheduled && !state.is_parked())
    by_due_.erase({state.due, run.first});
  if (IsOpen(state.phase)) BySchedule(state.phase).erase({state.scheduled, run.first});
  ready_.erase(run.first);
  return run;
}

bool RunTable::WouldPark(KeyHash key, Offset offset) const {
  if (!IsChained(key) || count(RecordPhase::kScheduled) == 0) return false;
  auto before = chains_.lower_bound({key, offset});
  if (before == chains_.begin() || (--before)->first != key) return false;
  return runs_.at(before->second).state.phase == RecordPhase::kScheduled;
}

void RunTable::Add(RecordRun run) {
  if (run.state.is_parked()) run.state = run.state.Waiting();
  if (const KeyHash key = run.state.key; IsChained(key)) {
    const Offset offset = run.first;
    if (run.state.phase == RecordPhase::kWaiting && WouldPark(key, offset))
      run.state = run.state.Parked();
    chains_.emplace(key, offset);
    Insert(std::move(run));
    return ParkAfter(key, offset);
  }
  if (const auto next = runs_.lower_bound(run.first); next != runs_.begin()) {
    RecordRun& before = std::prev(next)->second;
    if (before.end == run.first && before.state == run.state) {
      Count(run.state, run.size());
      before.end = run.end;
      return;
    }
  }
  Insert(std::move(run));
}

void RunTable::ParkAfter(KeyHash key, Offset offset) {
  if (count(RecordPhase::kScheduled) == 0) return;
  for (auto next = chains_.upper_bound({key, offset}); next != chains_.end() && next->first == key;
       ++next) {
    const auto it = runs_.find(next->second);
    if (it->second.state.phase != RecordPhase::kWaiting || !WouldPark(key, it->first)) return;
    RecordRun run = Extract(it);
    run.state = run.state.Parked();
    Insert(std::move(run));
  }
}

KeyHash RunTable::Cut(const RecordRun& part) {
  const RecordRun whole = Extract(std::prev(runs_.upper_bound(part.first)));
  CATAMARAN_CHECK(part.end <= whole.end, "a part of one run");
  if (whole.first < part.first) Insert({whole.first, part.first, whole.state});
  if (part.end < whole.end) Insert({part.end, whole.end, whole.state});
  return whole.state.key;
}

void RunTable::Unchain(KeyHash key, Offset offset) {
  if (!IsChained(key)) return;
  const auto next = chains_.erase(chains_.find({key, offset}));
  if (next == chains_.end() || next->first != key) return;
  const auto run = runs_.find(next->second);
  if (run->second.state.is_parked()) return Add(Extract(run));  // which decides anew
  if (IsReady(run->second)) ready_.emplace(run->first, &run->second);
  ParkAfter(key, offset);
}

void RunTable::Change(RecordRun part) {
  if (const KeyHash key = Cut(part); key != part.state.key) Unchain(key, part.first);
  Add(std::move(part));
}

void RunTable::Remove(const RecordRun& part) { Unchain(Cut(part), part.first); }

RunTable::Runs::const_iterator RunTable::RunFrom(Offset from) const {
  const auto it = runs_.upper_bound(from);
  return it != runs_.begin() && std::prev(it)->second.end > from ? std::prev(it) : it;
}

std::optional<RecordRun> RunTable::Find(Offset from, Offset to) const {
  const auto it = RunFrom(from);
  return it == runs_.end() ? std::nullopt : PartWithin(it->second, from, to);
}

std::optional<RecordRun> RunTable::FindAmong(const ByOffset& runs, Offset from, Offset to) {
  auto it = runs.upper_bound(from);
  if (it != runs.begin() && std::prev(it)->second->end > from) --it;
  return it == runs.end() || it->first >= to ? std::nullopt : PartWithin(*it->second, from, to);
}

std::optional<RecordRun> RunTable::Find(RecordPhase phase, Offset from, Offset to) const {
  return FindAmong(by_phase_[static_cast<size_t>(phase)], from, to);
}

std::optional<RecordRun> RunTable::FindReady(Offset from, Offset to) const {
  return orders_by_key_ ? FindAmong(ready_, from, to) : Find(RecordPhase::kWaiting, from, to);
}

std::optional<RecordRun> RunTable::FindEnded(MonotonicTime now) const {
  if (by_time_.empty() || first_end() > now) return std::nullopt;
  return runs_.at(by_time_.begin()->second);
}

std::optional<TimestampMs> RunTable::first_due() const {
  return by_due_.empty() ? std::nullopt : std::optional(by_due_.begin()->first);
}

RunTable::Front RunTable::FrontOf(const ByWallTime& by_schedule) {
  Front front;
  const auto timed = by_schedule.upper_bound({TimestampMs(0), kEndOfOffsets});
  if (timed != by_schedule.begin()) front.unscheduled = by_schedule.begin()->second;
  if (timed != by_schedule.end()) front.earliest = timed->first;
  return front;
}

void RunTable::CheckInvariants() const {
  RunTable rebuilt(orders_by_key_);
  Offset end(0);
  for (const auto& [first, run] : runs_) {
    CATAMARAN_CHECK(first == run.first && end <= first && first < run.end, "runs are apart");
    CATAMARAN_CHECK(IsOpen(run.state.phase) || run.state.scheduled == TimestampMs(0), "schedules");
    CATAMARAN_CHECK(run.state.phase != RecordPhase::kWaiting || !WouldPark(run.state.key, first),
                    "no record waits behind a scheduled one of its key");
    CATAMARAN_CHECK(
        !run.state.is_parked() || chains_.lower_bound({run.state.key, Offset(0)})->second < first,
        "a parked record follows another one of its key");
    end = run.end;
    if (IsChained(run.state.key)) {
      CATAMARAN_CHECK(orders_by_key_ && run.size() == 1, "a key is that of one record");
      rebuilt.chains_.emplace(run.state.key, first);
    }
    rebuilt.Insert(run);
  }
  const auto has_same = [this](const ByOffset& ours, const ByOffset& theirs) {
    return absl::c_equal(ours, theirs, [this](const auto& a, const auto& b) {
      return a.first == b.first && a.second == &runs_.at(a.first);
    });
  };
  CATAMARAN_CHECK(
      absl::c_equal(by_phase_, rebuilt.by_phase_, has_same) && rebuilt.counts_ == counts_,
      "phases");
  CATAMARAN_CHECK(rebuilt.by_time_ == by_time_ && rebuilt.by_due_ == by_due_, "times");
  CATAMARAN_CHECK(rebuilt.due_by_schedule_ == due_by_schedule_ &&
                      rebuilt.scheduled_by_schedule_ == scheduled_by_schedule_ &&
                      rebuilt.scheduled_count_ == scheduled_count_,
                  "schedules");
  CATAMARAN_CHECK(rebuilt.chains_ == chains_ && has_same(ready_, rebuilt.ready_), "keys");
}

}  // namespace catamaran::broker
