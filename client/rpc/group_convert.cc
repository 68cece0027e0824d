#include "client/rpc/group_convert.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client::rpc {
namespace {

using std::chrono::milliseconds;

int32_t WholeMs(Duration duration) {
  const int64_t ms = std::chrono::duration_cast<milliseconds>(duration).count();
  return static_cast<int32_t>(std::clamp<int64_t>(ms, 0, INT32_MAX));
}

// Groups partitions, in their order, into one entry per topic.
template <class Entries>
void AddPartitions(const std::vector<core::GroupPartition>& partitions, Entries* entries) {
  v1::TopicPartitions* entry = nullptr;
  const core::GroupPartition* last = nullptr;
  for (const core::GroupPartition& partition : partitions) {
    if (last == nullptr || last->topic_id != partition.topic_id ||
        last->name.topic != partition.name.topic) {
      entry = entries->Add();
      entry->set_topic_id(partition.topic_id.uuid.ToBytes());
      entry->set_topic(partition.name.topic);
    }
    entry->add_partitions(partition.name.partition.value());
    last = &partition;
  }
}

template <class Entries>
std::vector<TopicPartition> NamesOf(const Entries& entries) {
  std::vector<TopicPartition> names;
  for (const v1::TopicPartitions& entry : entries) {
    for (int32_t partition : entry.partitions()) {
      names.push_back({entry.topic(), PartitionIndex(partition)});
    }
  }
  return names;
}

GroupPosition PositionOf(const v1::PartitionOffset& offset) {
  const LeaderEpoch epoch =
      offset.has_leader_epoch() ? LeaderEpoch(offset.leader_epoch()) : kNoLeaderEpoch;
  GroupPosition position{Offset(offset.offset()), epoch, offset.metadata()};
  if (offset.has_tombstones_from()) position.tombstones_from = Offset(offset.tombstones_from());
  return position;
}

GroupState StateOf(v1::GroupState state) {
  switch (state) {
    case v1::GROUP_STATE_EMPTY:
      return GroupState::kEmpty;
    case v1::GROUP_STATE_RECONCILING:
      return GroupState::kReconciling;
    case v1::GROUP_STATE_STABLE:
      return GroupState::kStable;
    default:
      return GroupState::kUnknown;
  }
}

template <class Results>
std::vector<absl::Status> StatusesOf(const Results& results) {
  std::vector<absl::Status> statuses;
  for (const v1::PartitionOffsetResult& result : results) {
    statuses.push_back(result.has_error() ? FromProtoError(result.error()) : absl::OkStatus());
  }
  return statuses;
}

}  // namespace

// ---- members ----

v1::GroupHeartbeatRequest ToProto(const core::SendHeartbeat& send) {
  v1::GroupHeartbeatRequest proto;
  proto.set_member_epoch(send.epoch.value());
  proto.set_max_wait_ms(WholeMs(send.wait_max));
  if (send.owned.has_value()) {
    AddPartitions(*send.owned, proto.mutable_owned()->mutable_topics());
  }
  if (!send.subscription.has_value()) return proto;
  const GroupSubscription& subscription = *send.subscription;
  v1::GroupHeartbeatRequest::Subscription* wanted = proto.mutable_subscription();
  for (const std::string& topic : subscription.topics) wanted->add_topics(topic);
  wanted->set_topic_pattern(subscription.topic_pattern);
  wanted->set_instance_id(subscription.instance_id);
  wanted->set_rack(subscription.rack);
  wanted->set_assignor(subscription.assignor);
  wanted->set_session_timeout_ms(WholeMs(subscription.session_timeout));
  wanted->set_rebalance_timeout_ms(WholeMs(subscription.rebalance_timeout));
  return proto;
}

v1::PartitionOffset ToProto(const core::PositionOfPartition& position) {
  v1::PartitionOffset proto;
  const core::GroupPartition& partition = position.partition;
  proto.set_topic(partition.name.topic);
  if (!partition.topic_id.uuid.is_nil()) proto.set_topic_id(partition.topic_id.uuid.ToBytes());
  proto.set_partition(partition.name.partition.value());
  proto.set_offset(position.position.offset.value());
  if (position.position.leader_epoch.value() >= 0) {
    proto.set_leader_epoch(position.position.leader_epoch.value());
  }
  proto.set_metadata(position.position.metadata);
  if (position.position.tombstones_from.has_value()) {
    proto.set_tombstones_from(position.position.tombstones_from->value());
  }
  return proto;
}

v1::CommitOffsetsRequest ToProto(const core::SendCommit& send) {
  v1::CommitOffsetsRequest proto;
  proto.set_member_epoch(send.epoch.value());
  proto.set_sequence(send.request.value());
  for (const core::PositionOfPartition& position : send.positions) {
    *proto.add_offsets() = ToProto(position);
  }
  return proto;
}

