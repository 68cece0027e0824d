// Behind damage, bytes that look like a plain batch can be a record's value, or have a damaged
// offset. Without a bind entry, only their surroundings can speak for them.
#pragma once

#include <optional>

#include "absl/status/statusor.h"
#include "migrate/bind_file.h"
#include "storage/segment/seal.h"

namespace catamaran::migrate {

// For one damaged place. Blocking. One owner; both files must outlive it.
class BehindDamage {
 public:
  enum class Belief : uint8_t { kNo, kIfNoOther, kYes };

  // The batch with the offset of `damage` should have begun there. The segment has `bytes`.
  BehindDamage(storage::PooledFile& log, uint64_t bytes, BindFile& binds,
               const TopicPartitionId& partition, const storage::IndexEntry& damage);

  // Whether this batch, which has its checksum, is one of the log. Positions must ascend.
  absl::StatusOr<Belief> Judge(const BatchHeader& batch, uint64_t position);

 private:
  absl::StatusOr<bool> HasChecksumUpTo(uint64_t end);
  absl::StatusOr<bool> IsMovedLastBatch(const BatchHeader& batch);

  storage::FileWindow window_;
  const uint64_t bytes_;
  BindFile& binds_;
  const TopicPartitionId partition_;
  const storage::IndexEntry damage_;
  std::string head_;  // of the damaged batch, once it's read
  uint64_t summed_to_;
  uint32_t sum_ = 0;
};

}  // namespace catamaran::migrate
