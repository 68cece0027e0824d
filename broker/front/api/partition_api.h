// PartitionService without gRPC: reassignments, rebalance plans, and the sizes of local replicas.
#pragma once

#include "broker/front/api/api_context.h"
#include "catamaran/v1/partition_service.pb.h"

namespace catamaran::broker {

// Thread-safe. `context` must outlive it and the calls.
class PartitionApi {
 public:
  explicit PartitionApi(const ApiContext* context) : context_(context) {}

  void ReassignPartitions(const CallContext& call, v1::ReassignPartitionsRequest request,
                          Reply<v1::ReassignPartitionsResponse> reply);
  void PlanRebalance(const CallContext& call, v1::PlanRebalanceRequest request,
                     Reply<v1::PlanRebalanceResponse> reply);
  void ListReplicaSizes(const CallContext& call, v1::ListReplicaSizesRequest request,
                        Reply<v1::ListReplicaSizesResponse> reply);

 private:
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
