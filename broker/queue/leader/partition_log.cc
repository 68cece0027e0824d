// QueuePartitionCore: learns which records the log has, and their keys.
#include <algorithm>

#include "broker/queue/leader/partition_core.h"

namespace catamaran::broker {
namespace {

// Whether no settlement, write or dead letter is pending for a record in this phase.
bool IsIdle(RecordPhase phase) {
  return phase == RecordPhase::kWaiting || phase == RecordPhase::kDelayed ||
         phase == RecordPhase::kScheduled || phase == RecordPhase::kDead;
}

// The records that compaction has removed from `from` to before `to`, where `log` has no record.
int64_t CompactedIn(const LogExtents& log, Offset from, Offset to) {
  int64_t count = 0;
  for (const Extent& batch : LogExtents{.extents = log.thinned}.From(from)) {
    if (std::max(batch.first, from) >= to) break;
    count += std::min(batch.end, to) - std::max(batch.first, from);
  }
  return count;
}

}  // namespace

bool QueuePartitionCore::IsLostWithLog(RecordPhase phase) const {
  return phase != RecordPhase::kDead || config_->keeps_dead_without_letters();
}

void QueuePartitionCore::CountDeleted(int64_t count, Offset end) {
  if (count == 0) return;
  deleted_ += count;
  tally_.all_deleted += count;
  RaiseEnd(end);
}

void QueuePartitionCore::DateDeletion(TimestampMs now) {
  dropped_jobs_.deleted_at = std::max(now, TimestampMs(0));
  needed_ = taken_ + 1;
}

void QueuePartitionCore::Truncate(Offset end) {
  if (end < finished_jobs_.below) {
    finished_jobs_.below = end;
    needed_ = taken_ + 1;
  }
  if (end >= next_) return;
  runs_.ForEach(end, kEndOfOffsets, [this](const RecordRun& run) { Discard(run); });
  end_ = std::min(end_, end);
  next_ = end;
  needed_ = taken_ + 1;
}

void QueuePartitionCore::DeleteBefore(Offset log_start) {
  int64_t count = std::max<int64_t>(log_start - next_, 0);
  tally_.deleted += count;
  next_ = std::max(next_, log_start);
  runs_.ForEach(Offset(0), log_start, [&](const RecordRun& run) {
    if (!IsIdle(run.state.phase)) return;
    if (IsLostWithLog(run.state.phase)) count += run.size();
    if (IsOpen(run.state.phase)) tally_.deleted += run.size();
    Discard(run);
  });
  if (runs_.orders_by_key() && keyed_end_ < log_start) {
    SetKeys(std::exchange(keyed_end_, log_start), log_start, KeyHash::kNone);
  }
  CountDeleted(count, log_start);
  // Or the next leader would count the markers there as deleted records.
  if (end_ < log_start) RaiseEnd(log_start);
}

void QueuePartitionCore::Verify(const LogExtents& log) {
  const auto finish = [&](Offset from, Offset to) {
    if (from >= std::min(to, next_)) return;
    runs_.ForEach(from, to, [&](const RecordRun& run) {
      if (!IsIdle(run.state.phase)) return;
      Discard(run);
      if (IsLostWithLog(run.state.phase))
        CountDeleted(CompactedIn(log, run.first, run.end), run.end);
    });
  };
  Offset at = log.from;
  for (const Extent& extent : log.extents) finish(std::exchange(at, extent.end), extent.first);
  finish(at, log.to);
}

std::optional<Offset> QueuePartitionCore::FirstWithoutKey() const {
  if (!runs_.orders_by_key()) return std::nullopt;
  std::optional<Offset> first;
  for (size_t phase = 0; phase < static_cast<size_t>(RecordPhase::kDead); ++phase) {
    const auto run = runs_.Find(static_cast<RecordPhase>(phase), keyed_end_);
    if (run.has_value()) first = std::min(run->first, first.value_or(kEndOfOffsets));
  }
  return first;
}

std::optional<Offset> QueuePartitionCore::NextToLearn(bool begins_new) const {
  if (const std::optional<Offset> offset = FirstWithoutKey()) return offset;
  const bool has_room = runs_.count(RecordPhase::kWaiting) < kWaitingRecordsMax &&
                        runs_.count(RecordPhase::kDelayed) < kDelayedRecordsMax &&
                        !is_full_of_dead();
  return begins_new && has_room && obstacle() == nullptr ? std::optional(next_) : std::nullopt;
}

void QueuePartitionCore::Learn(const LogExtents& log, bool begins_new) {
  const bool has_keys = runs_.orders_by_key();
  if (const std::optional<Offset> from = FirstWithoutKey()) {
    keyed_end_ = std::min(log.to, next_);
    for (const Extent& extent : log.From(*from)) {
      if (extent.first >= keyed_end_) break;
      SetKeys(extent.first, extent.end, extent.key);
    }
    SetKeys(*from, keyed_end_, KeyHash::kNone);  // the log has lost them
  }
  if (NextToLearn(begins_new) != next_ || next_ < log.from || next_ >= log.to) return;
  Offset learned = log.to;
  Offset empty_from = next_;  // where the offsets without a record begin
  for (const Extent& extent : log.From(next_)) {
    CountDeleted(CompactedIn(log, std::exchange(empty_from, extent.end), extent.first),
                 extent.first);
    RecordRun rest = {std::max(extent.first, next_),
                      extent.end,
                      {.key = has_keys ? extent.key : KeyHash::kUnknown}};
    for (Offset end; rest.first < rest.end && (end = LearnRun(rest, extent.terms)) > rest.first;) {
      rest.first = end;
    }
    if (rest.first < rest.end) {
      learned = rest.first;
      break;
    }
  }
  CountDeleted(CompactedIn(log, empty_from, learned), learned);
  keyed_end_ = next_ = learned;
}

void QueuePartitionCore::SetKeys(Offset from, Offset to, KeyHash key) {
  runs_.ForEach(from, to, [&](RecordRun run) {
    if (run.state.key != KeyHash::kUnknown || run.state.phase == RecordPhase::kDead) return;
    run.state.key = key;
    runs_.Change(std::move(run));
  });
}

// Keys are learned in the order of the log, so a record never gets in front of one that is ready.
void QueuePartitionCore::ForgetKeys() {
  RunTable old = std::exchange(runs_, RunTable(config_->orders_by_key));
  old.ForEach(Offset(0), kEndOfOffsets, [this](RecordRun run) {
    run.state.key = KeyHash::kUnknown;
    runs_.Add(std::move(run));
  });
  keyed_end_ = Offset(0);
}

}  // namespace catamaran::broker
