// PartitionLog's append: staging on the shard, the write job, and its completion.
#include <algorithm>
#include <utility>

#include "base/batch/filter.h"
#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"
#include "storage/log/retention.h"
#include "storage/log/torn_ends.h"

namespace catamaran::storage {
namespace {

absl::Status FencedEpoch(LeaderEpoch epoch, LeaderEpoch last) {
  return MakeError(Reason::kFencedEpoch,
                   Cat("The batch was rejected: it is from leader epoch ", epoch.value(),
                       ", and the partition already has epoch ", last.value(),
                       ". Refresh the metadata and send it to the current leader."),
                   {{"epoch", Cat(epoch.value())}, {"current_epoch", Cat(last.value())}});
}

absl::Status NotABatch() {
  return MakeError(Reason::kCorruptBatch, "The data to append isn't exactly one batch.");
}

absl::Status NotNext(const BatchHeader& header, Offset next) {
  return MakeError(Reason::kCorruptBatch,
                   Cat("The leader sent the batch at offset ", header.base_offset.value(),
                       ", but the next offset is ", next.value(), "."),
                   {{"offset", Cat(header.base_offset.value())}, {"expected", Cat(next.value())}});
}

absl::Status NotTheExpectedOffset(Offset expected, Offset end) {
  return MakeError(Reason::kVersionMismatch,
                   Cat("The partition's next offset is ", end.value(), ", not ", expected.value(),
                       ". Nothing was stored. Read up to the end, and then decide again."),
                   {{"expected_offset", Cat(expected.value())}, {"log_end", Cat(end.value())}});
}

absl::Status WrongEpoch(const BatchHeader& header, LeaderEpoch min, LeaderEpoch max) {
  return MakeError(Reason::kCorruptBatch,
                   Cat("The leader sent a batch of epoch ", header.leader_epoch.value(),
                       ", but an epoch from ", min.value(), " to ", max.value(), " was expected."),
                   {{"offset", Cat(header.base_offset.value())}});
}

// The leader has merged fillers, and this log ends within the merged one.
absl::StatusOr<Buffer> RestOfFiller(const Buffer& batch, Offset next) {
  if (!BatchCrcMatches(batch.view())) return NotABatch();
  const BatchHeader filler = *ParseBatchHeader(batch.view());
  return Buffer::FromString(MakeFillerBatch(next, filler.next_offset(), filler.leader_epoch));
}

// All logs of a broker share their syncs, so each would wait for one that has a large batch to
// write. This leaves that sync nothing to do, and keeps the disk's queue short.
absl::Status WriteSyncedInPieces(File& file, uint64_t position,
                                 const std::vector<std::string_view>& parts) {
  constexpr size_t kPieceBytes = 1 << 20;
  size_t unsynced = 0;
  for (std::string_view rest : parts) {
    while (!rest.empty()) {
      const std::string_view piece = rest.substr(0, kPieceBytes);
      CATAMARAN_RETURN_IF_ERROR(file.WriteAt(position, piece));
      rest.remove_prefix(piece.size());
      position += piece.size();
      unsynced += piece.size();
      if (unsynced < kPieceBytes) continue;
      CATAMARAN_RETURN_IF_ERROR(file.SyncData());
      unsynced = 0;
    }
  }
  return absl::OkStatus();
}

}  // namespace

StageResult PartitionLog::Stage(std::vector<StageRequest> requests, LeaderEpoch epoch,
                                TimestampMs now) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight, "staged while a write is in flight");
  CATAMARAN_CHECK(!impl.closed && impl.state.holes.empty(),
                  "staged on a closed log, or behind a hole");
  StageResult result;
  result.decisions.reserve(requests.size());
  absl::Status refusal = impl.health;
  if (refusal.ok() && epoch < last_epoch()) refusal = FencedEpoch(epoch, last_epoch());
  if (!refusal.ok()) {
    result.decisions.assign(requests.size(), refusal);
    return result;
  }
  LogImpl::WritePlan plan = impl.BeginWrite(now);
  const bool log_append = impl.config.timestamp_type == TimestampType::kLogAppendTime;
  for (StageRequest& request : requests) {
    const auto parsed = ParseBatchHeader(request.bytes);
    if (!parsed.ok() || parsed->size_bytes() != request.bytes.size()) {
      result.decisions.push_back(NotABatch());
      continue;
    }
    if (parsed->has_producer() || parsed->is_control()) {
      auto known = impl.CheckProducer(*parsed, request, *plan.job);
      if (!known.ok()) {
        result.decisions.push_back(known.status());
        continue;
      }
      if (known->has_value()) {
        result.decisions.push_back(**known);
        continue;
      }
    }
    if (request.expected_offset.value_or(plan.next) != plan.next) {
      result.decisions.push_back(NotTheExpectedOffset(*request.expected_offset, plan.next));
      continue;
    }
    PatchBaseOffset(request.bytes.data(), plan.next);
    PatchLeaderEpoch(request.bytes.data(), epoch);
    if (log_append) PatchLogAppendTime(&request.bytes, now);
    const BatchHeader header = *ParseBatchHeader(request.bytes);
    impl.AddToWrite(header, Buffer::FromString(std::move(request.bytes)), &plan);
    result.decisions.push_back(
        Appended{header.base_offset, header.last_offset(), log_append ? now : kNoTimestamp, false});
  }
  result.job = impl.EndWrite(std::move(plan));
  return result;
}

