#include "storage/segment/seal.h"

#include <cstring>

#include "base/crc32c.h"
#include "base/varint.h"
#include "storage/segment/checkpoint_file.h"

namespace catamaran::storage {
namespace {

// The bits of a sealed batch's magic. The lowest six say by how much its epoch exceeds its
// predecessor's.
constexpr uint8_t kSealedBit = 0x80;
constexpr uint8_t kFollowsSyncedBit = 0x40;
constexpr uint8_t kUnknownRise = 0x3f;

constexpr size_t kFrameVersionPosition = 6;
constexpr uint16_t kSealedFrameVersion = 2;

uint32_t MaskOf(const TopicPartitionId& partition, const SealPlace& place, Offset offset,
                LeaderEpoch epoch, uint8_t magic) {
  char bytes[53];
  std::memcpy(bytes, partition.topic.uuid.bytes().data(), 16);
  StoreBigEndian<int32_t>(bytes + 16, partition.partition.value());
  StoreBigEndian<int64_t>(bytes + 20, place.segment.base.value());
  StoreBigEndian<int32_t>(bytes + 28, place.segment.generation);
  StoreBigEndian<uint64_t>(bytes + 32, place.position);
  StoreBigEndian<int64_t>(bytes + 40, offset.value());
  StoreBigEndian<int32_t>(bytes + 48, epoch.value());
  bytes[52] = static_cast<char>(magic);
  // CRCs are linear. Without the odd factor, a wrong bit here would cancel one in the records, and
  // another partition would look like another salt.
  return Crc32c(std::string_view(bytes, sizeof(bytes))) * 0x9e3779b1u;
}

void MaskFrame(const LogKey& key, const SealPlace& of, uint16_t version, std::string* frame) {
  StoreBigEndian<uint16_t>(frame->data() + kFrameVersionPosition, version);
  char* const crc = frame->data() + frame->size() - kFrameTrailerBytes;
  const uint32_t mask = MaskOf(key.partition, of, Offset(0), LeaderEpoch(0), 0);
  StoreBigEndian<uint32_t>(crc, LoadBigEndian<uint32_t>(crc) ^ mask);
}

}  // namespace

SealedHead SealBatch(const LogKey& key, const SealPlace& place, const BatchHeader& header,
                     const SealNotes& notes) {
  int64_t rise = int64_t{header.leader_epoch.value()} - notes.epoch_before.value();
  if (notes.epoch_before == kNoLeaderEpoch || rise < 0 || rise > kUnknownRise) rise = kUnknownRise;
  const auto magic =
      static_cast<uint8_t>(kSealedBit | (notes.follows_synced ? kFollowsSyncedBit : 0) | rise);
  const uint32_t mask =
      MaskOf(key.partition, place, header.base_offset, header.leader_epoch, magic);
  SealedHead head;
  PatchBaseOffset(head.data(), header.base_offset);
  StoreBigEndian<int32_t>(head.data() + sizeof(int64_t), header.length);
  PatchLeaderEpoch(head.data(), header.leader_epoch);
  head[kMagicPosition] = static_cast<char>(magic);
  StoreBigEndian<uint32_t>(head.data() + kMagicPosition + 1, header.crc ^ mask ^ key.salt);
  return head;
}

std::optional<StoredHeader> ParseStoredHeader(const LogKey& key, const SealPlace& place,
                                              std::string_view bytes) {
  constexpr Offset kBaseOffsetMax(INT64_MAX - INT32_MAX - 1);  // no next offset overflows
  if (bytes.size() < kBatchHeaderBytes) return std::nullopt;
  char plain[kBatchHeaderBytes];
  std::memcpy(plain, bytes.data(), sizeof(plain));
  const bool is_sealed = IsSealedMagic(plain[kMagicPosition]);
  if (is_sealed) plain[kMagicPosition] = kBatchMagic;
  absl::StatusOr<BatchHeader> header = ParseBatchHeader(std::string_view(plain, sizeof(plain)));
  if (!header.ok() || header->last_offset_delta < 0 || header->base_offset < Offset(0) ||
      header->base_offset > kBaseOffsetMax) {
    return std::nullopt;
  }
  if (!is_sealed) return StoredHeader{*header, std::nullopt};

  const auto magic = static_cast<uint8_t>(bytes[kMagicPosition]);
  const LeaderEpoch epoch = header->leader_epoch;
  header->crc ^= MaskOf(key.partition, place, header->base_offset, epoch, magic) ^ key.salt;
  const int32_t rise = magic & kUnknownRise;
  const bool is_known = rise != kUnknownRise && rise <= epoch.value();
  return StoredHeader{*header,
                      SealNotes{is_known ? LeaderEpoch(epoch.value() - rise) : kNoLeaderEpoch,
                                (magic & kFollowsSyncedBit) != 0}};
}

void UnsealBatch(const BatchHeader& header, char* batch) {
  batch[kMagicPosition] = kBatchMagic;
  StoreBigEndian<uint32_t>(batch + kMagicPosition + 1, header.crc);
}

std::string SealFrame(const LogKey& key, std::string frame, const SealPlace& of) {
  MaskFrame(key, of, kSealedFrameVersion, &frame);
  return frame;
}

std::string UnsealFrame(const LogKey& key, std::string file, const SealPlace& of) {
  if (file.size() < kFrameHeaderBytes + kFrameTrailerBytes ||
      LoadBigEndian<uint16_t>(file.data() + kFrameVersionPosition) != kSealedFrameVersion) {
    return "";
  }
  MaskFrame(key, of, kFrameVersion, &file);
  return file;
}

}  // namespace catamaran::storage
