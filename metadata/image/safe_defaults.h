// The feature level at which the built-in defaults of topics, groups and queues stop losing
// records. Below it they are those of 0.5.0, so that all brokers of a rolling upgrade decide alike.
#pragma once

#include <cstdint>

namespace catamaran::metadata {

// From this level on, no built-in default deletes or skips records, or lets offsets expire.
inline constexpr int32_t kFeatureLevelOfSafeDefaults = 25;

// The default of retention.ms and of groups.offsets_retention_ms below that level.
inline constexpr char kWeekMsText[] = "604800000";

}  // namespace catamaran::metadata
