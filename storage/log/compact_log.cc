// PartitionLog's compaction: when it's due, and how a rewritten segment replaces the old ones in
// the log. README.md, "Compaction", lists the states that a crash can leave.
#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/compaction/compaction.h"
#include "storage/compaction/segment_writer.h"
#include "storage/log/generation.h"
#include "storage/log/log_impl.h"
#include "storage/segment/aborted_file.h"

namespace catamaran::storage {
namespace {

// Bytes read per step, so that other maintenance of the log never waits for long.
constexpr uint64_t kStepBytes = 8u << 20;
// The pause after a run that failed or made no progress.
constexpr int64_t kRunAgainAfterMs = 30'000;

Segment WithoutIndex(const Segment& segment) {
  Segment copy;
  copy.base = segment.base;
  copy.end = segment.end;
  copy.bytes = segment.bytes;
  copy.batches = segment.batches;
  copy.created = segment.created;
  copy.appended = segment.appended;
  copy.files = segment.files;
  return copy;
}

// Like WriteFileAtomically, but leaves the rename to the caller.
absl::Status WriteUnfinished(FileSystem& fs, const std::string& path, std::string_view content) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::shared_ptr<File> file,
                             fs.Open(Cat(path, kUnfinishedSuffix), OpenMode::kCreate));
  CATAMARAN_RETURN_IF_ERROR(file->Truncate(0));
  CATAMARAN_RETURN_IF_ERROR(file->WriteAt(0, content));
  return file->SyncData();
}

// After a failed checkpoint, it's the only one.
absl::Status DropOlderCheckpoint(FileSystem& fs, const LogIdentity& identity) {
  const std::string older = PathIn(identity, kOlderCheckpointFile);
  const std::string last = PathIn(identity, kCheckpointFile);
  return IfThere(absl::IsNotFound(fs.Stat(last).status()) ? fs.Rename(older, last)
                                                          : fs.Remove(older));
}

absl::Status NameSegment(const SegmentFiles& files) {
  const std::string& path = files.log.path();
  CATAMARAN_RETURN_IF_ERROR(files.fs.Rename(Cat(path, kUnfinishedSuffix), path));
  return files.fs.SyncDirectory(files.directory);
}

}  // namespace

DirtyPart FindDirtyPart(const LogState& state, const LogConfig& config, TimestampMs now,
                        Offset stable) {
  DirtyPart part;
  part.from = std::max(state.cleaned.clean_end(), state.log_start);
  for (const Segment& segment : state.segments) {
    if (!segment.finished || segment.end > stable) break;
    // Without a confirmed clock, nobody knows how long a record has been here.
    const int64_t lag = config.min_compaction_lag_ms;
    if (lag > 0 && now - segment.appended < lag) break;
    ++part.segments;
    part.bytes += segment.bytes;
    if (segment.end <= part.from) continue;
    if (part.dirty_bytes == 0) part.since = segment.created;
    const double share = static_cast<double>(segment.end - std::max(part.from, segment.base)) /
                         static_cast<double>(segment.end - segment.base);
    part.dirty_bytes += static_cast<uint64_t>(static_cast<double>(segment.bytes) * share);
  }
  return part;
}

// ---- on the shard ----

int32_t LogImpl::NextGeneration(TimestampMs now, CompactedBy compactor) {
  for (const Segment& segment : state.segments) {
    generation = std::max(generation, segment.files->name.generation);
  }
  generation = NextDatedGeneration(generation, now, compactor);
  return generation;
}

