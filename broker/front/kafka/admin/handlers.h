// The handlers of this folder, by file.
#pragma once

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/admin.h"

namespace catamaran::broker::kafka {

// topics.cc
void ServeCreateTopics(const Call& call, CreateTopicsRequest request,
                       Respond<CreateTopicsResponse> respond);
void ServeDeleteTopics(const Call& call, DeleteTopicsRequest request,
                       Respond<DeleteTopicsResponse> respond);
void ServeCreatePartitions(const Call& call, CreatePartitionsRequest request,
                           Respond<CreatePartitionsResponse> respond);
void ServeDescribeTopicPartitions(const Call& call, DescribeTopicPartitionsRequest request,
                                  Respond<DescribeTopicPartitionsResponse> respond);

// partitions.cc
void ServeDeleteRecords(const Call& call, DeleteRecordsRequest request,
                        Respond<DeleteRecordsResponse> respond);
void ServeElectLeaders(const Call& call, ElectLeadersRequest request,
                       Respond<ElectLeadersResponse> respond);
void ServeAlterPartitionReassignments(const Call& call, AlterPartitionReassignmentsRequest request,
                                      Respond<AlterPartitionReassignmentsResponse> respond);
void ServeListPartitionReassignments(const Call& call, ListPartitionReassignmentsRequest request,
                                     Respond<ListPartitionReassignmentsResponse> respond);

// configs.cc
void ServeDescribeConfigs(const Call& call, DescribeConfigsRequest request,
                          Respond<DescribeConfigsResponse> respond);
void ServeAlterConfigs(const Call& call, AlterConfigsRequest request,
                       Respond<AlterConfigsResponse> respond);
void ServeIncrementalAlterConfigs(const Call& call, IncrementalAlterConfigsRequest request,
                                  Respond<IncrementalAlterConfigsResponse> respond);
void ServeListConfigResources(const Call& call, ListConfigResourcesRequest request,
                              Respond<ListConfigResourcesResponse> respond);

// cluster.cc
void ServeDescribeCluster(const Call& call, DescribeClusterRequest request,
                          Respond<DescribeClusterResponse> respond);
void ServeDescribeQuorum(const Call& call, DescribeQuorumRequest request,
                         Respond<DescribeQuorumResponse> respond);
void ServeAlterReplicaLogDirs(const Call& call, AlterReplicaLogDirsRequest request,
                              Respond<AlterReplicaLogDirsResponse> respond);
void ServeDescribeLogDirs(const Call& call, DescribeLogDirsRequest request,
                          Respond<DescribeLogDirsResponse> respond);

// acls.cc
void ServeDescribeAcls(const Call& call, DescribeAclsRequest request,
                       Respond<DescribeAclsResponse> respond);
void ServeCreateAcls(const Call& call, CreateAclsRequest request,
                     Respond<CreateAclsResponse> respond);
void ServeDeleteAcls(const Call& call, DeleteAclsRequest request,
                     Respond<DeleteAclsResponse> respond);

// users.cc
void ServeDescribeUserScramCredentials(const Call& call,
                                       DescribeUserScramCredentialsRequest request,
                                       Respond<DescribeUserScramCredentialsResponse> respond);
void ServeAlterUserScramCredentials(const Call& call, AlterUserScramCredentialsRequest request,
                                    Respond<AlterUserScramCredentialsResponse> respond);

// client_quotas.cc
void ServeDescribeClientQuotas(const Call& call, DescribeClientQuotasRequest request,
                               Respond<DescribeClientQuotasResponse> respond);
void ServeAlterClientQuotas(const Call& call, AlterClientQuotasRequest request,
                            Respond<AlterClientQuotasResponse> respond);

}  // namespace catamaran::broker::kafka
