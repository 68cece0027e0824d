#include "broker/service/admin/partitions.h"

#include <algorithm>
#include <memory>

#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/service/access.h"
#include "broker/service/admin/size_survey.h"

namespace catamaran::broker {

void PlanMoves(const ServiceContext& context, const Caller& caller, size_t copies_max,
               Reply<std::vector<metadata::PlannedMove>> reply) {
  const absl::StatusOr<metadata::ImageRef> image = ImageFor(context, caller, Operation::kDescribe);
  if (!image.ok()) return reply(image.status());
  SurveySizes(context, [&context, caller, copies_max, reply = std::move(reply)](
                           std::shared_ptr<const metadata::ClusterSizes> sizes) mutable {
    if (!sizes->silent.empty()) {
      return reply(MakeError(
          Reason::kLeaderUnknown,
          Cat("Broker ", sizes->silent.begin()->value(),
              " didn't tell the sizes of its replicas, so nothing was planned. Retry when "
              "'catamaran cluster health' shows that it runs, or is fenced.")));
    }
    // Many partitions take a while.
    context.RunOnPool([&context, caller, copies_max, sizes, then = std::move(reply)]() mutable {
      const metadata::ImageRef now = context.metadata->image();
      size_t room = metadata::kMovesMax - std::min(now->moving().size(), metadata::kMovesMax);
      if (copies_max > 0) room = std::min(room, copies_max);
      std::vector<metadata::PlannedMove> moves = metadata::PlanRebalance(*now, room, *sizes);
      std::erase_if(moves, [&](const metadata::PlannedMove& move) {
        return !context.authorizer->May(caller, Operation::kDescribe, TopicNamed(move.topic));
      });
      then(std::move(moves));
    });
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
