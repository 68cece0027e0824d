#include "broker/front/kafka/admin/admin.h"

#include "broker/front/kafka/admin/handlers.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker::kafka {
namespace {

// Serves a request when this broker's image has all earlier changes. Without a controller, the
// image is used as it is: operators need descriptions most when the cluster is in trouble.
template <class Request, auto serve>
void Refreshed(const Call& call, Request request, Respond<typename Request::Response> respond) {
  call.context->metadata->Refresh(OnShard<bool>(
      call, [call, request = std::move(request), respond = std::move(respond)](bool) mutable {
        serve(call, std::move(request), std::move(respond));
      }));
}

constexpr char kNoAcls[] = "This cluster has no access control.";

void ServeDescribeAcls(const Call&, DescribeAclsRequest, Respond<DescribeAclsResponse> respond) {
  respond({.error_code = ErrorCode::kSecurityDisabled, .error_message = kNoAcls});
}

void ServeCreateAcls(const Call&, CreateAclsRequest request, Respond<CreateAclsResponse> respond) {
  CreateAclsResponse response;
  response.results.assign(request.creations.size(), {ErrorCode::kSecurityDisabled, kNoAcls});
  respond(std::move(response));
}

void ServeDeleteAcls(const Call&, DeleteAclsRequest request, Respond<DeleteAclsResponse> respond) {
  DeleteAclsResponse response;
  response.filter_results.assign(request.filters.size(), {ErrorCode::kSecurityDisabled, kNoAcls});
  respond(std::move(response));
}

}  // namespace

void AddAdminHandlers(std::vector<Handler>* handlers) {
  handlers->insert(
      handlers->end(),
      {
          Row(ServeCreateTopics, Operation::kCreate, Resource::kTopic),
          Row(Refreshed<DeleteTopicsRequest, ServeDeleteTopics>, Operation::kDelete,
              Resource::kTopic),
          Row(ServeCreatePartitions, Operation::kAlter, Resource::kTopic),
          Row(Refreshed<DescribeTopicPartitionsRequest, ServeDescribeTopicPartitions>,
              Operation::kDescribe, Resource::kTopic),
          Row(ServeDeleteRecords, Operation::kDelete, Resource::kTopic),
          Row(Refreshed<ElectLeadersRequest, ServeElectLeaders>, Operation::kAlter,
              Resource::kCluster),
          Row(Refreshed<AlterPartitionReassignmentsRequest, ServeAlterPartitionReassignments>,
              Operation::kAlter, Resource::kCluster),
          Row(Refreshed<ListPartitionReassignmentsRequest, ServeListPartitionReassignments>,
              Operation::kDescribe, Resource::kCluster),
          Row(Refreshed<DescribeConfigsRequest, ServeDescribeConfigs>, Operation::kDescribeConfigs,
              Resource::kTopic),
          Row(Refreshed<AlterConfigsRequest, ServeAlterConfigs>, Operation::kAlterConfigs,
              Resource::kTopic),
          Row(Refreshed<IncrementalAlterConfigsRequest, ServeIncrementalAlterConfigs>,
              Operation::kAlterConfigs, Resource::kTopic),
          Row(Refreshed<DescribeClusterRequest, ServeDescribeCluster>, Operation::kDescribe,
              Resource::kCluster),
          Row(ServeDescribeQuorum, Operation::kDescribe, Resource::kCluster),
          Row(Refreshed<DescribeLogDirsRequest, ServeDescribeLogDirs>, Operation::kDescribe,
              Resource::kCluster),
          Row(Refreshed<AlterReplicaLogDirsRequest, ServeAlterReplicaLogDirs>, Operation::kAlter,
              Resource::kCluster),
          Row(ServeDescribeAcls, Operation::kDescribe, Resource::kCluster),
          Row(ServeCreateAcls, Operation::kAlter, Resource::kCluster),
          Row(ServeDeleteAcls, Operation::kAlter, Resource::kCluster),
      });
}

}  // namespace catamaran::broker::kafka
