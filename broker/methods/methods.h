// The only list of the methods of the broker's API (proto/catamaran/v1). It makes the gRPC
// services, the JSON gateway, the simulation's dispatch, the labels of metrics, the names of calls
// between brokers, and the declarations of the handlers. It names the right that each method needs.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace catamaran::broker {

// What a caller does to a resource. The names are Kafka's, since its ACLs are what people know.
enum class Operation : uint8_t {
  kRead,
  kWrite,
  kCreate,
  kDelete,
  kAlter,
  kDescribe,
  kDescribeConfigs,
  kAlterConfigs,
  kIdempotentWrite,  // on the cluster; whoever can write to some topic has it
};
enum class Resource : uint8_t { kTopic, kGroup, kCluster, kTransactionalId };

// What a call competes with when the broker is overloaded (broker/front/admission.h). By priority.
enum class Work : uint8_t { kControl, kReading, kWriting };
inline constexpr size_t kWorks = 3;
constexpr Work WorkOf(Operation operation, Resource resource) {
  if (resource != Resource::kTopic) return Work::kControl;
  if (operation == Operation::kWrite) return Work::kWriting;
  return operation == Operation::kRead ? Work::kReading : Work::kControl;
}

// X(service, method, kind, handler, metric, operation, resource)
//   kind     Unary, Stream (both ways) or Watch (the server's messages only)
//   handler  the member of ApiHandlers (broker/front/api/handlers.h) that serves the method
//   metric   Alone: counted under its own name; Together: with the service's other such methods
#define CATAMARAN_PRODUCER_SERVICE(X)                                                   \
  X(ProducerService, InitProducerId, Unary, produce, Alone, kIdempotentWrite, kCluster) \
  X(ProducerService, Produce, Unary, produce, Alone, kWrite, kTopic)                    \
  X(ProducerService, ProduceSession, Stream, produce, Alone, kWrite, kTopic)
#define CATAMARAN_CONSUMER_SERVICE(X) X(ConsumerService, Fetch, Unary, fetch, Alone, kRead, kTopic)
#define CATAMARAN_BATCH_SERVICE(X)                                    \
  X(BatchService, AppendBatches, Unary, batch, Alone, kWrite, kTopic) \
  X(BatchService, AppendStream, Stream, batch, Alone, kWrite, kTopic) \
  X(BatchService, FetchBatches, Unary, batch, Alone, kRead, kTopic)   \
  X(BatchService, FetchStream, Stream, batch, Alone, kRead, kTopic)   \
  X(BatchService, ListOffsets, Unary, batch, Alone, kDescribe, kTopic)
#define CATAMARAN_GROUP_SERVICE(X)                                           \
  X(GroupService, GroupHeartbeat, Unary, groups, Alone, kRead, kGroup)       \
  X(GroupService, CommitOffsets, Unary, groups, Alone, kRead, kGroup)        \
  X(GroupService, Consume, Stream, groups, Alone, kRead, kGroup)             \
  X(GroupService, GroupSession, Stream, groups, Alone, kRead, kGroup)        \
  X(GroupService, FetchOffsets, Unary, groups, Together, kDescribe, kGroup)  \
  X(GroupService, AlterOffsets, Unary, groups, Together, kRead, kGroup)      \
  X(GroupService, ListGroups, Unary, groups, Together, kDescribe, kGroup)    \
  X(GroupService, DescribeGroup, Unary, groups, Together, kDescribe, kGroup) \
  X(GroupService, DeleteGroup, Unary, groups, Together, kDelete, kGroup)
