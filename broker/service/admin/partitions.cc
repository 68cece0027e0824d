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

void MeasureReplicas(const ServiceContext& context, const Caller& caller, Reply<ReplicaSizes> reply,
                     bool of_trash) {
  const absl::StatusOr<metadata::ImageRef> image = ImageFor(context, caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  // The shards only copy numbers, since they serve no client meanwhile.
  using Found = std::vector<std::pair<TopicId, ReplicaSize>>;
  auto finish = [&context, caller, of_trash, image = *image,
                 reply = std::move(reply)](Found found) mutable {
    ReplicaSizes sizes;
    for (auto& [id, size] : found) {
      const metadata::TopicRef topic = image->FindTopic(id);
      if (topic == nullptr || static_cast<bool>(topic->deletion) != of_trash ||
          !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(topic->name))) {
        continue;
      }
      size.topic_id = id;
      sizes.emplace_back(std::move(size)).topic = topic->name;
    }
    std::sort(sizes.begin(), sizes.end(), [](const ReplicaSize& a, const ReplicaSize& b) {
      return std::tie(a.topic, a.partition) < std::tie(b.topic, b.partition);
    });
    reply(std::move(sizes));
  };
  const auto& shards = context.replicas->shards();
  const auto join =
      Join<Found>::Of(shards.size(), {}, [&context, finish = std::move(finish)](Found all) mutable {
        context.RunOnPool(
            [then = std::move(finish), all = std::move(all)]() mutable { then(std::move(all)); });
      });
  for (const std::shared_ptr<ReplicaShard>& shard : shards) {
    shard->executor()->Post([join, shard] {
      Found found;
      shard->ForEachReplica([&](const ReplicaCore& core) {
        if (core.log() == nullptr || core.view().log_end == Offset(0)) return;
        const TopicPartitionId id = core.identity().partition;
        found.push_back(
            {id.topic, {"", id.partition, core.log()->stats().size_bytes, core.view()}});
      });
      join->Add([&](Found& all) { all.insert(all.end(), found.begin(), found.end()); });
    });
  }
}

}  // namespace catamaran::broker
