#include "migrate/behind_damage.h"

#include <algorithm>

#include "base/crc32c.h"
#include "base/error.h"
#include "base/varint.h"
#include "storage/segment/binding.h"

namespace catamaran::migrate {
namespace {

constexpr size_t kDamageWindowBytes = 64 << 10;
// A position in a batch's header, which ends with its record count.
constexpr size_t kAfterLastOffsetDelta = 27;

bool AllZero(std::string_view bytes) { return bytes.find_first_not_of('\0') == bytes.npos; }

int32_t FieldBefore(std::string_view head, size_t end) {
  return LoadBigEndian<int32_t>(&head[end - sizeof(int32_t)]);
}

}  // namespace

BehindDamage::BehindDamage(storage::PooledFile& log, uint64_t bytes, BindFile& binds,
                           const TopicPartitionId& partition, const storage::IndexEntry& damage)
    : window_(log, bytes, kDamageWindowBytes),
      bytes_(bytes),
      binds_(binds),
      partition_(partition),
      damage_(damage),
      summed_to_(damage.position + storage::kSealedHeadBytes) {}

absl::StatusOr<BehindDamage::Belief> BehindDamage::Judge(const BatchHeader& batch,
                                                         uint64_t position) {
  if (position < damage_.position + kBatchHeaderBytes) return Belief::kNo;
  if (head_.empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(head_, window_.At(damage_.position, kBatchHeaderBytes));
    head_.resize(kBatchHeaderBytes);
  }
  const uint64_t distance = position - damage_.position;
  CATAMARAN_ASSIGN_OR_RETURN(const bool has_checksum, HasChecksumUpTo(position));
  const absl::StatusOr<BatchHeader> damaged = ParseBatchHeader(head_);
  const bool is_within =
      damaged.ok() && damaged->base_offset == damage_.offset && distance < damaged->size_bytes();
  if (is_within && !has_checksum) return Belief::kNo;

  // If the damage is a single batch, two of its fields say which offset follows.
  const bool has_length = FieldBefore(head_, kBatchLengthPrefixBytes) ==
                          static_cast<int64_t>(distance - kBatchLengthPrefixBytes);
  const bool is_single = (has_checksum || has_length) &&
                         !AllZero(std::string_view(head_).substr(kAfterLastOffsetDelta));
  const int64_t offsets = batch.base_offset - damage_.offset;
  if (is_single && (FieldBefore(head_, kAfterLastOffsetDelta) == offsets - 1 ||
                    FieldBefore(head_, kBatchHeaderBytes) == offsets)) {
    return Belief::kYes;
  }
  const uint64_t end = position + batch.size_bytes();
  if (end == bytes_) {
    CATAMARAN_ASSIGN_OR_RETURN(const bool is_moved, IsMovedLastBatch(batch));
    return is_single || is_moved ? Belief::kNo : Belief::kYes;
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view after, window_.At(end, sizeof(int64_t)));
  if (after.size() == sizeof(int64_t) &&
      Offset(LoadBigEndian<int64_t>(after.data())) == batch.next_offset()) {
    return Belief::kYes;
  }
  // A record's value follows its length, which isn't zero.
  CATAMARAN_ASSIGN_OR_RETURN(const std::string_view before,
                             window_.At(position - kBatchHeaderBytes, kBatchHeaderBytes));
  return AllZero(before) ? Belief::kIfNoOther : Belief::kNo;
}

// Then the damaged batch ends there, and only a field before its checksum is wrong.
absl::StatusOr<bool> BehindDamage::HasChecksumUpTo(uint64_t end) {
  while (summed_to_ < end) {
    const size_t length = std::min<uint64_t>(end - summed_to_, kDamageWindowBytes);
    CATAMARAN_ASSIGN_OR_RETURN(const std::string_view bytes, window_.At(summed_to_, length));
    if (bytes.empty()) return false;
    sum_ = ExtendCrc32c(sum_, bytes);
    summed_to_ += bytes.size();
  }
  return sum_ == static_cast<uint32_t>(FieldBefore(head_, storage::kSealedHeadBytes));
}

// Whether the last bind entry has this batch at another offset, and not as one of a few equal ones.
absl::StatusOr<bool> BehindDamage::IsMovedLastBatch(const BatchHeader& batch) {
  constexpr int64_t kRepeatsMax = 1'000;
  CATAMARAN_ASSIGN_OR_RETURN(const BindEntry last, binds_.Last());
  const uint32_t binding =
      storage::BindingOf(partition_, last.base_offset, batch.leader_epoch, batch.crc);
  if (last.base_offset <= damage_.offset || last.binding != binding) return false;
  const int64_t distance = batch.base_offset - last.base_offset;
  const int64_t offsets = batch.next_offset() - batch.base_offset;
  return distance < 0 || distance % offsets != 0 || distance / offsets > kRepeatsMax;
}

}  // namespace catamaran::migrate
