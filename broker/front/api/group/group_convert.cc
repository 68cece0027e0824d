#include "broker/front/api/group/group_convert.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/service/access.h"
#include "broker/service/groups.h"
#include "broker/service/invalid_field.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {
namespace {

constexpr int32_t kTimeoutMsMin = 1'000;
constexpr int32_t kSessionTimeoutMsMax = 1'800'000;
constexpr int32_t kRebalanceTimeoutMsMax = 3'600'000;
constexpr size_t kInstanceIdBytesMax = 249;
constexpr size_t kRackBytesMax = 128;

absl::StatusOr<Duration> ToTimeout(const char* field, int32_t ms, Duration otherwise, int32_t max) {
  if (ms == 0) return otherwise;
  if (ms < kTimeoutMsMin || ms > max) {
    return InvalidField(field, absl::StrCat("is ", ms, ". Use ", kTimeoutMsMin, " to ", max,
                                            ", or 0 for the default."));
  }
  return Duration(std::chrono::milliseconds(ms));
}

int64_t ToMs(Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

}  // namespace

absl::StatusOr<Subscription> ToSubscription(
    const v1::GroupHeartbeatRequest::Subscription& subscription) {
  Subscription result;
  if (subscription.topics_size() > static_cast<int>(kSubscribedTopicsMax)) {
    return InvalidField("topics",
                        absl::StrCat("has ", subscription.topics_size(), " topics. The limit is ",
                                     kSubscribedTopicsMax, ". Use `topic_pattern` instead."));
  }
  for (const std::string& topic : subscription.topics()) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(topic, /*internal=*/true));
    result.topics.push_back(topic);
  }
  result.topic_pattern = subscription.topic_pattern();
  if (!result.topic_pattern.empty()) {
    CATAMARAN_RETURN_IF_ERROR(CheckTopicPattern(result.topic_pattern));
  }
  if (subscription.instance_id().size() > kInstanceIdBytesMax) {
    return InvalidField("instance_id",
                        absl::StrCat("is longer than ", kInstanceIdBytesMax, " bytes."));
  }
  result.instance_id = subscription.instance_id();
  if (subscription.rack().size() > kRackBytesMax) {
    return InvalidField("rack", absl::StrCat("is longer than ", kRackBytesMax, " bytes."));
  }
  result.rack = subscription.rack();
  if (subscription.assignor() == "range") {
    result.assignor = AssignorKind::kRange;
  } else if (!subscription.assignor().empty() && subscription.assignor() != "uniform") {
    return InvalidField("assignor", "isn't valid. Use \"uniform\" or \"range\".");
  }
  CATAMARAN_ASSIGN_OR_RETURN(result.session_timeout,
                             ToTimeout("session_timeout_ms", subscription.session_timeout_ms(),
                                       kSessionTimeoutDefault, kSessionTimeoutMsMax));
  CATAMARAN_ASSIGN_OR_RETURN(result.rebalance_timeout,
                             ToTimeout("rebalance_timeout_ms", subscription.rebalance_timeout_ms(),
                                       kRebalanceTimeoutDefault, kRebalanceTimeoutMsMax));
  return result;
}

PartitionSet ToPartitionSet(const ServiceContext& context, const Caller& caller,
                            const ProtoPartitions& topics) {
  const metadata::ImageRef image = context.metadata->image();
  PartitionSet set;
  for (const v1::TopicPartitions& topic : topics) {
    const std::optional<Uuid> id = Uuid::FromBytes(topic.topic_id());
    const metadata::TopicRef named =
        id.has_value() ? nullptr
                       : FindTopic(context, *image, caller, Operation::kDescribe, topic.topic())
                             .value_or(nullptr);
    if (!id.has_value() && named == nullptr) continue;
    const TopicId of_topic = id.has_value() ? TopicId{*id} : named->id;
    for (int32_t partition : topic.partitions()) {
      const TopicPartitionId named_one{of_topic, PartitionIndex(partition)};
      if (set.empty() || set.back() != named_one) set.push_back(named_one);
    }
  }
  return AsPartitionSet(std::move(set));
}

void ToProto(const PartitionSet& partitions, const metadata::MetadataImage& image,
             ProtoPartitions* out) {
  v1::TopicPartitions* last = nullptr;
  TopicId topic;
  for (const TopicPartitionId& partition : partitions) {
    if (last == nullptr || partition.topic != topic) {
      topic = partition.topic;
      last = out->Add();
      last->set_topic_id(topic.uuid.ToBytes());
      if (const metadata::TopicRef known = image.FindNamedTopic(topic))
        last->set_topic(known->name);
    }
    last->add_partitions(partition.partition.value());
  }
}

