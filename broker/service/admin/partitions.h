// Plans for a rebalance, and the sizes of this broker's replicas. Both need Describe on the
// cluster.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "broker/service/service_context.h"
#include "metadata/controller/rebalance.h"

namespace catamaran::broker {

// `copies_max`: 0 for as many as the controller accepts.
void PlanMoves(const ServiceContext& context, const Caller& caller, size_t copies_max,
               Reply<std::vector<metadata::PlannedMove>> reply);

// Bytes by topic and partition, without empty replicas and topics that the caller can't describe.
using ReplicaSizes = std::map<std::pair<std::string, PartitionIndex>, int64_t>;
void MeasureReplicas(const ServiceContext& context, const Caller& caller,
                     Reply<ReplicaSizes> reply);

}  // namespace catamaran::broker