void LogImpl::BeginCompaction(TimestampMs now, const CompactionBounds& bounds) {
  const bool waits =
      now >= compaction_failed && now - compaction_failed < kRunAgainAfterMs;  // clocks can jump
  if (!config.compact || waits) return;
  // Without a confirmed clock, it's unknown how long ago the last values of keys were replaced.
  if (!may_age && config.min_compaction_lag_ms > 0) return;
  const Offset stable = std::min(bounds.last_stable, bounds.high_watermark);
  const DirtyPart dirty = FindDirtyPart(state, config, now, stable);
  const bool late =
      may_age && dirty.dirty_bytes > 0 && now - dirty.since > config.max_compaction_lag_ms;
  const int64_t retention = config.delete_retention_ms;
  const Offset told = may_age ? bounds.copied : Offset(0);
  const Offset tombstones_before = std::min(state.cleaned.CleanFor(retention, now), told);
  const bool only_tombstones = !late && dirty.ratio() <= config.min_cleanable_dirty_ratio;
  size_t count = dirty.segments;
  if (only_tombstones) {
    // The new records stay: their tombstones would start the next such run, whatever the ratio.
    while (count > 0 && state.segments[count - 1].base >= dirty.from) --count;
    const Offset due =
        std::min(tombstones_before, count > 0 ? state.segments[count - 1].end : Offset(0));
    if (due <= std::max(state.tombstones_wait_from, state.log_start)) return;
  }

  CompactionPlan plan;
  plan.dirty_from = dirty.from;
  plan.only_tombstones = only_tombstones;
  for (size_t i = 0; i < state.segments.size() && state.segments[i].base < stable; ++i) {
    if (state.segments[i].end <= state.log_start) continue;
    auto& segments = i < count ? plan.segments : plan.later;
    segments.push_back(WithoutIndex(state.segments[i]));
  }
  const Offset end = plan.segments.back().end;
  auto map = OffsetMap::Make(static_cast<size_t>(std::max(end, dirty.from) - dirty.from));
  if (map == nullptr) return;
  plan.fs = &fs;
  plan.directory = identity.directory;
  plan.key = state.key;
  plan.epochs = state.epochs;
  plan.high_watermark = bounds.high_watermark;
  plan.log_start = state.log_start;
  plan.tombstones_before = tombstones_before;
  // Other replicas might remember a producer that this log has forgotten, or never knew.
  plan.markers_before =
      std::min(state.cleaned.CleanFor(std::max(retention, config.producer_expiry_ms), now), told);
  for (const auto& [id, producer] : state.producers) {
    const RememberedBatch* const last = producer.last_batch();
    if (last != nullptr && last->base_offset >= end) plan.went_on.insert(id);
    for (int i = 0; i < producer.batch_count; ++i) {
      plan.remembered.push_back(producer.batches[static_cast<size_t>(i)].base_offset);
    }
    if (producer.has_marker()) {
      plan.remembered.insert(plan.remembered.end(), {producer.ended_at, producer.numbered.offset});
    }
  }
  plan.generation = NextGeneration(now, CompactedBy::kThisLog);
  plan.unfinished = std::exchange(unfinished, {});
  plan.segment_bytes = config.segment_bytes;
  plan.index_interval_bytes = config.index_interval_bytes;
  compaction = std::make_shared<Compaction>(std::move(plan), std::move(map));
}

std::optional<MaintenanceJob> LogCompactor::TakeCompaction(TimestampMs now,
                                                           const CompactionBounds& bounds) {
  LogImpl& impl = *impl_;
  impl.state.RaiseHighWatermark(bounds.high_watermark);  // kept with the data that depends on it
  if (impl.maintenance_in_flight || impl.closed) return std::nullopt;
  if (!impl.health.ok()) {
    impl.compaction = nullptr;
    return std::nullopt;
  }
  impl.DateStamps(now);
  if (impl.compaction == nullptr) impl.BeginCompaction(now, bounds);
  if (impl.compaction == nullptr) return std::nullopt;
  Compaction& compaction = *impl.compaction;
  compaction.KeepDeletionsFrom(impl.may_age ? bounds.copied : Offset(0));
  // The prepared segment was written while the clock was still confirmed.
  const bool forgets =
      compaction.swap() != nullptr && compaction.swap()->missing_before > Offset(0);
  const bool is_off = !impl.config.compact || impl.config.min_compaction_lag_ms == INT64_MAX;
  if (is_off || (forgets && !impl.may_age) || impl.state.segments.empty() ||
      !compaction.GoOnFrom(impl.state.segments.front())) {
    compaction.Abandon();
  }
  const bool swaps = compaction.swap() != nullptr && !compaction.abandoned();
  MaintenanceJob job;
  job.state_ = impl.NewMaintenance(swaps ? MaintenanceJob::State::Kind::kSwap
                                         : MaintenanceJob::State::Kind::kCompact);
  job.state_->now = now;
  job.state_->compaction = impl.compaction;
  job.state_->progress.bytes_read = -static_cast<int64_t>(compaction.bytes_read());
  if (swaps) impl.FillSwap(job.state_.get());
  return job;
}

