#include "storage/log/tail_damage.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "storage/segment/batch_scanner.h"

namespace catamaran::storage {
namespace {

constexpr uint64_t kLostUnitBytes = 512;  // what a disk writes atomically
// The offsets and the length of a header, which are never all zero in a written batch.
constexpr size_t kTellingBytes = 12;
// No codec compresses more records than this into a byte.
constexpr int64_t kRecordsPerByteMax = 2048;
constexpr size_t kMagicPosition = 16;
constexpr size_t kCoveredPosition = 21;  // the checksum covers the bytes from here on

bool AllZero(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == 0; });
}

using BindMap = absl::flat_hash_map<Offset, BindEntry>;

BindMap MapOf(const std::vector<BindEntry>& entries) {
  BindMap map;
  for (const BindEntry& entry : entries) map[entry.base_offset] = entry;
  return map;
}

struct Found {
  uint64_t position = 0;
  uint64_t next = 0;
  const BindEntry* entry = nullptr;  // if the batch is bound to its place
  LogMark mark = {};                 // after its first record
  bool is_followed = false;          // by the next offset, or by the end of the file
  bool follows_zeros = false;        // a record's value follows its length
  bool is_placed =
      false;  // its entry or its successor confirms its offset, which no checksum covers
};

// Searches one segment for valid batches after a damaged place.
class Searcher {
 public:
  Searcher(const TopicPartitionId& partition, const TailSegment& segment, Offset expected)
      : partition_(partition),
        size_(segment.log_size),
        expected_(expected),
        bind_(MapOf(segment.bind)),
        last_entry_(segment.bind.empty() ? BindEntry() : segment.bind.back()),
        scanner_(segment.files->log, 0, segment.log_size, BatchScanner::Check::kCrc) {}

  // Returns the first valid batch at or after `from`.
  absl::StatusOr<std::optional<Found>> Next(uint64_t from) {
    for (uint64_t position = from; position + kBatchHeaderBytes <= size_;) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view window,
                                 scanner_.Peek(position, kScanWindowBytes));
      if (window.size() < kBatchHeaderBytes) break;
      const size_t starts = window.size() - kBatchHeaderBytes + 1;
      // Filters before Try(), which moves the window.
      size_t i = 0;
      while (i < starts && !IsCandidate(window.substr(i), position + i)) ++i;
      position += i;
      if (i == starts) continue;
      CATAMARAN_ASSIGN_OR_RETURN(std::optional<Found> found, Try(position));
      if (found.has_value()) return found;
      ++position;
    }
    return std::nullopt;
  }

 private:
  bool IsCandidate(std::string_view at, uint64_t position) const {
    if (at[kMagicPosition] != kBatchMagic) return false;
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(at);
    if (!header.ok() || position + header->size_bytes() > size_) return false;
    return header->base_offset > expected_ && header->last_offset_delta >= 0 &&
           (header->base_offset - expected_ <=
                static_cast<int64_t>(size_ + kBatchBytesLimit) * kRecordsPerByteMax ||
            bind_.contains(header->base_offset));  // gaps span more
  }

  // At another offset, and not as one of a few equal batches that follow that entry's.
  bool BelongsToLastEntry(const BatchHeader& header) const {
    constexpr int64_t kRepeatsMax = 1'000;
    const Offset base = last_entry_.base_offset;
    if (base <= expected_ ||
        last_entry_.binding != BindingOf(partition_, base, header.leader_epoch, header.crc))
      return false;
    const int64_t distance = header.base_offset - base;
    const int64_t offsets = header.next_offset() - header.base_offset;
    return distance < 0 || distance % offsets != 0 || distance / offsets > kRepeatsMax;
  }

  absl::StatusOr<std::optional<Found>> Try(uint64_t position) {
    scanner_.Seek(position);
    CATAMARAN_ASSIGN_OR_RETURN(const auto step, scanner_.Next());
    if (step != BatchScanner::Step::kBatch) return std::nullopt;
    const BatchHeader& header = scanner_.header();
    Found found{position, position + header.size_bytes(), nullptr};
    if (auto it = bind_.find(header.base_offset);
        it != bind_.end() && BindEntryMatches(it->second, partition_, header)) {
      found.entry = &it->second;
    }
    const bool is_moved = BelongsToLastEntry(header);
    found.mark = {header.leader_epoch, header.base_offset + 1};
    const Offset next = header.next_offset();
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view after,
                               scanner_.Peek(found.next, sizeof(int64_t)));
    found.is_followed = after.empty() || (after.size() == sizeof(int64_t) &&
                                          LoadBigEndian<int64_t>(after.data()) == next.value());
    found.is_placed = found.entry != nullptr || (found.is_followed && !after.empty());
    if (!found.is_placed && after.empty() && is_moved) return std::nullopt;
    if (!found.is_followed && position >= kBatchHeaderBytes) {
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view before,
                                 scanner_.Peek(position - kBatchHeaderBytes, kBatchHeaderBytes));
      found.follows_zeros = AllZero(before);
    }
    return found;
  }

  const TopicPartitionId& partition_;
  const uint64_t size_;
  const Offset expected_;
  const BindMap bind_;
  const BindEntry last_entry_;
  BatchScanner scanner_;
};

