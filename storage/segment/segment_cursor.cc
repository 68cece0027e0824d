#include "storage/segment/segment_cursor.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/text.h"
#include "base/varint.h"

namespace catamaran::storage {
namespace {

constexpr int64_t kOffsetsPerSegmentMax = int64_t{1} << 40;

uint64_t DeclaredSize(const char* batch) {
  return uint64_t{LoadBigEndian<uint32_t>(batch + sizeof(int64_t))} + kBatchLengthPrefixBytes;
}

}  // namespace

SegmentCursor::SegmentCursor(SegmentView view, const IndexEntry& at, size_t window_bytes)
    : view_(std::move(view)),
      first_(at.offset),
      window_(view_.files->log, view_.bytes, window_bytes, recovers() ? kReadTriesBeforeChange : 1),
      place_(at),
      next_(at) {}

absl::StatusOr<SegmentCursor::Step> SegmentCursor::Next(uint64_t reach) {
  if (passed_.has_value()) {
    place_ = *std::exchange(passed_, std::nullopt);
    return Step::kBatch;
  }
  if (search_from_.has_value()) return Search(reach);
  place_ = next_;
  batch_.bytes_ = {};
  if (place_.offset >= view_.end || (recovers() && place_.position >= view_.bytes)) {
    return Step::kEnd;
  }
  read_error_ = absl::OkStatus();
  CATAMARAN_ASSIGN_OR_RETURN(const bool is_intact, Take(place_, /*is_guess=*/false));
  if (is_intact) return Step::kBatch;
  damage_ = place_;
  search_from_ = place_.position;
  return Step::kDamage;
}

absl::StatusOr<bool> SegmentCursor::NextIntact() {
  CATAMARAN_ASSIGN_OR_RETURN(const Step step, Next());
  if (step == Step::kDamage) return DamageError();
  return step == Step::kBatch;
}

// Earlier damage is passed. It might never be repaired: all replicas can have deleted its batches.
absl::StatusOr<SegmentCursor::Step> SegmentCursor::SeekTo(Offset offset) {
  while (true) {
    CATAMARAN_ASSIGN_OR_RETURN(Step step, Next());
    if (step == Step::kDamage && place_.offset < offset) {
      CATAMARAN_ASSIGN_OR_RETURN(step, Next(kIndexStrideBytesMax));
      if (step != Step::kBatch || place_.offset > offset) {
        if (step == Step::kBatch) passed_ = place_;
        place_ = damage_;
        return Step::kDamage;
      }
    }
    if (step != Step::kBatch || next_.offset > offset) return step;
  }
}

void SegmentCursor::MoveTo(const IndexEntry& at) {
  next_ = at;
  search_from_.reset();
  passed_.reset();
}

std::optional<size_t> SegmentCursor::NextSizeAtHand() const {
  const std::span<char> bytes = window_.AtHand(next_.position);
  if (bytes.size() < kBatchHeaderBytes || DeclaredSize(bytes.data()) > bytes.size()) {
    return std::nullopt;
  }
  return DeclaredSize(bytes.data());
}

absl::Status SegmentCursor::DamageError() const {
  if (!read_error_.ok()) return read_error_;
  return DamagedSegment(*view_.files, damage_.position,
                        Cat("the batch at offset ", damage_.offset.value(),
                            " is missing, or doesn't match its checksum and its place."));
}

absl::StatusOr<std::string_view> SegmentCursor::Read(uint64_t position, size_t length) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(position, length));
  if (bytes.size() < length) read_error_.Update(window_.read_error());
  return bytes;
}

// ---- behind damage ----

absl::StatusOr<SegmentCursor::Step> SegmentCursor::Search(uint64_t reach) {
  for (uint64_t at = *search_from_; at + kBatchHeaderBytes <= view_.bytes;) {
    search_from_ = at;
    if (at - damage_.position > reach) return Step::kDamage;
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, Read(at, kBatchHeaderBytes));
    if (head.size() < kBatchHeaderBytes) {
      if (window_.read_error().ok()) break;
      at = NextBlock(at + head.size());
      continue;
    }
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(at, kDiskBlockBytes));
    const size_t starts = bytes.size() - std::min(bytes.size(), kBatchHeaderBytes - 1);
    size_t skipped = 0;
    while (skipped < starts && !MightBeBatch(&bytes[skipped], at + skipped)) ++skipped;
    at += skipped;
    if (skipped == starts) continue;
    CATAMARAN_ASSIGN_OR_RETURN(
        const bool is_intact, Take({damage_.offset, at++, damage_.ordinal + 1}, /*is_guess=*/true));
    if (is_intact) return Step::kBatch;
  }
  MoveTo(place_ = {view_.end, view_.bytes, damage_.ordinal + 1});
  return Step::kEnd;
}

// The checksum comes last, since other bytes can claim to be a large batch.
bool SegmentCursor::MightBeBatch(const char* at, uint64_t position) const {
  if (!IsSealedMagic(at[kMagicPosition])) return false;
  // Recovery might have taken replaced batches so far, which can reach further than the true ones.
  const Offset after = recovers() ? first_ : damage_.offset;
  const Offset offset(LoadBigEndian<int64_t>(at));
  return offset > after && offset < view_.end && offset - after <= kOffsetsPerSegmentMax &&
         DeclaredSize(at) >= kBatchHeaderBytes && position + DeclaredSize(at) <= view_.bytes;
}

// ---- verifying ----

absl::StatusOr<bool> SegmentCursor::Take(IndexEntry at, bool is_guess) {
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view head, Read(at.position, kBatchHeaderBytes));
  const auto stored = ParseStoredHeader(view_.key, {view_.files->name, at.position}, head);
  if (!stored.has_value() || !stored->seal.has_value()) return false;
  const BatchHeader& batch = stored->header;
  if (is_guess) at.offset = batch.base_offset;
  const uint64_t end = at.position + batch.size_bytes();
  if (batch.base_offset != at.offset || batch.next_offset() > view_.end || end > view_.bytes ||
      (!recovers() && (batch.next_offset() == view_.end) != (end == view_.bytes))) {
    return false;
  }
  // A header that is read a byte late claims 256 times its length, and too many records.
  if (is_guess && (batch.record_count < 0 || batch.record_count - 1 > batch.last_offset_delta))
    return false;
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, Read(at.position, batch.size_bytes()));
  if (bytes.size() < batch.size_bytes() || Crc32c(bytes.substr(kSealedHeadBytes)) != batch.crc) {
    return false;
  }
  if (!view_.HasEpochOf(batch)) return false;

  batch_.header_ = batch;
  batch_.bytes_ = bytes;
  batch_.notes_ = *stored->seal;
  std::memcpy(batch_.head_.data(), bytes.data(), batch_.head_.size());
  UnsealBatch(batch, window_.AtHand(at.position).data());
  place_ = at;
  MoveTo({batch.next_offset(), end, at.ordinal + 1});
  return true;
}

}  // namespace catamaran::storage
