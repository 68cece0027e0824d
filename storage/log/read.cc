// PartitionLog's reads: planned on the shard, run on an I/O thread, checked before they are
// returned.
#include <algorithm>
#include <memory>
#include <utility>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "storage/log/log_impl.h"
#include "storage/segment/aborted_file.h"

namespace catamaran::storage {
namespace {

constexpr size_t kReadBytesMax = 64u << 20;  // unless the first batch is larger
// A read of at least this many index intervals can end up to one interval earlier without much
// loss.
constexpr uint64_t kLongReadIntervals = 16;

absl::Status Undecided(const LogIdentity& identity, const DamagedRange& range) {
  return MakeError(
      Reason::kCorruptLog,
      Cat("The log in ", identity.directory, " is damaged at offset ", range.to.value(),
          ", so it's unknown whether the transaction at offset ", range.from.value(),
          " was committed. 'catamaran cluster health' says what to do."),
      {{"directory", identity.directory}});
}

// The bytes of so many offsets, if they are like those of this segment.
int64_t BytesOfOffsets(const Segment& segment, int64_t offsets) {
  constexpr double kBytesMax = 1e18;
  const double each = static_cast<double>(segment.bytes) /
                      static_cast<double>(std::max<int64_t>(segment.end - segment.base, 1));
  return static_cast<int64_t>(std::min(each * static_cast<double>(offsets), kBytesMax));
}

// Keeps those that begin below `end`, by first offset. A segment's index can repeat a transaction
// that spans segments, with a later first offset.
std::vector<AbortedTransaction> SortAborted(std::vector<AbortedTransaction> aborted, Offset end) {
  using Aborted = const AbortedTransaction&;
  std::erase_if(aborted, [end](Aborted a) { return a.first_offset >= end; });
  std::sort(aborted.begin(), aborted.end(), [](Aborted a, Aborted b) {
    return std::pair(a.marker, a.first_offset) < std::pair(b.marker, b.first_offset);
  });
  const auto same = [](Aborted a, Aborted b) { return a.marker == b.marker; };
  aborted.erase(std::unique(aborted.begin(), aborted.end(), same), aborted.end());
  std::sort(aborted.begin(), aborted.end(),
            [](Aborted a, Aborted b) { return a.first_offset < b.first_offset; });
  return aborted;
}

}  // namespace

absl::Status ReadError(const SegmentFiles& files, const absl::Status& status) {
  if (absl::IsNotFound(status)) {
    if (!files.log.retired()) return DamagedSegment(files, 0, "one of its files is missing.");
    return MakeError(Reason::kOffsetOutOfRange,
                     "The record at this offset was deleted. Continue at the log start offset.");
  }
  if (ReasonOf(status) == Reason::kLimitExceeded) {  // too many open files: temporary
    return MakeError(Reason::kOverloaded,
                     Cat("The log can't be read at the moment: ", status.message()));
  }
  return status;
}

// ---- tail cache ----

bool LogImpl::ReadFromTail(Offset from, size_t max_bytes, Offset limit, ReadResult* result) {
  const auto cache = tail.Get<TailCache>();
  if (cache == nullptr || cache->entries.empty() || from < cache->entries.front().base) {
    return false;
  }
  auto it = std::upper_bound(cache->entries.begin(), cache->entries.end(), from,
                             [](Offset o, const TailCache::Entry& e) { return o < e.next; });
  if (it == cache->entries.end() || it->base > from) return false;
  result->next_offset = from;
  for (; it != cache->entries.end() && it->next <= limit; ++it) {
    if (result->bytes > 0 && result->bytes + it->bytes.size() > max_bytes) break;
    result->batches_runs.push_back(it->bytes);
    result->bytes += it->bytes.size();
    result->next_offset = it->next;
  }
  return true;
}

void LogImpl::AddToTail(std::vector<WriteJob::State::Batch>& batches) {
  auto cache = tail.Get<TailCache>();
  if (cache == nullptr) cache = std::make_shared<TailCache>();
  if (!cache->entries.empty() && cache->entries.back().next != batches.front().header.base_offset) {
    cache->entries.clear();
    cache->bytes = 0;
  }
  for (WriteJob::State::Batch& batch : batches) {
    cache->bytes += batch.bytes.size();
    cache->entries.push_back(
        {batch.header.base_offset, batch.header.next_offset(), std::move(batch.bytes)});
    while (cache->bytes > kTailCacheBytesPerLogMax) {
      cache->bytes -= cache->entries.front().bytes.size();
      cache->entries.pop_front();
    }
  }
  const size_t cost = cache->bytes + cache->entries.size() * sizeof(TailCache::Entry);
  tail.Put(std::move(cache), cost);
}

// Data below `before` was compacted. If a consumer got old values from memory and continued with
// the compacted data on disk, it would miss deletions whose tombstones compaction has removed.
void LogImpl::DropFromTail(Offset before) {
  auto cache = tail.Get<TailCache>();
  if (cache == nullptr || cache->entries.empty() || cache->entries.front().base >= before) return;
  while (!cache->entries.empty() && cache->entries.front().base < before) {
    cache->bytes -= cache->entries.front().bytes.size();
    cache->entries.pop_front();
  }
  const size_t cost = cache->bytes + cache->entries.size() * sizeof(TailCache::Entry);
  tail.Put(std::move(cache), cost);
}

// ---- plan ----

bool LogImpl::FindAborted(Offset from, Offset to, std::vector<AbortedTransaction>* found) const {
  state.transactions.spanning().Find(from, to, found);
  for (size_t i = SegmentOf(from); i < state.segments.size() && state.segments[i].base < to; ++i) {
    if (state.segments[i].has_aborted_on_disk()) return false;
    state.segments[i].aborted.Find(from, to, found);
  }
  return true;
}

absl::StatusOr<ReadJob> PartitionLog::PlanRead(Offset from, size_t max_bytes, Offset limit,
                                               bool lists_aborted) {
  LogImpl& impl = *impl_;
  limit = std::min(limit, impl.state.end);
  if (from < impl.state.log_start || from > limit) {
    return MakeError(
        Reason::kOffsetOutOfRange,
        Cat("Offset ", from.value(), " is outside the readable range [",
            impl.state.log_start.value(), ", ", limit.value(),
            "]. Start at the earliest or the latest offset."),
        {{"log_start", Cat(impl.state.log_start.value())}, {"log_end", Cat(limit.value())}});
  }
  for (const DamagedRange& range : impl.state.undecided) {
    if (lists_aborted && from < range.from) limit = std::min(limit, range.from);
  }
  ReadJob job;
  job.state_ = std::make_unique<ReadJob::State>();
  ReadJob::State& state = *job.state_;
  state.result.next_offset = from;
  if (const auto range = damage().UndecidedAt(from);
      range.has_value() && lists_aborted && from < limit) {
    state.refusal = Undecided(impl.identity, *range);
    return job;
  }
  if (from == limit || impl.ReadFromTail(from, max_bytes, limit, &state.result)) {
    const Offset next = state.result.next_offset;
    state.in_memory =
        !lists_aborted || next == from || impl.FindAborted(from, next, &state.aborted);
    if (state.in_memory) return job;
    state.result = ReadResult();
    state.aborted.clear();
  }
  const Segment& segment = impl.state.segments[impl.SegmentOf(from)];
  state.segment = impl.ViewOf(segment);
  state.use_segment_index = segment.finished;
  state.log_start = impl.state.log_start;
  state.from = from;
  state.limit = std::min(limit, segment.end);
  state.max_bytes = std::min(max_bytes, kReadBytesMax);
  if (!segment.finished) state.Begin(segment.index);
  state.bytes_behind = BytesOfOffsets(segment, impl.state.end - from);
  state.use_aborted_file =
      lists_aborted && !impl.FindAborted(from, std::min(limit, segment.end), &state.aborted);
  return job;
}

std::optional<SegmentDates> PartitionLog::DatesAt(Offset offset) const {
  const size_t index = impl_->SegmentOf(offset);
  if (index == impl_->state.segments.size()) return std::nullopt;
  const Segment& segment = impl_->state.segments[index];
  if (segment.appended >= kUndated || segment.created < TimestampMs(0)) return std::nullopt;
  return SegmentDates{std::min(segment.created, segment.appended), segment.appended};
}

LogPart PartitionLog::PartFrom(Offset from, int64_t dated_bytes) const {
  LogPart part{.dated_end = from};
  for (const Segment& segment : impl_->state.segments) {
    if (segment.end <= from) continue;
    if (part.bytes <= dated_bytes) {
      part.dated_end = segment.end;
      part.dates = {std::max(part.dates.stamped, segment.max_timestamp),
                    std::max(part.dates.appended, segment.appended)};
    }
    if (segment.base >= from) part.bytes_min += static_cast<int64_t>(segment.bytes);
    part.bytes +=
        segment.finished
            ? BytesOfOffsets(segment, segment.end - std::max(from, segment.base))
            : static_cast<int64_t>(segment.bytes -
                                   segment.index.FloorOffset(from, segment.Begin()).position);
  }
  return part;
}

// ---- the job ----

void ReadJob::State::Begin(const SparseIndex& index) {
  indexed = index.FloorOffset(from, segment.Begin());
  begin = segment.files->read_places.Floor(from, indexed);
  stretch_bytes =
      index.PositionAfter(begin.position, std::max(segment.bytes, begin.position)) - begin.position;
  const uint64_t slack = begin.offset < from ? static_cast<uint64_t>(segment.index_interval) : 0;
  length = std::max<uint64_t>(max_bytes, kBatchHeaderBytes) + slack;
  // Part of a batch is useless, so a long read ends where a batch begins according to the index.
  const uint64_t end = begin.position + length;
  const uint64_t whole = index.FloorPosition(end, segment.index_interval);
  const bool is_long = length >= kLongReadIntervals * static_cast<uint64_t>(segment.index_interval);
  if (is_long && end < segment.bytes && whole > begin.position) length = whole - begin.position;
}

// Takes whole batches while they fit, and are intact. The next read reports what has stopped it.
ReadResult ReadJob::State::Collect(SegmentCursor& cursor) const {
  ReadResult read;
  read.next_offset = from;
  const uint64_t position = cursor.place().position;
  while (cursor.batch().header().next_offset() <= limit) {
    read.bytes += cursor.batch().bytes().size();
    read.next_offset = cursor.batch().header().next_offset();
    const std::optional<size_t> size = cursor.NextSizeAtHand();
    if (read.next_offset == limit || !size.has_value() || read.bytes + *size > max_bytes) break;
    if (!cursor.NextIntact().value_or(false)) break;
  }
  if (read.bytes > 0) read.batches_runs.push_back(cursor.Share(position, read.bytes));
  return read;
}

absl::StatusOr<ReadResult> ReadJob::State::ReadSegment() {
  if (use_segment_index) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto index, LoadSegmentIndex(segment));
    Begin(*index);
  }
  // Only the last batch before an entry can be so long.
  if (stops_at_large && stretch_bytes > kUsualBatchBytesMax + kIndexStrideBytesMax) {
    stops_at_large = false;
    return ReadResult{.next_offset = from, .large_bytes = static_cast<int64_t>(stretch_bytes)};
  }
  absl::StatusOr<ReadResult> read = ReadFrom(begin);
  if (read.ok() || begin == indexed) return read;
  segment.files->read_places.Clear();  // only the index says what is damaged
  return ReadFrom(indexed);
}

