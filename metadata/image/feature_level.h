// The feature levels of the metadata. Each level adds records, files or messages, and none of them
// is written while the cluster's level is lower (FeatureLevelRecord). A released level never
// changes.
//
// Most of the broker includes this header, so a new level leaves it alone: raise the number in
// feature_level.cc, and declare the level's constant beside the code that waits for it.
#pragma once

#include <cstdint>

namespace catamaran::metadata {

// The lowest level at which brokers of this version serve, and the highest one that they know.
inline constexpr int32_t kFeatureLevelMin = 24;
extern const int32_t kFeatureLevelMax;

// Whether this version only replays metadata of that level, and raises the level before a broker
// serves (metadata/controller/roll_call.h). A new cluster has level 0 until its first record.
constexpr bool IsOlderCluster(int32_t level) { return level > 0 && level < kFeatureLevelMin; }

}  // namespace catamaran::metadata
