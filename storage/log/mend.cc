// Repairs damaged batches in place, with those of another replica.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "storage/log/generation.h"
#include "storage/log/log_impl.h"
#include "storage/segment/remains.h"
#include "storage/segment/stored_batches.h"

namespace catamaran::storage {
namespace {

absl::Status DoesNotFit(const SegmentFiles& files, Offset offset) {
  return MakeError(Reason::kCorruptLog,
                   Cat("The log in ", files.directory, " is damaged at offset ", offset.value(),
                       ", and another replica's batches don't fit there. The replica has to be "
                       "copied again from another broker."),
                   {{"directory", files.directory}});
}

// The latest time of the batches that begin before `end`.
TimestampMs LatestBefore(Offset end, const BoundBatches& batches) {
  TimestampMs latest = kNoTimestamp;
  for (const auto& [header, bytes] : batches) {
    if (header.base_offset < end) latest = std::max(latest, header.max_timestamp);
  }
  return latest;
}

// A repair from `first` on stays within an accepted hole, or outside of all.
struct UnseenPart {
  Offset end{INT64_MAX};
  bool is_in_hole = false;
};
UnseenPart FindUnseenPart(const LogState& state, Offset first) {
  UnseenPart part;
  for (const DamagedRange& hole : state.unseen) {
    if (hole.to <= first) continue;
    part.is_in_hole |= hole.from <= first;
    part.end = std::min(part.end, hole.from <= first ? hole.to : hole.from);
  }
  return part;
}

// Of the last batch that begins before `end`, and has records of a transaction. 0: there is none.
Offset EndOfTransactions(Offset end, const BoundBatches& batches) {
  Offset found(0);
  for (const auto& [header, bytes] : batches) {
    if (header.base_offset < end && header.is_transactional() && !header.is_control())
      found = header.next_offset();
  }
  return found;
}

// The batches of a hole have never counted for the times of their segment. Returns whether the
// index has lacked them.
bool AddTimes(const BoundBatches& batches, Offset end, SparseIndex* index) {
  const TimestampMs all = LatestBefore(end, batches);
  const SparseIndex before = std::exchange(*index, {});
  TimestampMs latest = kNoTimestamp;
  for (IndexEntry entry : before.entries()) {
    if (latest < all) latest = LatestBefore(entry.offset, batches);
    entry.max_timestamp_before = std::max(entry.max_timestamp_before, latest);
    index->MaybeAdd(entry, 1);
  }
  return index->entries() != before.entries();
}

}  // namespace

absl::Status ScrubWork::CreateIfMissing(PooledFile& file) const {
  if (!absl::IsNotFound(file.EnsureOpen()) || file.retired()) return absl::OkStatus();
  CATAMARAN_RETURN_IF_ERROR(file.Create());
  return segment.files->fs.SyncDirectory(segment.files->directory);
}

// The stored form of the batches that belong between the damage and the `intact` batch. They must
// end just there, or leave room for more.
absl::StatusOr<std::string> ScrubWork::TakeFitting(const IndexEntry& intact) const {
  SegmentFiles& files = *segment.files;
  FileWindow log(files.log, segment.bytes);
  IndexEntry at{result.next, result.position};
  StoredBatches stored{segment.key, {files.name, at.position}, {epoch_before}};
  for (const auto& [header, batch] : batches) {
    const IndexEntry next{header.next_offset(), at.position + batch.size()};
    const bool is_proven = RemainsMatch(segment.key, {files.name, at.position}, batch, log);
    if (must_be_proven && !is_proven && (!has_originals || IsThinned(header))) break;
    // A conversion can have sealed the `intact` batch in a wrong position.
    const IndexEntry end = is_proven ? IndexEntry{segment.end, segment.bytes} : intact;
    if (header.base_offset != at.offset || next.offset > end.offset ||
        next.position > end.position ||
        (next.offset == end.offset) != (next.position == end.position) || !BatchCrcMatches(batch) ||
        !segment.HasEpochOf(header)) {
      return DoesNotFit(files, at.offset);
    }
    stored.Add(batch, header);
    at = next;
    if (at.position >= intact.position || at.offset >= to) break;
  }
  if (stored.log.empty()) return DoesNotFit(files, at.offset);
  return std::move(stored.log);
}

absl::Status ScrubWork::Mend() {
  using Step = SegmentCursor::Step;
  SegmentFiles& files = *segment.files;
  const IndexEntry place{result.next, result.position};
  SegmentCursor cursor(segment, place);
  CATAMARAN_ASSIGN_OR_RETURN(Step step, cursor.Next());
  if (step == Step::kBatch && !result.follows_damage)
    return absl::OkStatus();  // a read error has passed
  uint64_t reach = kScanWindowBytes;
  for (const auto& batch : batches) reach += batch.bytes.size();
  CATAMARAN_ASSIGN_OR_RETURN(step, cursor.Next(reach));
  const IndexEntry intact =
      step == Step::kBatch ? cursor.place() : IndexEntry{segment.end, segment.bytes};
  CATAMARAN_ASSIGN_OR_RETURN(const std::string bytes, TakeFitting(intact));

  CATAMARAN_CHECK(place.position + bytes.size() <= segment.bytes, "a repair leaves its segment");
  CATAMARAN_RETURN_IF_ERROR(CreateIfMissing(files.log));
  // A shortened file gets its size back first. If it ended with a repaired batch, a start after a
  // crash would see no sign that later ones are missing.
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, files.log.Size());
  if (std::max(size, place.position + bytes.size()) < segment.bytes) {
    CATAMARAN_RETURN_IF_ERROR(OverwriteDamage(files.log, segment.bytes - 1, std::string(1, '\0')));
    CATAMARAN_RETURN_IF_ERROR(files.log.SyncData());
  }
  CATAMARAN_RETURN_IF_ERROR(OverwriteDamage(files.log, place.position, bytes));
  CATAMARAN_RETURN_IF_ERROR(files.log.SyncData());
  // The index might have been rebuilt from a part of the segment.
  const auto stored = use_segment_index ? LoadSegmentIndex(segment).value_or(nullptr) : nullptr;
  SparseIndex index = stored == nullptr ? SparseIndex() : *stored;
  if (AddTimes(batches, segment.end, &index) || result.follows_damage ||
      place.position + bytes.size() == segment.bytes) {
    CATAMARAN_RETURN_IF_ERROR(RemoveIfThere(files.fs, files.PathOf(kIndexSuffix)));
    files.index.Clear();
  }
  // If the sector is still bad, the same repair would be repeated for ever.
  files.log.Uncache(segment.bytes);
  FileWindow written(files.log, segment.bytes, bytes.size(), kReadTriesBeforeChange);
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view there,
                             written.At(place.position, bytes.size()));
  return there == bytes ? absl::OkStatus()
                        : DamagedSegment(files, place.position, "its repair can't be read back.");
}

