// PartitionLog's slow operations: checkpoints, retention, delete-records, truncation, close and
// deletion.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"
#include "storage/log/retention.h"
#include "storage/segment/aborted_file.h"

namespace catamaran::storage {
namespace {

// Of a segment that nobody reads, so much stays in the page cache, for consumers after a failover.
// The other pages serve the next writes, which costs less than getting new ones.
constexpr uint64_t kUnreadCachedBytes = 16 << 20;

// Keeps the segments' times from memory. The clock might have been set since they were written, and
// the checkpoint with the adjusted times was removed with the truncated end.
void KeepDates(const LogState& before, LogState* after) {
  for (size_t i = 0, j = 0; i < before.segments.size() && j < after->segments.size();) {
    const Segment& old = before.segments[i];
    Segment& segment = after->segments[j];
    if (old.files->name != segment.files->name) {
      old.files->name < segment.files->name ? ++i : ++j;
      continue;
    }
    segment.created = old.created;
    segment.appended = old.appended;
    // The batches of a hole are new to it.
    const TimestampMs filled = before.holes.empty() ? kNoTimestamp : segment.max_timestamp;
    segment.max_timestamp = std::max(old.max_timestamp, filled);
    ++i;
    ++j;
  }
}

}  // namespace

// ---- taking jobs ----

std::unique_ptr<MaintenanceJob::State> LogImpl::NewMaintenance(MaintenanceJob::State::Kind kind) {
  auto job = std::make_unique<MaintenanceJob::State>();
  job->kind = kind;
  job->fs = &fs;
  job->identity = identity;
  job->config = config;
  job->key = state.key;
  // Not a log that has brought another salt, or is opened without the directory's, as one aside.
  job->might_lack_salt =
      !config.is_aside && state.key.salt == config.salt && !state.history.is_current;
  job->synced_end = state.synced_end;
  if (maintenance_running == nullptr) maintenance_running = std::make_shared<Mutex>();
  job->running = maintenance_running;
  job->directory_ready = state.directory_ready;
  maintenance_in_flight = true;
  clock_set = std::nullopt;
  return job;
}

// Whether a start after a crash would read too much of this log.
bool LogImpl::IsRecoveryTooLong(TimestampMs now) const {
  const bool is_idle = std::abs(now - last_append) >= kIdleCheckpointAfterMs;
  return unchecked_bytes >= (is_idle ? kIdleCheckpointBytesMin : kRecoveryBytesMax) ||
         budget.NeedsCheckpoint();
}

// Sets everything that is needed to make `state.end` a recovery point.
void LogImpl::FillCheckpoint(MaintenanceJob::State* job, bool finishes_last) {
  job->end = state.end;
  job->covered_bytes = unchecked_bytes;
  const bool uncaches =
      !expects_readers && !config.compact && job->kind == MaintenanceJob::State::Kind::kCheckpoint;
  for (size_t i = 0; i < state.segments.size(); ++i) {
    const Segment& segment = state.segments[i];
    const bool active = i + 1 == state.segments.size() && !finishes_last;
    if (segment.finished || (active && segment.end <= state.recovery_end)) continue;
    job->to_sync.push_back(segment.files);
    if (uncaches && segment.bytes > kUnreadCachedBytes) {
      job->to_uncache.emplace_back(segment.files, segment.bytes - kUnreadCachedBytes);
    }
    if (active) continue;
    job->indexes.emplace_back(ViewOf(segment), segment.index);
    if (segment.aborted_count > 0)
      job->aborted_files.emplace_back(ViewOf(segment), EncodeAbortedFile(segment));
  }
  if (state.history.unsynced_from >= state.synced_end) job->history = state.history.file;
  job->keeps_older = job->kind == MaintenanceJob::State::Kind::kCheckpoint &&
                     state.recovery_end <= state.high_watermark;
  job->checkpoint = EncodeLogCheckpoint(state);
  checkpoint_wanted = false;
}

void LogImpl::MoveLogStart(Offset start, size_t segments, MaintenanceJob::State* job) {
  for (size_t i = 0; i < segments; ++i) {
    job->to_remove.push_back(state.segments[i].files);
    job->bytes_to_remove.push_back(state.segments[i].bytes);
  }
  job->removes_last_row = segments > 0 && state.segments[segments - 1].end >= state.recovery_end;
  // A torn end can be younger than all of its own segment, but not than the next one.
  if (segments > 0 && state.has_torn_ends) job->torn_before = state.segments[segments - 1].base;
  had_checkpoint = false;
  job->log_start = std::max(start, state.log_start);
  job->move_log_start = start > state.log_start;
  for (const Segment& segment : state.segments) {
    if (segment.end <= state.log_start) continue;
    if (segment.end > job->log_start) break;
    DeletedSegment& deleted = job->deleted.emplace_back(segment.deletion);
    deleted.first = std::max(segment.base, state.log_start);
    deleted.last = segment.end - 1;
  }
  if (start <= state.synced_end) return;
  // After a power failure, the log must not end before its start.
  for (size_t i = SegmentOf(state.synced_end); i < state.segments.size(); ++i) {
    job->to_sync.push_back(state.segments[i].files);
  }
}

std::optional<Offset> PartitionLog::RetentionStart(TimestampMs now, Offset high_watermark,
                                                   const LogConfig* instead) {
  LogImpl& impl = *impl_;
  LogState& state = impl.state;
  impl.DateStamps(now);
  const Offset stable = LastStable(high_watermark).offset;
  const ExpiredPart expired =
      FindExpired({instead != nullptr ? *instead : impl.config, impl.may_age, now, stable},
                  &state.segments, state.log_start);
  Offset start = state.log_start;
  if (expired.segments > 0) start = state.segments[expired.segments - 1].end;
  if (expired.all) start = state.end;
  if (start <= state.log_start) return std::nullopt;
  return start;
}

void LogImpl::DateStamps(TimestampMs now) {
  if (!may_age || !std::exchange(undated, false)) return;
  checkpoint_wanted |= DateByConfirmedClock(now, &state) && !state.segments.empty();
}

void PartitionLog::OnClockStep(TimestampMs now, int64_t step_ms) {
  const auto moved = [&](TimestampMs at) {
    if (at == kUndated || at == kNoTimestamp) return at;
    return std::min(step_ms > 0 ? at + step_ms : at, now);
  };
  LogState& state = impl_->state;
  for (Segment& segment : state.segments) {
    // Keeps the age of segments, if the old clock could tell it at all.
    const bool dated = segment.max_timestamp.value() >= 0 && segment.max_timestamp + step_ms <= now;
    if (dated && step_ms > 0) segment.max_timestamp = segment.max_timestamp + step_ms;
    segment.created = moved(segment.created);
    // Times that are ahead of a clock that was set back are replaced once a clock is confirmed. If
    // this clock is behind, its time would make the segment too old for the next clock.
    if (step_ms < 0) continue;
    segment.appended = moved(segment.appended);
  }
  if (step_ms > 0) {  // likewise, or tombstones and producers would expire early
    state.cleaned.OnClockStep(moved);
    for (auto& [id, producer] : state.producers) producer.last_seen = moved(producer.last_seen);
  }
  impl_->checkpoint_wanted |= !state.segments.empty();
  impl_->producers_checked = std::min(impl_->producers_checked, now);
  impl_->undated |= step_ms < 0;
  impl_->clock_set = now;
}

std::optional<MaintenanceJob> PartitionLog::TakeMaintenance(TimestampMs now, Offset high_watermark,
                                                            bool apply_retention) {
  LogImpl& impl = *impl_;
  LogState& state = impl.state;
  SetHighWatermark(high_watermark);
  impl.budget.Set(static_cast<int64_t>(impl.unchecked_bytes));
  if (impl.maintenance_in_flight || impl.closed || !impl.health.ok()) return std::nullopt;
  if (!state.holes.empty()) return std::nullopt;
  if (std::exchange(impl.has_stale_cut_file, false)) {
    MaintenanceJob job;
    job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kForgetCut);
    job.state_->changed_nothing = true;
    job.state_->torn_end = std::exchange(impl.stale_torn_end, 0);
    return job;
  }
  impl.DateStamps(now);
  impl.ForgetCopiedProducers();  // a recovery can have found more than a write leaves
  if (impl.may_age && now - impl.producers_checked >= kProducerExpiryCheckMs) {
    impl.producers_checked = now;
    ExpireProducers(now, impl.config.producer_expiry_ms, &state.producers);
  }
  const auto checkpoint = [&impl](bool finishes_last) {
    impl.had_checkpoint = true;
    MaintenanceJob job;
    job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kCheckpoint);
    impl.FillCheckpoint(job.state_.get(), finishes_last);
    job.state_->unmark_clean = impl.state.clean_on_disk;
    return job;
  };
  if (state.segments.empty()) {
    if (!impl.checkpoint_wanted || impl.write_in_flight) return std::nullopt;
    return checkpoint(/*finishes_last=*/false);
  }
  const Segment& last = state.segments.back();
  const bool emptied = !impl.write_in_flight && state.log_start == state.end;
  const bool aged = !impl.write_in_flight && now - last.created >= impl.config.segment_ms;
  impl.roll_pending |= emptied || aged;
  // Compaction takes only finished segments, and an idle log has no append that would end this one.
  const bool finishes_last = aged && !emptied && impl.config.compact && !last.finished &&
                             last.end > state.cleaned.clean_end();
  // Without segments, only the checkpoint knows the producers and the last epoch.
  const bool removes_all = emptied && state.recovery_end == state.end;
  const size_t count = state.segments.size();
  const bool checkpoint_due = (count > 1 && !state.segments[count - 2].finished) || finishes_last ||
                              (emptied && !removes_all) || impl.checkpoint_wanted ||
                              impl.IsRecoveryTooLong(now);
  LogConfig retention = impl.config;
  if (!apply_retention) retention.delete_old_segments = false;
  const Offset stable = LastStable(high_watermark).offset;
  ExpiredPart expired =
      FindExpired({retention, impl.may_age, now, stable}, &state.segments, state.log_start);
  if (removes_all) expired = {count, true};
  // They take turns: a busy log always has a checkpoint due, and a full disk refuses it.
  if (checkpoint_due && (expired.segments == 0 || !impl.had_checkpoint))
    return checkpoint(finishes_last);
  if (expired.segments == 0 && !expired.all) return std::nullopt;
  const Offset start = expired.all ? state.end : state.segments[expired.segments - 1].end;
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kMoveLogStart);
  impl.MoveLogStart(start, expired.segments, job.state_.get());
  if (expired.all) impl.roll_pending = true;
  return job;
}

