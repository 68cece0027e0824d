#include "storage/recovery/damaged_place.h"

#include <algorithm>
#include <string>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran::storage {
namespace {

constexpr uint64_t kLostSectorBytes = 512;  // what a disk writes atomically
constexpr size_t kDamageWindowBytes = 64 << 10;

bool AllZero(std::string_view bytes) { return bytes.find_first_not_of('\0') == bytes.npos; }

}  // namespace

DamagedPlace::DamagedPlace(const SegmentView& segment, const IndexEntry& begin)
    : segment_(segment),
      begin_(begin),
      window_(segment.files->log, segment.bytes, kDamageWindowBytes, kReadTriesBeforeChange) {}

// None unless it has that offset.
absl::StatusOr<std::optional<StoredHeader>> DamagedPlace::HeaderAt(const IndexEntry& at) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto bytes, window_.At(at.position, kBatchHeaderBytes));
  const auto stored = ParseStoredHeader(segment_.key, {segment_.files->name, at.position}, bytes);
  return stored.has_value() && stored->header.base_offset == at.offset ? stored : std::nullopt;
}

absl::StatusOr<SegmentCursor::Step> DamagedPlace::FindNextBatch(SegmentCursor& cursor) {
  CATAMARAN_ASSIGN_OR_RETURN(const SegmentCursor::Step step, cursor.Next());
  read_error_ = cursor.read_error();
  return step;
}

// A sector that never reached the disk reads as zeros, since a log file only grows. But so do the
// first bytes of a small offset.
absl::StatusOr<bool> DamagedPlace::HasLostSector(const IndexEntry& from, uint64_t end) {
  char offset[sizeof(int64_t)];
  StoreBigEndian<int64_t>(offset, from.offset.value());
  for (uint64_t at = from.position; at < end;) {
    const uint64_t next = at - at % kLostSectorBytes + kLostSectorBytes;
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view sector, window_.At(at, next - at));
    const bool is_as_written = next < std::min(from.position + kBatchLengthPrefixBytes, end) &&
                               AllZero({offset, std::min(sector.size(), sizeof(offset))});
    if (AllZero(sector) && !is_as_written) return true;
    at = next;
  }
  return false;
}

// Whether the bytes up to `end` are the expected batch with its checksum, but for its length.
absl::StatusOr<bool> DamagedPlace::HasWrongLength(uint64_t end) {
  const uint64_t size = end - begin_.position;
  if (size < kBatchHeaderBytes || size > kBatchBytesLimit) return false;
  CATAMARAN_ASSIGN_OR_RETURN(const auto bytes, window_.At(begin_.position, kBatchHeaderBytes));
  if (bytes.size() < kBatchHeaderBytes) return false;
  std::string head(bytes.substr(0, kBatchHeaderBytes));
  StoreBigEndian(&head[sizeof(int64_t)], static_cast<int32_t>(size - kBatchLengthPrefixBytes));
  const auto stored =
      ParseStoredHeader(segment_.key, {segment_.files->name, begin_.position}, head);
  if (!stored.has_value() || stored->header.base_offset != begin_.offset) return false;
  CATAMARAN_ASSIGN_OR_RETURN(const auto batch, window_.At(begin_.position, size));
  return batch.size() == size && Crc32c(batch.substr(kSealedHeadBytes)) == stored->header.crc;
}

absl::StatusOr<Stretch> DamagedPlace::Describe(uint64_t end) {
  using Kind = Stretch::Kind;
  Stretch damage{Kind::kUnreadable, segment_.files->name.base, begin_};
  if (!read_error_.ok()) return damage;
  CATAMARAN_ASSIGN_OR_RETURN(const auto first, HeaderAt(begin_));
  const uint64_t declared_end =
      begin_.position + (first.has_value() ? first->header.size_bytes() : kBatchHeaderBytes);
  if (!first.has_value() || end != declared_end) {
    // Such a length can pass the end of the file, as that of a torn batch does.
    CATAMARAN_ASSIGN_OR_RETURN(const bool has_wrong_length, HasWrongLength(end));
    if (has_wrong_length) return Stretch{Kind::kWrong, damage.segment, begin_, /*batches=*/1};
  }

  // A batch without a lost sector wasn't torn. Two sealed ones are hardly both damaged.
  int sealed = 0;
  for (IndexEntry at = begin_; damage.batches < 2;) {
    CATAMARAN_ASSIGN_OR_RETURN(const auto stored, HeaderAt(at));
    if (!stored.has_value() || at.position + stored->header.size_bytes() > end) break;
    const IndexEntry next{stored->header.next_offset(), at.position + stored->header.size_bytes()};
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_torn, HasLostSector(at, next.position));
    damage.batches += !is_torn;
    sealed += !is_torn && stored->seal.has_value();
    at = next;
  }
  CATAMARAN_ASSIGN_OR_RETURN(bool is_torn, HasLostSector(begin_, end));
  is_torn |= end == segment_.bytes && declared_end > end;
  damage.kind = is_torn ? Kind::kTorn : Kind::kWrong;
  if (sealed > 1) damage.kind = Kind::kRival;
  return damage;
}

}  // namespace catamaran::storage
