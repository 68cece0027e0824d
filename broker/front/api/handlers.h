// The handlers of the methods of catamaran.v1: the column `handler` of broker/methods/methods.h.
// The gRPC server and the simulated one call them.
#pragma once

#include "broker/front/api/activity_api.h"
#include "broker/front/api/batch_api.h"
#include "broker/front/api/broker_api.h"
#include "broker/front/api/clock_api.h"
#include "broker/front/api/cluster_api.h"
#include "broker/front/api/config_api.h"
#include "broker/front/api/fetch_api.h"
#include "broker/front/api/group_api.h"
#include "broker/front/api/offsets_api.h"
#include "broker/front/api/partition_api.h"
#include "broker/front/api/peer_api.h"
#include "broker/front/api/produce_api.h"
#include "broker/front/api/queues/peer_api.h"
#include "broker/front/api/queues/queue_api.h"
#include "broker/front/api/quorum_api.h"
#include "broker/front/api/schema_api.h"
#include "broker/front/api/security_api.h"
#include "broker/front/api/topic_api.h"
#include "broker/front/api/transaction_api.h"

namespace catamaran::broker {

// Everything must outlive the calls. Null: the service isn't served.
struct ApiHandlers {
  ProduceApi* produce = nullptr;
  FetchApi* fetch = nullptr;
  BatchApi* batch = nullptr;
  OffsetsApi* offsets = nullptr;
  GroupApi* groups = nullptr;
  TopicApi* topics = nullptr;
  ClusterApi* cluster = nullptr;
  QuorumApi* quorum = nullptr;
  BrokerApi* brokers = nullptr;
  ClockApi* clocks = nullptr;
  ConfigApi* configs = nullptr;
  PartitionApi* partitions = nullptr;
  SecurityApi* security = nullptr;
  TransactionApi* transactions = nullptr;
  ActivityApi* activity = nullptr;
  SchemaApi* schemas = nullptr;
  QueueApi* queues = nullptr;
  QueueAdminApi* queue_admin = nullptr;
  PeerApi* peers = nullptr;
  QueuePeerApi* queue_peers = nullptr;
};

}  // namespace catamaran::broker
