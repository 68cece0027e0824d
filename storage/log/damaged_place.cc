#include "storage/log/damaged_place.h"

#include <algorithm>
#include <string>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"

namespace catamaran::storage {
namespace {

constexpr uint64_t kLostSectorBytes = 512;  // what a disk writes atomically
constexpr size_t kDamageWindowBytes = 64 << 10;
// A position in a batch's header, which ends with its record count.
constexpr size_t kAfterLastOffsetDelta = 27;

bool AllZero(std::string_view bytes) { return bytes.find_first_not_of('\0') == bytes.npos; }

}  // namespace

DamagedPlace::DamagedPlace(const SegmentView& segment, const IndexEntry& begin)
    : segment_(segment),
      begin_(begin),
      window_(segment.files->log, segment.bytes, kDamageWindowBytes, kReadTriesBeforeChange),
      declared_end_(begin.position),
      summed_to_(begin.position + kSealedHeadBytes) {}

// None unless it has that offset.
absl::StatusOr<std::optional<StoredHeader>> DamagedPlace::HeaderAt(const IndexEntry& at) {
  CATAMARAN_ASSIGN_OR_RETURN(const auto bytes, window_.At(at.position, kBatchHeaderBytes));
  const auto stored = ParseStoredHeader(segment_.key, {segment_.files->name, at.position}, bytes);
  return stored.has_value() && stored->header.base_offset == at.offset ? stored : std::nullopt;
}

// Whether the damaged batch has its checksum if it ends there: then only its length is wrong. Call
// it with ascending positions.
absl::StatusOr<bool> DamagedPlace::EndsAt(uint64_t end) {
  while (summed_to_ < end) {
    const size_t length = std::min<uint64_t>(end - summed_to_, kDamageWindowBytes);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(summed_to_, length));
    if (bytes.empty()) return false;
    sum_ = ExtendCrc32c(sum_, bytes);
    summed_to_ += bytes.size();
  }
  return summed_to_ == end && sum_ == crc_;
}

// ---- where it ends ----

absl::StatusOr<SegmentCursor::Step> DamagedPlace::FindNextBatch(SegmentCursor& cursor) {
  using Step = SegmentCursor::Step;
  CATAMARAN_ASSIGN_OR_RETURN(const auto damaged, HeaderAt(begin_));
  if (damaged.has_value()) {
    declared_end_ += damaged->header.size_bytes();
    crc_ = damaged->header.crc;
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(const auto head, window_.At(begin_.position, kSealedHeadBytes));
    if (head.size() >= kSealedHeadBytes) crc_ = LoadBigEndian<uint32_t>(&head[kMagicPosition + 1]);
  }
  for (std::optional<IndexEntry> last_resort;;) {
    CATAMARAN_ASSIGN_OR_RETURN(const Step step, cursor.Next());
    read_error_ = cursor.read_error();
    if (step == Step::kEnd && last_resort.has_value()) {
      cursor.MoveTo(*last_resort);
      CATAMARAN_RETURN_IF_ERROR(cursor.NextIntact().status());
      return Step::kBatch;
    }
    if (step == Step::kEnd || cursor.proof() != SegmentCursor::Proof::kNone) return step;
    CATAMARAN_ASSIGN_OR_RETURN(const Belief belief, Judge(cursor));
    if (belief == Belief::kYes) return step;
    if (belief == Belief::kIfNoOther && !last_resort.has_value()) last_resort = cursor.place();
    cursor.Reject(cursor.next_place().position);
  }
}

// If the damage is a single batch, by its length or its checksum, two of its fields say which
// offset follows. nullopt: it might be more, or zeros have taken these fields.
absl::StatusOr<std::optional<bool>> DamagedPlace::IsFollowedBy(const IndexEntry& place) {
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_checksum, EndsAt(place.position));
  CATAMARAN_ASSIGN_OR_RETURN(const auto head, window_.At(begin_.position, kBatchHeaderBytes));
  if (head.size() < kBatchHeaderBytes || AllZero(head.substr(kAfterLastOffsetDelta))) {
    return std::nullopt;
  }
  const auto field = [&head](size_t end) -> int64_t {
    return LoadBigEndian<int32_t>(&head[end - sizeof(int32_t)]);
  };
  const auto length =
      static_cast<int64_t>(place.position - begin_.position - kBatchLengthPrefixBytes);
  if (!has_checksum && field(kBatchLengthPrefixBytes) != length) return std::nullopt;
  const int64_t offsets = place.offset - begin_.offset;
  return field(kAfterLastOffsetDelta) + 1 == offsets || field(kBatchHeaderBytes) == offsets;
}

