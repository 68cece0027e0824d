// What people learn of tiering on one broker.
#pragma once

#include <string>
#include <vector>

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

struct TierRepair {
  bool is_finished = false;
  bool has_changed = false;
  std::vector<storage::DamagedRange> lost;
};

}  // namespace catamaran::broker