// Whether a unit of [position, end) looks as if it never reached the disk.
absl::StatusOr<bool> HasLostUnit(File& file, uint64_t position, uint64_t end, uint64_t size,
                                 Offset expected) {
  BatchScanner reader(file, 0, size, BatchScanner::Check::kHeader);
  for (uint64_t at = position; at < end;) {
    const uint64_t unit_end = std::min((at / kLostUnitBytes + 1) * kLostUnitBytes, size);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view unit,
                               reader.Peek(at, static_cast<size_t>(unit_end - at)));
    if (AllZero(unit)) {
      char offset[8];
      StoreBigEndian<int64_t>(offset, expected.value());
      const size_t head = std::min(unit.size(), sizeof(offset));
      const bool telling = at != position || unit.size() >= kTellingBytes ||
                           !AllZero(std::string_view(offset, head)) || unit_end == size;
      if (telling) return true;
    }
    at = unit_end;
  }
  return false;
}

}  // namespace

absl::StatusOr<bool> FindsBoundBatch(const TopicPartitionId& partition, const TailSegment& segment,
                                     Offset base) {
  Searcher searcher(partition, segment, base);
  for (uint64_t from = 0;;) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::optional<Found> found, searcher.Next(from));
    if (!found.has_value() || found->entry != nullptr) return found.has_value();
    from = found->next;
  }
}

absl::StatusOr<bool> IsZeroToEnd(File& file, uint64_t position, uint64_t size) {
  BatchScanner reader(file, 0, size, BatchScanner::Check::kHeader);
  while (position < size) {
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes,
                               reader.Peek(position, kScanWindowBytes));
    if (bytes.empty()) return true;  // the file is shorter than before: nothing is there
    if (!AllZero(bytes)) return false;
    position += bytes.size();
  }
  return true;
}

