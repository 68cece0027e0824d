// BrokerApi: the verification of replicas, which the broker that has them answers.
#include <utility>

#include "broker/front/api/broker/forward_to_broker.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/proto_convert.h"
#include "broker/replica/driver/replica_verifier.h"
#include "broker/service/admin/verification.h"

namespace catamaran::broker {
namespace {

v1::ReplicaVerdict ReplicaVerdictToProto(ReplicaCheck::Verdict verdict) {
  switch (verdict) {
    case ReplicaCheck::Verdict::kIntact:
      return v1::REPLICA_VERDICT_INTACT;
    case ReplicaCheck::Verdict::kRepaired:
      return v1::REPLICA_VERDICT_REPAIRED;
    case ReplicaCheck::Verdict::kDamaged:
      return v1::REPLICA_VERDICT_DAMAGED;
    case ReplicaCheck::Verdict::kUnchecked:
      break;
  }
  return v1::REPLICA_VERDICT_UNCHECKED;
}

void NamedCheckToProto(const NamedCheck& named, v1::ReplicaVerification* out) {
  const ReplicaCheck& check = named.check;
  out->set_topic(named.topic);
  if (!named.topic.empty()) out->set_topic_id(check.partition.topic.uuid.ToBytes());
  out->set_partition(check.partition.partition.value());
  out->set_deleted(named.is_deleted);
  out->set_verdict(ReplicaVerdictToProto(check.verdict()));
  out->set_start_offset(check.start.value());
  out->set_next_offset(check.next.value());
  out->set_end_offset(check.end.value());
  out->set_read_bytes(check.read_bytes);
  out->set_found_count(check.found());
  out->set_repaired_count(check.repaired());
  out->set_damaged_offset_count(check.damaged_offsets);
  for (const storage::DamagedRange& range : check.damaged) {
    v1::DamagedOffsets* offsets = out->add_damaged();
    offsets->set_first_offset(range.from.value());
    offsets->set_last_offset(range.to.value() - 1);
  }
  out->set_problem(check.problem);
}

}  // namespace

void BrokerApi::VerifyReplicas(const CallContext& call, v1::VerifyReplicasRequest request,
                               Reply<v1::VerifyReplicasResponse> reply) {
  const absl::StatusOr<BrokerId> id = BrokerFromProto(request.has_broker_id(), request.broker_id());
  if (!id.ok()) return reply(id.status());
  if (*id != context_->self) {
    return ForwardToBroker(*context_, call, Method::kVerifyReplicas, *id, request, std::move(reply),
                           kVerifyCallTimeMax);
  }
  VerificationRequest plain;
  plain.topic = request.topic();
  if (request.has_partition()) plain.partition = PartitionIndex(request.partition());
  plain.bytes_per_second = request.bytes_per_second();
  plain.resume_token = request.resume_token();
  plain.deadline = call.deadline;
  const auto fill = [](const VerificationPart& part, v1::VerifyReplicasResponse* response) {
    for (const NamedCheck& each : part.ended) NamedCheckToProto(each, response->add_replicas());
    if (part.current.has_value()) NamedCheckToProto(*part.current, response->mutable_current());
    response->set_resume_token(part.resume_token);
    response->set_finished(!part.current.has_value());
  };
  VerifyOwnReplicas(*context_, call.caller, plain,
                    Translating<VerificationPart>(std::move(reply), fill));
}

}  // namespace catamaran::broker
