// LogDamage: what loading has found damaged, and the filling of holes from another replica.
#include <algorithm>
#include <utility>

#include "base/batch/filter.h"
#include "base/check.h"
#include "base/error.h"
#include "storage/log/log_impl.h"
#include "storage/log/torn_ends.h"
#include "storage/segment/remains.h"
#include "storage/segment/stored_batches.h"

namespace catamaran::storage {
namespace {

absl::Status DoesNotFitHole(const LogIdentity& identity, const LogHole& hole) {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The log in ", identity.directory, " lacks the offsets from ", hole.from.value(), " to ",
          hole.to.value() - 1, ", and another replica's batches don't fit there."),
      {{"directory", identity.directory}});
}

// The first batches that belong into the hole. A compacted one might lack values that this log
// relies on. Only the first batch of a log can begin before the hole.
std::vector<BoundBatches::Batch> TakeFitting(const BoundBatches& batches, const LogHole& hole,
                                             const EpochHistory& epochs, bool starts_log) {
  std::vector<BoundBatches::Batch> fitting;
  Offset next = hole.from;
  for (const auto& [header, bytes] : batches) {
    const bool is_first = starts_log && fitting.empty() && header.base_offset < hole.from;
    const LeaderEpoch epoch = epochs.At(header.last_offset());
    const bool is_deleted = epoch == kNoLeaderEpoch;  // so the log has forgotten its epoch
    const bool has_epoch = hole.is_named && !is_deleted
                               ? header.leader_epoch == epoch
                               : header.leader_epoch <= (is_deleted ? epochs.last_epoch() : epoch);
    if ((header.base_offset != next && !is_first) || header.next_offset() <= next ||
        header.next_offset() > hole.to || IsThinned(header) || !has_epoch ||
        !BatchCrcMatches(bytes)) {
      break;
    }
    fitting.push_back({header, bytes});
    next = header.next_offset();
  }
  return fitting;
}

// Batches that don't fit still tell the hole's earlier epochs, where nothing else does. Without
// them, a log that accepts the hole would seem to differ there from one that has the batches.
void LearnEpochs(const BoundBatches& batches, const LogHole& hole, LogState& state) {
  const EpochHistory assumed = state.epochs;
  Offset reached = std::max(hole.from, state.log_start);
  state.epochs.TrimBack(reached);
  for (const auto& [header, bytes] : batches) {
    if (reached >= hole.to || header.leader_epoch > assumed.At(hole.to - 1)) break;
    state.epochs.Assign(header.leader_epoch, reached);
    reached = std::clamp(header.next_offset(), reached, hole.to);
  }
  const EpochHistory rest = assumed.Within(reached, state.end);
  for (const auto& [epoch, start] : rest.entries()) {
    state.epochs.Assign(epoch, std::max(start, reached));
  }
}

// How many of the batches the hole's remains prove. Each needs its own, since the proof of one
// says nothing about the next one's epoch.
size_t CountProven(const std::vector<BoundBatches::Batch>& batches, const LogKey& key,
                   SegmentFiles& files, const LogHole& hole) {
  FileWindow log(files.log, hole.position + hole.bytes);
  SealPlace place{files.name, hole.position};
  size_t count = 0;
  while (count < batches.size() && RemainsMatch(key, place, batches[count].bytes, log)) {
    place.position += batches[count++].bytes.size();
  }
  return count;
}

bool StartsLog(const LogHole& hole, Offset log_start) {
  return hole.from == log_start && hole.position == 0 && hole.ends_segment;
}

}  // namespace

bool LogDamage::is_cut() const { return impl_->state.is_cut; }
void LogDamage::ForgetCut(bool with_torn_end) {
  if (with_torn_end && is_cut()) impl_->stale_torn_end = impl_->state.batchless_torn_end;
  impl_->has_stale_cut_file |= std::exchange(impl_->state.is_cut, false);
}
LogMark LogDamage::once_committed() const { return impl_->state.once_committed; }
std::optional<DamagedRange> LogDamage::TakeSuspect() {
  return std::exchange(impl_->state.suspect, std::nullopt);
}
const std::vector<LogHole>& LogDamage::holes() const { return impl_->state.holes; }

void LogDamage::MoveRecoveryPoint() { impl_->checkpoint_wanted = true; }
void LogDamage::ReportCorruption(const absl::Status& status) {
  if (!impl_->health.ok()) return;
  impl_->health = status;
  impl_->only_damaged = true;
}
bool LogDamage::ServeDamaged() {
  if (!std::exchange(impl_->only_damaged, false)) return false;
  impl_->health = absl::OkStatus();
  return true;
}

void LogDamage::AcceptHoles() {
  LogState& state = impl_->state;
  for (const LogHole& hole : std::exchange(state.holes, {})) {
    state.Suspect(std::max(hole.from, state.log_start), hole.to);
    state.unseen.push_back({hole.from, hole.to});
    impl_->checkpoint_wanted = true;
  }
}

std::optional<DamagedRange> LogDamage::UndecidedAt(Offset offset) const {
  for (const DamagedRange& range : impl_->state.undecided) {
    if (offset >= range.from && offset < range.to) return range;
  }
  return std::nullopt;
}