bool LogCompactor::compacting() const { return impl_->compaction != nullptr; }
bool LogCompactor::is_compacted() const {
  const auto& segments = impl_->state.segments;
  return !impl_->state.cleaned.empty() ||
         std::any_of(segments.begin(), segments.end(),
                     [](const Segment& segment) { return segment.files->name.generation > 0; });
}
Offset LogCompactor::tombstones_complete_from() const {
  return impl_->state.cleaned.tombstones_complete_from();
}

Offset LogCompactor::as_fed_from() const {
  const LogState& state = impl_->state;
  Offset from = state.end;
  for (auto segment = state.segments.rbegin(); segment != state.segments.rend(); ++segment) {
    // Before a log had seals, it put its copies of compacted batches into any segment.
    const int32_t generation = segment->files->name.generation;
    const bool is_as_fed = generation == 0 ? segment->base >= state.key.sealed_from
                                           : CompactorOf(generation) == CompactedBy::kSource;
    if (!is_as_fed) break;
    from = segment->base;
  }
  return from;
}

// The first step of the next run removes the files written so far, or the next opening of the log
// does.
void LogCompactor::StopCompaction() {
  LogImpl& impl = *impl_;
  if (impl.maintenance_in_flight || impl.compaction == nullptr) return;
  if (auto files = impl.compaction->unfinished()) impl.unfinished.push_back(std::move(files));
  impl.compaction = nullptr;
}

// Changes the state as if the swap were done, creates the checkpoint of that state, and restores
// the old state.
void LogImpl::FillSwap(MaintenanceJob::State* job) {
  const SegmentSwap& swap = *job->compaction->swap();
  const CleanHistory cleaned = state.cleaned;
  std::vector<Segment> old = TakeSwap(swap, job->now);
  FillCheckpoint(job);
  job->unmark_clean = state.clean_on_disk;
  state.cleaned = cleaned;
  if (old.empty()) return;
  auto made = std::find_if(state.segments.begin(), state.segments.end(),
                           [&](const Segment& s) { return s.files == swap.made.files; });
  made = state.segments.erase(made);
  state.segments.insert(made, std::make_move_iterator(old.begin()),
                        std::make_move_iterator(old.end()));
}

std::vector<Segment> LogImpl::TakeSwap(const SegmentSwap& swap, TimestampMs now) {
  std::vector<Segment> old;
  if (!swap.old.empty()) {
    const auto begin = std::find_if(state.segments.begin(), state.segments.end(),
                                    [&](const Segment& s) { return s.files == swap.old.front(); });
    CATAMARAN_CHECK(begin != state.segments.end(), "what is to be replaced isn't there");
    const auto end = begin + static_cast<ptrdiff_t>(swap.old.size());
    CATAMARAN_CHECK(begin->base == swap.made.base && std::prev(end)->end == swap.made.end,
                    "a compacted segment has the bounds of those that it replaces");
    old.assign(std::make_move_iterator(begin), std::make_move_iterator(end));
    *begin = swap.made;
    // Their current values: our clock might have been set since the run began.
    begin->created = old.front().created;
    for (const Segment& segment : old) {
      begin->appended = std::max(begin->appended, segment.appended);
      begin->max_timestamp = std::max(begin->max_timestamp, segment.max_timestamp);
    }
    if (end == state.segments.end()) {
      begin->index = swap.index;  // for the checkpoint
    } else {
      begin->UnloadIndexes();
    }
    state.segments.erase(begin + 1, end);
    state.cleaned.NoteMissingBefore(swap.missing_before);
  }
  // Relative to the current clock, if it was set since the job began.
  if (swap.clean_end.has_value()) {
    state.cleaned.MarkClean(*swap.clean_end, Stamp(clock_set.value_or(now)));
  }
  return old;
}

void LogImpl::FinishCompaction(const MaintenanceJob::State& job) {
  if (compaction != job.compaction || compaction == nullptr) return;
  const bool swapped = job.kind == MaintenanceJob::State::Kind::kSwap && job.status.ok();
  if (swapped) {
    const SegmentSwap& swap = *compaction->swap();
    if (!swap.old.empty()) DropFromTail(swap.made.end);
    TakeSwap(swap, job.now);
    if (swap.clean_end.has_value()) state.tombstones_wait_from = compaction->tombstones_wait_from();
    state.DropOldTransactions();
    compaction->SwapDone();
  }
  if (job.status.ok() && !compaction->done()) return;
  if (!swapped) compaction_failed = job.now;
  compaction = nullptr;
}

// ---- the jobs ----

CompactionProgress MaintenanceJob::compaction() const { return state_->progress; }

