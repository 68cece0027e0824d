// The handlers of the API's methods: a class and a folder for each service. The gRPC server, the
// HTTP API and the simulated server call them. A row in broker/methods/methods.h declares a
// handler.
#pragma once

#include "broker/front/api/activity/activity_api.h"
#include "broker/front/api/batch/fetch_answer.h"
#include "broker/front/api/cluster/metadata_watch.h"
#include "broker/front/api/group/consume_answer.h"
#include "broker/front/api/handler.h"
#include "broker/front/api/producer/produce_message.h"
#include "catamaran/internal/v1/mirrors.pb.h"
#include "catamaran/internal/v1/queues.pb.h"
#include "catamaran/internal/v1/transactions.pb.h"
#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/broker_service.pb.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/config_service.pb.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/mirror_service.pb.h"
#include "catamaran/v1/partition_service.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/queue_service.pb.h"
#include "catamaran/v1/quorum.pb.h"
#include "catamaran/v1/schema_service.pb.h"
#include "catamaran/v1/security_service.pb.h"
#include "catamaran/v1/table_service.pb.h"
#include "catamaran/v1/tier_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"
#include "catamaran/v1/transaction_service.pb.h"

namespace catamaran::broker {

class QueueManager;
class TransactionManager;

template <>
struct AnswerOf<v1::FetchBatchesResponse> {
  using Type = FetchAnswer;
};
template <>
struct AnswerOf<v1::ConsumeResponse> {
  using Type = ConsumeAnswer;
};
template <>
struct RequestOf<v1::ProduceSessionRequest> {
  using Type = ProduceMessage;
};

#define CATAMARAN_STATELESS_API(name, rows) \
  class name : Handlers {                   \
   public:                                  \
    using Handlers::Handlers;               \
    rows(CATAMARAN_HANDLER)                 \
  }
CATAMARAN_STATELESS_API(ProduceApi, CATAMARAN_PRODUCER_SERVICE);
CATAMARAN_STATELESS_API(FetchApi, CATAMARAN_CONSUMER_SERVICE);
CATAMARAN_STATELESS_API(BatchApi, CATAMARAN_BATCH_SERVICE);
CATAMARAN_STATELESS_API(GroupApi, CATAMARAN_GROUP_SERVICE);
CATAMARAN_STATELESS_API(TopicApi, CATAMARAN_TOPIC_SERVICE);
CATAMARAN_STATELESS_API(BrokerApi, CATAMARAN_BROKER_SERVICE);
CATAMARAN_STATELESS_API(ConfigApi, CATAMARAN_CONFIG_SERVICE);
CATAMARAN_STATELESS_API(PartitionApi, CATAMARAN_PARTITION_SERVICE);
CATAMARAN_STATELESS_API(SecurityApi, CATAMARAN_SECURITY_SERVICE);
CATAMARAN_STATELESS_API(TransactionApi, CATAMARAN_TRANSACTION_SERVICE);
CATAMARAN_STATELESS_API(SchemaApi, CATAMARAN_SCHEMA_SERVICE);
CATAMARAN_STATELESS_API(QueueApi, CATAMARAN_QUEUE_SERVICE);
CATAMARAN_STATELESS_API(TierApi, CATAMARAN_TIER_SERVICE);
CATAMARAN_STATELESS_API(MirrorApi, CATAMARAN_MIRROR_SERVICE);
CATAMARAN_STATELESS_API(TableApi, CATAMARAN_TABLE_SERVICE);

class ClusterApi : Handlers {
 public:
  using Handlers::Handlers;
  CATAMARAN_CLUSTER_SERVICE(CATAMARAN_HANDLER)

 private:
  RightsChanges rights_changes_;
};

// It answers before the broker has any metadata. `quorum` must outlive it and the calls.
class QuorumApi {
 public:
  explicit QuorumApi(Quorum* quorum) : quorum_(quorum) {}
  CATAMARAN_QUORUM_SERVICE(CATAMARAN_HANDLER)

 private:
  Quorum* const quorum_;
};

// Denies every caller that isn't a broker. The managers must outlive it and the calls.
class PeerApi {
 public:
  PeerApi(BrokerId self, TransactionManager* transactions, QueueManager* queues, Mirrors* mirrors)
      : self_(self), transactions_(transactions), queues_(queues), mirrors_(mirrors) {}
  CATAMARAN_PEER_SERVICE(CATAMARAN_PEER_HANDLER)

 private:
  const BrokerId self_;
  TransactionManager* const transactions_;
  QueueManager* const queues_;
  Mirrors* const mirrors_;
};

// The column `handler` of the rows. Everything must outlive the calls. Null: it isn't served.
struct ApiHandlers {
  ProduceApi* produce = nullptr;
  FetchApi* fetch = nullptr;
  BatchApi* batch = nullptr;
  GroupApi* groups = nullptr;
  TopicApi* topics = nullptr;
  ClusterApi* cluster = nullptr;
  QuorumApi* quorum = nullptr;
  BrokerApi* brokers = nullptr;
  ConfigApi* configs = nullptr;
  PartitionApi* partitions = nullptr;
  SecurityApi* security = nullptr;
  TransactionApi* transactions = nullptr;
  ActivityApi* activity = nullptr;
  SchemaApi* schemas = nullptr;
  QueueApi* queues = nullptr;
  TierApi* tier = nullptr;
  MirrorApi* mirrors = nullptr;
  TableApi* tables = nullptr;
  PeerApi* peers = nullptr;
};

}  // namespace catamaran::broker