absl::StatusOr<std::optional<Appended>> LogImpl::CheckProducer(const BatchHeader& header,
                                                               const StageRequest& request,
                                                               const WriteJob::State& job) {
  MakeRoomForProducer(header, job);
  if (!header.is_control())
    return job.producers.Check(state.producers, header, request.transaction);
  const std::optional<Marker> marker = ParseMarker(request.bytes);
  if (!marker.has_value()) {
    return MakeError(Reason::kCorruptBatch, "The control batch to append isn't a marker.");
  }
  return job.producers.Check(state.producers, *marker, request.transaction);
}

absl::StatusOr<WriteJob> PartitionLog::StageCopies(const std::vector<Buffer>& runs,
                                                   LeaderEpoch epoch_max, TimestampMs now,
                                                   Offset known_before, bool as_fed,
                                                   std::optional<SegmentDates> dates) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(!impl.write_in_flight, "staged while a write is in flight");
  CATAMARAN_CHECK(!impl.closed && impl.state.holes.empty(),
                  "staged on a closed log, or behind a hole");
  CATAMARAN_RETURN_IF_ERROR(impl.health);
  LogImpl::WritePlan plan = impl.BeginWrite(now);
  plan.job->check_batches = true;
  plan.job->known_before = known_before;
  plan.job->dates = dates;
  if (as_fed) plan.compactor = CompactedBy::kSource;
  LeaderEpoch epoch = last_epoch();
  for (const Buffer& run : runs) {
    for (size_t at = 0; at < run.size();) {
      const auto header = ParseBatchHeader(run.view().substr(at));
      if (!header.ok() || header->last_offset_delta < 0 || header->size_bytes() > run.size() - at) {
        return NotABatch();
      }
      // A log that begins within a batch gets the whole batch.
      const bool holds_next = header->base_offset < plan.next && header->next_offset() > plan.next;
      const bool first = holds_next && impl.state.segments.empty() && plan.job->batches.empty();
      const bool filler = holds_next && header->record_count == 0 && !header->has_producer();
      if (header->base_offset != plan.next && !first && !filler) return NotNext(*header, plan.next);
      if (header->leader_epoch < epoch || header->leader_epoch > epoch_max) {
        return WrongEpoch(*header, epoch, epoch_max);
      }
      epoch = header->leader_epoch;
      Buffer batch = run.Sub(at, header->size_bytes());
      if (filler) {
        CATAMARAN_ASSIGN_OR_RETURN(batch, RestOfFiller(batch, plan.next));
      }
      if (header->has_producer()) impl.MakeRoomForProducer(*header, *plan.job);
      impl.AddToWrite(*ParseBatchHeader(batch.view()), std::move(batch), &plan);
      at += header->size_bytes();
    }
  }
  std::optional<WriteJob> job = impl.EndWrite(std::move(plan));
  if (!job.has_value()) return NotABatch();
  return *std::move(job);
}

