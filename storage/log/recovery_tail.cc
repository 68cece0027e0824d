// Loader: has the segments after the checkpoint scanned and judged, and carries out that plan.
#include <algorithm>
#include <utility>

#include "base/error.h"
#include "storage/log/aside_copy.h"
#include "storage/log/loader.h"
#include "storage/log/retention.h"

namespace catamaran::storage {
namespace {

Offset BaseOf(const SegmentView& segment) { return segment.files->name.base; }

}  // namespace

absl::Status Loader::RecoverTail(size_t listed) {
  CATAMARAN_ASSIGN_OR_RETURN(LogScan scan, ScanTail());
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_added, FillBreaksWithSurplus(scan));
  if (has_added) {
    CATAMARAN_ASSIGN_OR_RETURN(scan, ScanTail());
  }
  SkipDeletedBreaks(scan);
  // The last epoch of deleted records needn't be that of the next one's predecessor.
  const LeaderEpoch last = state_.segments.empty() ? kNoLeaderEpoch : state_.epochs.last_epoch();
  plan_ = DecideRecovery({.checked = {last, state_.end},
                          .history = history_.has_value() ? &*history_ : nullptr,
                          .synced_before = options_.synced_before,
                          .log_start = state_.log_start,
                          .ends_there = options_.ends_there,
                          .has_replicas = config_.keeps_behind_breaks},
                         scan.stretches);
  state_.recovery_rules = plan_.rules;
  if (const std::optional<Stretch>& cause = plan_.refused; cause.has_value()) {
    if (cause->kind == Stretch::Kind::kUnreadable) return scan.read_error;
    return Damage(Cat("the batch at offset ", cause->begin.offset.value(), ", byte ",
                      cause->begin.position, " of segment ", cause->segment.value(),
                      ", is damaged, but valid batches follow it."));
  }

  tail_.assign(scan.segments.begin(), scan.segments.end());
  CATAMARAN_RETURN_IF_ERROR(SyncNames(listed));
  for (const Surplus& each : scan.surplus) CATAMARAN_RETURN_IF_ERROR(SetSurplusAside(each));
  CATAMARAN_RETURN_IF_ERROR(CutTail());
  if (!tail_.empty() && BaseOf(tail_.front()) > state_.end) {
    CATAMARAN_RETURN_IF_ERROR(AddMissingSegment({state_.end}));
  }
  while (!tail_.empty()) CATAMARAN_RETURN_IF_ERROR(TakeSegment());
  if (!state_.segments.empty() && state_.end < state_.log_start) {
    CATAMARAN_RETURN_IF_ERROR(NoteCut());  // what is left was deleted
    StartOverAt(state_.log_start);
  }
  return RemoveUnusedSegments();
}

// ---- looking ----

SegmentView Loader::ViewOf(std::shared_ptr<SegmentFiles> files) const {
  const uint64_t size = FileSize(files->name, kLogSuffix);
  return {.files = std::move(files),
          .key = state_.key,
          .end = Offset(INT64_MAX),
          .bytes = size,
          .purpose = SegmentView::Purpose::kRecovery};
}

SegmentView Loader::ViewOf(const SegmentName& name) const {
  return ViewOf(std::make_shared<SegmentFiles>(fs_, identity_.directory, name));
}

absl::StatusOr<LogScan> Loader::ScanTail() {
  std::vector<SegmentView> segments;
  IndexEntry from;
  if (!state_.segments.empty()) {
    const Segment& last = state_.segments.back();
    segments.push_back(ViewOf(last.files));
    from = {last.end, last.bytes, last.batches};
  } else if (!names_.empty()) {
    from.offset = names_.front().base;
    const Offset first = std::min(from.offset, state_.log_start);
    // The checkpoint is an older one, and the segments after it were deleted.
    if (first > state_.end) StartOverAt(first);
    state_.end = state_.recovery_end = first;
  }
  for (const SegmentName& name : names_) {
    if (segments.empty() || name.base > BaseOf(segments.back())) segments.push_back(ViewOf(name));
  }
  return ScanLog(std::move(segments), from, history_.value_or(LogHistory()));
}

