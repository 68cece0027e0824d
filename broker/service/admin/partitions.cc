#include "broker/service/admin/partitions.h"

#include <algorithm>
#include <memory>

#include "base/join.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/access.h"

namespace catamaran::broker {

void PlanMoves(const ServiceContext& context, const Caller& caller, size_t copies_max,
               Reply<std::vector<metadata::PlannedMove>> reply) {
  const absl::StatusOr<metadata::ImageRef> image = ImageFor(context, caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  size_t room = metadata::kMovesMax - std::min((*image)->moving().size(), metadata::kMovesMax);
  if (copies_max > 0) room = std::min(room, copies_max);
  // Many partitions take a while.
  context.RunOnPool([&context, caller, image, room, reply = std::move(reply)]() mutable {
    std::vector<metadata::PlannedMove> moves = metadata::PlanRebalance(**image, room);
    std::erase_if(moves, [&](const metadata::PlannedMove& move) {
      return !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(move.topic));
    });
    reply(std::move(moves));
  });
}

void MeasureReplicas(const ServiceContext& context, const Caller& caller,
                     Reply<ReplicaSizes> reply) {
  const absl::StatusOr<metadata::ImageRef> image = ImageFor(context, caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  const auto& shards = context.replicas->shards();
  const auto join = Join<ReplicaSizes>::Of(shards.size(), {}, std::move(reply));
  for (const std::shared_ptr<ReplicaShard>& shard : shards) {
    shard->executor()->Post([&context, caller, join, shard, image] {
      ReplicaSizes sizes;
      shard->ForEachReplica([&](const ReplicaCore& core) {
        const int64_t bytes = core.log() == nullptr ? 0 : core.log()->stats().size_bytes;
        if (bytes == 0) return;
        const TopicPartitionId id = core.identity().partition;
        const metadata::TopicRef topic = (*image)->FindTopic(id.topic);
        if (topic == nullptr || !MayDescribe(context, **image, caller, id.topic)) return;
        sizes[{topic->name, id.partition}] = bytes;
      });
      join->Add([&](ReplicaSizes& all) { all.merge(sizes); });
    });
  }
}

}  // namespace catamaran::broker
