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
#include "storage/segment/batch_scanner.h"
#include "storage/segment/binding.h"

namespace catamaran::storage {
namespace {

constexpr size_t kReadBytesMax = kBatchBytesLimit;
constexpr size_t kCacheLineBytes = 64;
constexpr size_t kChecksummedFrom = 21;  // byte of a batch: docs/formats.md
// A read of at least this many index intervals can end up to one interval earlier without much
// loss.
constexpr uint64_t kLongReadIntervals = 16;

struct Range {
  uint64_t position = 0;  // of the first batch to return
  uint64_t ordinal = 0;
};

// Reads bytes of one segment into one block, and returns slices of it.
class SegmentReader {
 public:
  SegmentReader(SegmentFiles& files, uint64_t segment_bytes)
      : files_(files), segment_bytes_(segment_bytes) {}

  // Fills the block with [position, + length), up to the end of the segment.
  absl::Status Load(uint64_t position, uint64_t length) {
    length = std::min(length, segment_bytes_ - std::min(position, segment_bytes_));
    block_ = std::make_shared_for_overwrite<char[]>(length + 2 * kCacheLineBytes);
    // Aligns the checksummed part of the first batch to a cache line. Elsewhere, both the kernel's
    // copy and the checksum are up to a tenth slower.
    const auto address = reinterpret_cast<uintptr_t>(block_.get()) + kChecksummedFrom;
    bytes_ = block_.get() + (kCacheLineBytes - address % kCacheLineBytes);
    position_ = position;
    CATAMARAN_ASSIGN_OR_RETURN(length_,
                               files_.log.ReadAt(position, bytes_, static_cast<size_t>(length)));
    return absl::OkStatus();
  }
  // The bytes in the block from `position` on.
  std::string_view From(uint64_t position) const {
    if (position < position_ || position >= position_ + length_) return {};
    const size_t skip = static_cast<size_t>(position - position_);
    return std::string_view(bytes_ + skip, length_ - skip);
  }
  // Less than half of the block is copied: limits count a slice's bytes, not those that it keeps
  // alive.
  Buffer Slice(uint64_t position, size_t length) const {
    const std::string_view bytes = From(position).substr(0, length);
    return bytes.size() < length_ / 2 ? Buffer::Copy(bytes) : Buffer::Wrap(bytes, block_);
  }
  SegmentFiles& files() { return files_; }
  uint64_t segment_bytes() const { return segment_bytes_; }

