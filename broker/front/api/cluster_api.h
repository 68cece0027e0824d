// ClusterService without gRPC.
#pragma once

#include <memory>
#include <utility>

#include "broker/front/api/api_context.h"
#include "broker/front/api/metadata_watch.h"
#include "catamaran/v1/cluster_service.pb.h"

namespace catamaran::broker {

// Names and ids in one GetMetadata; more are kInvalidArgument.
inline constexpr int kMetadataTopicsPerRequestMax = 10'000;
// Partitions in one ElectLeaders; more are kInvalidArgument.
inline constexpr int kElectPartitionsPerRequestMax = 10'000;

// Thread-safe. `context` must outlive it and the calls.
class ClusterApi {
 public:
  explicit ClusterApi(const ApiContext* context) : context_(context) {}

  void GetClusterInfo(const CallContext& call, v1::GetClusterInfoRequest request,
                      Reply<v1::GetClusterInfoResponse> reply);
  void GetMetadata(const CallContext& call, v1::GetMetadataRequest request,
                   Reply<v1::GetMetadataResponse> reply);
  void GetClusterHealth(const CallContext& call, v1::GetClusterHealthRequest request,
                        Reply<v1::GetClusterHealthResponse> reply);
  void DiagnoseCluster(const CallContext& call, v1::DiagnoseClusterRequest request,
                       Reply<v1::DiagnoseClusterResponse> reply);
  void ElectLeaders(const CallContext& call, v1::ElectLeadersRequest request,
                    Reply<v1::ElectLeadersResponse> reply);
  void FinalizeUpgrade(const CallContext& call, v1::FinalizeUpgradeRequest request,
                       Reply<v1::FinalizeUpgradeResponse> reply);
  absl::StatusOr<std::unique_ptr<MetadataWatch>> WatchMetadata(
      const CallContext& call, const v1::WatchMetadataRequest& request);

 private:
  const ApiContext* const context_;
  RightsChanges rights_changes_;
};

}  // namespace catamaran::broker
