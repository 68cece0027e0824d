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

}  // namespace

void AddAdminHandlers(std::vector<Handler>* handlers) {
  constexpr metadata::QuotaKind kMutations = metadata::QuotaKind::kMutations;
  handlers->insert(
      handlers->end(),
      {
          Row(ServeCreateTopics, Operation::kCreate, Resource::kTopic, kMutations),
          Row(Refreshed<DeleteTopicsRequest, ServeDeleteTopics>, Operation::kDelete,
              Resource::kTopic, kMutations),
          Row(ServeCreatePartitions, Operation::kAlter, Resource::kTopic, kMutations),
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
          Row(Refreshed<ListConfigResourcesRequest, ServeListConfigResources>,
              Operation::kDescribeConfigs, Resource::kCluster),
          RowWithoutRight(Refreshed<DescribeClusterRequest, ServeDescribeCluster>),
          Row(ServeDescribeQuorum, Operation::kDescribe, Resource::kCluster),
          Row(Refreshed<DescribeLogDirsRequest, ServeDescribeLogDirs>, Operation::kDescribe,
              Resource::kCluster),
          Row(Refreshed<AlterReplicaLogDirsRequest, ServeAlterReplicaLogDirs>, Operation::kAlter,
              Resource::kCluster),
          Row(Refreshed<DescribeAclsRequest, ServeDescribeAcls>, Operation::kDescribe,
              Resource::kCluster),
          Row(ServeCreateAcls, Operation::kAlter, Resource::kCluster),
          Row(ServeDeleteAcls, Operation::kAlter, Resource::kCluster),
          Row(Refreshed<DescribeUserScramCredentialsRequest, ServeDescribeUserScramCredentials>,
              Operation::kDescribe, Resource::kCluster),
          Row(Refreshed<AlterUserScramCredentialsRequest, ServeAlterUserScramCredentials>,
              Operation::kAlter, Resource::kCluster),
          Row(Refreshed<DescribeClientQuotasRequest, ServeDescribeClientQuotas>,
              Operation::kDescribeConfigs, Resource::kCluster),
          Row(ServeAlterClientQuotas, Operation::kAlterConfigs, Resource::kCluster),
      });
}

}  // namespace catamaran::broker::kafka
