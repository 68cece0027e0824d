#include "storage/recovery/tail_recovery.h"

#include <algorithm>
#include <deque>
#include <set>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/aside_copy.h"
#include "storage/log/torn_ends.h"

namespace catamaran::storage {
namespace {

// Without other replicas, nobody has judged the intact batches behind a break.
TornEnd::Keeping KeepingOf(const RecoveryPlan& plan, const LogConfig& config) {
  if (config.is_aside) return TornEnd::Keeping::kInPlace;
  if (!config.keeps_torn_ends) return TornEnd::Keeping::kNever;
  const bool has_last_copies =
      plan.Applies(RecoveryRule::kEndingBreak) && !config.keeps_behind_breaks;
  return has_last_copies ? TornEnd::Keeping::kAlways : TornEnd::Keeping::kIfRoom;
}

// One RecoverTail(), on the thread of the job that loads the log. It first takes away the segments
// behind the last batch that stays, and then moves the others into the log, from first to last.
// Invariant: the log's segments are contiguous. A hole stands for offsets that no file has.
class TailRecovery {
 public:
  TailRecovery(LogSurvey& survey, const LogConfig& config, TimestampMs now,
               const LoadOptions& options)
      : survey_(survey), config_(config), now_(now), options_(options) {}

  absl::Status Run();

 private:
  absl::Status SetRivalsAside();
  absl::Status CutLaterSegments();
  absl::Status CutRest(SegmentFiles& files, uint64_t from);
  absl::Status TakeSegment();
  absl::Status EndSegment(const SegmentView& view);
  absl::Status Replay(const Stretch& batches, SegmentCursor& cursor);
  void Apply(const ProvenBatch& batch);
  absl::Status AddMissingSegment(const SegmentName& name);
  absl::Status AddHole(const IndexEntry& to);
  bool NameEpochs(const LogHole& hole, const Stretch& next);
  absl::Status StoreLogStart();
  void StartOverAt(Offset end);
  absl::Status RemoveDeletedSegments();

  LogSurvey& survey_;
  const LogDirectory& directory_ = survey_.directory;
  FileSystem& fs_ = directory_.fs();
  LogState& state_ = survey_.checked;
  const RecoveryPlan& plan_ = survey_.tail->plan;
  const LogConfig& config_;
  const TimestampMs now_;
  const LoadOptions& options_;

