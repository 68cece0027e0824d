// PartitionApi: reassignments, rebalance plans, and the sizes of local replicas.
#include <utility>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/admin/changes.h"
#include "broker/service/admin/partitions.h"

namespace catamaran::broker {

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
    target.replicas = IdsFromProto(assignment.replicas());
    target.expected = IdsFromProto(assignment.expected_replicas());
  }
  const auto fill = [](const metadata::Answer& answer, v1::ReassignPartitionsResponse* out) {
    out->set_changed_count(std::get<metadata::MovesAnswer>(answer).changed);
  };
  SubmitChange(*context_, call.caller, std::move(command),
               {.validate_only = request.validate_only(), .caller_deadline = call.deadline},
               Translating<metadata::Answer>(std::move(reply), fill));
}

void PartitionApi::PlanRebalance(const CallContext& call, v1::PlanRebalanceRequest request,
                                 Reply<v1::PlanRebalanceResponse> reply) {
  if (request.copies_max() < 0) {
    return reply(MakeError(
        Reason::kInvalidArgument,
        Cat("copies_max is ", request.copies_max(), ". Use 1 or more, or 0 for no limit."),
        {{"field", "copies_max"}, {"limit", "0"}}));
  }
  using Moves = std::vector<metadata::PlannedMove>;
  const auto fill = [](const Moves& moves, v1::PlanRebalanceResponse* response) {
    for (const metadata::PlannedMove& move : moves) {
      v1::PartitionAssignment* out = response->add_assignments();
      out->set_topic(move.topic);
      out->set_topic_id(move.partition.topic.uuid.ToBytes());
      out->set_partition(move.partition.partition.value());
      IdsToProto(move.to, out->mutable_replicas());
      IdsToProto(move.from, out->mutable_expected_replicas());
    }
  };
  PlanMoves(*context_, call.caller, static_cast<size_t>(request.copies_max()),
            Translating<Moves>(std::move(reply), fill));
}

void PartitionApi::ListReplicaSizes(const CallContext& call, v1::ListReplicaSizesRequest request,
                                    Reply<v1::ListReplicaSizesResponse> reply) {
  const auto fill = [self = context_->self, space = context_->replicas->free_space(),
                     of_trash = request.deleted()](const ReplicaSizes& sizes,
                                                   v1::ListReplicaSizesResponse* response) {
    response->set_broker_id(self.value());
    response->set_disk_total_bytes(static_cast<int64_t>(space.total_bytes));
    response->set_disk_free_bytes(static_cast<int64_t>(space.free_bytes));
    for (const ReplicaSize& replica : sizes) {
      if (replica.bytes == 0) continue;
      v1::ReplicaSize* out = response->add_replicas();
      out->set_topic(replica.topic);
      out->set_partition(replica.partition.value());
      out->set_size_bytes(replica.bytes);
      if (of_trash) out->set_topic_id(replica.topic_id.uuid.ToBytes());
    }
  };
  MeasureReplicas(*context_, call.caller, Translating<ReplicaSizes>(std::move(reply), fill),
                  request.deleted());
}

}  // namespace catamaran::broker