bool PartitionLog::has_deleted_segments() const {
  const LogState& state = impl_->state;
  return !state.segments.empty() && state.segments.front().end <= state.log_start;
}

absl::Status PartitionLog::CheckDeletable(Offset offset, Offset high_watermark) const {
  const LogState& state = impl_->state;
  if (offset <= std::min(high_watermark, state.end) && offset.value() >= 0) return absl::OkStatus();
  return MakeError(
      Reason::kOffsetOutOfRange,
      Cat("Records can be deleted only up to the high watermark, ", high_watermark.value(),
          ", not up to ", offset.value(), ". Nothing was deleted."),
      {{"log_start", Cat(state.log_start.value())},
       {"high_watermark", Cat(high_watermark.value())}});
}

absl::StatusOr<MaintenanceJob> PartitionLog::DeleteRecordsBefore(Offset offset,
                                                                 Offset high_watermark) {
  LogImpl& impl = *impl_;
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  CATAMARAN_RETURN_IF_ERROR(CheckDeletable(offset, high_watermark));
  if (impl.maintenance_in_flight) {
    return MakeError(Reason::kOverloaded,
                     "The partition is busy with maintenance. The request was rejected. Retry "
                     "after a short pause.");
  }
  if (offset == impl.state.end && !impl.write_in_flight) impl.roll_pending = true;
  // Finished segments go at once. The others need a checkpoint first.
  const auto& segments = impl.state.segments;
  size_t gone = 0;
  while (gone + 1 < segments.size() && segments[gone].finished &&
         segments[gone].end <= std::max(offset, impl.state.log_start)) {
    ++gone;
  }
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kMoveLogStart);
  impl.MoveLogStart(offset, gone, job.state_.get());
  return job;
}

