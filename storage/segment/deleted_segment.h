// Information about a segment that a log deletes, for the broker's log output.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace catamaran::storage {

enum class DeletionReason : uint8_t {
  kLogStart,   // the log start was moved: by delete-records, or, on a follower, by the leader
  kAge,        // retention.ms
  kSize,       // retention.bytes
  kInBucket,   // local.retention.*: readers still get its records
  kTierStart,  // retention.* or delete-records, in a tiered partition
};

struct DeletedSegment {
  Offset first{0};  // of its readable records
  Offset last{0};
  DeletionReason reason = DeletionReason::kLogStart;
  // For kAge and kSize: the setting, in milliseconds or bytes, and the value compared with it: the
  // age, or the size of the log without this segment.
  int64_t limit = 0;
  int64_t actual = 0;
  // For kAge: the start of the age, and whether that is the time at which the records arrived, and
  // not their own timestamp.
  TimestampMs counted_from = kNoTimestamp;
  bool from_arrival = false;
};

}  // namespace catamaran::storage
