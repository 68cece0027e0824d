// PartitionService without gRPC: reassignments, rebalance plans, and the sizes of local replicas.
#pragma once

#include "broker/front/api/api_context.h"
#include "broker/service/call.h"
#include "catamaran/v1/partition_service.pb.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker {

// Thread-safe; keeps no state of its own. Both must outlive it and the calls.
class PartitionApi {
 public:
  PartitionApi(metadata::MetadataService* service, const ApiContext* context)
      : service_(service), context_(context) {}

  // Errors: those of a ReassignPartitionsCommand.
  void ReassignPartitions(const CallContext& call, v1::ReassignPartitionsRequest request,
                          Reply<v1::ReassignPartitionsResponse> reply);
  // kInvalidArgument for a negative number.
  void PlanRebalance(const CallContext& call, v1::PlanRebalanceRequest request,
                     Reply<v1::PlanRebalanceResponse> reply);
  void ListReplicaSizes(const CallContext& call, v1::ListReplicaSizesRequest request,
                        Reply<v1::ListReplicaSizesResponse> reply);

 private:
  metadata::MetadataService* const service_;
  const ApiContext* const context_;
};

}  // namespace catamaran::broker
