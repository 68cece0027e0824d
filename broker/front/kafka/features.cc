#include "broker/front/kafka/features.h"

#include "metadata/image/feature_level.h"

namespace catamaran::broker::kafka {

std::vector<KafkaFeature> KafkaFeaturesAt(int32_t feature_level) {
  std::vector<KafkaFeature> features;
  // Clients that know version 2 use an epoch for each transaction (KIP-890).
  if (feature_level >= metadata::kFeatureLevelOfTransactions) {
    features.push_back({"transaction.version", 2});
  }
  // Share groups with dead letters (KIP-1191).
  if (feature_level >= metadata::kFeatureLevelOfQueues) features.push_back({"share.version", 2});
  features.push_back({"group.version", 1});                     // the consumer protocol (KIP-848)
  features.push_back({"eligible.leader.replicas.version", 1});  // KIP-966
  // 4.2-IV1, although Kafka 4.4 has 33. Kafka UI looks the number up in a table that ends here, and
  // turns its functions off for a number that it doesn't find.
  features.push_back({"metadata.version", 29});
  return features;
}

}  // namespace catamaran::broker::kafka