absl::Status MaintenanceJob::State::RunCompact() {
  const absl::Status stepped = compaction->Step(kStepBytes);
  progress.bytes_read += static_cast<int64_t>(compaction->bytes_read());
  // There was no file descriptor left, or the data is damaged. The replica decides what to do about
  // damage.
  const Reason reason = ReasonOf(stepped);
  changed_nothing = reason == Reason::kLimitExceeded || reason == Reason::kCorruptLog ||
                    absl::IsNotFound(stepped);
  return stepped;
}

absl::Status MaintenanceJob::State::RunSwap() {
  progress.bytes_read = 0;
  const SegmentSwap& swap = *compaction->swap();
  const absl::Status prepared = PrepareSwap(swap);
  if (!prepared.ok()) {
    changed_nothing = ReasonOf(prepared) == Reason::kLimitExceeded || absl::IsNotFound(prepared);
    for (const auto& files : swap.old) files->log.Unpin();
    fs->Remove(Cat(identity.directory, "/", kCheckpointFile, kUnfinishedSuffix)).IgnoreError();
    if (swap.old.empty()) return prepared;
    RemoveUnfinished(*swap.made.files);
    // If the log continued with the new files beside the old ones, a scan without a checkpoint
    // would use them. The next start would remove them, since no checkpoint names them.
    const absl::Status removed = RemoveInOrder(*swap.made.files, Cause::kUnfinished);
    if (named && !removed.ok()) {
      changed_nothing = false;
      return MakeError(Reason::kStorageFailed, std::string(removed.message()));
    }
    return prepared;
  }
  const absl::Status committed = CommitSwap(swap);
  // Also if the disk is full: it's unknown which of the two versions a crash would leave.
  if (!committed.ok()) return MakeError(Reason::kStorageFailed, std::string(committed.message()));
  progress.run_ended = swap.clean_end.has_value();
  if (!swap.old.empty()) progress.forgotten_before = swap.missing_before;
  return absl::OkStatus();
}

// Up to here, a crash leaves the old log.
absl::Status MaintenanceJob::State::PrepareSwap(const SegmentSwap& swap) {
  if (unmark_clean) {
    CATAMARAN_RETURN_IF_ERROR(UnmarkCleanStop(*fs, identity.directory));
    unmarked = true;
  }
  // Reads that were planned earlier continue in the old files.
  for (const auto& files : swap.old) CATAMARAN_RETURN_IF_ERROR(files->log.Pin());
  CATAMARAN_RETURN_IF_ERROR(SyncForCheckpoint());
  CATAMARAN_RETURN_IF_ERROR(
      WriteUnfinished(*fs, Cat(identity.directory, "/", kCheckpointFile), checkpoint));
  if (swap.old.empty()) return absl::OkStatus();
  // It lists the old files, and would have the new ones removed. Their names' sync covers this.
  CATAMARAN_RETURN_IF_ERROR(DropOlderCheckpoint(*fs, identity));
  named = true;
  const SegmentView made{swap.made.files, key, swap.made.end, swap.made.bytes};
  CATAMARAN_RETURN_IF_ERROR(NameSegment(*swap.made.files));
  if (swap.made.aborted_count > 0) {
    CATAMARAN_RETURN_IF_ERROR(WriteIndexFrame(made, kAbortedSuffix, EncodeAbortedFile(swap.made)));
  }
  return WriteSegmentIndex(made, swap.index);
}

// Once the checkpoint is renamed, the new segment belongs to the log.
absl::Status MaintenanceJob::State::CommitSwap(const SegmentSwap& swap) {
  const std::string path = Cat(identity.directory, "/", kCheckpointFile);
  CATAMARAN_RETURN_IF_ERROR(fs->Rename(Cat(path, kUnfinishedSuffix), path));
  CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(identity.directory));
  return swap.old.empty() ? absl::OkStatus() : RemoveSwapped(swap);
}

absl::Status MaintenanceJob::State::RemoveSwapped(const SegmentSwap& swap) {
  for (const auto& files : swap.old) {
    CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, files->log.Size());
    progress.bytes_freed += static_cast<int64_t>(size);
    CATAMARAN_RETURN_IF_ERROR(DestroySegment(*files, Cause::kCompacted));
  }
  progress.bytes_freed -= static_cast<int64_t>(swap.made.bytes);
  return fs->SyncDirectory(identity.directory);
}

}  // namespace catamaran::storage
