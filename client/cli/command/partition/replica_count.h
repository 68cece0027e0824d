// Chooses the brokers when partitions get another number of replicas. Pure.
#pragma once

#include <vector>

#include "absl/status/statusor.h"
#include "client/admin.h"

namespace catamaran::cli {

// Returns `count` replicas for each of `selected`, which are partitions of `topic`. It starts from
// a partition's replicas, or from the target of its move, and keeps their order.
// - It adds running brokers that aren't being decommissioned: from the racks that the partition
//   uses least, then those with the fewest replicas of the topic, then of all topics.
// - It removes replicas that aren't in sync first, and the leader and the preferred leader last.
//   Among the others, it takes them from the most used racks and brokers.
// kReplicationUnavailable: too few brokers can take a replica.
absl::StatusOr<std::vector<std::vector<BrokerId>>> PlanReplicaCount(
    const client::TopicDescription& topic, const std::vector<PartitionIndex>& selected,
    const std::vector<client::BrokerDetails>& brokers, size_t count);

}  // namespace catamaran::cli