// A crash can bring back some deleted segments, and not others.
void Loader::SkipDeletedBreaks(LogScan& scan) {
  Offset first(0);
  for (const SegmentView& segment : scan.segments) {
    if (BaseOf(segment) <= state_.log_start) first = BaseOf(segment);
  }
  const auto is_break = [first](const Stretch& each) {
    return each.segment < first && !each.has_batches();
  };
  if (std::none_of(scan.stretches.begin(), scan.stretches.end(), is_break)) return;
  std::erase_if(scan.stretches, [first](const Stretch& each) { return each.segment < first; });
  std::erase_if(scan.segments, [first](const SegmentView& each) { return BaseOf(each) < first; });
  StartOverAt(first);
}

// ---- removing ----

// Removes the segments behind the last batch that stays, from the last one on, and syncs each
// removal. Only the first one shows that the rest is a torn tail, and no damage.
absl::Status Loader::CutTail() {
  Offset end = state_.end;
  Offset last = state_.segments.empty() ? Offset(-1) : state_.segments.back().base;
  if (!plan_.kept.empty()) {
    end = plan_.kept.back().end.offset;
    last = plan_.kept.back().segment;
  }
  if (plan_.Applies(RecoveryRule::kKeptTail)) CATAMARAN_RETURN_IF_ERROR(SetTailAside(end));
  const bool lacks_segments = !tail_.empty() && BaseOf(tail_.back()) > end;
  if (plan_.shows_loss() || lacks_segments) CATAMARAN_RETURN_IF_ERROR(NoteCut());
  for (; !tail_.empty() && BaseOf(tail_.back()) > last; tail_.pop_back()) {
    state_.truncated_bytes += static_cast<int64_t>(tail_.back().bytes);
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(tail_.back().files->name));
    CATAMARAN_RETURN_IF_ERROR(fs_.SyncDirectory(identity_.directory));
  }
  return absl::OkStatus();
}

absl::Status Loader::SetTailAside(Offset from) {
  if (config_.is_aside) {
    return Damage(Cat("its batches from offset ", from.value(), " on don't continue it."));
  }
  AsideCopy copy{{}, std::max(from, state_.log_start), {state_.key}, /*is_rival=*/true};
  for (const SegmentView& segment : tail_) {
    if (BaseOf(segment) <= from) copy.segments.clear();
    copy.segments.push_back(segment.files);
    // Its surplus has a copy already, and would overlap the next segment in this one.
    const SegmentName& name = segment.files->name;
    if (segment.bytes < FileSize(name, kLogSuffix)) copy.ends[name] = segment.bytes;
  }
  state_.has_set_aside = true;
  const absl::Status copied = copy.Write(fs_, identity_);
  if (ReasonOf(copied) != Reason::kStorageFull) return copied;
  // Without room for the whole segment, the part that stays in the log is left out.
  const Offset first = copy.segments.front()->name.base;
  if (!plan_.kept.empty()) {
    if (plan_.kept.back().segment == first) copy.skipped_bytes = plan_.kept.back().end.position;
  } else if (!state_.segments.empty() && state_.segments.back().base == first) {
    copy.skipped_bytes = state_.segments.back().bytes;
  }
  return copy.Write(fs_, identity_);
}

// Those that were deleted, or merged into others.
absl::Status Loader::RemoveUnusedSegments() {
  const size_t count = files_.size();
  auto used = state_.segments.begin();
  for (const SegmentName& name : names_) {
    while (used != state_.segments.end() && used->files->name < name) ++used;
    if (used != state_.segments.end() && used->files->name == name) continue;
    CATAMARAN_RETURN_IF_ERROR(RemoveSegmentFiles(name));
  }
  return files_.size() == count ? absl::OkStatus() : fs_.SyncDirectory(identity_.directory);
}

// ---- keeping ----

