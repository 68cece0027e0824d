#include "broker/node/node.h"

#include <utility>

#include "broker/front/api/queues/remote_peer.h"
#include "broker/front/api/remote_peer.h"
#include "broker/service/queues/admin.h"
#include "broker/service/queues/network.h"
#include "broker/service/queues/watch.h"
#include "broker/service/transactions/watch.h"

namespace catamaran::broker {
namespace {

std::shared_ptr<ClockWatch> MakeClockWatch(const NodeSeams& seams, Executor* executor,
                                           const NodeOptions& options) {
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
    watch.ask = [calls = options.remote_calls](BrokerId broker, MonotonicTime deadline,
                                               ClockWatchOptions::Answer answer) {
      AskForTime(*calls, broker, deadline, std::move(answer));
    };
  }
  return std::make_shared<ClockWatch>(std::move(watch));
}

NodeSeams WithClocks(NodeSeams seams, std::shared_ptr<const ClockWatch> clocks) {
  seams.clocks = std::move(clocks);
  return seams;
}

std::function<std::shared_ptr<TransactionPeer>(BrokerId)> PeersOver(RemoteCalls* calls,
                                                                    Clock* clock) {
  if (calls == nullptr) return nullptr;
  return [calls, clock](BrokerId broker) { return MakeRemotePeer(calls, clock, broker); };
}

}  // namespace

BrokerNode::BrokerNode(NodeSeams seams, std::vector<Executor*> shards, NodeOptions options)
    : clocks_(MakeClockWatch(seams, shards.front(), options)),
      catalog_(
          std::make_shared<TopicCatalog>(seams.metadata, options.self, options.topic_defaults)),
      replicas_(shards, WithClocks(seams, clocks_), catalog_, options.replicas),
      producer_ids_(seams.metadata, options.self, seams.clock),
      random_(Random(options.seed)),
      tallies_(options.topic_defaults),
      others_(options.remote_calls),
      context_{{.self = options.self,
                .authorizer = options.authorizer,
                .guards = options.guards,
                .metadata = seams.metadata,
                .clock = seams.clock,
                .pool = seams.pool,
                .executor = shards.front(),
                .catalog = catalog_.get(),
                .replicas = &replicas_,
                .producer_ids = &producer_ids_,
                .transactions = &transactions_,
                .queues = &queues_,
                .schemas = &schemas_,
                .schema_work = &schema_work_,
                .counters = seams.counters,
                .limits = options.limits,
                .topic_defaults = options.topic_defaults,
                .own_config = options.own_config,
                .tallies = &tallies_,
                .clock_watch = clocks_.get(),
                .quorum = options.quorum,
                .others = options.remote_calls == nullptr ? nullptr : &others_,
                .voters = options.voters,
                .own_trouble = options.own_trouble},
               options.version},
      groups_(std::make_shared<GroupCoordinators>(GroupCoordinatorsOptions{
          .executor = options.group_executor != nullptr ? options.group_executor : shards.front(),
          .clock = seams.clock,
          .metadata = seams.metadata,
          .catalog = catalog_.get(),
          .replicas = &replicas_,
          .counters = seams.counters,
          .warn = seams.warn,
          .groups = options.groups,
          .clocks = clocks_})),
      transaction_network_(TransactionNetwork::Create(
          {.context = &context_,
           .executor = options.group_executor != nullptr ? options.group_executor : shards.front(),
           .groups = groups_,
           .reach = PeersOver(options.remote_calls, seams.clock),
           .warn = seams.warn,
           .clocks = clocks_,
           .limits = options.transactions})),
      transaction_watch_(std::make_shared<TransactionWatch>(&context_, transaction_network_)),
      queue_network_(std::make_shared<QueueNetwork>(
          &context_, shards, groups_, MakeQueueLinks(&context_), Random(~options.seed))),
      queue_admin_(std::make_unique<QueueAdmin>(&context_, groups_.get())),
      queue_watch_(std::make_shared<QueueWatch>(
          &context_, options.group_executor != nullptr ? options.group_executor : shards.front())),
      produce_api_(&context_, &producer_ids_),
      fetch_api_(&context_),
      batch_api_(&context_),
      offsets_api_(&context_),
      group_service_(&context_, groups_.get()),
      group_api_(&context_, &fetch_api_, &group_service_),
      peer_api_(transaction_network_.get()),
      queue_peer_api_(queue_network_.get()),
      quorum_api_(options.quorum),
      group_metrics_(std::make_shared<GroupMetrics>(
          &context_, &fetch_api_, groups_,
          options.group_executor != nullptr ? options.group_executor : shards.front())) {
  context_.stopping = &context_.activity->stopping;
  context_.queue_admin = queue_admin_.get();
  context_.random = &random_;
  context_.shards = std::move(shards);
  context_.remote_calls = options.remote_calls;
  context_.is_cut_off = std::move(options.is_cut_off);
}

BrokerNode::~BrokerNode() = default;

ApiHandlers BrokerNode::handlers() {
  return {.produce = &produce_api_,
          .fetch = &fetch_api_,
          .batch = &batch_api_,
          .offsets = &offsets_api_,
          .groups = &group_api_,
          .topics = &topic_api_,
          .cluster = &cluster_api_,
          .quorum = &quorum_api_,
          .brokers = &broker_api_,
          .clocks = &clock_api_,
          .configs = &config_api_,
          .partitions = &partition_api_,
          .security = &security_api_,
          .transactions = &transaction_api_,
          .activity = &activity_api_,
          .schemas = &schema_api_,
          .queues = &queue_api_,
          .queue_admin = &queue_admin_api_,
          .peers = &peer_api_,
          .queue_peers = &queue_peer_api_};
}

void BrokerNode::Start(absl::AnyInvocable<void(absl::Status)> ready) {
  clocks_->Start();
  replicas_.Start(std::move(ready));
  groups_->Start();
  transaction_network_->Start();
  transaction_watch_->Start();
  queue_watch_->Start();
  group_metrics_->Start();
}

// Stops the coordinators first, while the logs for their writes are still open.
void BrokerNode::Stop(absl::AnyInvocable<void(bool clean)> done) {
  context_.activity->stopping = true;
  clocks_->Stop();
  group_metrics_->Stop();
  queue_watch_->Stop();
  queue_network_->Stop();
  transaction_watch_->Stop();
  transaction_network_->Stop([] {});  // on the same executor as the groups, so it ends before them
  groups_->Stop([this, done = std::move(done)]() mutable { replicas_.Stop(std::move(done)); });
}

}  // namespace catamaran::broker