#define CATAMARAN_TOPIC_SERVICE(X)                                                   \
  X(TopicService, CreateTopic, Unary, topics, Together, kCreate, kTopic)             \
  X(TopicService, GetTopic, Unary, topics, Together, kDescribe, kTopic)              \
  X(TopicService, ListTopics, Unary, topics, Together, kDescribe, kTopic)            \
  X(TopicService, UpdateTopicConfig, Unary, topics, Together, kAlterConfigs, kTopic) \
  X(TopicService, CreatePartitions, Unary, topics, Together, kAlter, kTopic)         \
  X(TopicService, DeleteTopic, Unary, topics, Together, kDelete, kTopic)             \
  X(TopicService, UndeleteTopic, Unary, topics, Together, kDelete, kTopic)           \
  X(TopicService, PurgeTopic, Unary, topics, Together, kDelete, kTopic)              \
  X(TopicService, PreviewDeletion, Unary, topics, Together, kDescribe, kTopic)       \
  X(TopicService, DeleteRecords, Unary, topics, Together, kDelete, kTopic)
#define CATAMARAN_CLUSTER_SERVICE(X)                                                 \
  X(ClusterService, GetClusterInfo, Unary, cluster, Together, kDescribe, kCluster)   \
  X(ClusterService, GetMetadata, Unary, cluster, Together, kDescribe, kTopic)        \
  X(ClusterService, WatchMetadata, Watch, cluster, Together, kDescribe, kTopic)      \
  X(ClusterService, GetClusterHealth, Unary, cluster, Together, kDescribe, kCluster) \
  X(ClusterService, DiagnoseCluster, Unary, cluster, Together, kDescribe, kCluster)  \
  X(ClusterService, ElectLeaders, Unary, cluster, Together, kAlter, kCluster)        \
  X(ClusterService, FinalizeUpgrade, Unary, cluster, Together, kAlter, kCluster)
#define CATAMARAN_QUORUM_SERVICE(X)                                              \
  X(QuorumService, DescribeQuorum, Unary, quorum, Together, kDescribe, kCluster) \
  X(QuorumService, PromoteMember, Unary, quorum, Together, kAlter, kCluster)     \
  X(QuorumService, DemoteMember, Unary, quorum, Together, kAlter, kCluster)      \
  X(QuorumService, RemoveMember, Unary, quorum, Together, kAlter, kCluster)      \
  X(QuorumService, TransferLeadership, Unary, quorum, Together, kAlter, kCluster)
#define CATAMARAN_BROKER_SERVICE(X)                                                \
  X(BrokerService, ListBrokers, Unary, brokers, Together, kDescribe, kCluster)     \
  X(BrokerService, DescribeBroker, Unary, brokers, Together, kDescribe, kCluster)  \
  X(BrokerService, DrainBroker, Unary, brokers, Together, kAlter, kCluster)        \
  X(BrokerService, UndrainBroker, Unary, brokers, Together, kAlter, kCluster)      \
  X(BrokerService, CheckRestart, Unary, brokers, Together, kDescribe, kCluster)    \
  X(BrokerService, DecommissionBroker, Unary, brokers, Together, kAlter, kCluster) \
  X(BrokerService, RecommissionBroker, Unary, brokers, Together, kAlter, kCluster) \
  X(BrokerService, DescribeClock, Unary, brokers, Together, kDescribe, kCluster)   \
  X(BrokerService, ConfirmClock, Unary, brokers, Together, kAlter, kCluster)       \
  X(BrokerService, VerifyReplicas, Unary, brokers, Together, kAlter, kCluster)
#define CATAMARAN_CONFIG_SERVICE(X)                                                        \
  X(ConfigService, GetClusterConfig, Unary, configs, Together, kDescribeConfigs, kCluster) \
  X(ConfigService, UpdateClusterConfig, Unary, configs, Together, kAlterConfigs, kCluster) \
  X(ConfigService, GetBrokerConfig, Unary, configs, Together, kDescribeConfigs, kCluster)  \
  X(ConfigService, UpdateBrokerConfig, Unary, configs, Together, kAlterConfigs, kCluster)  \
  X(ConfigService, GetGroupConfig, Unary, configs, Together, kDescribeConfigs, kGroup)     \
  X(ConfigService, ListConfigured, Unary, configs, Together, kDescribeConfigs, kGroup)     \
  X(ConfigService, UpdateGroupConfig, Unary, configs, Together, kAlterConfigs, kGroup)