  std::deque<SegmentView> rest_;   // the segments that aren't in the log yet
  std::set<SegmentName> cut_off_;  // strays, whose views end before their files
  std::set<SegmentName> copied_;   // whatever is cut off these segments is in `aside`
  TornEnd torn_{KeepingOf(plan_, config_)};
  std::vector<std::shared_ptr<SegmentFiles>> deleted_;  // they have only deleted records
  size_t taken_ = 0;                                    // of the plan's stretches
  bool follows_hole_ = false;                           // the next batch does
  bool is_last_hole_named_ = false;
};

absl::Status TailRecovery::Run() {
  state_.recovery_rules = plan_.rules;
  rest_.assign(survey_.tail->segments.begin(), survey_.tail->segments.end());
  for (const Stray& stray : survey_.strays) {
    for (SegmentView& segment : rest_) {
      if (segment.files != stray.files) continue;
      // Otherwise its last batches would stay within a hole, and each load would copy them again.
      segment.bytes = *stray.cut_at;
      cut_off_.insert(stray.files->name);
    }
  }
  copied_ = cut_off_;
  if (plan_.Applies(RecoveryRule::kKeptTail)) CATAMARAN_RETURN_IF_ERROR(SetRivalsAside());
  CATAMARAN_RETURN_IF_ERROR(CutLaterSegments());
  if (!rest_.empty() && rest_.front().base() > state_.end) {
    CATAMARAN_RETURN_IF_ERROR(AddMissingSegment({state_.end}));
  }
  while (!rest_.empty()) CATAMARAN_RETURN_IF_ERROR(TakeSegment());
  if (!state_.segments.empty() && state_.end < state_.log_start) StartOverAt(state_.log_start);
  state_.torn_end = torn_.number();
  if (!plan_.Applies(RecoveryRule::kEndingBreak)) state_.batchless_torn_end = torn_.number();
  state_.has_torn_ends |= torn_.number() > 0;
  return RemoveDeletedSegments();
}

// ---- cutting ----

// Copies the segments that have the bytes behind the last batch that stays.
absl::Status TailRecovery::SetRivalsAside() {
  const Offset from = survey_.tail->end;
  AsideCopy copy{{}, std::max(from, state_.log_start), {state_.key}, /*is_rival=*/true};
  for (const SegmentView& segment : rest_) {
    if (segment.base() <= from) copy.segments.clear();
    copy.segments.push_back(segment.files);
    // Its rest has a copy already, and would overlap the next segment in this one.
    if (cut_off_.contains(segment.files->name)) copy.ends[segment.files->name] = segment.bytes;
  }
  for (const auto& files : copy.segments) copied_.insert(files->name);
  state_.has_set_aside = true;
  const absl::Status copied = copy.Write(fs_, directory_.identity());
  if (ReasonOf(copied) != Reason::kStorageFull) return copied;
  // Without room for the whole segment, the part that stays in the log is left out.
  const Offset first = copy.segments.front()->name.base;
  if (!plan_.kept.empty()) {
    if (plan_.kept.back().segment == first) copy.skipped_bytes = plan_.kept.back().end.position;
  } else if (!state_.segments.empty() && state_.segments.back().base == first) {
    copy.skipped_bytes = state_.segments.back().bytes;
  }
  return copy.Write(fs_, directory_.identity());
}

// From the last one on, and each removal is synced. Only the first of them shows that the others
// are a torn end, and no damage.
absl::Status TailRecovery::CutLaterSegments() {
  Offset last = state_.segments.empty() ? Offset(-1) : state_.segments.back().base;
  if (!plan_.kept.empty()) last = plan_.kept.back().segment;
  for (; !rest_.empty() && rest_.back().base() > last; rest_.pop_back()) {
    SegmentFiles& files = *rest_.back().files;
    state_.truncated_bytes += static_cast<int64_t>(rest_.back().bytes);
    CATAMARAN_RETURN_IF_ERROR(copied_.contains(files.name)
                                  ? DestroySegment(files, Cause::kKeptAside)
                                  : torn_.TakeSegment(files));
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(files.directory));
  }
  return absl::OkStatus();
}

absl::Status TailRecovery::CutRest(SegmentFiles& files, uint64_t from) {
  return copied_.contains(files.name) ? Destroy(files.log, from, Cause::kKeptAside)
                                      : torn_.TakeRest(files, from);
}

// All segments so far have only deleted records, and a break follows them.
void TailRecovery::StartOverAt(Offset end) {
  for (const Segment& segment : state_.segments) deleted_.push_back(segment.files);
  state_.StartOverAt(end);
}

absl::Status TailRecovery::RemoveDeletedSegments() {
  if (deleted_.empty() || config_.is_aside) return absl::OkStatus();
  for (const auto& files : deleted_) {
    CATAMARAN_RETURN_IF_ERROR(DestroySegment(*files, Cause::kDeleted));
  }
  return fs_.SyncDirectory(directory_.identity().directory);
}

// ---- keeping ----

// Moves the first segment of the rest into the log.
absl::Status TailRecovery::TakeSegment() {
  const SegmentView view = std::move(rest_.front());
  rest_.pop_front();
  const SegmentName& name = view.files->name;
  if (view.bytes == 0 && state_.end >= state_.log_start) {
    if (cut_off_.erase(name) > 0) CATAMARAN_RETURN_IF_ERROR(CutRest(*view.files, 0));
    return AddMissingSegment(name);
  }
  if (state_.segments.empty() || state_.segments.back().files != view.files) {
    Segment& added = state_.segments.emplace_back();
    added.base = added.end = name.base;
    added.created = added.appended = now_;
    added.files = view.files;
  }
  Segment& segment = state_.segments.back();
  SegmentCursor cursor(view, view.Begin());
  for (; taken_ < plan_.kept.size() && plan_.kept[taken_].segment == name.base; ++taken_) {
    const IndexEntry& begin = plan_.kept[taken_].begin;
    if (begin.offset > state_.end) CATAMARAN_RETURN_IF_ERROR(AddHole(begin));
    CATAMARAN_RETURN_IF_ERROR(Replay(plan_.kept[taken_], cursor));
  }

  const Offset next = rest_.empty() ? state_.end : rest_.front().base();
  if (next > state_.end && state_.end < state_.log_start) {  // only the hole's rest is needed
    StartOverAt(std::min(state_.log_start, next));
    if (state_.end == next) return absl::OkStatus();
    return AddMissingSegment({state_.end});
  }
  if (next > state_.end) {
    CATAMARAN_RETURN_IF_ERROR(view.bytes > segment.bytes ? AddHole({next, view.bytes})
                                                         : AddMissingSegment({state_.end}));
  }
  return EndSegment(view);
}

// A stray is cut only here, when a break behind it can no longer look like a torn end.
absl::Status TailRecovery::EndSegment(const SegmentView& view) {
  const Segment& segment = state_.segments.back();
  if (view.bytes > segment.bytes || cut_off_.contains(view.files->name)) {
    if (rest_.empty()) state_.truncated_bytes += static_cast<int64_t>(view.bytes - segment.bytes);
    CATAMARAN_RETURN_IF_ERROR(CutRest(*view.files, segment.bytes));
  }
  const bool is_usual_end =
      rest_.empty() && !state_.is_cut && state_.holes.empty() && !state_.lacks_producers;
  // Also makes the truncation durable: removed data must not come back below later appends.
  return options_.between_syncs && is_usual_end ? absl::OkStatus() : view.files->log.SyncData();
}

// Adds the batches to the log's state, and writes them again. If a process died after a failed
// sync, the page cache might have bytes that never reached the disk. No later sync writes them,
// since the kernel considers them clean (S4 in docs/invariants.md). This can't damage bytes on the
// disk, since the cursor verifies them once more, and they are overwritten with the same ones.
absl::Status TailRecovery::Replay(const Stretch& batches, SegmentCursor& cursor) {
  Segment& segment = state_.segments.back();
  std::string again;
  for (cursor.MoveTo(batches.begin); state_.end < batches.end.offset;) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_there, cursor.NextIntact());
    if (!is_there) return cursor.DamageError();
    Apply(cursor.batch());
    if (state_.end <= options_.durable_before) continue;
    again.append(cursor.batch().stored_head().data(), kSealedHeadBytes);
    again.append(cursor.batch().bytes().substr(kSealedHeadBytes));
    if (again.size() < kScanWindowBytes && state_.end < batches.end.offset) continue;
    if (segment.bytes != cursor.next_place().position)
      return DamagedSegment(*segment.files, segment.bytes, "it has changed while it was loaded.");
    CATAMARAN_RETURN_IF_ERROR(segment.files->log.WriteAt(segment.bytes - again.size(), again));
    again.clear();
  }
  return absl::OkStatus();
}

