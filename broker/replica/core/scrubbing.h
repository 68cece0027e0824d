// The pace of the scrub (scrubber.h) and of repairs (repair.h), and what they report.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>

#include "absl/status/status.h"
#include "base/clock.h"
#include "metadata/image/broker_list.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// Bytes that one step reads and verifies before other work gets a turn.
inline constexpr size_t kScrubStepBytes = 1 << 20;
// Bytes requested from another replica at a time. A larger batch is sent alone.
inline constexpr size_t kRepairBytes = 256 << 10;
inline constexpr Duration kRepairAgainAfter = std::chrono::seconds(1);
// Both count from the last bytes that a replica has sent. After the second, the damage stays until
// the next round of the scrub, or until a read hits it.
inline constexpr Duration kSilentReplicaIsAbsentAfter = std::chrono::milliseconds(1'500);
inline constexpr Duration kRepairPatience = std::chrono::seconds(7);
// A repair goes on behind so many batches that are damaged on other replicas, too. A read of a
// later one starts a repair of its own.
inline constexpr int kLostPlacesMax = 16;

// After a replica couldn't be verified for a move.
inline constexpr Duration kVerifyAgainAfter = std::chrono::seconds(30);

// Why a partition's readers get an error that no retry ends.
struct Unreadable {
  std::optional<storage::DamagedRange> range;  // none: the log can't be opened, or has failed
  absl::Status cause;                          // without a range
  // The replicas that might have the range. The partition takes no writes until they have answered.
  metadata::BrokerList awaited = {};
  bool operator==(const Unreadable&) const = default;
};

}  // namespace catamaran::broker