#define CATAMARAN_PARTITION_SERVICE(X)                                                   \
  X(PartitionService, ReassignPartitions, Unary, partitions, Together, kAlter, kCluster) \
  X(PartitionService, PlanRebalance, Unary, partitions, Together, kDescribe, kCluster)   \
  X(PartitionService, ListReplicaSizes, Unary, partitions, Together, kDescribe, kCluster)
// Login needs no right, nor does CheckAccess about the caller itself. ExportPasswordHashes also
// needs an administrator.
#define CATAMARAN_SECURITY_SERVICE(X)                                                   \
  X(SecurityService, Login, Unary, security, Together, kDescribe, kCluster)             \
  X(SecurityService, ListUsers, Unary, security, Together, kDescribe, kCluster)         \
  X(SecurityService, UpdateUser, Unary, security, Together, kAlter, kCluster)           \
  X(SecurityService, DeleteUser, Unary, security, Together, kAlter, kCluster)           \
  X(SecurityService, ExportPasswordHashes, Unary, security, Together, kAlter, kCluster) \
  X(SecurityService, ImportPasswordHashes, Unary, security, Together, kAlter, kCluster) \
  X(SecurityService, ListAcls, Unary, security, Together, kDescribe, kCluster)          \
  X(SecurityService, CreateAcls, Unary, security, Together, kAlter, kCluster)           \
  X(SecurityService, DeleteAcls, Unary, security, Together, kAlter, kCluster)           \
  X(SecurityService, CheckAccess, Unary, security, Together, kDescribe, kCluster)       \
  X(SecurityService, ListQuotas, Unary, security, Together, kDescribeConfigs, kCluster) \
  X(SecurityService, UpdateQuota, Unary, security, Together, kAlterConfigs, kCluster)   \
  X(SecurityService, ListBudgets, Unary, security, Together, kDescribe, kCluster)
// Transact also needs the right to write to its transactional id.
#define CATAMARAN_TRANSACTION_SERVICE(X)                                                           \
  X(TransactionService, Transact, Unary, transactions, Alone, kWrite, kTopic)                      \
  X(TransactionService, GetWriter, Unary, transactions, Together, kDescribe, kTransactionalId)     \
  X(TransactionService, ListTransactions, Unary, transactions, Together, kDescribe,                \
    kTransactionalId)                                                                              \
  X(TransactionService, DescribeTransaction, Unary, transactions, Together, kDescribe,             \
    kTransactionalId)                                                                              \
  X(TransactionService, AbortTransaction, Unary, transactions, Together, kWrite, kTransactionalId) \
  X(TransactionService, DeleteTransactionalId, Unary, transactions, Together, kWrite,              \
    kTransactionalId)
#define CATAMARAN_ACTIVITY_SERVICE(X) \
  X(ActivityService, GetActivity, Unary, activity, Together, kDescribe, kTopic)
// A subject has the rights of its topic (broker/service/schemas/subject_rights.h).
#define CATAMARAN_SCHEMA_SERVICE(X)                                                \
  X(SchemaService, ListSubjects, Unary, schemas, Together, kDescribe, kTopic)      \
  X(SchemaService, GetSubject, Unary, schemas, Together, kDescribe, kTopic)        \
  X(SchemaService, ListSchemas, Unary, schemas, Together, kDescribe, kTopic)       \
  X(SchemaService, GetSchema, Unary, schemas, Together, kDescribe, kTopic)         \
  X(SchemaService, FindSchema, Unary, schemas, Together, kDescribe, kTopic)        \
  X(SchemaService, CheckSchema, Unary, schemas, Together, kDescribe, kTopic)       \
  X(SchemaService, RegisterSchema, Unary, schemas, Together, kWrite, kTopic)       \
  X(SchemaService, DeleteSchemas, Unary, schemas, Together, kAlter, kTopic)        \
  X(SchemaService, GetSchemaSettings, Unary, schemas, Together, kDescribe, kTopic) \
  X(SchemaService, UpdateSchemaSettings, Unary, schemas, Together, kAlter, kTopic)
