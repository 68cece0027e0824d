// Admin's calls that reassign partitions and decommission brokers.
#include <algorithm>
#include <utility>

#include "client/driver/admin_impl.h"
#include "client/rpc/admin_convert.h"

namespace catamaran::client {
namespace {

using Ids = google::protobuf::RepeatedField<int32_t>;

void WriteIds(const std::vector<BrokerId>& brokers, Ids* ids) {
  for (BrokerId broker : brokers) ids->Add(broker.value());
}

std::vector<BrokerId> ReadIds(const Ids& ids) {
  std::vector<BrokerId> brokers;
  for (int32_t id : ids) brokers.emplace_back(id);
  return brokers;
}

PartitionAssignment AssignmentOf(const v1::PartitionAssignment& assignment) {
  PartitionAssignment out;
  out.partition = {assignment.topic(), PartitionIndex(assignment.partition())};
  out.replicas = ReadIds(assignment.replicas());
  if (const std::optional<Uuid> id = Uuid::FromBytes(assignment.topic_id())) {
    out.topic_id = TopicId{*id};
  }
  out.expected_replicas = ReadIds(assignment.expected_replicas());
  return out;
}

}  // namespace

absl::StatusOr<int32_t> Admin::ReassignPartitions(
    const std::vector<PartitionAssignment>& assignments, bool validate_only) {
  v1::ReassignPartitionsRequest request;
  for (const PartitionAssignment& assignment : assignments) {
    v1::PartitionAssignment* out = request.add_assignments();
    out->set_topic(assignment.partition.topic);
    out->set_partition(assignment.partition.partition.value());
    WriteIds(assignment.replicas, out->mutable_replicas());
    if (assignment.topic_id.has_value()) out->set_topic_id(assignment.topic_id->uuid.ToBytes());
    WriteIds(assignment.expected_replicas, out->mutable_expected_replicas());
  }
  request.set_validate_only(validate_only);
  // Can be repeated: a partition that is already moving there isn't changed.
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::ReassignPartitionsResponse response,
      impl_->Invoke<v1::ReassignPartitionsResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.partitions->ReassignPartitions(context, request, out);
          }));
  return response.changed_count();
}

absl::StatusOr<std::vector<PartitionAssignment>> Admin::PlanRebalance(int32_t copies_max) {
  v1::PlanRebalanceRequest request;
  request.set_copies_max(copies_max);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::PlanRebalanceResponse response,
      impl_->Invoke<v1::PlanRebalanceResponse>(
          Impl::Repeat::kRead, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.partitions->PlanRebalance(context, request, out);
          }));
  std::vector<PartitionAssignment> plan;
  for (const v1::PartitionAssignment& assignment : response.assignments()) {
    plan.push_back(AssignmentOf(assignment));
  }
  return plan;
}

absl::StatusOr<std::map<BrokerId, ReplicaSizes>> Admin::ListReplicaSizes() {
  const MonotonicTime deadline = SystemClock().Now() + impl_->options().request_timeout;
  CATAMARAN_ASSIGN_OR_RETURN(const std::vector<BrokerDetails> brokers, ListBrokers());
  std::map<BrokerId, ReplicaSizes> all;
  for (const BrokerDetails& broker : brokers) {
    if (broker.broker.state == BrokerState::kFenced) continue;
    // A broker that hangs leaves time for the others.
    const Duration wait =
        std::min(impl_->options().connect_timeout, (deadline - SystemClock().Now()) / 2);
    const auto response = impl_->InvokeAt<v1::ListReplicaSizesResponse>(
        broker.broker.address, SystemClock().Now() + wait,
        [](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
          return peer.partitions->ListReplicaSizes(context, v1::ListReplicaSizesRequest(), out);
        });
    if (!response.ok()) continue;
    ReplicaSizes& sizes = all[broker.broker.broker_id];
    for (const v1::ReplicaSize& replica : response->replicas()) {
      sizes[{replica.topic(), PartitionIndex(replica.partition())}] = replica.size_bytes();
    }
  }
  return all;
}

absl::StatusOr<BrokerChange> Admin::DecommissionBroker(BrokerId broker, bool validate_only) {
  v1::DecommissionBrokerRequest request;
  request.set_broker_id(broker.value());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::DecommissionBrokerResponse response,
      impl_->Invoke<v1::DecommissionBrokerResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.brokers->DecommissionBroker(context, request, out);
          }));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

absl::StatusOr<BrokerChange> Admin::RecommissionBroker(BrokerId broker, bool validate_only) {
  v1::RecommissionBrokerRequest request;
  request.set_broker_id(broker.value());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(
      v1::RecommissionBrokerResponse response,
      impl_->Invoke<v1::RecommissionBrokerResponse>(
          Impl::Repeat::kSafe, [&](Impl::Peer& peer, grpc::ClientContext* context, auto* out) {
            return peer.brokers->RecommissionBroker(context, request, out);
          }));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

}  // namespace catamaran::client
