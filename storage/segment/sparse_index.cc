#include "storage/segment/sparse_index.h"

#include <algorithm>

#include "base/error.h"
#include "base/varint.h"

namespace catamaran::storage {
namespace {

constexpr size_t kOffsetEntryBytes = 24;  // offset i64, position u64, ordinal u64
constexpr size_t kTimeEntryBytes = 16;    // timestamp i64, offset i64

// So many of the latest entries stay as they were added, for readers just behind the tail cache.
constexpr size_t kDenseEntries = 256;
// The others divide the segment into about so many parts, unless these get too large.
constexpr uint64_t kCoarseParts = 512;

}  // namespace

void SparseIndex::MaybeAdd(const IndexEntry& entry, int64_t interval) {
  const uint64_t last = entries_.empty() ? 0 : entries_.back().position;
  if (entry.position < last + static_cast<uint64_t>(std::max<int64_t>(interval, 1))) return;
  entries_.push_back(entry);
  // The indexed time never falls, even if the segment's time did. Look-ups then just begin earlier.
  if (entries_.size() < 2) return;
  TimestampMs& time = entries_.back().max_timestamp_before;
  time = std::max(time, entries_[entries_.size() - 2].max_timestamp_before);
  if (entries_.size() % kDenseEntries == 0) Thin();
}

// Drops each older entry whose neighbors are close enough to each other.
void SparseIndex::Thin() {
  if (entries_.size() < kCoarseParts + 2 * kDenseEntries) return;
  const uint64_t stride_max =
      std::min(2 * entries_.back().position / kCoarseParts, kIndexStrideBytesMax);
  std::vector<IndexEntry> kept;
  for (size_t i = 0; i < entries_.size(); ++i) {
    const uint64_t before = kept.empty() ? 0 : kept.back().position;
    const bool is_recent = i + kDenseEntries >= entries_.size();
    if (is_recent || entries_[i + 1].position - before > stride_max) kept.push_back(entries_[i]);
  }
  kept.shrink_to_fit();
  kept.reserve((kept.size() / kDenseEntries + 1) * kDenseEntries);  // until the next time
  entries_ = std::move(kept);
}

IndexEntry SparseIndex::FloorOffset(Offset offset, const IndexEntry& segment_begin) const {
  auto next = std::upper_bound(entries_.begin(), entries_.end(), offset,
                               [](Offset o, const IndexEntry& e) { return o < e.offset; });
  return next == entries_.begin() ? segment_begin : *std::prev(next);
}

uint64_t SparseIndex::FloorPosition(uint64_t position, int64_t interval) const {
  auto next = std::upper_bound(entries_.begin(), entries_.end(), position,
                               [](uint64_t p, const IndexEntry& e) { return p < e.position; });
  const IndexEntry floor = next == entries_.begin() ? IndexEntry() : *std::prev(next);
  const uint64_t beyond = position - floor.position;
  if (next == entries_.end() || beyond <= static_cast<uint64_t>(interval)) return floor.position;
  const uint64_t batches = std::max<uint64_t>(next->ordinal - floor.ordinal, 1);
  const uint64_t each = std::max<uint64_t>((next->position - floor.position) / batches, 1);
  return position - beyond % each;
}

uint64_t SparseIndex::PositionAfter(uint64_t position, uint64_t end) const {
  const auto next = std::partition_point(
      entries_.begin(), entries_.end(),
      [position](const IndexEntry& entry) { return entry.position <= position; });
  return next == entries_.end() ? end : std::min(next->position, end);
}

IndexEntry SparseIndex::FloorTimestamp(TimestampMs timestamp,
                                       const IndexEntry& segment_begin) const {
  auto next = std::lower_bound(
      entries_.begin(), entries_.end(), timestamp,
      [](const IndexEntry& e, TimestampMs t) { return e.max_timestamp_before < t; });
  return next == entries_.begin() ? segment_begin : *std::prev(next);
}

void SparseIndex::TrimBack(uint64_t position) {
  while (!entries_.empty() && entries_.back().position >= position) entries_.pop_back();
}

std::string SparseIndex::EncodeOffsets() const {
  std::string out;
  out.reserve(entries_.size() * kOffsetEntryBytes);
  for (const IndexEntry& entry : entries_) {
    AppendBigEndian<int64_t>(&out, entry.offset.value());
    AppendBigEndian<uint64_t>(&out, entry.position);
    AppendBigEndian<uint64_t>(&out, entry.ordinal);
  }
  return out;
}

std::string SparseIndex::EncodeTimes() const {
  std::string out;
  out.reserve(entries_.size() * kTimeEntryBytes);
  for (const IndexEntry& entry : entries_) {
    AppendBigEndian<int64_t>(&out, entry.max_timestamp_before.value());
    AppendBigEndian<int64_t>(&out, entry.offset.value());
  }
  return out;
}

absl::StatusOr<SparseIndex> SparseIndex::Decode(std::string_view offsets, std::string_view times,
                                                Offset base, uint64_t segment_bytes) {
  const auto malformed = [] { return MakeError(Reason::kCorruptLog, "The index is malformed."); };
  const size_t count = offsets.size() / kOffsetEntryBytes;
  if (offsets.size() % kOffsetEntryBytes != 0 || times.size() != count * kTimeEntryBytes) {
    return malformed();
  }
  SparseIndex index;
  index.entries_.reserve(count);
  IndexEntry previous{base, 0, 0, kNoTimestamp};
  for (size_t i = 0; i < count; ++i) {
    const char* o = offsets.data() + i * kOffsetEntryBytes;
    const char* t = times.data() + i * kTimeEntryBytes;
    IndexEntry entry{Offset(LoadBigEndian<int64_t>(o)), LoadBigEndian<uint64_t>(o + 8),
                     LoadBigEndian<uint64_t>(o + 16), TimestampMs(LoadBigEndian<int64_t>(t))};
    if (entry.offset <= previous.offset || entry.position <= previous.position ||
        entry.ordinal <= previous.ordinal ||
        entry.max_timestamp_before < previous.max_timestamp_before ||
        entry.position >= segment_bytes || entry.offset != Offset(LoadBigEndian<int64_t>(t + 8))) {
      return malformed();
    }
    index.entries_.push_back(entry);
    previous = entry;
  }
  index.Thin();  // a converted checkpoint can have one for each interval
  return index;
}

}  // namespace catamaran::storage
