#include "storage/segment/binding.h"

#include <cstring>
#include <utility>

#include "base/crc32c.h"
#include "base/varint.h"

namespace catamaran::storage {

uint32_t BindingOf(const TopicPartitionId& partition, Offset base_offset, LeaderEpoch epoch,
                   uint32_t batch_crc) {
  char bytes[36];
  std::memcpy(bytes, partition.topic.uuid.bytes().data(), 16);
  StoreBigEndian<int32_t>(bytes + 16, partition.partition.value());
  StoreBigEndian<int64_t>(bytes + 20, base_offset.value());
  StoreBigEndian<int32_t>(bytes + 28, epoch.value());
  StoreBigEndian<uint32_t>(bytes + 32, batch_crc);
  return Crc32c(std::string_view(bytes, sizeof(bytes)));
}

uint32_t BindingOfRuns(const TopicPartitionId& partition, const std::vector<Buffer>& runs) {
  uint32_t all = 0;
  for (const Buffer& run : runs) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return 0;
      char binding[4];
      StoreBigEndian<uint32_t>(
          binding, BindingOf(partition, header->base_offset, header->leader_epoch, header->crc));
      all = ExtendCrc32c(all, std::string_view(binding, sizeof(binding)));
      rest.remove_prefix(header->size_bytes());
    }
  }
  return all;
}

std::optional<BoundBatches> BoundBatches::Check(const TopicPartitionId& partition,
                                                std::vector<Buffer> runs, uint32_t binding) {
  if (BindingOfRuns(partition, runs) != binding) return std::nullopt;
  BoundBatches bound;
  bound.runs_ = std::move(runs);
  for (const Buffer& run : bound.runs_) {
    for (std::string_view rest = run.view(); !rest.empty();) {
      const auto header = ParseBatchHeader(rest);
      if (!header.ok() || header->size_bytes() > rest.size()) return std::nullopt;
      bound.batches_.push_back({*header, rest.substr(0, header->size_bytes())});
      rest.remove_prefix(header->size_bytes());
    }
  }
  return bound;
}

}  // namespace catamaran::storage