// ---- planning the write ----

LogImpl::WritePlan LogImpl::BeginWrite(TimestampMs now) {
  constexpr int64_t kNameCheckMs = 1'000;
  WritePlan plan;
  plan.job = std::make_unique<WriteJob::State>();
  plan.job->fs = &fs;
  plan.job->directory = identity.directory;
  plan.job->partition = identity.partition;
  plan.job->create_directory = !state.directory_ready;
  plan.job->unmark_clean = state.clean_on_disk;
  plan.job->now = now;
  plan.job->is_now_confirmed = may_age;
  plan.next = state.end;
  if (!state.segments.empty()) {
    const Segment& last = state.segments.back();
    plan.files = last.files;
    plan.bytes = last.bytes;
    plan.batches = last.batches;
    plan.aborted = last.aborted_count;
    plan.created = last.created;
    plan.takes_more = !roll_pending && !last.finished;
    if (now < name_checked || now - name_checked >= kNameCheckMs) {
      name_checked = now;
      plan.job->must_exist = last.files;
    }
    plan.epoch_before = state.epochs.last_epoch();
  }
  return plan;
}

// The time to store as a producer's last activity. When a replica is copied again, it gets the
// producers of a week within minutes. If all of them counted as active just now, there would be no
// space for others.
TimestampMs LogImpl::HeardAt(const BatchHeader& header, const WriteJob::State& job) {
  if (!may_age || !job.is_now_confirmed || header.base_offset >= job.known_before)
    return Stamp(job.now, job.is_now_confirmed);
  const TimestampMs least = job.now - config.producer_expiry_ms + kCopiedProducerMinMs;
  return std::clamp(header.max_timestamp, std::min(least, job.now), job.now);
}

// A search looks at all producers. So it makes room for many, and isn't repeated at once.
void LogImpl::MakeRoomForProducer(const BatchHeader& header, const WriteJob::State& job) {
  constexpr size_t kKept = kProducersPerPartitionMax - kProducersPerPartitionMax / 100;
  constexpr int64_t kSearchAgainAfterMs = 1'000;
  const size_t count = state.producers.size() + job.producers.added();
  if (count < kProducersPerPartitionMax || !may_age) return;
  if (state.producers.contains(header.producer_id)) return;
  if (std::abs(job.now - producers_searched) < kSearchAgainAfterMs) return;
  const size_t forgotten =
      ForgetIdleProducers(job.now - kProducerIdleMinMs, count - kKept, &state.producers);
  if (forgotten < count - kKept) producers_searched = job.now;
}

// None of them can repeat a batch here, so their age doesn't matter. Half of the limit stays free
// for the clients that come after a promotion.
void LogImpl::ForgetCopiedProducers() {
  constexpr size_t kCopiedMax = kProducersPerPartitionMax / 2;
  constexpr size_t kCopiedKept = kCopiedMax - kCopiedMax / 10;
  const size_t count = state.producers.size();
  if (config.is_read_only_copy && count > kCopiedMax)
    ForgetIdleProducers(TimestampMs(INT64_MAX), count - kCopiedKept, &state.producers);
}