void TailRecovery::Apply(const ProvenBatch& batch) {
  const BatchHeader& header = batch.header();
  CATAMARAN_CHECK(header.base_offset == state_.end, "a batch doesn't continue the log");
  Segment& segment = state_.segments.back();
  // Reads must find the batch behind a hole.
  const bool follows_hole = std::exchange(follows_hole_, false);
  ApplyBatch(header, now_, follows_hole ? 1 : config_.index_interval_bytes, &segment,
             &state_.epochs);
  const TransactionStep step = ReplayProducerBatch(header, now_, &state_.producers, batch.bytes());
  state_.transactions.Apply(step, header, &segment);
  state_.end = segment.end;
  state_.cleaned.Note(header);
  state_.recovered_bytes += static_cast<int64_t>(header.size_bytes());
}

// Without this file, a later checkpoint of a log that lacks its first batches would look like a
// deletion.
absl::Status TailRecovery::StoreLogStart() {
  if (std::exchange(survey_.has_log_start_file, true)) return absl::OkStatus();
  return WriteLogStart(fs_, directory_.identity(), state_.key, state_.log_start);
}

// A file in the place of missing batches becomes the next segment. Its bytes are no batch. They
// look like lost sectors only if the log might end there.
absl::Status TailRecovery::AddMissingSegment(const SegmentName& name) {
  CATAMARAN_RETURN_IF_ERROR(StoreLogStart());
  const std::string bytes(kBatchHeaderBytes, name.base >= plan_.doubt_from ? '\0' : '\xff');
  SegmentView& view = rest_.emplace_front(directory_.ViewOf(name, state_.key));
  view.bytes = bytes.size();
  return WriteFileAtomically(fs_, view.files->log.path(), bytes);
}

// Adds the epochs of a hole at the log's end. Returns whether all of them are certain.
bool TailRecovery::NameEpochs(const LogHole& hole, const Stretch& next) {
  const std::optional<LogHistory>& history = survey_.history;
  const Offset first = std::max(hole.from, state_.log_start);
  if (hole.to < plan_.named_before && history->epochs.At(first) != kNoLeaderEpoch) {
    const EpochHistory named = history->epochs.Within(hole.from, hole.to);
    for (const auto& [epoch, start] : named.entries()) {
      state_.epochs.Assign(epoch, std::max(start, hole.from));
    }
    return true;
  }
  const LeaderEpoch before = state_.epochs.last_epoch();
  const bool is_sealed = next.epoch_before != kNoLeaderEpoch && next.epoch_before >= before;
  const LeaderEpoch last = is_sealed ? next.epoch_before : next.epoch;
  state_.epochs.Assign(last, hole.from);
  const bool follows_unnamed = follows_hole_ && !is_last_hole_named_;
  return last == before && !follows_unnamed;
}

// From the log's end to a place in its last segment.
absl::Status TailRecovery::AddHole(const IndexEntry& to) {
  CATAMARAN_RETURN_IF_ERROR(StoreLogStart());
  Segment& segment = state_.segments.back();
  const Stretch& next = plan_.kept[taken_];
  LogHole hole{.from = state_.end,
               .to = to.offset,
               .position = segment.bytes,
               .bytes = to.position - segment.bytes,
               .ends_segment = next.segment != segment.base,
               .might_be_end = state_.end >= plan_.doubt_from};
  if (hole.from < state_.log_start) state_.ForgetProducers();
  hole.is_named = is_last_hole_named_ = NameEpochs(hole, next);
  ++segment.batches;
  segment.bytes += hole.bytes;
  segment.end = state_.end = hole.to;
  follows_hole_ = true;
  if (hole.to <= state_.log_start) return absl::OkStatus();
  if (const auto& open = state_.transactions.open(); !open.empty() && !config_.is_aside) {
    state_.undecided.push_back({open.begin()->first, hole.from});
  }
  state_.holes.push_back(std::move(hole));
  return absl::OkStatus();
}

}  // namespace

absl::Status RecoverTail(LogSurvey& survey, const LogConfig& config, TimestampMs now,
                         const LoadOptions& options) {
  return TailRecovery(survey, config, now, options).Run();
}

}  // namespace catamaran::storage
