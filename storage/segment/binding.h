// The binding of a batch to its partition, offset and epoch, by which replicas compare batches.
// Unlike a seal, it's the same on all of them.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "base/batch/batch.h"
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

// Whole batches that have the binding which their sender has computed. So they are of this
// partition, and have the offsets and epochs that they have in the sender's log. Only Check() makes
// any. It doesn't read their records: whoever writes a batch compares its checksum first.
class BoundBatches {
 public:
  struct Batch {
    BatchHeader header;
    std::string_view bytes;
  };

  BoundBatches() = default;
  static std::optional<BoundBatches> Check(const TopicPartitionId& partition,
                                           std::vector<Buffer> runs, uint32_t binding);

  bool empty() const { return batches_.empty(); }
  auto begin() const { return batches_.begin(); }
  auto end() const { return batches_.end(); }

 private:
  std::vector<Buffer> runs_;  // own the bytes
  std::vector<Batch> batches_;
};

}  // namespace catamaran::storage