v1::FetchOffsetsRequest ToProto(const core::SendFetchPositions& send) {
  v1::FetchOffsetsRequest proto;
  AddPartitions(send.partitions, proto.mutable_partitions());
  return proto;
}

absl::StatusOr<core::HeartbeatAnswer> FromProto(const v1::GroupHeartbeatResponse& response) {
  core::HeartbeatAnswer answer;
  answer.epoch = core::MemberEpoch(response.member_epoch());
  answer.interval = milliseconds(response.heartbeat_interval_ms());
  answer.coordinator = BrokerId(response.coordinator_broker_id());
  if (!response.has_assignment()) return answer;
  std::vector<core::GroupPartition>& assignment = answer.assignment.emplace();
  for (const v1::TopicPartitions& topic : response.assignment().topics()) {
    const std::optional<Uuid> id = Uuid::FromBytes(topic.topic_id());
    if (!id.has_value() || topic.topic().empty()) {
      return absl::InternalError("the group coordinator assigned a topic without its name or id");
    }
    for (int32_t partition : topic.partitions()) {
      assignment.push_back({{topic.topic(), PartitionIndex(partition)}, TopicId{*id}});
    }
  }
  return answer;
}

absl::StatusOr<std::vector<core::PositionOfPartition>> FromProto(
    const v1::FetchOffsetsResponse& response) {
  std::vector<core::PositionOfPartition> positions;
  for (const v1::PartitionOffset& offset : response.offsets()) {
    const std::optional<Uuid> id = Uuid::FromBytes(offset.topic_id());
    if (!id.has_value() || offset.offset() < 0) {
      return absl::InternalError("the group coordinator returned a malformed offset");
    }
    positions.push_back(
        {{{offset.topic(), PartitionIndex(offset.partition())}, TopicId{*id}}, PositionOf(offset)});
  }
  return positions;
}

std::vector<absl::Status> FromProto(const v1::CommitOffsetsResponse& response) {
  return StatusesOf(response.results());
}

// ---- descriptions ----

GroupSummary FromProto(const v1::ListGroupsResponse::Summary& summary) {
  return {summary.group(), StateOf(summary.state()), summary.member_count(),
          BrokerId(summary.coordinator_broker_id()), summary.owner()};
}

GroupDescription FromProto(const v1::DescribeGroupResponse& response) {
  GroupDescription group;
  group.group = response.group();
  group.state = StateOf(response.state());
  group.group_epoch = response.group_epoch();
  group.assignor = response.assignor();
  group.coordinator = BrokerId(response.coordinator_broker_id());
  for (const v1::DescribeGroupResponse::Member& member : response.members()) {
    GroupMember& converted = group.members.emplace_back();
    converted.member_id = member.member_id();
    converted.instance_id = member.instance_id();
    converted.client_host = member.client_host();
    converted.rack = member.rack();
    converted.member_epoch = member.member_epoch();
    converted.topics.assign(member.topics().begin(), member.topics().end());
    converted.topic_pattern = member.topic_pattern();
    converted.owned = NamesOf(member.owned());
    converted.target = NamesOf(member.target());
    converted.last_heartbeat_ago = milliseconds(member.last_heartbeat_ago_ms());
  }
  for (const v1::DescribeGroupResponse::Position& position : response.positions()) {
    GroupProgress& converted = group.positions.emplace_back();
    const v1::PartitionOffset& committed = position.committed();
    converted.partition = {committed.topic(), PartitionIndex(committed.partition())};
    if (committed.offset() >= 0) {
      converted.committed = PositionOf(committed);
      converted.committed_at = TimestampMs(position.committed_at_ms());
    }
    if (position.log_end_offset() >= 0)
      converted.log_end_offset = Offset(position.log_end_offset());
    if (position.lag_records() >= 0) converted.lag_records = position.lag_records();
    if (position.lag_ms() >= 0) converted.lag = milliseconds(position.lag_ms());
    converted.member_id = position.member_id();
    converted.missed_records = position.missed_records();
    if (position.has_open_transaction()) {
      const v1::OpenTransaction& open = position.open_transaction();
      converted.open_transaction = {ProducerId(open.producer_id()), Offset(open.first_offset())};
    }
  }
  group.missing_topics.assign(response.missing_topics().begin(), response.missing_topics().end());
  return group;
}

std::vector<PositionResult> FromProto(const v1::AlterOffsetsResponse& response) {
  std::vector<PositionResult> results;
  const std::vector<absl::Status> statuses = StatusesOf(response.results());
  for (size_t i = 0; i < statuses.size(); ++i) {
    const v1::PartitionOffsetResult& result = response.results(static_cast<int>(i));
    results.push_back({{result.topic(), PartitionIndex(result.partition())}, statuses[i]});
  }
  return results;
}

}  // namespace catamaran::client::rpc
