// What Kafka asks for each API. A request is about the topic "cars", the group "readers" and the
// transactional id "transfers".
#pragma once

#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "metadata/image/security.h"

namespace catamaran::broker::kafka {

using metadata::AclOperation;
using metadata::AclResource;
using Need = std::pair<AclOperation, AclResource>;
constexpr Need OnTopic(AclOperation operation) { return {operation, AclResource::kTopic}; }
constexpr Need OnGroup(AclOperation operation) { return {operation, AclResource::kGroup}; }
constexpr Need OnCluster(AclOperation operation) { return {operation, AclResource::kCluster}; }
constexpr Need OnId(AclOperation operation) { return {operation, AclResource::kTransactionalId}; }
inline const std::map<std::string_view, std::vector<Need>> kNeeds = {
    {"ApiVersions", {}},
    {"SaslHandshake", {}},
    {"SaslAuthenticate", {}},
    {"DescribeCluster", {}},
    {"Produce", {OnTopic(AclOperation::kWrite)}},
    {"InitProducerId", {OnCluster(AclOperation::kIdempotentWrite)}},
    {"Fetch", {OnTopic(AclOperation::kRead)}},
    {"Metadata", {OnTopic(AclOperation::kDescribe)}},
    {"ListOffsets", {OnTopic(AclOperation::kDescribe)}},
    {"OffsetForLeaderEpoch", {OnTopic(AclOperation::kDescribe)}},
    {"DescribeTopicPartitions", {OnTopic(AclOperation::kDescribe)}},
    {"CreateTopics", {OnTopic(AclOperation::kCreate)}},
    {"DeleteTopics", {OnTopic(AclOperation::kDelete)}},
    {"DeleteRecords", {OnTopic(AclOperation::kDelete)}},
    {"CreatePartitions", {OnTopic(AclOperation::kAlter)}},
    {"DescribeConfigs", {OnTopic(AclOperation::kDescribeConfigs)}},
    {"AlterConfigs", {OnTopic(AclOperation::kAlterConfigs)}},
    {"IncrementalAlterConfigs", {OnTopic(AclOperation::kAlterConfigs)}},
    {"FindCoordinator", {OnGroup(AclOperation::kDescribe)}},
    {"DescribeGroups", {OnGroup(AclOperation::kDescribe)}},
    {"ListGroups", {OnGroup(AclOperation::kDescribe)}},
    {"ConsumerGroupDescribe", {OnGroup(AclOperation::kDescribe)}},
    {"OffsetFetch", {OnGroup(AclOperation::kDescribe)}},
    {"JoinGroup", {OnGroup(AclOperation::kRead)}},
    {"SyncGroup", {OnGroup(AclOperation::kRead)}},
    {"LeaveGroup", {OnGroup(AclOperation::kRead)}},
    {"Heartbeat", {OnGroup(AclOperation::kRead)}},
    {"ConsumerGroupHeartbeat", {OnGroup(AclOperation::kRead), OnTopic(AclOperation::kDescribe)}},
    {"OffsetCommit", {OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)}},
    {"OffsetDelete", {OnGroup(AclOperation::kDelete), OnTopic(AclOperation::kRead)}},
    {"DeleteGroups", {OnGroup(AclOperation::kDelete)}},
    {"ShareGroupHeartbeat", {OnGroup(AclOperation::kRead), OnTopic(AclOperation::kDescribe)}},
    {"ShareGroupDescribe", {OnGroup(AclOperation::kDescribe)}},
    {"ShareFetch", {OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)}},
    {"ShareAcknowledge", {OnGroup(AclOperation::kRead)}},  // its topics: share_records_test.cc
    {"DescribeShareGroupOffsets", {OnGroup(AclOperation::kDescribe)}},
    {"AlterShareGroupOffsets", {OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)}},
    {"DeleteShareGroupOffsets", {OnGroup(AclOperation::kDelete), OnTopic(AclOperation::kRead)}},
    {"AddPartitionsToTxn", {OnId(AclOperation::kWrite), OnTopic(AclOperation::kWrite)}},
    {"AddOffsetsToTxn", {OnId(AclOperation::kWrite), OnGroup(AclOperation::kRead)}},
    {"TxnOffsetCommit",
     {OnId(AclOperation::kWrite), OnGroup(AclOperation::kRead), OnTopic(AclOperation::kRead)}},
    {"EndTxn", {OnId(AclOperation::kWrite)}},
    {"DescribeTransactions", {OnId(AclOperation::kDescribe)}},
    {"ListTransactions", {OnId(AclOperation::kDescribe)}},
    {"DescribeProducers", {OnTopic(AclOperation::kRead)}},
    {"WriteTxnMarkers", {OnCluster(AclOperation::kAlter)}},
    {"DescribeAcls", {OnCluster(AclOperation::kDescribe)}},
    {"DescribeUserScramCredentials", {OnCluster(AclOperation::kDescribe)}},
    {"DescribeLogDirs", {OnCluster(AclOperation::kDescribe)}},
    {"DescribeQuorum", {OnCluster(AclOperation::kDescribe)}},
    {"ListPartitionReassignments", {OnCluster(AclOperation::kDescribe)}},
    {"CreateAcls", {OnCluster(AclOperation::kAlter)}},
    {"DeleteAcls", {OnCluster(AclOperation::kAlter)}},
    {"AlterUserScramCredentials", {OnCluster(AclOperation::kAlter)}},
    {"ElectLeaders", {OnCluster(AclOperation::kAlter)}},
    {"AlterPartitionReassignments", {OnCluster(AclOperation::kAlter)}},
    {"AlterReplicaLogDirs", {OnCluster(AclOperation::kAlter)}},
    {"DescribeClientQuotas", {OnCluster(AclOperation::kDescribeConfigs)}},
    {"AlterClientQuotas", {OnCluster(AclOperation::kAlterConfigs)}},
    {"ListConfigResources", {OnCluster(AclOperation::kDescribeConfigs)}},
    // Everyone is refused.
    {"CreateDelegationToken", {}},
    {"RenewDelegationToken", {}},
    {"ExpireDelegationToken", {}},
    {"DescribeDelegationToken", {}},
    {"UpdateFeatures", {}},
    {"UnregisterBroker", {}},
    {"UnregisterController", {}},
    {"AddRaftVoter", {}},
    {"RemoveRaftVoter", {}},
    {"InitializeShareGroupState", {}},
    {"ReadShareGroupState", {}},
    {"WriteShareGroupState", {}},
    {"DeleteShareGroupState", {}},
    {"ReadShareGroupStateSummary", {}},
    {"StreamsGroupHeartbeat", {}},
    {"StreamsGroupDescribe", {}},
    {"StreamsGroupTopologyDescriptionUpdate", {}},
};

}  // namespace catamaran::broker::kafka
