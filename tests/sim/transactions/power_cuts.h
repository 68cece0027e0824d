// Remembers which brokers have lost power, and which partitions depended on them.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <vector>

#include "tests/sim/sim_broker.h"

namespace catamaran::sim {

class PowerCuts {
 public:
  // Between events, so often that it sees every in-sync set that lasts.
  void Observe(const std::vector<std::unique_ptr<SimBroker>>& brokers, MonotonicTime now);

  // Whether an `async` partition has had, since that time, in-sync and eligible replicas that have
  // all lost power since then.
  bool HitAllReplicas(TopicPartitionId partition, MonotonicTime since) const;

  const metadata::MetadataImage& newest_image() const { return *image_; }

 private:
  struct Machine {
    uint64_t cuts = 0;
    bool is_out = false;
    MonotonicTime out_until;  // it serves again only then
  };

  metadata::ImageRef image_ = std::make_shared<metadata::MetadataImage>();
  std::map<BrokerId, Machine> machines_;
  // Until when a partition had each set. kNever: it still has.
  std::map<TopicPartitionId, std::map<std::set<BrokerId>, MonotonicTime>> holders_;
};

}  // namespace catamaran::sim