void LogImpl::AddToWrite(const BatchHeader& header, Buffer bytes, WritePlan* plan) {
  WriteJob::State& job = *plan->job;
  const TimestampMs begun = job.dates.has_value() ? job.dates->first : job.now;
  const bool full = plan->bytes + bytes.size() > static_cast<uint64_t>(config.segment_bytes) ||
                    begun - plan->created >= config.segment_ms ||
                    plan->aborted >= kAbortedPerSegmentMax;
  // What compaction has left of a batch goes into a file that no other form of it was ever in.
  int32_t own_generation = 0;
  if (IsThinned(header)) {
    if (CompactorOf(copies_generation) != plan->compactor)
      copies_generation = NextGeneration(job.now, plan->compactor);
    own_generation = copies_generation;
    plan->takes_more = plan->takes_more && plan->files->name.generation == own_generation;
  }
  if (!plan->takes_more || (plan->batches > 0 && full)) {
    plan->files = std::make_shared<SegmentFiles>(fs, identity.directory,
                                                 SegmentName{header.base_offset, own_generation});
    plan->bytes = 0;
    plan->batches = 0;
    plan->aborted = 0;
    plan->created = begun;
    plan->takes_more = true;
    plan->begin_extent = true;
  }
  if (plan->begin_extent) {
    WriteJob::State::Extent extent;
    extent.files = plan->files;
    extent.create = plan->batches == 0;
    extent.position = plan->bytes;
    job.extents.push_back(std::move(extent));
    plan->begin_extent = false;
  }
  TransactionStep step;
  if (header.has_producer()) {
    step = job.producers.Add(state.producers, header, HeardAt(header, job), bytes.view());
    if (step.kind == TransactionStep::Kind::kAborts) ++plan->aborted;
  }
  WriteJob::State::Extent& extent = job.extents.back();
  extent.bytes += bytes.size();
  job.has_large |= std::ssize(bytes) > kUsualBatchBytesMax;
  const SealedHead head = SealBatch(state.key, {plan->files->name, plan->bytes}, header,
                                    {plan->epoch_before, state.synced_end >= header.base_offset});
  plan->epoch_before = header.leader_epoch;
  plan->bytes += bytes.size();
  ++plan->batches;
  plan->next = header.next_offset();
  job.batches.push_back({header, std::move(bytes), job.extents.size() - 1, step, head});
}

std::optional<WriteJob> LogImpl::EndWrite(WritePlan plan) {
  if (plan.job->batches.empty()) return std::nullopt;
  // Followers and the cache share a batch's bytes, so its seal is written from beside them.
  plan.job->extents.front().parts.reserve(2 * plan.job->batches.size());
  for (const WriteJob::State::Batch& batch : plan.job->batches) {
    std::vector<std::string_view>& parts = plan.job->extents[batch.extent].parts;
    parts.emplace_back(batch.head.data(), kSealedHeadBytes);
    parts.push_back(batch.bytes.view().substr(kSealedHeadBytes));
  }
  PlanHistory(plan.job.get());
  write_in_flight = true;
  std::optional<WriteJob> job(std::in_place);
  job->state_ = std::move(plan.job);
  return job;
}

absl::Status PartitionLog::FinishWrite(WriteJob job, bool expects_readers) {
  LogImpl& impl = *impl_;
  CATAMARAN_CHECK(impl.write_in_flight && job.state_ != nullptr, "finished a write that isn't");
  impl.write_in_flight = false;
  WriteJob::State& done = *job.state_;
  if (!done.status.ok()) {
    const Reason reason = ReasonOf(done.status);
    // A damaged copy was rejected before anything was written.
    const bool harmless = reason == Reason::kStorageFull || reason == Reason::kCorruptBatch ||
                          reason == Reason::kOverloaded;
    if (!harmless) impl.Latch(done.status);
    if (done.unmarked) impl.state.clean_on_disk = false;
    return done.status;
  }
  LogState& state = impl.state;
  state.directory_ready = true;
  state.clean_on_disk = false;
  impl.last_append = done.now;
  if (done.history != nullptr) impl.FinishHistory(*done.history);
  for (const WriteJob::State::Batch& batch : done.batches) {
    const WriteJob::State::Extent& extent = done.extents[batch.extent];
    if (state.segments.empty() || state.segments.back().files != extent.files) {
      if (!state.segments.empty() && state.segments.back().finished) {
        state.segments.back().UnloadIndexes();
      }
      Segment segment;
      segment.base = batch.header.base_offset;
      segment.files = extent.files;
      state.segments.push_back(std::move(segment));
      impl.roll_pending = false;
    }
    Segment& segment = state.segments.back();
    impl.KeepForJournal(segment, batch);
    const TimestampMs arrived = done.dates.has_value()
                                    ? std::max(segment.appended, done.dates->last)
                                    : impl.Stamp(done.now, done.is_now_confirmed);
    ApplyBatch(batch.header, done.dates.has_value() ? done.dates->first : done.now,
               impl.config.index_interval_bytes, &segment, &state.epochs);
    state.transactions.Apply(batch.step, batch.header, &segment);
    segment.appended = arrived;
    state.end = segment.end;
    state.cleaned.Note(batch.header);
    impl.unchecked_bytes += batch.bytes.size();
  }
  state.epochs.TrimFront(state.log_start);  // the log can begin within its first batch
  done.producers.MergeInto(&state.producers);
  impl.ForgetCopiedProducers();
  impl.expects_readers = expects_readers;
  if (expects_readers) impl.AddToTail(done.batches);
  return absl::OkStatus();
}