absl::StatusOr<MaintenanceJob> PartitionLog::TruncateTo(Offset end, TimestampMs now, Cause cause,
                                                        bool is_loss) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight, "truncated while a write is in flight");
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  if (end < impl.state.log_start) {
    return MakeError(Reason::kOffsetOutOfRange,
                     Cat("The log starts at ", impl.state.log_start.value(),
                         " and can't be truncated to ", end.value(), "."));
  }
  if (impl.maintenance_in_flight) {
    return MakeError(Reason::kOverloaded,
                     "The partition is busy with maintenance. The request was rejected. Retry "
                     "after a short pause.");
  }
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kTruncate);
  job.state_->now = now;
  job.state_->end = std::min(end, impl.state.end);
  job.state_->log_start = impl.state.log_start;
  job.state_->cause = cause;
  job.state_->is_loss = is_loss;
  if (const Offset kept = job.state_->end; kept > impl.state.log_start) {
    job.state_->scrub = impl.PlanScrub(kept - 1, kept, SIZE_MAX);
  }
  // Blocks appends until the truncated log is loaded again.
  impl.write_in_flight = true;
  for (const Segment& segment : impl.state.segments) {
    job.state_->to_sync.push_back(segment.files);
  }
  return job;
}

absl::StatusOr<MaintenanceJob> PartitionLog::ResetTo(Offset start, TimestampMs now, Cause cause) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight && !impl.maintenance_in_flight, "reset while it's busy");
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kReset);
  job.state_->now = now;
  job.state_->log_start = start;
  job.state_->cause = cause;
  impl.write_in_flight = true;
  for (const Segment& segment : impl.state.segments) {
    job.state_->to_remove.push_back(segment.files);
  }
  return job;
}

