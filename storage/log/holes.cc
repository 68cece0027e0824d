// PartitionLog: what loading has found damaged, and the filling of holes from another replica.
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

struct Filling {
  std::vector<std::pair<std::string_view, BatchHeader>> batches;
  Offset base{0};  // below the hole only if the log starts within a batch
  Offset next{0};
};

// The batches that belong into the hole. A compacted one might lack values that this log relies on.
Filling TakeFitting(const std::vector<Buffer>& runs, const LogHole& hole, bool starts_log,
                    const EpochHistory& named = {}) {
  Filling filling{{}, hole.from, hole.from};
  for (const Buffer& run : runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return filling;
      const std::string_view batch = rest.substr(0, header->size_bytes());
      const bool is_first =
          starts_log && filling.batches.empty() && header->base_offset < hole.from;
      if ((header->base_offset != filling.next && !is_first) ||
          header->next_offset() <= filling.next || header->next_offset() > hole.to ||
          IsThinned(*header) || header->leader_epoch > hole.next.epoch || !BatchCrcMatches(batch)) {
        return filling;
      }
      const LeaderEpoch epoch = named.At(header->last_offset());
      if (epoch != kNoLeaderEpoch && epoch != header->leader_epoch) return filling;
      if (is_first) filling.base = header->base_offset;
      filling.batches.emplace_back(batch, *header);
      filling.next = header->next_offset();
      rest.remove_prefix(batch.size());
    }
  }
  return filling;
}

// Batches that don't fit still tell the hole's epochs, where nothing else does. Without them, a
// log that accepts the hole would seem to differ there from one that has the batches.
void LearnEpochs(const std::vector<Buffer>& runs, const LogHole& hole, LogState& state) {
  std::vector<EpochStart> starts;
  Offset reached = hole.from;
  for (const Buffer& run : runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return;
      const Offset from = std::max({header->base_offset, hole.from, state.log_start});
      if (from < std::min(hole.to, header->next_offset())) {
        if (header->leader_epoch > hole.next.epoch) return;
        starts.push_back({header->leader_epoch, from});
        reached = header->next_offset();
      }
      rest.remove_prefix(header->size_bytes());
    }
  }
  if (!starts.empty() && reached < hole.to && starts.back().epoch != hole.next.epoch) {
    // Its end is unknown, and a replica that has too much of it would seem to agree.
    const LeaderEpoch last = starts.back().epoch;
    std::erase_if(starts, [last](const EpochStart& start) { return start.epoch == last; });
  }
  starts.insert(starts.end(), state.epochs.entries().begin(), state.epochs.entries().end());
  std::sort(starts.begin(), starts.end(), [](const EpochStart& a, const EpochStart& b) {
    return a.start_offset < b.start_offset;
  });
  state.epochs = {};
  for (const auto& [epoch, offset] : starts) state.epochs.Assign(epoch, offset);
}

// Remains don't show an epoch, so each batch needs its own.
void KeepMatching(Filling& filling, const LogKey& key, SegmentFiles& files, const LogHole& hole) {
  FileWindow log(files.log, hole.position + hole.bytes);
  SealPlace place{files.name, hole.position};
  size_t kept = 0;
  for (const auto& [batch, header] : filling.batches) {
    if (!RemainsMatch(key, place, batch, log)) break;
    place.position += batch.size();
    filling.next = header.next_offset();
    ++kept;
  }
  filling.batches.resize(kept);
}

bool StartsLog(const LogHole& hole, Offset log_start) {
  return hole.from == log_start && hole.position == 0 && hole.ends_segment;
}

}  // namespace

bool PartitionLog::is_cut() const { return impl_->state.is_cut; }
void PartitionLog::ForgetCut(bool with_torn_end) {
  if (with_torn_end && is_cut()) impl_->stale_torn_end = impl_->state.batchless_torn_end;
  impl_->has_stale_cut_file |= std::exchange(impl_->state.is_cut, false);
}
LogMark PartitionLog::once_committed() const { return impl_->state.once_committed; }
std::optional<DamagedRange> PartitionLog::TakeSuspect() {
  return std::exchange(impl_->state.suspect, std::nullopt);
}
const std::vector<LogHole>& PartitionLog::holes() const { return impl_->state.holes; }

