// Plans for a rebalance, and the sizes of this broker's replicas. Both need Describe on the
// cluster.
#pragma once

#include <string>
#include <vector>

#include "broker/service/service_context.h"
#include "metadata/controller/rebalance.h"

namespace catamaran::broker {

// `copies_max`: 0 for as many as the controller accepts. kLeaderUnknown: a running broker hasn't
// told the sizes of its replicas.
void PlanMoves(const ServiceContext& context, const Caller& caller, size_t copies_max,
               Reply<std::vector<metadata::PlannedMove>> reply);

struct ReplicaSize {
  std::string topic;
  PartitionIndex partition{0};
  int64_t bytes = 0;
  PartitionView view;
  TopicId topic_id = {};
};
// By topic and partition, without replicas that never had a record, and without topics that the
// caller can't describe. `of_trash`: the topics in the trash, instead of the others.
using ReplicaSizes = std::vector<ReplicaSize>;
void MeasureReplicas(const ServiceContext& context, const Caller& caller, Reply<ReplicaSizes> reply,
                     bool of_trash = false);

// What one broker tells of its disk.
struct BrokerSizes {
  ReplicaSizes replicas;    // without their views
  int64_t total_bytes = 0;  // 0: not known
  int64_t free_bytes = 0;
};

}  // namespace catamaran::broker