// A queue has the rights of the group with its name. Workers also need to read its topics.
#define CATAMARAN_QUEUE_SERVICE(X)                                             \
  X(QueueService, Receive, Stream, queues, Alone, kRead, kGroup)               \
  X(QueueService, Pull, Unary, queues, Alone, kRead, kTopic)                   \
  X(QueueService, Settle, Unary, queues, Alone, kRead, kGroup)                 \
  X(QueueService, CreateQueue, Unary, queues, Together, kAlterConfigs, kGroup) \
  X(QueueService, ListQueues, Unary, queues, Together, kDescribe, kGroup)      \
  X(QueueService, DescribeQueue, Unary, queues, Together, kDescribe, kGroup)   \
  X(QueueService, DeleteQueue, Unary, queues, Together, kDelete, kGroup)       \
  X(QueueService, ResetQueue, Unary, queues, Together, kRead, kGroup)          \
  X(QueueService, RedriveQueue, Unary, queues, Together, kRead, kGroup)        \
  X(QueueService, DiscardDeadRecords, Unary, queues, Together, kRead, kGroup)
#define CATAMARAN_TIER_SERVICE(X)                                           \
  X(TierService, CheckBucket, Unary, tier, Together, kAlter, kCluster)      \
  X(TierService, EnableTiering, Unary, tier, Together, kAlter, kCluster)    \
  X(TierService, DescribeTier, Unary, tier, Together, kDescribe, kTopic)    \
  X(TierService, RepairTier, Unary, tier, Together, kAlter, kCluster)       \
  X(TierService, VerifyTier, Unary, tier, Together, kAlter, kCluster)       \
  X(TierService, ConfirmBucket, Unary, tier, Together, kAlter, kCluster)    \
  X(TierService, ListStoredTopics, Unary, tier, Together, kAlter, kCluster) \
  X(TierService, RestoreTopic, Unary, tier, Together, kAlter, kCluster)
#define CATAMARAN_MIRROR_SERVICE(X)                                               \
  X(MirrorService, CheckSource, Unary, mirrors, Together, kAlter, kCluster)       \
  X(MirrorService, PreviewMirrorAcls, Unary, mirrors, Together, kAlter, kCluster) \
  X(MirrorService, CreateMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, UpdateMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, DeleteMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, DescribeMirrors, Unary, mirrors, Together, kAlter, kCluster)   \
  X(MirrorService, VerifyMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, ResumeMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, PromoteMirror, Unary, mirrors, Together, kAlter, kCluster)     \
  X(MirrorService, ReturnMirror, Unary, mirrors, Together, kAlter, kCluster)      \
  X(MirrorService, RestoreBackup, Unary, mirrors, Together, kAlter, kCluster)     \
  X(MirrorService, RestoreBatches, Unary, mirrors, Together, kAlter, kCluster)
// A condition of WriteKeys also needs the right to read the topic.
#define CATAMARAN_TABLE_SERVICE(X)                               \
  X(TableService, GetKey, Unary, tables, Alone, kRead, kTopic)   \
  X(TableService, ListKeys, Unary, tables, Alone, kRead, kTopic) \
  X(TableService, WriteKeys, Unary, tables, Alone, kWrite, kTopic)