// The batch that should begin at the damaged place, as far as its header can be trusted.
class BadBatch {
 public:
  // Reads the existing bytes.
  static absl::StatusOr<BadBatch> Read(SegmentFiles& files, uint64_t position, uint64_t size,
                                       Offset expected) {
    BadBatch bad(files.log, position, size);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head,
                               bad.reader_->Peek(position, kBatchHeaderBytes));
    if (auto header = ParseBatchHeader(head); header.ok() && header->base_offset == expected) {
      bad.extent_end_ = position + header->size_bytes();
      bad.crc_ = header->crc;
    }
    return bad;
  }

  // The end that its header declares, or its beginning if the header can't be trusted.
  uint64_t extent_end() const { return extent_end_; }

  // Whether its checksum is right if it ends at `end`: then only its length is wrong. Call it with
  // ascending values.
  absl::StatusOr<bool> EndsAt(uint64_t end) {
    while (summed_to_ < end) {
      const size_t length =
          static_cast<size_t>(std::min<uint64_t>(end - summed_to_, kScanWindowBytes));
      CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, reader_->Peek(summed_to_, length));
      if (bytes.empty()) return false;
      sum_ = ExtendCrc32c(sum_, bytes);
      summed_to_ += bytes.size();
    }
    return summed_to_ == end && sum_ == crc_;
  }

 private:
  BadBatch(File& file, uint64_t position, uint64_t size)
      : reader_(std::make_unique<BatchScanner>(file, 0, size, BatchScanner::Check::kHeader)),
        extent_end_(position),
        summed_to_(position + kCoveredPosition) {}

  std::unique_ptr<BatchScanner> reader_;
  uint64_t extent_end_;
  uint32_t crc_ = 0;
  uint64_t summed_to_;
  uint32_t sum_ = 0;
};

absl::StatusOr<std::optional<TailDamage>> FindTailDamage(const TopicPartitionId& partition,
                                                         const std::vector<TailSegment>& tail,
                                                         uint64_t position, Offset expected,
                                                         bool was_synced) {
  CATAMARAN_ASSIGN_OR_RETURN(BadBatch bad,
                             BadBatch::Read(*tail[0].files, position, tail[0].log_size, expected));
  std::optional<uint64_t> first_here;
  bool found_any = false;
  TailDamage damage;
  TailDamage behind_zeros;    // less certain, since a value can have zeros before a batch
  uint64_t unplaced_end = 0;  // of the batch in `damage`, while its offset is in doubt
  for (size_t i = 0; i < tail.size(); ++i) {
    Searcher searcher(partition, tail[i], expected);
    uint64_t from = i == 0 ? position + 1 : 0;
    while (true) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto found, searcher.Next(from));
      if (!found.has_value()) break;
      if (i == 0 && found->entry == nullptr && found->position < bad.extent_end()) {
        // This might be a batch that a client stored as a record's value, unless the damaged one
        // ends there.
        CATAMARAN_ASSIGN_OR_RETURN(const bool follows, bad.EndsAt(found->position));
        if (!follows) {
          from = found->position + 1;
          continue;
        }
      }
      const bool is_next = i == 0 && found->position == bad.extent_end();
      const bool is_no_value = found->entry != nullptr || found->is_followed || is_next;
      const TailDamage here{found->mark, i == 0 ? std::optional(found->position) : std::nullopt};
      if (unplaced_end > 0 && found->is_placed) {
        const bool is_neighbor = i == 0 && found->position == unplaced_end;
        if (is_neighbor || (found->entry != nullptr && found->mark.end <= damage.next.end))
          damage = here;
        unplaced_end = 0;
      }
      if (damage.next.end == Offset(0) && is_no_value) {
        damage = here;
        if (!found->is_placed) unplaced_end = found->next;
      }
      if (behind_zeros.next.end == Offset(0) && found->follows_zeros) behind_zeros = here;
      was_synced |= found->entry != nullptr && found->entry->synced_end > expected;
      if (was_synced && damage.next.end > Offset(0) && unplaced_end == 0) return damage;
      if (i == 0 && !first_here.has_value()) first_here = found->position;
      found_any = true;
      from = found->next;
    }
  }
  if (!found_any) return std::nullopt;
  if (damage.next.end == Offset(0)) damage = behind_zeros;
  if (was_synced) return damage;
  const uint64_t size = tail[0].log_size;
  CATAMARAN_ASSIGN_OR_RETURN(
      const bool lost,
      HasLostUnit(tail[0].files->log, position, first_here.value_or(size), size, expected));
  const bool has_lost_its_end =
      position + kBatchHeaderBytes > size || (!first_here.has_value() && bad.extent_end() > size);
  damage.might_be_end = lost || has_lost_its_end;
  return damage;
}

}  // namespace catamaran::storage
