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
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::ReassignPartitionsResponse>(request));
  return response.changed_count();
}

absl::StatusOr<std::vector<PartitionAssignment>> Admin::PlanRebalance(int32_t copies_max) {
  v1::PlanRebalanceRequest request;
  request.set_copies_max(copies_max);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, Call<v1::PlanRebalanceResponse>(request));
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
    v1::ListReplicaSizesResponse response;
    const absl::Status asked = impl_->InvokeAt(broker.broker.address, SystemClock().Now() + wait,
                                               v1::ListReplicaSizesRequest(), &response);
    if (!asked.ok()) continue;
    ReplicaSizes& sizes = all[broker.broker.broker_id];
    for (const v1::ReplicaSize& replica : response.replicas()) {
      sizes[{replica.topic(), PartitionIndex(replica.partition())}] = replica.size_bytes();
    }
  }
  return all;
}

absl::StatusOr<BrokerChange> Admin::DecommissionBroker(BrokerId broker, bool validate_only) {
  v1::DecommissionBrokerRequest request;
  request.set_broker_id(broker.value());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, impl_->Invoke<v1::DecommissionBrokerResponse>(
                                                      Impl::Repeat::kSafe, request));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

absl::StatusOr<BrokerChange> Admin::RecommissionBroker(BrokerId broker, bool validate_only) {
  v1::RecommissionBrokerRequest request;
  request.set_broker_id(broker.value());
  request.set_validate_only(validate_only);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, impl_->Invoke<v1::RecommissionBrokerResponse>(
                                                      Impl::Repeat::kSafe, request));
  return BrokerChange{response.changed(), rpc::FromProto(response.broker())};
}

}  // namespace catamaran::client
