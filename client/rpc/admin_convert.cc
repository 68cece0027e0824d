#include "client/rpc/admin_convert.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/error.h"

namespace catamaran::client::rpc {
namespace {

ConfigOrigin OriginOf(v1::ConfigOrigin origin) {
  switch (origin) {
    case v1::CONFIG_ORIGIN_DEFAULT:
      return ConfigOrigin::kDefault;
    case v1::CONFIG_ORIGIN_CLUSTER:
      return ConfigOrigin::kCluster;
    case v1::CONFIG_ORIGIN_BROKER:
      return ConfigOrigin::kBroker;
    case v1::CONFIG_ORIGIN_TOPIC:
      return ConfigOrigin::kTopic;
    case v1::CONFIG_ORIGIN_BROKER_OVERRIDE:
      return ConfigOrigin::kBrokerOverride;
    case v1::CONFIG_ORIGIN_GROUP:
      return ConfigOrigin::kGroup;
    default:
      return ConfigOrigin::kUnknown;
  }
}

// A broker can send any number, but a Duration has nanoseconds and a smaller range.
Duration MillisecondsOf(int64_t count) {
  constexpr int64_t kMax = std::chrono::hours(24 * 365 * 100) / std::chrono::milliseconds(1);
  return std::chrono::milliseconds(std::clamp<int64_t>(count, 0, kMax));
}

QuorumNodeState StateOf(v1::QuorumNodeState state) {
  switch (state) {
    case v1::QUORUM_NODE_STATE_OPENING:
      return QuorumNodeState::kOpening;
    case v1::QUORUM_NODE_STATE_FOUNDING:
      return QuorumNodeState::kFounding;
    case v1::QUORUM_NODE_STATE_RUNNING:
      return QuorumNodeState::kRunning;
    case v1::QUORUM_NODE_STATE_FAILED:
      return QuorumNodeState::kFailed;
    case v1::QUORUM_NODE_STATE_STOPPED:
      return QuorumNodeState::kStopped;
    default:
      return QuorumNodeState::kUnknown;
  }
}

QuorumRole RoleOf(v1::QuorumRole role) {
  switch (role) {
    case v1::QUORUM_ROLE_FOLLOWER:
      return QuorumRole::kFollower;
    case v1::QUORUM_ROLE_PRE_CANDIDATE:
      return QuorumRole::kPreCandidate;
    case v1::QUORUM_ROLE_CANDIDATE:
      return QuorumRole::kCandidate;
    case v1::QUORUM_ROLE_LEADER:
      return QuorumRole::kLeader;
    default:
      return QuorumRole::kUnknown;
  }
}

absl::StatusOr<DirectoryId> DirectoryOf(const std::string& text) {
  std::optional<Uuid> uuid = Uuid::FromString(text);
  if (!uuid.has_value()) return absl::InternalError("the broker returned a malformed directory id");
  return DirectoryId{*uuid};
}

absl::StatusOr<QuorumMember> MemberOf(const v1::QuorumMember& member) {
  QuorumMember out;
  out.node_id = BrokerId(member.node_id());
  CATAMARAN_ASSIGN_OR_RETURN(out.directory_id, DirectoryOf(member.directory_id()));
  out.endpoints.assign(member.endpoints().begin(), member.endpoints().end());
  out.address = member.address();
  out.voter = member.membership() == v1::QUORUM_MEMBERSHIP_VOTER;
  out.connected = member.connected();
  out.caught_up = member.caught_up();
  if (member.has_match_index()) out.match_index = member.match_index();
  if (member.has_lag_entries()) out.lag_entries = member.lag_entries();
  if (member.has_lag_ms()) out.lag_time = MillisecondsOf(member.lag_ms());
  if (member.has_silent_ms()) out.silent_for = MillisecondsOf(member.silent_ms());
  out.phase = member.phase();
  return out;
}

absl::Status WithPlace(Reason reason, const TopicPartition& partition, const std::string& message) {
  return MakeError(
      reason, message,
      {{"topic", partition.topic}, {"partition", absl::StrCat(partition.partition.value())}});
}

}  // namespace

absl::StatusOr<TopicDescription> FromProto(const v1::Topic& topic) {
  TopicDescription description;
  description.name = topic.name();
  std::optional<Uuid> id = Uuid::FromBytes(topic.topic_id());
  // A topic that was only validated has no id.
  if (!id.has_value() && !topic.topic_id().empty()) {
    return absl::InternalError("the broker returned a malformed topic id");
  }
  description.topic_id.uuid = id.value_or(Uuid());
  description.version = topic.version();
  description.internal = topic.internal();
  if (topic.has_retention()) {
    const v1::TopicRetention& kept = topic.retention();
    description.retention = {kept.age_ms(), kept.partition_bytes(), kept.is_compacted(),
                             kept.is_protected()};
  }
  for (const v1::Partition& partition : topic.partitions()) {
    PartitionDescription& out = description.partitions.emplace_back();
    out.partition = PartitionIndex(partition.partition());
    out.leader = BrokerId(partition.leader());
    out.leader_epoch = LeaderEpoch(partition.leader_epoch());
    out.replicas = BrokersOf(partition.replicas());
    out.in_sync_replicas = BrokersOf(partition.in_sync_replicas());
    out.eligible_leader_replicas = BrokersOf(partition.eligible_leader_replicas());
    out.target_replicas = BrokersOf(partition.target_replicas());
  }
  for (const v1::ConfigEntry& config : topic.configs()) {
    description.configs.push_back(
        {config.name(), config.value(), OriginOf(config.origin()), "", config.note()});
  }
  return description;
}

absl::StatusOr<QuorumDescription> FromProto(const v1::Quorum& quorum) {
  QuorumDescription description;
  description.node_id = BrokerId(quorum.node_id());
  CATAMARAN_ASSIGN_OR_RETURN(description.directory_id, DirectoryOf(quorum.directory_id()));
  description.cluster_id = quorum.cluster_id();
  description.state = StateOf(quorum.state());
  description.founding = quorum.founding();
  description.failure = quorum.failure();
  description.role = RoleOf(quorum.role());
  description.term = quorum.term();
  if (quorum.has_leader()) {
    QuorumLeader& leader = description.leader.emplace();
    leader.node_id = BrokerId(quorum.leader().node_id());
    CATAMARAN_ASSIGN_OR_RETURN(leader.directory_id, DirectoryOf(quorum.leader().directory_id()));
    leader.address = quorum.leader().address();
  }
  if (quorum.has_leader_age_ms_max()) {
    description.leader_age_max = MillisecondsOf(quorum.leader_age_ms_max());
  }
  description.commit_index = quorum.commit_index();
  description.applied_index = quorum.applied_index();
  description.last_index = quorum.last_index();
  description.durable_index = quorum.durable_index();
  description.snapshot_index = quorum.snapshot_index();
  description.joint = quorum.joint();
  description.storage_full = quorum.storage_full();
  description.removed = quorum.removed();
  description.last_refusal = quorum.last_refusal();
  for (const v1::QuorumMember& member : quorum.members()) {
    CATAMARAN_ASSIGN_OR_RETURN(QuorumMember converted, MemberOf(member));
    description.members.push_back(std::move(converted));
  }
  return description;
}

absl::StatusOr<std::pair<std::string, core::OffsetLookup>> PlaceLookup(
    const core::MetadataAnswer& metadata, const TopicPartition& partition,
    const StartPosition& at) {
  const auto topic =
      std::find_if(metadata.topics.begin(), metadata.topics.end(),
                   [&](const core::TopicInfo& info) { return info.name == partition.topic; });
  if (topic == metadata.topics.end()) {
    return WithPlace(Reason::kUnknownTopic, partition,
                     absl::StrCat("There is no topic '", partition.topic,
                                  "'. Create it first, or check the name."));
  }
  const int32_t index = partition.partition.value();
  if (index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    return WithPlace(Reason::kUnknownPartition, partition,
                     absl::StrCat("Topic '", partition.topic, "' has no partition ", index,
                                  ": it has ", topic->partitions.size(), ", numbered from 0."));
  }
  const core::PartitionInfo& info = topic->partitions[static_cast<size_t>(index)];
  const auto broker = std::find_if(metadata.brokers.begin(), metadata.brokers.end(),
                                   [&](const core::BrokerInfo& b) { return b.id == info.leader; });
  if (broker == metadata.brokers.end()) {
    return WithPlace(Reason::kLeaderUnknown, partition,
                     absl::StrCat(partition.topic, "-", index,
                                  " has no leader at the moment. Retry after a short pause."));
  }
  core::OffsetLookup lookup;
  lookup.partition = {topic->id, partition.partition};
  lookup.leader_epoch = info.leader_epoch;
  lookup.at = at;
  return std::make_pair(broker->address, lookup);
}

ConfigDescription FromProto(const v1::ConfigDescription& config) {
  ConfigDescription description;
  for (const v1::ConfigSetting& setting : config.settings()) {
    description.settings.push_back({setting.name(), setting.value(), OriginOf(setting.origin()),
                                    setting.description(), setting.note()});
  }
  description.version = config.version();
  return description;
}

}  // namespace catamaran::client::rpc