void LogImpl::KeepForJournal(const Segment& segment, const WriteJob::State::Batch& batch) {
  if (!unsynced.is_whole) return;
  unsynced.bytes += batch.bytes.size();
  if (!config.uses_journal || unsynced.bytes > kJournaledBytesPerLogMax) {
    unsynced = {.is_whole = false};
    return;
  }
  PooledFile& file = segment.files->log;
  unsynced.entries.push_back({{segment.files, &file.path()},
                              segment.bytes,
                              batch.bytes,
                              {segment.files, &file},
                              batch.head});
}

// ---- the job ----

WriteJob::WriteJob() = default;
WriteJob::WriteJob(WriteJob&&) noexcept = default;
WriteJob& WriteJob::operator=(WriteJob&&) noexcept = default;
WriteJob::~WriteJob() = default;
const absl::Status& WriteJob::status() const { return state_->status; }

void WriteJob::Run() {
  State& state = *state_;
  state.status = state.CheckBatches();
  if (state.status.ok()) state.status = state.CheckName();
  if (!state.status.ok()) return;
  const absl::Status written = state.Write();
  if (written.ok()) return;
  // Unless a write failed for lack of space or of a file descriptor, the state of the log's files
  // is unknown. The log then latches, and recovery decides.
  const bool no_descriptor = ReasonOf(written) == Reason::kLimitExceeded;
  const bool undoes =
      ReasonOf(written) == Reason::kStorageFull || (no_descriptor && state.extents_begun > 0);
  const absl::Status undone = undoes ? state.Undo() : absl::OkStatus();
  if (no_descriptor && undone.ok()) {
    state.status =
        MakeError(Reason::kOverloaded,
                  Cat("The broker has reached its limit of open files. The records were rejected: ",
                      written.message()));
    return;
  }
  state.status =
      StorageError(undone.ok() ? written : undone, undone.ok() ? "appending" : "undoing an append");
  if (!undone.ok() && ReasonOf(undone) == Reason::kStorageFull) {
    state.status = MakeError(Reason::kStorageFailed,
                             "The disk is full, and an incomplete append couldn't be undone. Free "
                             "disk space and restart the broker.");
  }
}

uint64_t WriteJob::bytes() const {
  uint64_t bytes = 0;
  for (const State::Extent& extent : state_->extents) bytes += extent.bytes;
  return bytes;
}

bool WriteJob::is_quick() const {
  constexpr uint64_t kQuickWriteBytesMax = 64 << 10;
  const State& state = *state_;
  return state.extents.size() == 1 && !state.extents[0].create &&
         state.extents[0].bytes <= kQuickWriteBytesMax && !is_first() && state.history == nullptr;
}

absl::Status WriteJob::State::CheckBatches() const {
  if (!check_batches) return absl::OkStatus();
  for (const Batch& batch : batches) {
    if (BatchCrcMatches(batch.bytes.view())) continue;
    return MakeError(
        Reason::kCorruptBatch,
        Cat("The batch at offset ", batch.header.base_offset.value(), " of ", directory,
            " was damaged on the way from the leader. The leader sends it again."),
        {{"offset", Cat(batch.header.base_offset.value())}});
  }
  return absl::OkStatus();
}

// An open file still takes writes when it has lost its name.
absl::Status WriteJob::State::CheckName() const {
  if (must_exist == nullptr || !absl::IsNotFound(fs->Stat(must_exist->log.path()).status()) ||
      must_exist->log.retired()) {
    return absl::OkStatus();
  }
  return DamagedSegment(*must_exist, 0, "its file was removed.");
}

