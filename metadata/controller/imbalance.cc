#include "metadata/controller/imbalance.h"

#include <algorithm>
#include <string>
#include <vector>

#include "metadata/controller/partition_moves.h"
#include "metadata/controller/placement.h"
#include "metadata/controller/replica_book.h"

namespace catamaran::metadata {
namespace {

struct SkewMeasure {
  int64_t Skew::Share::*amount;
  int64_t difference_min;
  int64_t percent_max;  // of the fullest one's, that the emptiest one has
};
constexpr SkewMeasure kSkewInBytes{&Skew::Share::bytes, int64_t{1} << 30, 75};
constexpr SkewMeasure kSkewInReplicas{&Skew::Share::replicas, 4, 50};
constexpr int64_t kLoneBrokerPercentMax = 10;

}  // namespace

std::optional<Skew> FindSkew(const MetadataImage& image,
                             const std::map<BrokerId, int64_t>& log_bytes) {
  if (!image.moving().empty()) return std::nullopt;
  std::vector<Skew::Share> all;
  std::map<std::string, std::vector<Skew::Share>> racks;
  bool has_much = false;
  for (const BrokerLoad& load : CountLoads(image)) {
    const auto bytes = log_bytes.find(load.id);
    if (bytes == log_bytes.end()) continue;
    has_much |= bytes->second >= kSkewInBytes.difference_min;
    racks[load.rack].push_back(
        all.emplace_back(Skew::Share{load.id, load.replicas, bytes->second}));
  }
  // Where the bytes are level, large and small partitions explain different numbers of replicas.
  const SkewMeasure& measure = has_much ? kSkewInBytes : kSkewInReplicas;
  const auto has_less = [&measure](const Skew::Share& a, const Skew::Share& b) {
    return a.*measure.amount < b.*measure.amount;
  };
  for (const auto& [rack, shares] : racks) {
    const bool is_alone = shares.size() == 1;
    const std::vector<Skew::Share>& others = is_alone ? all : shares;
    const Skew skew{*std::max_element(others.begin(), others.end(), has_less),
                    *std::min_element(shares.begin(), shares.end(), has_less)};
    const int64_t most = skew.fullest.*measure.amount;
    const int64_t least = skew.emptiest.*measure.amount;
    if (most - least >= measure.difference_min &&
        100 * least < most * (is_alone ? kLoneBrokerPercentMax : measure.percent_max)) {
      return skew;
    }
  }
  return std::nullopt;
}

int64_t CountStranded(const MetadataImage& image, const ClusterSizes& sizes) {
  const auto leaves = [&image](BrokerId id) {
    const auto it = image.brokers().find(id);
    return it != image.brokers().end() && it->second.decommissioning;
  };
  ReplicaBook book(image, sizes);
  int64_t stranded = 0;
  for (const TopicRef& topic : image.stored_topics()) {
    TopicShares shares;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const BrokerList& replicas = FinalReplicas(topic->partitions[i]);
      if (std::none_of(replicas.begin(), replicas.end(), leaves)) continue;
      if (book.Replace(replicas, leaves, BookEntryOf(*topic, i, sizes), &shares)) continue;
      if (book.Replace(replicas, leaves, {}, &shares)) ++stranded;
    }
  }
  return stranded;
}

}  // namespace catamaran::metadata