// Moves the first segment of the tail into the log.
absl::Status Loader::TakeSegment() {
  const SegmentView view = std::move(tail_.front());
  tail_.pop_front();
  const SegmentName& name = view.files->name;
  if (view.bytes == 0 && state_.end >= state_.log_start) return AddMissingSegment(name);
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

  const Offset next = tail_.empty() ? state_.end : BaseOf(tail_.front());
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

absl::Status Loader::EndSegment(const SegmentView& view) {
  const Segment& segment = state_.segments.back();
  if (FileSize(view.files->name, kLogSuffix) > segment.bytes) {
    if (tail_.empty()) state_.truncated_bytes += static_cast<int64_t>(view.bytes - segment.bytes);
    CATAMARAN_RETURN_IF_ERROR(view.files->log.Truncate(segment.bytes));
  }
  const bool is_usual_end = tail_.empty() && !state_.is_cut && state_.holes.empty() &&
                            !state_.lacks_producers && state_.end >= state_.log_start;
  // Also makes the truncation durable: removed data must not come back below later appends.
  return options_.between_syncs && is_usual_end ? absl::OkStatus() : view.files->log.SyncData();
}

// Adds the batches to the log's state, and writes them again. If a process died after a failed
// sync, the page cache might have bytes that never reached the disk. No later sync writes them,
// since the kernel considers them clean (S4 in docs/invariants.md). This can't damage bytes on the
// disk, since they are overwritten with the same ones.
absl::Status Loader::Replay(const Stretch& batches, SegmentCursor& cursor) {
  Segment& segment = state_.segments.back();
  std::string again;
  for (cursor.MoveTo(batches.begin); state_.end < batches.end.offset;) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_there, cursor.NextIntact());
    if (!is_there) return cursor.DamageError();
    ApplyScanned(cursor);
    if (state_.end <= options_.durable_before) continue;
    again.append(cursor.stored_head().data(), kSealedHeadBytes);
    again.append(cursor.bytes().substr(kSealedHeadBytes));
    if (again.size() < kScanWindowBytes && state_.end < batches.end.offset) continue;
    CATAMARAN_RETURN_IF_ERROR(segment.files->log.WriteAt(segment.bytes - again.size(), again));
    again.clear();
  }
  return absl::OkStatus();
}

void Loader::ApplyScanned(const SegmentCursor& batch) {
  const BatchHeader& header = batch.header();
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

// A file in the place of missing batches becomes the tail's next segment. Its bytes are no batch.
// They look like lost sectors only if the log might end there.
absl::Status Loader::AddMissingSegment(const SegmentName& name) {
  CATAMARAN_RETURN_IF_ERROR(PinLogStart());
  const std::string file = SegmentFileName(name, kLogSuffix);
  const std::string bytes(kBatchHeaderBytes, name.base >= plan_.doubt_from ? '\0' : '\xff');
  files_[file] = bytes.size();
  tail_.push_front(ViewOf(name));
  return WriteFileAtomically(fs_, Path(file), bytes);
}

// From the log's end to a place in its last segment.
absl::Status Loader::AddHole(const IndexEntry& to) {
  CATAMARAN_RETURN_IF_ERROR(PinLogStart());
  Segment& segment = state_.segments.back();
  const Stretch& next = plan_.kept[taken_];
  LogHole hole{.from = state_.end,
               .to = to.offset,
               .next = {next.epoch, next.begin.offset + 1},
               .position = segment.bytes,
               .bytes = to.position - segment.bytes,
               .ends_segment = next.segment != segment.base,
               .might_be_end = state_.end >= plan_.doubt_from};
  if (hole.from < state_.log_start) ForgetProducers();
  const Offset first = std::max(hole.from, state_.log_start);
  hole.is_named = hole.to < plan_.named_before && history_->epochs.At(first) != kNoLeaderEpoch;
  if (hole.is_named) {
    const EpochHistory named = history_->epochs.Within(hole.from, hole.to);
    for (const auto& [epoch, start] : named.entries()) {
      state_.epochs.Assign(epoch, std::max(start, hole.from));
    }
  }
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

}  // namespace catamaran::storage