void PartitionLog::AcceptHoles() {
  LogState& state = impl_->state;
  for (const LogHole& hole : std::exchange(state.holes, {})) {
    state.Suspect(std::max(hole.from, state.log_start), hole.to);
    state.unseen.push_back({hole.from, hole.to});
    impl_->checkpoint_wanted = true;
  }
}

std::optional<DamagedRange> PartitionLog::UndecidedAt(Offset offset) const {
  for (const DamagedRange& range : impl_->state.undecided) {
    if (offset >= range.from && offset < range.to) return range;
  }
  return std::nullopt;
}

absl::StatusOr<MaintenanceJob> PartitionLog::FillHole(size_t hole, std::vector<Buffer> batches,
                                                      bool must_be_proven) {
  Impl& impl = *impl_;
  const LogState& state = impl.state;
  CATAMARAN_CHECK(!impl.write_in_flight && !impl.maintenance_in_flight, "filled while it's busy");
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  const LogHole& place = state.holes.at(hole);
  // The batches could bring back values whose tombstones compaction has removed here.
  const bool revives = place.from < state.cleaned.tombstones_complete_from();
  if (!place.is_named && !must_be_proven &&
      (revives || TakeFitting(batches, place, StartsLog(place, state.log_start)).batches.empty())) {
    LearnEpochs(batches, place, impl.state);
  }
  if (revives) return DoesNotFitHole(impl.identity, place);
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(MaintenanceJob::State::Kind::kFillHole);
  job.state_->hole_index = hole;
  job.state_->hole = place;
  if (place.is_named) job.state_->hole_epochs = state.epochs.Within(place.from, place.to);
  if (place.is_named) job.state_->epoch_before = impl.ProvenEpochBefore(place.from);
  job.state_->batches = std::move(batches);
  job.state_->must_be_proven = must_be_proven;
  job.state_->log_start = state.log_start;
  job.state_->to_sync = {state.segments[impl.SegmentOf(place.from)].files};
  return job;
}

absl::Status MaintenanceJob::State::RunFillHole() {
  Filling filling = TakeFitting(batches, hole, StartsLog(hole, log_start), hole_epochs);
  std::shared_ptr<SegmentFiles> files = to_sync.front();
  if (must_be_proven) KeepMatching(filling, key, *files, hole);
  const bool is_renamed = filling.base < hole.from;  // a segment is named after its first batch
  StoredBatches stored{key, {is_renamed ? SegmentName{filling.base} : files->name, hole.position}};
  stored.notes.epoch_before = epoch_before;
  for (const auto& [batch, header] : filling.batches) stored.Add(batch, header);
  const uint64_t size = stored.log.size();
  const bool is_last = filling.next == hole.to;
  const bool fits = hole.ends_segment || (is_last ? size == hole.bytes : size < hole.bytes);
  if (size == 0 || !fits) return DoesNotFitHole(identity, hole);
  if (is_renamed) {
    in_pieces = true;
    CATAMARAN_RETURN_IF_ERROR(RemoveInOrder(*files, Cause::kNoBatch));
    files = std::make_shared<SegmentFiles>(*fs, identity.directory, filling.base);
    CATAMARAN_RETURN_IF_ERROR(CreateSegment(*files));
    CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  }
  CATAMARAN_RETURN_IF_ERROR(OverwriteDamage(files->log, hole.position, stored.log));
  if (is_last && hole.ends_segment) {
    CATAMARAN_RETURN_IF_ERROR(Destroy(files->log, hole.position + size, Cause::kNoBatch));
  }
  CATAMARAN_RETURN_IF_ERROR(files->log.SyncData());
  hole.from = is_renamed ? hole.to : filling.next;  // the reload finds what is still missing
  hole.position += size;
  hole.bytes -= std::min(hole.bytes, size);
  return absl::OkStatus();
}

MaintenanceJob PartitionLog::Reload(Offset start, TimestampMs now, std::optional<Offset> end) {
  Impl& impl = *impl_;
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
