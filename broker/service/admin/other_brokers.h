// What this broker asks others for administration, in calls of the public API.
#pragma once

#include <vector>

#include "broker/routing/router.h"
#include "broker/service/admin/findings.h"
#include "broker/service/admin/partitions.h"

namespace catamaran::v1 {
class GetClusterHealthResponse;
class Quorum;
}  // namespace catamaran::v1

namespace catamaran::broker {

struct QuorumView;  // quorum.h

// Each function asks a remote broker (Router::IsRemote), and replies by the deadline or a little
// later.

// Replies with the findings that `broker` has without asking others.
void AskForHealth(const Router& router, BrokerId broker, MonotonicTime deadline,
                  Reply<std::vector<HealthFinding>> reply);
void AskForQuorum(const Router& router, BrokerId leader, const Caller& caller,
                  MonotonicTime deadline, Reply<QuorumView> reply);
void AskForTime(const Router& router, BrokerId broker, MonotonicTime deadline,
                Reply<TimestampMs> reply);
// This one can also ask this broker.
void AskForSizes(const ServiceContext& context, BrokerId broker, bool of_trash,
                 MonotonicTime deadline, Reply<BrokerSizes> reply);

// Leaves out the examples of partitions, which every broker finds in its own metadata.
std::vector<HealthFinding> FindingsFromProto(const v1::GetClusterHealthResponse& health);
// Converts a leader's term, its commit index and the members.
QuorumView LeaderViewFromProto(const v1::Quorum& quorum);

}  // namespace catamaran::broker