 private:
  SegmentFiles& files_;
  const uint64_t segment_bytes_;
  std::shared_ptr<char[]> block_;
  char* bytes_ = nullptr;  // points into block_
  uint64_t position_ = 0;
  size_t length_ = 0;
};

// Finds the batch with the offset `from`. Starts at `begin`, and reads the first `loaded` bytes at
// once. Leaves the whole batch in the reader's block, with up to `length` bytes from its start.
absl::StatusOr<Range> Locate(SegmentReader& reader, const IndexEntry& begin, uint64_t loaded,
                             Offset from, size_t length) {
  uint64_t position = begin.position;
  uint64_t ordinal = begin.ordinal;
  CATAMARAN_RETURN_IF_ERROR(reader.Load(position, loaded));
  while (position < reader.segment_bytes()) {
    std::string_view bytes = reader.From(position);
    if (bytes.size() < kBatchHeaderBytes) {
      CATAMARAN_RETURN_IF_ERROR(reader.Load(position, length));
      bytes = reader.From(position);
    }
    const auto header = ParseBatchHeader(bytes);
    if (!header.ok() || position + header->size_bytes() > reader.segment_bytes() ||
        header->last_offset_delta < 0 || header->base_offset > from) {
      return DamagedSegment(reader.files(), position,
                            "there is no valid batch where one was expected.");
    }
    if (header->next_offset() > from) {
      if (bytes.size() < header->size_bytes()) {
        CATAMARAN_RETURN_IF_ERROR(
            reader.Load(position, std::max<uint64_t>(length, header->size_bytes())));
      }
      return Range{position, ordinal};
    }
    position += header->size_bytes();
    ++ordinal;
  }
  return DamagedSegment(reader.files(), position, "the batch in the index isn't there.");
}

// Finds the batch with the offset `from` by its binding, within `reach` bytes after `begin`. A
// damaged header before it might never be repaired: all replicas can have deleted that batch.
std::optional<IndexEntry> SearchBound(SegmentReader& reader, const TopicPartitionId& partition,
                                      const IndexEntry& begin, uint64_t reach, Offset from) {
  std::string entries((reach / kBatchHeaderBytes + 1) * kBindEntryBytes, '\0');
  const auto got =
      reader.files().bind.ReadAt(begin.ordinal * kBindEntryBytes, entries.data(), entries.size());
  if (!got.ok() || !reader.Load(begin.position, reach + kBatchHeaderBytes).ok())
    return std::nullopt;
  for (size_t i = *got / kBindEntryBytes; i-- > 1;) {
    const BindEntry entry = ReadBindEntry(entries.data() + i * kBindEntryBytes);
    if (entry.base_offset > from || entry.base_offset <= begin.offset) continue;
    for (uint64_t at = begin.position; reader.From(at).size() >= kBatchHeaderBytes; ++at) {
      if (LoadBigEndian<int64_t>(reader.From(at).data()) != entry.base_offset.value()) continue;
      const auto header = ParseBatchHeader(reader.From(at));
      if (!header.ok() || !BindEntryMatches(entry, partition, *header)) continue;
      return IndexEntry{entry.base_offset, at, begin.ordinal + i};
    }
    break;
  }
  return std::nullopt;
}

// Returns how many of the batches, from the first one on, are bound to their place. Error if none
// is.
absl::StatusOr<size_t> CountBound(SegmentReader& reader, const TopicPartitionId& partition,
                                  const ReplacedBatches& replaced, const Range& range,
                                  const std::vector<BatchHeader>& headers) {
  std::string entries(headers.size() * kBindEntryBytes, '\0');
  CATAMARAN_ASSIGN_OR_RETURN(
      const size_t got,
      reader.files().bind.ReadAt(range.ordinal * kBindEntryBytes, entries.data(), entries.size()));
  size_t bound = 0;
  while (bound < headers.size() && (bound + 1) * kBindEntryBytes <= got &&
         !replaced.Has(headers[bound]) &&
         BindEntryMatches(ReadBindEntry(entries.data() + bound * kBindEntryBytes), partition,
                          headers[bound])) {
    ++bound;
  }
  if (bound > 0) return bound;
  return DamagedSegment(
      reader.files(), range.position,
      Cat("the batch at offset ", headers[0].base_offset.value(), " belongs to another place."));
}

// Checks whole batches from `range` on, and takes them while they fit, until one is damaged.
// Returns an error only if the first one is.
absl::StatusOr<ReadResult> Collect(SegmentReader& reader, const TopicPartitionId& partition,
                                   const ReplacedBatches& replaced, const Range& range, Offset from,
                                   Offset limit, size_t max_bytes) {
  ReadResult result;
  result.next_offset = from;
  std::vector<BatchHeader> headers;
  uint64_t position = range.position;
  while (true) {
    const std::string_view bytes = reader.From(position);
    if (bytes.size() < kBatchHeaderBytes) break;
    const auto header = ParseBatchHeader(bytes);
    if (!header.ok() || header->last_offset_delta < 0 ||
        (!headers.empty() && header->base_offset < headers.back().next_offset())) {
      if (!headers.empty()) break;
      return DamagedSegment(reader.files(), position,
                            "there is no valid batch where one was expected.");
    }
    const size_t size = header->size_bytes();
    if (size > bytes.size()) break;
    // Checks the first batch before using its offsets: a damaged one that claims to end past the
    // limit must not look like an empty result.
    if (!headers.empty() && (result.bytes + size > max_bytes || header->next_offset() > limit)) {
      break;
    }
    if (!BatchCrcMatches(bytes.substr(0, size))) {
      if (!headers.empty()) break;
      return DamagedSegment(
          reader.files(), position,
          Cat("the batch at offset ", header->base_offset.value(), " doesn't match its checksum."));
    }
    if (header->next_offset() > limit) break;
    headers.push_back(*header);
    result.bytes += size;
    result.next_offset = header->next_offset();
    position += size;
  }
  if (headers.empty()) return result;
  CATAMARAN_ASSIGN_OR_RETURN(const size_t bound,
                             CountBound(reader, partition, replaced, range, headers));
  for (; headers.size() > bound; headers.pop_back()) result.bytes -= headers.back().size_bytes();
  result.next_offset = headers.back().next_offset();
  result.batches_runs.push_back(reader.Slice(range.position, result.bytes));
  return result;
}

// The offset and the ordinal of the last batch that begins at or before `offset`; -1 if none does.
absl::StatusOr<IndexEntry> FloorInBindFile(File& bind, Offset offset) {
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, bind.Size());
  IndexEntry floor{Offset(-1)};
  for (uint64_t low = 0, high = size / kBindEntryBytes; low < high;) {
    const uint64_t middle = low + (high - low) / 2;
    char bytes[kBindEntryBytes] = {};
    CATAMARAN_RETURN_IF_ERROR(bind.ReadAt(middle * sizeof(bytes), bytes, sizeof(bytes)).status());
    const Offset base = ReadBindEntry(bytes).base_offset;
    if (base <= offset) floor = {base, 0, middle};
    base <= offset ? low = middle + 1 : high = middle;
  }
  return floor;
}

// Whether there are batches, and all must be the log's.
bool AreConfirmed(std::string_view batches, const ReplacedBatches& epochs) {
  const auto header = ParseBatchHeader(batches);
  for (auto each = header; each.ok() && epochs.Confirms(*each); each = ParseBatchHeader(batches)) {
    batches.remove_prefix(each->size_bytes());
  }
  return header.ok() && batches.empty();
}

// The batches from `from` on in a segment that the log doesn't know. `own` should have them.
absl::StatusOr<ReadResult> ReadFromStray(const SegmentFiles& own, Offset base,
                                         const TopicPartitionId& partition,
                                         const ReplacedBatches& epochs, Offset from, Offset limit,
                                         size_t max_bytes) {
  const absl::Status none = absl::NotFoundError("this file doesn't have it");
  SegmentFiles files(own.fs, own.directory, base);
  CATAMARAN_ASSIGN_OR_RETURN(const IndexEntry wanted, FloorInBindFile(files.bind, from));
  if (wanted.offset < own.name.base) return none;  // such as in one of the log's own segments
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t size, files.log.Size());

