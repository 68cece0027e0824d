// A broker's data plane and services. It's built from seams (interfaces) only, so the same object
// runs in the server and, many times, in the simulation.
//
//   BrokerNode node(seams, shards, options);
//   node.Start(ready);      opens the existing logs
//   node.produce_api() ...  handlers: any thread, never block
//   node.Stop(done);        closes every log cleanly
//
// Threads: handlers run on their caller's thread, replicas on the shards, jobs on the pool.
#pragma once

#include <memory>
#include <vector>

#include "base/random.h"
#include "broker/clocks/clock_watch.h"
#include "broker/coordinator/group_coordinators.h"
#include "broker/coordinator/transaction/coordinator.h"
#include "broker/front/api/handlers.h"
#include "broker/node/group_metrics.h"
#include "broker/queue/service/queues.h"
#include "broker/replica/driver/replica_manager.h"
#include "broker/service/admin/cluster_tally.h"
#include "broker/service/groups.h"
#include "broker/service/producer_ids.h"
#include "broker/service/schemas/schema_cache.h"
#include "broker/service/schemas/schema_work.h"
#include "broker/service/service_context.h"
#include "broker/service/streams/hand_over.h"
#include "broker/service/transactions/transactions.h"
#include "broker/tier/options.h"

namespace catamaran::broker {

class QueueWatch;

struct NodeOptions {
  BrokerId self = kNoBroker;
  metadata::TopicDefaults topic_defaults;
  ReplicaManagerOptions replicas;
  ApiLimits limits;
  uint64_t seed = 0;  // for all random choices
  // Runs the coordinators, which can take tens of milliseconds at a time. Null: a shard does.
  Executor* group_executor = nullptr;
  std::vector<Executor*> more_group_loops;  // they share the coordinators with it
  GroupOptions groups;
  TransactionOptions transactions;
  // For calls that other brokers must answer. Null: they are rejected. Must outlive the node's
  // calls.
  RemoteCalls* remote_calls = nullptr;
  ClockLimits clocks;
  bool first_start = false;  // the data directory was empty
  std::string version;
  std::string sizing;
  // As in ServiceContext. They must outlive the node's calls.
  const Authorizer* authorizer = AllowEverything();
  SecurityServices security;
  metadata::ConfigValues own_config;
  Quorum* quorum = nullptr;
  ObjectStore* bucket = nullptr;
  Sources* sources = nullptr;
  TierOptions tier;
  std::function<std::vector<BrokerId>()> voters;
  std::function<StorageTrouble()> own_trouble;
  std::function<bool()> is_cut_off = [] { return false; };  // as in ServiceContext
};

class BrokerNode {
 public:
  // `seams` and `shards` (at least one) must outlive the node and everything that it submitted to
  // them. seams.metadata must have been started.
  BrokerNode(NodeSeams seams, std::vector<Executor*> shards, NodeOptions options);
  // Destroy it after Stop() has ended and all calls have returned, or when the executors and the
  // pool no longer run anything (a simulated crash).
  ~BrokerNode();
  BrokerNode(const BrokerNode&) = delete;
  BrokerNode& operator=(const BrokerNode&) = delete;

  // Calls `ready` once, on some shard, when every log with a directory is open or has failed to
  // open. Earlier requests wait for their log.
  void Start(absl::AnyInvocable<void(absl::Status)> ready);
  // Rejects new requests with SHUTTING_DOWN, answers the running ones, then closes every log, so
  // that the next start doesn't have to read log data. Record the stop as clean
  // (FenceBrokerCommand) only if `done` gets true. Otherwise a log might be shorter after the
  // restart and reuse offsets that clients have seen, so the partition needs a new leader epoch.
  void Stop(absl::AnyInvocable<void(bool clean)> done);

  ApiHandlers handlers();
  const std::shared_ptr<StreamHandOver>& hand_over() const { return hand_over_; }  // for carriers
  ProduceApi& produce_api() { return produce_api_; }
  FetchApi& fetch_api() { return fetch_api_; }
  BatchApi& batch_api() { return batch_api_; }
  TopicApi& topic_api() { return topic_api_; }
  GroupApi& group_api() { return group_api_; }
  TransactionApi& transaction_api() { return transaction_api_; }
  Groups& group_service() { return group_service_; }
  GroupCoordinators& groups() { return *groups_; }
  const GroupMetrics& group_metrics() const { return *group_metrics_; }
  const QueueWatch& queue_watch() const { return *queue_watch_; }
  ReplicaManager& replicas() { return replicas_; }
  const ServiceContext& context() const { return context_; }

 private:
  const std::shared_ptr<StreamHandOver> hand_over_ = std::make_shared<StreamHandOver>();
  const std::shared_ptr<NodeActivity> activity_ = std::make_shared<NodeActivity>();
  const std::shared_ptr<TopicCatalog> catalog_;
  const Router router_;
  const std::shared_ptr<ClockWatch> clocks_;
  const std::shared_ptr<Tier> tier_;
  ReplicaManager replicas_;
  ProducerIds producer_ids_;
  SharedRandom random_;
  TallyCache tallies_;
  SchemaCache schemas_;
  SchemaWork schema_work_;
  ServiceContext context_;
  const std::shared_ptr<GroupCoordinators> groups_;
  const std::shared_ptr<TransactionManager> transaction_manager_;
  const std::shared_ptr<TransactionWatch> transaction_watch_;
  Transactions transactions_{&context_, transaction_manager_, transaction_watch_};
  const std::shared_ptr<QueueManager> queue_manager_;
  Queues queues_{&context_, queue_manager_};
  const std::unique_ptr<QueueAdmin> queue_admin_;
  const std::shared_ptr<QueueWatch> queue_watch_;
  Groups group_service_{&context_, groups_.get()};
  const std::shared_ptr<GroupMetrics> group_metrics_;
  const std::shared_ptr<Mirrors> mirrors_;
  const std::shared_ptr<Tables> tables_;

  ProduceApi produce_api_{&context_};
  FetchApi fetch_api_{&context_};
  BatchApi batch_api_{&context_};
  GroupApi group_api_{&context_};
  TopicApi topic_api_{&context_};
  ClusterApi cluster_api_{&context_};
  QuorumApi quorum_api_{context_.quorum};
  BrokerApi broker_api_{&context_};
  ConfigApi config_api_{&context_};
  PartitionApi partition_api_{&context_};
  SecurityApi security_api_{&context_};
  TransactionApi transaction_api_{&context_};
  ActivityApi activity_api_{&context_, [this] { return group_metrics_->Watch(); }};
  SchemaApi schema_api_{&context_};
  QueueApi queue_api_{&context_};
  TierApi tier_api_{&context_};
  MirrorApi mirror_api_{&context_};
  TableApi table_api_{&context_};
  PeerApi peer_api_{context_.self, transaction_manager_.get(), queue_manager_.get(),
                    mirrors_.get()};
};

}  // namespace catamaran::broker
