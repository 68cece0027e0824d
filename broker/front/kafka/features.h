// The features that ApiVersions lists (KIP-584). Clients choose a protocol by them, and tools take
// them for the broker's release. No request changes them.
#pragma once

#include <array>
#include <cstdint>
#include <string_view>

namespace catamaran::broker::kafka {

struct KafkaFeature {
  std::string_view name;
  int16_t version;
};

// A feature that isn't listed has the version 0, which means that it's off.
inline constexpr std::array kKafkaFeatures = {
    // Clients that know version 2 use an epoch for each transaction (KIP-890).
    KafkaFeature{"transaction.version", 2},
    KafkaFeature{"share.version", 2},  // share groups with dead letters (KIP-1191)
    KafkaFeature{"group.version", 1},  // the consumer protocol (KIP-848)
    KafkaFeature{"eligible.leader.replicas.version", 1},  // KIP-966
    // 4.2-IV1, although Kafka 4.4 has 33. Kafka UI looks the number up in a table that ends here,
    // and turns its functions off for a number that it doesn't find.
    KafkaFeature{"metadata.version", 29}};

}  // namespace catamaran::broker::kafka
