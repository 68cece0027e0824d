// The cluster's health, with the problems that only each broker itself knows.
#pragma once

#include <chrono>

#include "broker/service/admin/cluster_health.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// A broker that doesn't answer in this time is reported without problems.
inline constexpr Duration kStorageTroubleWait = std::chrono::seconds(2);

// Asks the other brokers, unless one of them has sent the call. Needs Describe on the cluster,
// which also shows the names of affected topics.
void CheckHealth(const ServiceContext& context, const CallContext& call, Reply<HealthReport> reply);

// Removes the partitions of topics that the caller can't describe.
void HideExamples(const ServiceContext& context, const Caller& caller,
                  std::vector<PartitionHealth>* examples);

}  // namespace catamaran::broker