absl::StatusOr<ReadResult> ReadJob::State::ReadFrom(const IndexEntry& place) const {
  SegmentCursor cursor(segment, place, length);
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.SeekTo(from));
  if (step != SegmentCursor::Step::kBatch) return cursor.DamageError();
  ReadPlaces& places = segment.files->read_places;
  const bool has_searched = cursor.place().position > place.position;
  if (has_searched) places.Add(cursor.place(), /*was_missing=*/true);
  ReadResult read = Collect(cursor);
  // The cursor is at the last batch that was taken, or at the first one that wasn't.
  const bool is_behind = cursor.place().offset == read.next_offset;
  places.Add(is_behind ? cursor.place() : cursor.next_place(), /*was_missing=*/false);
  return read;
}

ReadJob::ReadJob() = default;
ReadJob::ReadJob(ReadJob&&) noexcept = default;
ReadJob& ReadJob::operator=(ReadJob&&) noexcept = default;
ReadJob::~ReadJob() = default;
bool ReadJob::in_memory() const { return state_->in_memory; }
int64_t ReadJob::bytes_behind() const { return state_->bytes_behind; }
void ReadJob::StopAtLargeBatch() { state_->stops_at_large = true; }

absl::StatusOr<ReadResult> ReadJob::Run() {
  State& state = *state_;
  if (state.in_memory) {
    if (!state.aborted.empty()) {
      state.result.aborted = SortAborted(std::move(state.aborted), state.result.next_offset);
    }
    return std::move(state.result);
  }
  CATAMARAN_RETURN_IF_ERROR(state.refusal);
  absl::StatusOr<ReadResult> result = state.ReadSegment();
  if (!result.ok()) return ReadError(*state.segment.files, result.status());
  result->from_disk = true;
  if (result->bytes == 0) return result;
  if (state.use_aborted_file) {
    const auto index = LoadAbortedIndex(state.segment, state.log_start);
    if (!index.ok()) return ReadError(*state.segment.files, index.status());
    (*index)->Find(state.from, result->next_offset, &state.aborted);
  }
  result->aborted = SortAborted(std::move(state.aborted), result->next_offset);
  return result;
}

}  // namespace catamaran::storage
