#include "broker/front/api/partition_api.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <tuple>
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"
#include "broker/front/api/proto_convert.h"
#include "broker/replica/driver/replica_shard.h"
#include "metadata/controller/rebalance.h"

namespace catamaran::broker {
namespace {

using Ids = google::protobuf::RepeatedField<int32_t>;

std::vector<BrokerId> ReadIds(const Ids& ids) {
  std::vector<BrokerId> brokers;
  for (int32_t id : ids) brokers.emplace_back(id);
  return brokers;
}

void WriteIds(const metadata::BrokerList& brokers, Ids* ids) {
  for (BrokerId id : brokers) ids->Add(id.value());
}

// Collects the replica sizes from all shards. The last shard sends the answer.
struct SizesGathering {
  std::atomic<size_t> shards;
  BrokerId self;
  Reply<v1::ListReplicaSizesResponse> reply;
  Mutex mu;
  std::vector<v1::ReplicaSize> sizes ABSL_GUARDED_BY(mu);

  void Add(const ReplicaCore& core, const metadata::MetadataImage& image) {
    const metadata::TopicRef topic = image.FindTopic(core.identity().partition.topic);
    if (core.log() == nullptr || topic == nullptr) return;
    v1::ReplicaSize size;
    size.set_topic(topic->name);
    size.set_partition(core.identity().partition.partition.value());
    size.set_size_bytes(core.log()->stats().size_bytes);
    if (size.size_bytes() == 0) return;
    MutexLock lock(&mu);
    sizes.push_back(std::move(size));
  }
  void EndShard() {
    if (shards.fetch_sub(1) > 1) return;
    v1::ListReplicaSizesResponse response;
    response.set_broker_id(self.value());
    {
      MutexLock lock(&mu);
      std::sort(sizes.begin(), sizes.end(), [](const auto& a, const auto& b) {
        return std::tuple(a.topic(), a.partition()) < std::tuple(b.topic(), b.partition());
      });
      for (v1::ReplicaSize& size : sizes) *response.add_replicas() = std::move(size);
    }
    reply(std::move(response));
  }
};

}  // namespace

void PartitionApi::ReassignPartitions(const CallContext& call,
                                      v1::ReassignPartitionsRequest request,
                                      Reply<v1::ReassignPartitionsResponse> reply) {
  metadata::ReassignPartitionsCommand command;
  for (const v1::PartitionAssignment& assignment : request.assignments()) {
    metadata::ReassignPartitionsCommand::Target& target = command.targets.emplace_back();
    target.topic = assignment.topic();
    if (!assignment.topic_id().empty()) {
      const absl::StatusOr<TopicId> id = TopicIdFromProto(assignment.topic_id());
      if (!id.ok()) return reply(id.status());
      target.id = *id;
    }
    target.partition = PartitionIndex(assignment.partition());
    target.replicas = ReadIds(assignment.replicas());
    target.expected = ReadIds(assignment.expected_replicas());
  }
  metadata::CommandOptions options;
  options.validate_only = request.validate_only();
  options.caller_deadline = call.deadline;
  service_->Submit(std::move(command), std::move(options),
                   [reply = std::move(reply)](absl::StatusOr<metadata::Answer> answer) mutable {
                     if (!answer.ok()) return reply(answer.status());
                     v1::ReassignPartitionsResponse response;
                     response.set_changed_count(std::get<metadata::MovesAnswer>(*answer).changed);
                     reply(std::move(response));
                   });
}

void PartitionApi::PlanRebalance(const CallContext&, v1::PlanRebalanceRequest request,
                                 Reply<v1::PlanRebalanceResponse> reply) {
  if (request.copies_max() < 0) {
    return reply(MakeError(
        Reason::kInvalidArgument,
        Cat("copies_max is ", request.copies_max(), ". Use 1 or more, or 0 for no limit."),
        {{"field", "copies_max"}, {"limit", "0"}}));
  }
  const size_t moving = service_->image()->moving().size();
  size_t copies_max = metadata::kMovesMax - std::min(moving, metadata::kMovesMax);
  if (request.copies_max() > 0) {
    copies_max = std::min(copies_max, static_cast<size_t>(request.copies_max()));
  }
  // Many partitions take a while.
  context_->RunOnPool([image = service_->image(), copies_max, reply = std::move(reply)]() mutable {
    v1::PlanRebalanceResponse response;
    for (const metadata::PlannedMove& move : metadata::PlanRebalance(*image, copies_max)) {
      v1::PartitionAssignment* out = response.add_assignments();
      out->set_topic(move.topic);
      out->set_topic_id(move.partition.topic.uuid.ToBytes());
      out->set_partition(move.partition.partition.value());
      WriteIds(move.to, out->mutable_replicas());
      WriteIds(move.from, out->mutable_expected_replicas());
    }
    reply(std::move(response));
  });
}

void PartitionApi::ListReplicaSizes(const CallContext&, v1::ListReplicaSizesRequest,
                                    Reply<v1::ListReplicaSizesResponse> reply) {
  const auto& shards = context_->replicas->shards();
  auto gathering = std::make_shared<SizesGathering>();
  gathering->shards = shards.size();
  gathering->self = context_->catalog->self();
  gathering->reply = std::move(reply);
  for (const std::shared_ptr<ReplicaShard>& shard : shards) {
    shard->executor()->Post([gathering, shard, image = service_->image()] {
      shard->ForEachReplica([&](const ReplicaCore& core) { gathering->Add(core, *image); });
      gathering->EndShard();
    });
  }
}

}  // namespace catamaran::broker
