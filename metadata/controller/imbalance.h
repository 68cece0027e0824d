// What the controller tells health about the distribution of the data. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>

#include "base/ids.h"
#include "metadata/controller/cluster_sizes.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

// Two brokers whose shares differ by far more than a rebalance leaves.
struct Skew {
  struct Share {
    BrokerId broker = kNoBroker;
    int64_t replicas = 0;
    int64_t bytes = 0;
  };
  Share fullest;
  Share emptiest;
};

// A skew is a quarter of the bytes and 1 GiB, or half of the replicas and four. Only brokers of one
// rack are compared, since racks of different sizes must differ. A broker that is alone in its rack
// counts if it has under a tenth of the fullest one's share. There is none while partitions move.
// `log_bytes`: by broker, as far as they are known.
std::optional<Skew> FindSkew(const MetadataImage& image,
                             const std::map<BrokerId, int64_t>& log_bytes);

// The partitions that can't leave decommissioned brokers, only because no disk has room for them.
int64_t CountStranded(const MetadataImage& image, const ClusterSizes& sizes);

struct Imbalance {
  std::optional<Skew> skew;
  int64_t stranded = 0;
  bool rebalances = false;  // by itself
};

}  // namespace catamaran::metadata