std::optional<DamagedRange> LogDamage::UndecidedEndingIn(Offset from, Offset to) const {
  for (const DamagedRange& range : impl_->state.undecided) {
    if (range.to >= from && range.to < to) return range;
  }
  return std::nullopt;
}

absl::StatusOr<MaintenanceJob> LogDamage::FillHole(size_t hole, BoundBatches batches,
                                                   bool must_be_proven) {
  LogImpl& impl = *impl_;
  const LogState& state = impl.state;
  CATAMARAN_CHECK(!impl.write_in_flight && !impl.maintenance_in_flight, "filled while it's busy");
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  const LogHole& place = state.holes.at(hole);
  // The batches could bring back values whose tombstones compaction has removed here.
  const bool revives = place.from < state.cleaned.tombstones_complete_from();
  const EpochHistory epochs = state.epochs.Within(std::max(place.from, state.log_start), place.to);
  if (!place.is_named && !must_be_proven &&
      (revives || TakeFitting(batches, place, epochs, StartsLog(place, state.log_start)).empty())) {
    LearnEpochs(batches, place, impl.state);
  }
  if (revives) return DoesNotFitHole(impl.identity, place);
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kFillHole);
  job.state_->hole_index = hole;
  job.state_->hole = place;
  job.state_->hole_epochs = epochs;
  if (place.is_named) job.state_->epoch_before = impl.ProvenEpochBefore(place.from);
  job.state_->batches = std::move(batches);
  job.state_->must_be_proven = must_be_proven;
  job.state_->log_start = state.log_start;
  job.state_->to_sync = {state.segments[impl.SegmentOf(place.from)].files};
  return job;
}

absl::Status MaintenanceJob::State::RunFillHole() {
  std::vector<BoundBatches::Batch> fitting =
      TakeFitting(batches, hole, hole_epochs, StartsLog(hole, log_start));
  std::shared_ptr<SegmentFiles> files = to_sync.front();
  if (must_be_proven) fitting.resize(CountProven(fitting, key, *files, hole));
  if (fitting.empty()) return DoesNotFitHole(identity, hole);
  const Offset base = fitting.front().header.base_offset;
  const Offset next = fitting.back().header.next_offset();
  const bool is_renamed = base < hole.from;  // a segment is named after its first batch
  StoredBatches stored{key, {is_renamed ? SegmentName{base} : files->name, hole.position}};
  stored.notes.epoch_before = epoch_before;
  for (const auto& [header, bytes] : fitting) stored.Add(bytes, header);
  const uint64_t size = stored.log.size();
  const bool is_last = next == hole.to;
  const bool fits = hole.ends_segment || (is_last ? size == hole.bytes : size < hole.bytes);
  if (!fits) return DoesNotFitHole(identity, hole);
  if (is_renamed) {
    in_pieces = true;
    CATAMARAN_RETURN_IF_ERROR(RemoveInOrder(*files, Cause::kNoBatch));
    files = std::make_shared<SegmentFiles>(*fs, identity.directory, base);
    CATAMARAN_RETURN_IF_ERROR(CreateSegment(*files));
    CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  }
  CATAMARAN_RETURN_IF_ERROR(OverwriteDamage(files->log, hole.position, stored.log));
  if (is_last && hole.ends_segment) {
    CATAMARAN_RETURN_IF_ERROR(Destroy(files->log, hole.position + size, Cause::kNoBatch));
  }
  CATAMARAN_RETURN_IF_ERROR(files->log.SyncData());
  hole.from = is_renamed ? hole.to : next;  // the reload finds what is still missing
  hole.position += size;
  hole.bytes -= std::min(hole.bytes, size);
  return absl::OkStatus();
}

MaintenanceJob LogDamage::Reload(Offset start, TimestampMs now, std::optional<Offset> end) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight && !impl.maintenance_in_flight, "reloaded while it's busy");
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kReload);
  job.state_->now = now;
  const auto torn = std::find_if(holes().begin(), holes().end(), [](const LogHole& hole) {
    return hole.might_be_end && hole.from < hole.to;
  });
  job.state_->end = end.value_or(torn == holes().end() ? impl.state.end : torn->from);
  job.state_->ends_at_hole = end.has_value();
  job.state_->log_start = std::min(start, impl.state.end);
  job.state_->move_log_start = job.state_->log_start > impl.state.log_start;
  impl.write_in_flight = true;
  return job;
}

absl::Status MaintenanceJob::State::RunReload() {
  if (move_log_start) {
    CATAMARAN_RETURN_IF_ERROR(WriteLogStart(*fs, identity, key, log_start));
  }
  CATAMARAN_RETURN_IF_ERROR(LoadAgain(end));
  if (reloaded->segments.empty()) return absl::OkStatus();
  // An older file has taken no truncation, which is what voids the journal's later entries (J3).
  const Segment& last = reloaded->segments.back();
  const absl::Status truncated = last.files->log.Truncate(last.bytes);
  return absl::IsNotFound(truncated) ? absl::OkStatus() : truncated;
}

}  // namespace catamaran::storage