absl::Status MakeLogDirectory(FileSystem& fs, const std::string& directory,
                              const TopicPartitionId& partition) {
  CATAMARAN_RETURN_IF_ERROR(fs.MakeDirectory(directory));
  CATAMARAN_RETURN_IF_ERROR(
      WriteFileAtomically(fs, Cat(directory, "/", kTopicIdFile), EncodeTopicId(partition)));
  return fs.SyncDirectory(ParentDirectory(directory));
}

absl::Status RenameCleanCheckpoint(FileSystem& fs, const std::string& directory) {
  const absl::Status renamed =
      fs.Rename(Cat(directory, "/", kCleanCheckpointFile), Cat(directory, "/", kCheckpointFile));
  // Already renamed by an attempt that failed later, or by a concurrent job.
  return absl::IsNotFound(renamed) ? absl::OkStatus() : renamed;
}

absl::Status UnmarkCleanStop(FileSystem& fs, const std::string& directory) {
  CATAMARAN_RETURN_IF_ERROR(RenameCleanCheckpoint(fs, directory));
  return fs.SyncDirectory(directory);
}

absl::Status WriteJob::State::PrepareDirectory() {
  CATAMARAN_RETURN_IF_ERROR(shared);
  if (create_directory) {
    CATAMARAN_RETURN_IF_ERROR(MakeLogDirectory(*fs, directory, partition));
  }
  if (unmark_clean && !unmarked) {
    CATAMARAN_RETURN_IF_ERROR(UnmarkCleanStop(*fs, directory));
    unmarked = true;
  }
  return absl::OkStatus();
}

absl::Status WriteJob::State::WriteExtent(Extent& extent) {
  if (extent.create && !extent.is_created) {
    CATAMARAN_RETURN_IF_ERROR(CreateSegment(*extent.files));
    extent.is_created = true;
    // Syncs the name before anything in the file can count as durable.
    CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(directory));
  }
  PooledFile& log = extent.files->log;
  return has_large ? WriteSyncedInPieces(log, extent.position, extent.parts)
                   : log.WriteAt(extent.position, extent.parts);
}

absl::Status WriteJob::State::Write() {
  CATAMARAN_RETURN_IF_ERROR(PrepareDirectory());
  CATAMARAN_RETURN_IF_ERROR(WriteHistory());
  for (size_t i = 0; i < extents.size(); ++i) {
    Extent& extent = extents[i];
    // Starts nothing that a lack of descriptors could make impossible to undo. A remaining file
    // would be a segment, with a name that the next batch might need.
    if (!extent.create) {
      CATAMARAN_RETURN_IF_ERROR(extent.files->log.EnsureOpen());
    } else if (extents_begun == 0) {
      const absl::Status made = CreateSegment(*extent.files);
      if (ReasonOf(made) == Reason::kLimitExceeded) return made;
    }
    extents_begun = i + 1;
    CATAMARAN_RETURN_IF_ERROR(WriteExtent(extent));
  }
  return absl::OkStatus();
}

// The truncation is synced, so that the rejected batches don't come back after a crash either. New
// segments are removed from the last to the first, so that none comes back without those before it.
absl::Status WriteJob::State::Undo() {
  for (size_t i = extents_begun; i-- > 0;) {
    SegmentFiles& files = *extents[i].files;
    if (extents[i].create) {
      files.log.CloseWhenIdle();
      const bool is_foreign =
          !extents[i].is_created && fs->Stat(files.log.path()).value_or(FileInfo()).size > 0;
      if (is_foreign) continue;
      CATAMARAN_RETURN_IF_ERROR(Destroy(*fs, files.log.path(), Cause::kUnfinished));
      CATAMARAN_RETURN_IF_ERROR(fs->SyncDirectory(directory));
    } else {
      CATAMARAN_RETURN_IF_ERROR(CutSegment(files, extents[i].position, Cause::kUnfinished));
    }
  }
  return absl::OkStatus();
}

}  // namespace catamaran::storage