// Only for brokers, on their own port (transactions.proto, queues.proto and mirrors.proto in
// proto/catamaran/internal/v1).
#define CATAMARAN_PEER_SERVICE(X)                                            \
  X(PeerService, Permit, Unary, peers, Together, kAlter, kCluster)           \
  X(PeerService, WritePart, Unary, peers, Together, kWrite, kTopic)          \
  X(PeerService, WriteMarkers, Unary, peers, Together, kAlter, kCluster)     \
  X(PeerService, Inquire, Unary, peers, Together, kAlter, kCluster)          \
  X(PeerService, AbortProducer, Unary, peers, Together, kAlter, kCluster)    \
  X(PeerService, StoreQueue, Unary, peers, Together, kAlter, kCluster)       \
  X(PeerService, AcquireRecords, Unary, peers, Together, kRead, kTopic)      \
  X(PeerService, SettleRecords, Unary, peers, Together, kAlter, kCluster)    \
  X(PeerService, InspectQueues, Unary, peers, Together, kAlter, kCluster)    \
  X(PeerService, ListQueueWorkers, Unary, peers, Together, kAlter, kCluster) \
  X(PeerService, ReportMirror, Unary, peers, Together, kAlter, kCluster)     \
  X(PeerService, CopyOffsets, Unary, peers, Together, kAlter, kCluster)      \
  X(PeerService, ReturnRecords, Unary, peers, Together, kAlter, kCluster)

#define CATAMARAN_METHODS(X)       \
  CATAMARAN_PRODUCER_SERVICE(X)    \
  CATAMARAN_CONSUMER_SERVICE(X)    \
  CATAMARAN_BATCH_SERVICE(X)       \
  CATAMARAN_GROUP_SERVICE(X)       \
  CATAMARAN_TOPIC_SERVICE(X)       \
  CATAMARAN_CLUSTER_SERVICE(X)     \
  CATAMARAN_QUORUM_SERVICE(X)      \
  CATAMARAN_BROKER_SERVICE(X)      \
  CATAMARAN_CONFIG_SERVICE(X)      \
  CATAMARAN_PARTITION_SERVICE(X)   \
  CATAMARAN_SECURITY_SERVICE(X)    \
  CATAMARAN_TRANSACTION_SERVICE(X) \
  CATAMARAN_ACTIVITY_SERVICE(X)    \
  CATAMARAN_SCHEMA_SERVICE(X)      \
  CATAMARAN_QUEUE_SERVICE(X)       \
  CATAMARAN_TIER_SERVICE(X)        \
  CATAMARAN_MIRROR_SERVICE(X)      \
  CATAMARAN_TABLE_SERVICE(X)       \
  CATAMARAN_PEER_SERVICE(X)

enum class Method : uint8_t {
#define X(service, method, ...) k##method,
  CATAMARAN_METHODS(X)
#undef X
};

struct MethodInfo {
  Method method;
  std::string_view full_name;  // "catamaran.v1.TopicService/CreateTopic"
  std::string_view label;      // of metrics: "ConsumerService/Fetch", "TopicService/*"
  Operation operation;
  Resource resource;
  bool needs_metadata;  // only the quorum is answered for before this broker has the metadata
  constexpr bool is_public() const { return !label.starts_with("PeerService/"); }
  constexpr Work work() const { return WorkOf(operation, resource); }
};

namespace methods_internal {
// Which of the two texts a row's `metric` chooses.
constexpr std::string_view LabelAlone(std::string_view own, std::string_view) { return own; }
constexpr std::string_view LabelTogether(std::string_view, std::string_view all) { return all; }
}  // namespace methods_internal

inline constexpr std::array kMethods = {
#define X(service, method, kind, handler, metric, operation, resource)             \
  MethodInfo{Method::k##method,                                                    \
             "catamaran.v1." #service "/" #method,                                 \
             methods_internal::Label##metric(#service "/" #method, #service "/*"), \
             Operation::operation,                                                 \
             Resource::resource,                                                   \
             std::string_view(#service) != "QuorumService"},
    CATAMARAN_METHODS(X)
#undef X
};

constexpr const MethodInfo& InfoOf(Method method) { return kMethods[static_cast<size_t>(method)]; }

}  // namespace catamaran::broker
