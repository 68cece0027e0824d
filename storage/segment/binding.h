// The binding of a batch to its partition, offset and epoch, by which replicas compare batches.
// Unlike a seal, it's the same on all of them.
#pragma once

#include <cstdint>
#include <vector>

#include "base/buffer.h"
#include "base/ids.h"

namespace catamaran::storage {

// CRC-32C over topic id (16 bytes), partition (i32), base offset (i64), leader epoch (i32) and
// batch CRC (u32), big-endian. Peers send and check the same value.
uint32_t BindingOf(const TopicPartitionId& partition, Offset base_offset, LeaderEpoch epoch,
                   uint32_t batch_crc);

// CRC-32C over the bindings of all batches in `runs`. A leader sends it with the batches, and its
// follower checks it. Each run must be a concatenation of whole batches, otherwise the result is 0.
uint32_t BindingOfRuns(const TopicPartitionId& partition, const std::vector<Buffer>& runs);

}  // namespace catamaran::storage