  char first[sizeof(int64_t)];
  StoreBigEndian<int64_t>(first, wanted.offset.value());
  SegmentReader reader(files, size);
  for (uint64_t at = 0; at < size;) {  // damage can hide where its batches begin
    CATAMARAN_RETURN_IF_ERROR(reader.Load(at, kScanWindowBytes + sizeof(first)));
    const size_t skipped = reader.From(at).find(std::string_view(first, sizeof(first)));
    at += skipped == std::string_view::npos ? kScanWindowBytes : skipped;
    if (skipped == std::string_view::npos) continue;
    CATAMARAN_RETURN_IF_ERROR(reader.Load(at, kBatchHeaderBytes));
    if (const auto header = ParseBatchHeader(reader.From(at));
        header.ok() && header->next_offset() > from && header->size_bytes() <= kReadBytesMax) {
      CATAMARAN_RETURN_IF_ERROR(reader.Load(at, std::max(max_bytes, header->size_bytes())));
      auto result =
          Collect(reader, partition, epochs, {at, wanted.ordinal}, from, limit, max_bytes);
      if (result.ok() && AreConfirmed(reader.From(at).substr(0, result->bytes), epochs)) {
        return result;
      }
    }
    ++at;
  }
  return none;
}

// An older copy of the directory, put back while the log was open, can have segments that begin
// elsewhere. These are the nearest others that might have `from`.
std::vector<Offset> StrayCandidates(const SegmentFiles& own, Offset from) {
  constexpr size_t kCandidatesMax = 16;
  std::vector<Offset> bases;
  for (const FileInfo& file : own.fs.List(own.directory).value_or(std::vector<FileInfo>())) {
    const auto name = ParseSegmentFileName(file.name, kLogSuffix);
    if (name.has_value() && name->generation == 0 && *name != own.name && name->base <= from) {
      bases.push_back(name->base);
    }
  }
  std::sort(bases.rbegin(), bases.rend());
  if (bases.size() > kCandidatesMax) bases.erase(bases.begin() + kCandidatesMax, bases.end());
  return bases;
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

bool PartitionLog::Impl::ReadFromTail(Offset from, size_t max_bytes, Offset limit,
                                      ReadResult* result) {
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

void PartitionLog::Impl::AddToTail(std::vector<WriteJob::State::Batch>& batches) {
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
void PartitionLog::Impl::DropFromTail(Offset before) {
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

bool PartitionLog::Impl::FindAborted(Offset from, Offset to,
                                     std::vector<AbortedTransaction>* found) const {
  state.transactions.spanning().Find(from, to, found);
  for (size_t i = SegmentOf(from); i < state.segments.size() && state.segments[i].base < to; ++i) {
    if (state.segments[i].has_aborted_on_disk()) return false;
    state.segments[i].aborted.Find(from, to, found);
  }
  return true;
}

absl::StatusOr<ReadJob> PartitionLog::PlanRead(Offset from, size_t max_bytes, Offset limit,
                                               bool lists_aborted) {
  Impl& impl = *impl_;
  limit = std::min(limit, impl.state.end);
  if (from < impl.state.log_start || from > limit) {
    return MakeError(
        Reason::kOffsetOutOfRange,
        Cat("Offset ", from.value(), " is outside the readable range [",
            impl.state.log_start.value(), ", ", limit.value(),
            "]. Start at the earliest or the latest offset."),
        {{"log_start", Cat(impl.state.log_start.value())}, {"log_end", Cat(limit.value())}});
  }
  ReadJob job;
  job.state_ = std::make_unique<ReadJob::State>();
  ReadJob::State& state = *job.state_;
  state.result.next_offset = from;
  if (from == limit || impl.ReadFromTail(from, max_bytes, limit, &state.result)) {
    const Offset next = state.result.next_offset;
    state.in_memory =
        !lists_aborted || next == from || impl.FindAborted(from, next, &state.aborted);
    if (state.in_memory) return job;
    state.result = ReadResult();
    state.aborted.clear();
  }
  const Segment& segment = impl.state.segments[impl.SegmentOf(from)];
  state.Aim(impl.identity.partition, segment, impl.config.index_interval_bytes, from, limit,
            max_bytes);
  state.bytes_behind = BytesOfOffsets(segment, impl.state.end - from);
  state.replaced = {impl.state.epochs, from, std::min(limit, segment.end)};
  // Their values might have been deleted since, and a hole's epochs aren't known.
  state.tries_strays = !impl.config.compact && !is_compacted() && holes().empty() &&
                       from >= tombstones_complete_from();
  state.use_aborted_file =
      lists_aborted && !impl.FindAborted(from, std::min(limit, segment.end), &state.aborted);
  return job;
}

LogPart PartitionLog::PartFrom(Offset from, int64_t dated_bytes) const {
  LogPart part{.dated_end = from};
  for (const Segment& segment : impl_->state.segments) {
    if (segment.end <= from) continue;
    if (part.bytes <= dated_bytes) {
      part.dated_end = segment.end;
      part.dates = {std::max({part.dates.stamped, segment.max_timestamp, segment.came_old}),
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

absl::AnyInvocable<std::optional<DamagedRange>()> PartitionLog::PlanDamageSurvey(
    Offset from) const {
  const Impl& impl = *impl_;
  const size_t index = impl.SegmentOf(from);
  if (index == impl.state.segments.size() || from < impl.state.log_start) {
    return [] { return std::nullopt; };
  }
  return [from, segment = impl.state.segments[index], partition = impl.identity.partition,
          epochs = impl.state.epochs,
          interval = impl.config.index_interval_bytes]() -> std::optional<DamagedRange> {
    const auto fails = [&](Offset at) {
      ReadJob job;
      job.state_ = std::make_unique<ReadJob::State>();
      job.state_->Aim(partition, segment, interval, at, segment.end, 1);
      job.state_->replaced = {epochs, at, segment.end};
      const absl::Status status = job.Run().status();
      return !status.ok() && (ReasonOf(status) == Reason::kCorruptLog ||
                              ReasonOf(status) == Reason::kStorageFailed);
    };
    if (!fails(from)) return std::nullopt;
    Offset bad = from;
    Offset good = from + 1;
    while (good < segment.end && fails(good)) {
      bad = good;
      good = std::min(good + (good - from), segment.end);
    }
    while (good - bad > 1) {
      const Offset middle = bad + (good - bad) / 2;
      (fails(middle) ? bad : good) = middle;
    }
    return DamagedRange{from, good};
  };
}

// ---- the job ----

void ReadJob::State::Aim(const TopicPartitionId& of, const Segment& segment, int64_t interval,
                         Offset first, Offset below, size_t bytes) {
  partition = of;
  files = segment.files;
  use_segment_index = segment.finished;
  segment_bytes = segment.bytes;
  index_interval = interval;
  from = first;
  limit = std::min(below, segment.end);
  max_bytes = std::min(bytes, kReadBytesMax);
  begin = segment.Begin();
  if (!segment.finished) Begin(segment.index, segment.Begin());
}

void ReadJob::State::Begin(const SparseIndex& index, const IndexEntry& segment_begin) {
  begin = index.FloorOffset(from, segment_begin);
  const uint64_t gap = begin.offset < from ? static_cast<uint64_t>(index_interval) : 0;
  length = std::max<uint64_t>(max_bytes, kBatchHeaderBytes) + gap;
  // Part of a batch is useless, so a long read ends where a batch begins according to the index.
  const uint64_t end = begin.position + length;
  const uint64_t whole = index.FloorPosition(end);
  const bool is_long = length >= kLongReadIntervals * static_cast<uint64_t>(index_interval);
  if (is_long && end < segment_bytes && whole > begin.position) length = whole - begin.position;
}

ReadJob::ReadJob() = default;
ReadJob::ReadJob(ReadJob&&) noexcept = default;
ReadJob& ReadJob::operator=(ReadJob&&) noexcept = default;
ReadJob::~ReadJob() = default;
bool ReadJob::in_memory() const { return state_->in_memory; }
int64_t ReadJob::bytes_behind() const { return state_->bytes_behind; }

absl::StatusOr<ReadResult> ReadJob::Run() {
  State& state = *state_;
  if (state.in_memory) {
    if (!state.aborted.empty()) {
      state.result.aborted = SortAborted(std::move(state.aborted), state.result.next_offset);
    }
    return std::move(state.result);
  }
  const auto read = [&state]() -> absl::StatusOr<ReadResult> {
    if (state.use_segment_index) {
      CATAMARAN_ASSIGN_OR_RETURN(
          const auto index,
          LoadSegmentIndex(*state.files, state.segment_bytes, state.index_interval));
      state.Begin(*index, state.begin);
    }
    SegmentReader reader(*state.files, state.segment_bytes);
    CATAMARAN_ASSIGN_OR_RETURN(const Range range,
                               Locate(reader, state.begin, state.length, state.from,
                                      std::max(state.max_bytes, kBatchHeaderBytes)));
    return Collect(reader, state.partition, state.replaced, range, state.from, state.limit,
                   state.max_bytes);
  };
  absl::StatusOr<ReadResult> result = read();
  if (ReasonOf(result.status()) == Reason::kCorruptLog && state.begin.offset < state.from) {
    SegmentReader reader(*state.files, state.segment_bytes);
    const uint64_t reach =
        std::min<uint64_t>(static_cast<uint64_t>(state.index_interval), kReadBytesMax);
    if (const auto found = SearchBound(reader, state.partition, state.begin, reach, state.from)) {
      state.begin = *found;
      state.use_segment_index = false;
      result = read();
    }
  }
  if (ReasonOf(result.status()) == Reason::kCorruptLog && state.tries_strays) {
    for (const Offset base : StrayCandidates(*state.files, state.from)) {
      auto stray = ReadFromStray(*state.files, base, state.partition, state.replaced, state.from,
                                 state.limit, state.max_bytes);
      if (!stray.ok()) continue;
      result = std::move(stray);
      break;
    }
  }
  if (!result.ok()) return ReadError(*state.files, result.status());
  result->from_disk = true;
  if (result->bytes == 0) return result;
  if (state.use_aborted_file) {
    const auto index = LoadAbortedIndex(state.files, state.segment_bytes, state.partition);
    if (!index.ok()) return ReadError(*state.files, index.status());
    (*index)->Find(state.from, result->next_offset, &state.aborted);
  }
  result->aborted = SortAborted(std::move(state.aborted), result->next_offset);
  return result;
}

}  // namespace catamaran::storage