absl::StatusOr<DamagedPlace::Belief> DamagedPlace::Judge(const SegmentCursor& unproven) {
  const uint64_t position = unproven.place().position;
  const IndexEntry& next = unproven.next_place();
  if (position < begin_.position + kBatchHeaderBytes) return Belief::kNo;
  if (position < declared_end_) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_no_value, EndsAt(position));
    if (!is_no_value) return Belief::kNo;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::optional<bool> follows, IsFollowedBy(unproven.place()));
  if (follows == true) return Belief::kYes;
  // Only a successor can speak for it then.
  if (follows == false && next.position == segment_.bytes) return Belief::kNo;
  if (next.position == segment_.bytes) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_moved, IsMovedLastBatch(unproven.header()));
    return is_moved ? Belief::kNo : Belief::kYes;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const auto after, window_.At(next.position, kBatchHeaderBytes));
  const bool is_followed = after.size() >= sizeof(int64_t) &&
                           LoadBigEndian<int64_t>(after.data()) == next.offset.value();
  if (is_followed) return Belief::kYes;
  has_rival_ = true;
  // A record's value follows its length, which isn't zero.
  CATAMARAN_ASSIGN_OR_RETURN(const auto before,
                             window_.At(position - kBatchHeaderBytes, kBatchHeaderBytes));
  return AllZero(before) ? Belief::kIfNoOther : Belief::kNo;
}

// Whether the last bind entry has this batch at another offset, and not as one of a few equal ones.
absl::StatusOr<bool> DamagedPlace::IsMovedLastBatch(const BatchHeader& header) {
  constexpr int64_t kRepeatsMax = 1'000;
  BindReader bindings(segment_.files->bind);
  CATAMARAN_ASSIGN_OR_RETURN(const uint64_t count, bindings.Count());
  CATAMARAN_ASSIGN_OR_RETURN(const BindEntry last, bindings.At(std::max<uint64_t>(count, 1) - 1));
  const uint32_t binding =
      BindingOf(segment_.key.partition, last.base_offset, header.leader_epoch, header.crc);
  if (last.base_offset <= begin_.offset || last.binding != binding) return false;
  const int64_t distance = header.base_offset - last.base_offset;
  const int64_t offsets = header.next_offset() - header.base_offset;
  return distance < 0 || distance % offsets != 0 || distance / offsets > kRepeatsMax;
}

// ---- what it looks like ----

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
  if (end == declared_end_ || size < kBatchHeaderBytes || size > kBatchBytesLimit) return false;
  CATAMARAN_ASSIGN_OR_RETURN(const auto bytes, window_.At(begin_.position, kBatchHeaderBytes));
  if (bytes.size() < kBatchHeaderBytes) return false;
  std::string head(bytes.substr(0, kBatchHeaderBytes));
  StoreBigEndian(&head[sizeof(int64_t)], static_cast<int32_t>(size - kBatchLengthPrefixBytes));
  const auto stored =
      ParseStoredHeader(segment_.key, {segment_.files->name, begin_.position}, head);
  if (!stored.has_value() || stored->header.base_offset != begin_.offset) return false;
  crc_ = stored->header.crc;
  return EndsAt(end);
}

absl::StatusOr<Stretch> DamagedPlace::Describe(uint64_t end) {
  using Kind = Stretch::Kind;
  Stretch damage{Kind::kUnreadable, segment_.files->name.base, begin_};
  if (!read_error_.ok()) return damage;
  // Such a length can pass the end of the file, as that of a torn batch does.
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_wrong_length, HasWrongLength(end));
  if (has_wrong_length) return Stretch{Kind::kWrong, damage.segment, begin_, /*batches=*/1};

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
  if (end == segment_.bytes && !has_rival_) {
    is_torn |= std::max(declared_end_, begin_.position + kBatchHeaderBytes) > end;
  }
  damage.kind = is_torn ? Kind::kTorn : Kind::kWrong;
  if (sealed > 1 || (has_rival_ && !is_torn)) damage.kind = Kind::kRival;
  return damage;
}

}  // namespace catamaran::storage
