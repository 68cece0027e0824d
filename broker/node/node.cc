#include "broker/node/node.h"

#include <functional>
#include <utility>

#include "broker/mirror/service/mirrors.h"
#include "broker/queue/service/admin.h"
#include "broker/queue/service/manager.h"
#include "broker/queue/service/watch.h"
#include "broker/service/admin/other_brokers.h"
#include "broker/service/transactions/watch.h"
#include "broker/table/service/tables.h"
#include "broker/tier/tier.h"
#include "storage/log/recovery_budget.h"

namespace catamaran::broker {
namespace {

std::shared_ptr<ClockWatch> MakeClockWatch(const NodeSeams& seams, Executor* executor,
                                           const Router* router, const NodeOptions& options) {
  ClockWatchOptions watch;
  watch.executor = executor;
  watch.clock = seams.clock;
  watch.pool = seams.pool;
  watch.fs = seams.fs;
  watch.limits = options.clocks;
  watch.first_start = options.first_start;
  watch.tell = seams.on_clock;
  if (options.remote_calls != nullptr) {
    watch.others = [metadata = seams.metadata, self = options.self] {
      std::vector<BrokerId> others;
      const metadata::ImageRef image = metadata->image();
      for (const auto& [id, broker] : image->brokers()) {
        if (id != self) others.push_back(id);
      }
      return others;
    };
    watch.ask = std::bind_front(AskForTime, std::cref(*router));
  }
  return std::make_shared<ClockWatch>(std::move(watch));
}

NodeSeams ForReplicas(NodeSeams seams, std::shared_ptr<const ClockWatch> clocks, TierSink* tier) {
  seams.tier = tier;
  seams.recovery_budget = std::make_shared<storage::RecoveryBudget>();
  seams.clocks = std::move(clocks);
  return seams;
}

void ReadOwnLog(const ServiceContext* context, TopicPartitionId partition, ReadCommand command) {
  const absl::StatusOr<CatalogTopicRef> topic = context->catalog->FindById(partition.topic);
  if (!topic.ok()) return command.reply(topic.status(), {});
  command.reads_deleted = true;
  context->replicas->Read(**topic, partition.partition, std::move(command));
}

WriteLoad WriteLoadOf(const ServiceContext* context, MonotonicTime now) {
  const OldReadPace& pace = context->replicas->old_reads();
  return {pace.PercentAt(now), pace.written_bytes()};
}

// It runs the coordinators and the tier.
Executor* GroupExecutor(const NodeOptions& options, const std::vector<Executor*>& shards) {
  return options.group_executor != nullptr ? options.group_executor : shards.front();
}

}  // namespace

BrokerNode::BrokerNode(NodeSeams seams, std::vector<Executor*> shards, NodeOptions options)
    : catalog_(
          std::make_shared<TopicCatalog>(seams.metadata, options.self, options.topic_defaults)),
      router_({options.self, seams.clock, shards.front(), catalog_.get(), options.remote_calls,
               &activity_->stopping}),
      clocks_(MakeClockWatch(seams, shards.front(), &router_, options)),
      tier_(Tier::Create({.self = options.self,
                          .clock = seams.clock,
                          .executor = GroupExecutor(options, shards),
                          .pool = seams.pool,
                          .store = options.bucket,
                          .metadata = seams.metadata,
                          .counters = seams.counters,
                          .read_log = std::bind_front(ReadOwnLog, &context_),
                          .warn = seams.warn,
                          .processors = std::ssize(shards),
                          .write_load = std::bind_front(WriteLoadOf, &context_)},
                         options.tier, Random(options.seed + 1))),
      replicas_(shards, ForReplicas(seams, clocks_, tier_.get()), catalog_, options.replicas),
      producer_ids_(seams.metadata, options.self, seams.clock),
      random_(Random(options.seed)),
      tallies_(options.topic_defaults),
      context_{.self = options.self,
               .authorizer = options.authorizer,
               .security = options.security,
               .metadata = seams.metadata,
               .clock = seams.clock,
               .pool = seams.pool,
               .executor = shards.front(),
               .catalog = catalog_.get(),
               .replicas = &replicas_,
               .producer_ids = &producer_ids_,
               .groups = &group_service_,
               .transactions = &transactions_,
               .queues = &queues_,
               .schemas = &schemas_,
               .schema_work = &schema_work_,
               .counters = seams.counters,
               .limits = options.limits,
               .router = router_,
               .random = &random_,
               .activity = activity_,
               .shards = shards,
               .is_cut_off = std::move(options.is_cut_off),
               .version = options.version,
               .sizing = options.sizing,
               .topic_defaults = options.topic_defaults,
               .own_config = options.own_config,
               .tallies = &tallies_,
               .clock_watch = clocks_.get(),
               .quorum = options.quorum,
               .bucket = options.bucket,
               .tier = tier_.get(),
               .sources = options.sources,
               .voters = options.voters,
               .own_trouble = options.own_trouble},
      groups_(std::make_shared<GroupCoordinators>(
          GroupCoordinatorsOptions{.executor = GroupExecutor(options, shards),
                                   .more_loops = options.more_group_loops,
                                   .clock = seams.clock,
                                   .metadata = seams.metadata,
                                   .catalog = catalog_.get(),
                                   .replicas = &replicas_,
                                   .counters = seams.counters,
                                   .warn = seams.warn,
                                   .groups = options.groups,
                                   .clocks = clocks_})),
      transaction_manager_(TransactionManager::Create({.context = &context_,
                                                       .executor = GroupExecutor(options, shards),
                                                       .more_loops = options.more_group_loops,
                                                       .groups = groups_,
                                                       .warn = seams.warn,
                                                       .clocks = clocks_,
                                                       .limits = options.transactions})),
      transaction_watch_(std::make_shared<TransactionWatch>(&context_, transaction_manager_)),
      queue_manager_(
          std::make_shared<QueueManager>(&context_, shards, groups_, Random(~options.seed))),
      queue_admin_(std::make_unique<QueueAdmin>(&context_, groups_.get())),
      queue_watch_(std::make_shared<QueueWatch>(&context_, GroupExecutor(options, shards))),
      group_metrics_(std::make_shared<GroupMetrics>(&context_, groups_,
                                                    GroupExecutor(options, shards), seams.warn)),
      mirrors_(std::make_shared<Mirrors>(&context_, groups_.get(), GroupExecutor(options, shards),
                                         seams.warn)),
      tables_(std::make_shared<Tables>(&context_)) {
  context_.tables = tables_.get();
  context_.mirrors = mirrors_.get();
  context_.queue_admin = queue_admin_.get();
}

BrokerNode::~BrokerNode() = default;

ApiHandlers BrokerNode::handlers() {
  return {.produce = &produce_api_,
          .fetch = &fetch_api_,
          .batch = &batch_api_,
          .groups = &group_api_,
          .topics = &topic_api_,
          .cluster = &cluster_api_,
          .quorum = &quorum_api_,
          .brokers = &broker_api_,
          .configs = &config_api_,
          .partitions = &partition_api_,
          .security = &security_api_,
          .transactions = &transaction_api_,
          .activity = &activity_api_,
          .schemas = &schema_api_,
          .queues = &queue_api_,
          .tier = &tier_api_,
          .mirrors = &mirror_api_,
          .tables = &table_api_,
          .peers = &peer_api_};
}

void BrokerNode::Start(absl::AnyInvocable<void(absl::Status)> ready) {
  clocks_->Start();
  tier_->Start();
  replicas_.Start(std::move(ready));
  groups_->Start();
  transaction_manager_->Start();
  transaction_watch_->Start();
  queue_manager_->Start();
  queue_watch_->Start();
  group_metrics_->Start();
  mirrors_->Start();
  tables_->Start();
}

// Stops the coordinators first, while the logs for their writes are still open.
void BrokerNode::Stop(absl::AnyInvocable<void(bool clean)> done) {
  context_.activity->stopping = true;
  clocks_->Stop();
  tier_->Stop();
  tables_->Stop();
  group_metrics_->Stop();
  queue_watch_->Stop();
  transaction_watch_->Stop();
  transaction_manager_->Stop([] {});  // on the same loops as the groups, so it ends before them
  queue_manager_->Stop([this, done = std::move(done)]() mutable {  // its locks need a coordinator
    groups_->Stop([this, then = std::move(done)]() mutable {
      mirrors_->Stop([this, last = std::move(then)]() mutable { replicas_.Stop(std::move(last)); });
    });
  });
}

}  // namespace catamaran::broker
