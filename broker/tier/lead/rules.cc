#include "broker/tier/lead/rules.h"

#include <algorithm>

#include "storage/compaction/clean_history.h"

namespace catamaran::broker::tier {
namespace {

void EmptyAt(const LedLog& log, Offset offset, TierState* state) {
  if (offset != state->end()) state->uploaded = {EpochBefore(log, offset), offset};
  state->start = state->released = offset;
  state->manifest.clear();
  state->bytes = 0;
  state->runs.clear();
}

// Past the end, an election can replace the records, so a run proves nothing there.
void TrimRuns(TierState* state) {
  for (metadata::TierRun& run : state->runs) run.to = std::min(run.to, state->end());
  std::erase_if(state->runs, [state](const metadata::TierRun& run) {
    return run.to <= std::max(run.from, state->start);
  });
}

void AddToRuns(const ObjectName& object, TierState* state) {
  std::vector<metadata::TierRun>& runs = state->runs;
  const bool continues = !runs.empty() && runs.back().history == object.history() &&
                         runs.back().epoch == object.epoch && runs.back().to == state->end();
  if (!continues) runs.push_back({object.history(), object.epoch, state->end()});
  runs.back().to = object.end;
  if (runs.size() > metadata::kTierRunsMax) runs.erase(runs.begin());
}

}  // namespace

LeaderEpoch EpochBefore(const LedLog& log, Offset end) {
  LeaderEpoch epoch = kNoLeaderEpoch;
  for (const storage::EpochStart& each : log.epochs) {
    if (each.start_offset < end) epoch = each.epoch;
  }
  return epoch;
}

void MoveStart(const LedLog& log, Offset start, TierState* state) {
  if (start <= state->start) return;
  if (start >= state->end()) return EmptyAt(log, start, state);
  state->start = start;
  state->released = std::max(state->released, start);
  TrimRuns(state);
}

TierState Settled(const LedLog& log, bool is_contested) {
  TierState state = *log.state;
  if (!state.has_begun) {
    state.has_begun = log.begins_at.has_value() && *log.begins_at <= log.stable;
    MoveStart(log, state.has_begun ? *log.begins_at : std::min(log.local_start, log.stable),
              &state);
    state.origin = state.start;
  }
  if (log.deleted <= std::max(log.stable, state.end())) MoveStart(log, log.deleted, &state);
  // The log has started over at the tier's end, or the metadata has lost commits.
  state.released = std::clamp(log.local_start, state.released, state.end());
  if (state.has_begun && log.local_start > state.end() && !state.is_damaged()) {
    state.damaged_from = state.end();
    state.damaged_to = log.local_start;
  }
  if (log.config.ends && !is_contested && (!state.is_empty() || state.is_damaged())) {
    EmptyAt(log, std::max(state.released, log.local_start), &state);
    state.damaged_from = state.damaged_to = Offset(0);
    state.audited_at = kNoTimestamp;
  }
  if (state.is_empty() && !state.is_damaged() && !is_contested && log.expired <= log.stable) {
    MoveStart(log, log.expired, &state);
  }
  const auto is_unknown = [&log](TimestampMs time) {
    return log.now.may_age &&
           (time == kNoTimestamp || !storage::RecordDates{.appended = time}.is_dated(log.now.wall));
  };
  if (is_unknown(state.dated_at)) state.dated_at = log.now.wall;
  if (is_unknown(state.audited_at)) {
    state.audited_at = log.now.wall;
    state.audited_start = state.start;
    state.audited_end = state.end();
  }
  // So the first audit after the confirmation deletes nothing.
  if (is_contested) state.audited_start = state.audited_end = Offset(0);
  return state;
}

bool AddUpload(const Upload& upload, TierState* state) {
  const bool continues = state->is_empty() || state->manifest == upload.after;
  if (!continues || state->end() < upload.leaf.base || state->end() >= upload.leaf.end)
    return false;
  AddToRuns(upload.leaf.object, state);
  state->uploaded = {upload.leaf.last_epoch, upload.leaf.end};
  state->manifest = EncodeRow(upload.head);
  state->bytes += upload.leaf.bytes;
  if (!upload.is_dated) state->dated_at = kNoTimestamp;
  return true;
}

bool Replace(const LedLog& log, const Rebuilt& rebuilt, TierState* state) {
  if (rebuilt.end.end < std::max(state->released, log.local_start)) return false;
  state->uploaded = rebuilt.end;
  state->released_times = {};  // the new manifest can have other records
  TrimRuns(state);
  if (rebuilt.head.has_value()) {
    state->manifest = EncodeRow(*rebuilt.head);
    state->bytes = rebuilt.head->bytes;
  }
  MoveStart(log, rebuilt.start, state);
  if (state->is_empty()) EmptyAt(log, state->start, state);
  // Adopted objects can be undated, and replaced ones get their day.
  state->dated_at = state->audited_at = kNoTimestamp;
  return true;
}

Expiry ExpiryOf(const Row& leaf, int64_t bytes_after, const LedLog& log) {
  if (log.retention_bytes >= 0 && bytes_after + log.pending.bytes_min >= log.retention_bytes)
    return Expiry::kExpired;
  if (log.retention_ms < 0 || !log.now.may_age) return Expiry::kKept;
  const auto is_too_old = [&](TimestampMs appended) {
    return storage::RecordDates{leaf.dates.stamped, appended}.AreTooOld(log.retention_ms,
                                                                        log.now.wall);
  };
  if (leaf.dates.is_dated(log.now.wall))
    return is_too_old(leaf.dates.appended) ? Expiry::kExpired : Expiry::kKept;
  if (!is_too_old(TimestampMs(0))) return Expiry::kKept;
  // A time of arrival that is only in the future can be true: this clock might have been set back.
  const TimestampMs by = log.state->dated_at;
  const bool is_known = leaf.dates.appended == storage::kUndated && by != kNoTimestamp;
  return is_known && is_too_old(by) ? Expiry::kExpired : Expiry::kIfLaterIs;
}

// An upload that can still be committed ends after `end`, or is a later leader's (B6).
bool Sweep::Takes(const ObjectName& object, const LedLog& log) const {
  if (object.epoch > log.epoch || object.end <= log.state->origin) return false;
  const bool is_orphan = object.end > log.state->start && object.end <= end;
  // A repair's object begins at the start. An upload replaces its head, and retention its pages.
  const bool might_have_been_named =
      object.base <= log.state->start &&
      (start < log.state->start || (object.end == end && end < log.state->end()));
  return takes_all || (is_orphan && !might_have_been_named) || object.end <= start;
}

}  // namespace catamaran::broker::tier