MaintenanceJob PartitionLog::Close(bool may_learn_producers) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight, "closed while a write is in flight");
  impl.closed = true;
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kClose);
  // If the log's state is unknown, recovery handles it. A log without new writes is already closed
  // cleanly.
  const bool is_closed =
      impl.state.clean_on_disk && impl.state.recovered_bytes == 0 && !impl.checkpoint_wanted;
  if (impl.health.ok() && impl.state.directory_ready && !is_closed) {
    impl.FillCheckpoint(job.state_.get());
    job.state_->leaves_checkpoint =
        (!may_learn_producers || !impl.state.lacks_producers) && impl.state.holes.empty();
  }
  return job;
}

MaintenanceJob PartitionLog::Delete() {
  LogImpl& impl = *impl_;
  impl.closed = true;
  impl.tail.Clear();
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kDelete);
  for (const Segment& segment : impl.state.segments) {
    job.state_->to_remove.push_back(segment.files);
  }
  return job;
}

// ---- finishing jobs ----

absl::Status PartitionLog::FinishMaintenance(MaintenanceJob job) {
  LogImpl& impl = *impl_;
  LogState& state = impl.state;
  MaintenanceJob::State& done = *job.state_;
  impl.maintenance_in_flight = false;
  const bool reloads = done.kind == MaintenanceJob::State::Kind::kTruncate ||
                       done.kind == MaintenanceJob::State::Kind::kReset ||
                       done.kind == MaintenanceJob::State::Kind::kReload;
  if (reloads) {
    impl.write_in_flight = false;
    impl.unsynced = {.is_whole = false};
  }
  if (done.unmarked) state.clean_on_disk = false;
  if (!done.status.ok()) {
    impl.FinishCompaction(done);
    impl.checkpoint_wanted |= !done.checkpoint.empty();
    if (reloads && done.scrub != nullptr && done.scrub->result.damaged) {
      state.Suspect(std::max(done.scrub->result.next, state.log_start), done.end);
    }
    const bool harmless = ReasonOf(done.status) == Reason::kStorageFull || done.changed_nothing;
    if (!harmless) impl.Latch(done.status);
    return done.status;
  }
  switch (done.kind) {
    case MaintenanceJob::State::Kind::kCheckpoint:
    case MaintenanceJob::State::Kind::kClose:
    case MaintenanceJob::State::Kind::kSwap:
      impl.FinishCompaction(done);
      if (done.checkpoint.empty()) break;
      if (done.keeps_producers) state.lacks_producers = false;
      state.synced_end = std::max(state.synced_end, done.end);
      state.recovery_end = std::max(state.recovery_end, done.end);
      impl.unchecked_bytes -= done.covered_bytes;
      impl.budget.Set(static_cast<int64_t>(impl.unchecked_bytes));
      for (Segment& segment : state.segments) {
        for (const auto& [view, index] : done.indexes) {
          if (view.files != segment.files) continue;
          segment.finished = true;
          if (&segment != &state.segments.back()) segment.UnloadIndexes();
        }
      }
      break;
    case MaintenanceJob::State::Kind::kMoveLogStart: {
      state.log_start = std::max(state.log_start, done.log_start);
      state.epochs.TrimFront(state.log_start);
      state.DropOldTransactions();
      auto& segments = state.segments;
      segments.erase(segments.begin(),
                     segments.begin() + static_cast<ptrdiff_t>(done.to_remove.size()));
      // If `log-start` were lost, the old checkpoint would count these segments as missing.
      impl.checkpoint_wanted |= !done.to_remove.empty();
      break;
    }
    case MaintenanceJob::State::Kind::kTruncate:
    case MaintenanceJob::State::Kind::kReload:
      // Without a checkpoint, loading might have read truncated batches' producers again.
      for (const auto& [id, entry] : state.producers) {
        if (!state.holes.empty()) break;  // this state has missed batches
        LearnProducer(id, EntryBelow(entry, done.reloaded->end), &done.reloaded->producers);
      }
      KeepDates(state, &*done.reloaded);
      done.reloaded->batchless_torn_end =
          std::max(done.reloaded->batchless_torn_end, state.batchless_torn_end);
      impl.checkpoint_wanted = !done.reloaded->segments.empty();
      done.reloaded->is_cut |=
          (!impl.health.ok() || !state.holes.empty()) && done.reloaded->end < state.synced_end;
      [[fallthrough]];
    case MaintenanceJob::State::Kind::kReset:
      state = *std::move(done.reloaded);
      impl.tail.Clear();
      impl.roll_pending = false;
      impl.copies_generation = 0;
      impl.unchecked_bytes = static_cast<uint64_t>(state.recovered_bytes);
      impl.compaction = nullptr;
      impl.has_stale_cut_file = false;
      impl.stale_torn_end = 0;
      if (done.kind == MaintenanceJob::State::Kind::kReload &&
          ReasonOf(impl.health) == Reason::kCorruptLog) {  // the new state is that of the files
        impl.health = absl::OkStatus();
        impl.only_damaged = false;
      }
      break;
    case MaintenanceJob::State::Kind::kCompact:
      impl.FinishCompaction(done);
      break;
    case MaintenanceJob::State::Kind::kFillHole:
      state.holes[done.hole_index] = done.hole;
      break;
    case MaintenanceJob::State::Kind::kForgetCut:
    case MaintenanceJob::State::Kind::kDelete:
    case MaintenanceJob::State::Kind::kScrub:
    case MaintenanceJob::State::Kind::kKeepAside:
      break;
  }
  return absl::OkStatus();
}

}  // namespace catamaran::storage
