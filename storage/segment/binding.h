// The binding of a batch to its partition and offset (S2 in docs/invariants.md): the batch's entry
// in `<segment>.bind`.
#pragma once

#include <cstdint>
#include <string>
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

// One entry, big-endian, kBindEntryBytes long. Eight-byte fields are aligned to eight bytes, so
// that a torn sector never leaves half a field.
struct BindEntry {
  Offset base_offset{0};
  LeaderEpoch leader_epoch{0};
  uint32_t binding = 0;
  // Everything below this offset was durable when the batch was written. Distinguishes a gap after
  // a power loss from damage (log/recovery_rules.h).
  Offset synced_end{0};
  bool operator==(const BindEntry&) const = default;
};
inline constexpr size_t kBindEntryBytes = 24;

void AppendBindEntry(const BindEntry& entry, std::string* out);
// `at` points to kBindEntryBytes bytes.
BindEntry ReadBindEntry(const char* at);

// The entry of a stamped batch.
BindEntry MakeBindEntry(const TopicPartitionId& partition, const BatchHeader& header,
                        Offset synced_end);
// Whether `entry` belongs to this batch at this offset.
bool BindEntryMatches(const BindEntry& entry, const TopicPartitionId& partition,
                      const BatchHeader& header);

}  // namespace catamaran::storage