void ToProto(const TopicPartitionId& partition, const StoredOffset& offset,
             const metadata::MetadataImage& image, v1::PartitionOffset* out) {
  bool is_exact = true;
  if (const metadata::TopicRef topic = image.FindTopic(partition.topic)) {
    out->set_topic(topic->name);
    // Version 0.1.0 stored the epoch of the last record. Compaction might have removed records of
    // later epochs after it, which would look like data loss.
    const auto policy = topic->configs.find("cleanup.policy");
    const bool compacts =
        policy != topic->configs.end() && absl::StrContains(policy->second, "compact");
    is_exact = !compacts || offset.tombstones_from.has_value();
  }
  out->set_topic_id(partition.topic.uuid.ToBytes());
  out->set_partition(partition.partition.value());
  out->set_offset(offset.offset.value());
  if (offset.leader_epoch != kNoLeaderEpoch && is_exact) {
    out->set_leader_epoch(offset.leader_epoch.value());
  }
  out->set_metadata(offset.metadata);
  out->set_copied(offset.is_copied());
  if (offset.tombstones_from.has_value()) {
    out->set_tombstones_from(offset.tombstones_from->value());
  }
}

absl::StatusOr<StoredOffset> ToStoredOffset(const v1::PartitionOffset& offset) {
  if (offset.offset() < 0) {
    return InvalidField("offset", absl::StrCat("is ", offset.offset(), ". Offsets start at 0."));
  }
  if (offset.metadata().size() > kOffsetMetadataBytesMax) {
    return InvalidField("metadata",
                        absl::StrCat("is longer than ", kOffsetMetadataBytesMax, " bytes."));
  }
  StoredOffset result;
  result.offset = Offset(offset.offset());
  if (offset.has_leader_epoch() && offset.leader_epoch() >= 0) {
    result.leader_epoch = LeaderEpoch(offset.leader_epoch());
  }
  result.metadata = offset.metadata();
  if (offset.has_tombstones_from() && offset.tombstones_from() >= 0) {
    result.tombstones_from = Offset(offset.tombstones_from());
  }
  return result;
}

v1::GroupState ToProto(GroupPhase phase) {
  switch (phase) {
    case GroupPhase::kEmpty:
      return v1::GROUP_STATE_EMPTY;
    case GroupPhase::kReconciling:
      return v1::GROUP_STATE_RECONCILING;
    case GroupPhase::kStable:
      return v1::GROUP_STATE_STABLE;
  }
  return v1::GROUP_STATE_UNSPECIFIED;
}

void ToProto(const GroupDescription& description, const metadata::MetadataImage& image,
             v1::DescribeGroupResponse* out) {
  out->set_group(description.summary.name);
  out->set_state(ToProto(description.summary.phase));
  out->set_group_epoch(description.epoch.value());
  out->set_assignor(description.assignor);
  std::map<TopicPartitionId, const std::string*> readers;
  for (const MemberDescription& member : description.members) {
    v1::DescribeGroupResponse::Member* to = out->add_members();
    to->set_member_id(member.id);
    to->set_instance_id(member.subscription.instance_id);
    to->set_client_host(member.client_host);
    to->set_rack(member.subscription.rack);
    to->set_member_epoch(member.epoch.value());
    for (const std::string& topic : member.subscription.topics) to->add_topics(topic);
    to->set_topic_pattern(member.subscription.topic_pattern);
    ToProto(member.owned, image, to->mutable_owned());
    ToProto(member.target, image, to->mutable_target());
    to->set_last_heartbeat_ago_ms(ToMs(member.heard_ago));
    // A partition that a member claims to own might not exist.
    for (const TopicPartitionId& partition : member.owned) {
      if (image.FindPartition(partition) != nullptr) readers[partition] = &member.id;
    }
  }
  std::set<std::string> missing;
  std::set<TopicId> topics;  // that it reads, or has read
  for (const MemberDescription& member : description.members) {
    for (const std::string& topic : member.subscription.topics) {
      if (image.FindTopic(topic) == nullptr) missing.insert(topic);
    }
    for (const TopicPartitionId& partition : member.target) topics.insert(partition.topic);
  }
  for (const std::string& topic : missing) out->add_missing_topics(topic);
  for (const auto& [partition, offset] : description.offsets) topics.insert(partition.topic);
  // By topic and partition, as people read them; the coordinator has them by id.
  std::map<std::pair<std::string, int32_t>, v1::DescribeGroupResponse::Position> positions;
  const auto position_of = [&](const TopicPartitionId& partition, const StoredOffset& offset) {
    v1::PartitionOffset committed;
    ToProto(partition, offset, image, &committed);
    auto& position = positions[{committed.topic(), committed.partition()}];
    *position.mutable_committed() = std::move(committed);
    position.set_committed_at_ms(offset.committed_at.value());
    position.set_log_end_offset(-1);
    position.set_lag_records(-1);
    position.set_lag_ms(-1);
    if (const auto it = readers.find(partition); it != readers.end()) {
      position.set_member_id(*it->second);
    }
  };
  StoredOffset none;
  none.offset = Offset(-1);
  for (const auto& [partition, member] : readers) position_of(partition, none);
  for (const TopicId& id : topics) {
    const metadata::TopicRef topic = image.FindTopic(id);
    const size_t count = topic == nullptr ? 0 : topic->partitions.size();
    for (size_t i = 0; i < count; ++i) {
      position_of({id, PartitionIndex(static_cast<int32_t>(i))}, none);
    }
  }
  for (const auto& [partition, offset] : description.offsets) position_of(partition, offset);
  for (auto& [name, position] : positions) *out->add_positions() = std::move(position);
}

}  // namespace catamaran::broker
