// What people learn of tiering on one broker.
#pragma once

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "base/clock.h"
#include "metadata/image/tier.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

struct TierLeaderStatus {
  TopicPartitionId partition;
  metadata::TierRef state;  // not null
  int64_t local_bytes = 0;
  int64_t pending_bytes = 0;
  Duration lag{0};    // 0 while uploads are paused
  std::string stall;  // why work doesn't advance, and what to do. Empty: it does
};

struct TierStatus {
  std::vector<TierLeaderStatus> led;
  std::string catalog_stall;
};

// The uploads of one broker between its start and its stop (histories.h).
struct StoredHistory {
  uint32_t id = 0;
  Offset from{0};
  Offset to{0};
  LeaderEpoch epoch{0};                      // of the last one
  TimestampMs newest_record = kNoTimestamp;  // in the last one
};

// What a person allows a repair to do.
struct TierRepairOrder {
  bool accepts_loss = false;
  std::vector<uint32_t> histories;  // whose objects can stand in for lost ones
  bool operator==(const TierRepairOrder&) const = default;
};

struct TierRepair {
  bool is_finished = false;
  bool has_changed = false;
  std::vector<storage::DamagedRange> lost;
  std::vector<StoredHistory> others;  // have some of the lost offsets, but maybe other records
};

// One step of reading a partition's objects.
struct TierVerification {
  Offset next{0};  // where the next step begins
  Offset end{0};
  Offset local_start{0};
  int64_t intact_bytes = 0;
  std::vector<std::pair<storage::DamagedRange, absl::Status>> unreadable;
};

}  // namespace catamaran::broker
