// The features that ApiVersions lists (KIP-584). Clients choose a protocol by them, and tools take
// them for the broker's release. They follow from the feature level, and no request changes them.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

namespace catamaran::broker::kafka {

struct KafkaFeature {
  std::string_view name;
  int16_t version;
};

// A feature that isn't listed has the version 0, which means that it's off.
std::vector<KafkaFeature> KafkaFeaturesAt(int32_t feature_level);

}  // namespace catamaran::broker::kafka
