// Tells for how long a broker's disk has room, and which topics take it. By default no topic
// deletes records, so a disk fills until a person decides. Pure.
#pragma once

#include <chrono>
#include <optional>

#include "base/clock.h"
#include "broker/service/admin/findings.h"
#include "broker/service/admin/partitions.h"

namespace catamaran::broker {

// With less time left, health informs, and then warns.
inline constexpr Duration kRoomToldBelow = std::chrono::hours(30 * 24);
inline constexpr Duration kRoomWarnedBelow = std::chrono::hours(3 * 24);

inline bool IsRoomShort(std::optional<Duration> full_in) {
  return full_in.has_value() && *full_in < kRoomToldBelow;
}

// `full_in` is short. `sizes` are those of `broker`, and empty if they aren't known.
HealthFinding FindingOfRoom(BrokerId broker, Duration full_in, const BrokerSizes& sizes);

}  // namespace catamaran::broker