bool ScrubResult::Measure(const BoundBatches& batches) {
  Hidden left = *hidden;
  Offset first = next;
  for (const auto& [header, batch] : batches) {
    if (left.from >= left.to) break;
    if (header.next_offset() <= left.from ||
        (left.from == next ? header.base_offset > next : header.base_offset != left.from)) {
      return false;
    }
    first = std::min(first, header.base_offset);
    left.from = header.next_offset();
    left.bytes -= static_cast<int64_t>(batch.size());
  }
  if (left.from > left.to || left.bytes < 0) return false;
  next = first;
  hidden = left;
  if (left.from < left.to) return true;
  position += static_cast<uint64_t>(left.bytes);
  hidden.reset();
  follows_damage = true;
  return true;
}

// The files can be an older copy, in which that batch is one that a later leader has replaced. A
// start must not take the repaired batch for its successor. But a wrong epoch would make every
// start refute the right batch, so a guess doesn't count.
LeaderEpoch LogImpl::ProvenEpochBefore(Offset offset) const {
  const auto has_it = [offset](const auto& hole) {
    return hole.from < offset && offset <= hole.to;
  };
  const bool is_proven = offset > std::max(state.log_start, state.key.sealed_from) &&
                         std::none_of(state.holes.begin(), state.holes.end(), has_it) &&
                         std::none_of(state.unseen.begin(), state.unseen.end(), has_it);
  return is_proven ? state.epochs.At(offset - 1) : kNoLeaderEpoch;
}

std::optional<MaintenanceJob> LogDamage::RepairFrom(const ScrubResult& place, BoundBatches batches,
                                                    bool must_be_proven) {
  LogImpl& impl = *impl_;
  const LogState& state = impl.state;
  if (impl.maintenance_in_flight || impl.closed || !impl.health.ok()) return std::nullopt;
  const Offset first = std::max(place.next, state.log_start);
  if (first >= state.end || batches.empty()) return std::nullopt;
  Segment& segment = impl.state.segments[impl.SegmentOf(first)];
  if (segment.files != place.segment) return std::nullopt;  // deleted or replaced meanwhile
  // Times that are too late only make a look-up begin earlier, so this needn't wait for the job.
  const TimestampMs latest = LatestBefore(segment.end, batches);
  impl.checkpoint_wanted |=
      AddTimes(batches, segment.end, &segment.index) || latest > segment.max_timestamp;
  segment.max_timestamp = std::max(segment.max_timestamp, latest);
  auto work = std::make_unique<ScrubWork>();
  work->use_segment_index = segment.finished;
  work->segment = impl.ViewOf(segment);
  work->result = place;
  work->batches = std::move(batches);
  work->must_be_proven = must_be_proven;
  work->epoch_before = impl.ProvenEpochBefore(place.next);
  work->has_originals =
      IsAppended(segment.files->name) && place.next >= state.cleaned.tombstones_complete_from();
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kScrub);
  const UnseenPart part = FindUnseenPart(state, first);
  work->to = part.end;
  const Offset undecided_to = part.is_in_hole ? EndOfTransactions(part.end, work->batches) : first;
  job.state_->outdates_checkpoints = undecided_to > first;
  impl.checkpoint_wanted |= undecided_to > first;
  if (undecided_to > first && !UndecidedAt(undecided_to - 1).has_value()) {
    impl.state.undecided.push_back({first, undecided_to});
  }
  job.state_->scrub = std::move(work);
  return job;
}

}  // namespace catamaran::storage
