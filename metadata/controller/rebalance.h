// Computes a more even distribution of replicas and preferred leaders. Pure: equal arguments give
// equal plans.
//
// The rules, most important first. Each of them changes as little as possible, and breaks no
// earlier one:
//
// clang-format off
//   1. No copy fills a disk (ReplicaBook::HasRoom).
//   2. The replicas of a partition are distributed over racks: no rack has two more than another
//      that has a broker left for it. A broker without a rack counts as its own rack.
//   3. No broker has two replicas of one topic more than another, since the partitions of a topic
//      usually share its load and its growth.
//   4. No broker has kLevelPercent of the mean more bytes than another, if moving a partition or
//      exchanging two of a topic gains enough for what it copies.
//   5. No broker has two replicas more than another, as far as small partitions can level that.
//   6. No broker is the preferred leader of two partitions more than another broker with replicas
//      of them. This moves no data.
// clang-format on
//
// The plan is based on the replicas that brokers will have after all current moves. Brokers that
// are fenced, draining or being decommissioned get no replicas.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"
#include "metadata/controller/cluster_sizes.h"
#include "metadata/image/image.h"

namespace catamaran::metadata {

inline constexpr int64_t kLevelPercent = 3;

struct PlannedMove {
  TopicPartitionId partition;
  std::string topic;
  BrokerList from;
  BrokerList to;
  // False: only the preferred leader changes.
  bool copies() const;
};

// At most `copies_max` partitions get new replicas. Current moves aren't changed. Sorted by topic
// and partition.
std::vector<PlannedMove> PlanRebalance(const MetadataImage& image, size_t copies_max,
                                       const ClusterSizes& sizes = {});

}  // namespace catamaran::metadata
