#include "broker/coordinator/group/group.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {

GroupMember* MemberOf(Group& group, const std::string& id) {
  ConsumerGroup* const consumers = group.consumers();
  if (consumers == nullptr) return nullptr;
  const auto it = consumers->members.find(id);
  return it == consumers->members.end() ? nullptr : &it->second;
}

absl::Status UnknownGroup(const std::string& name) {
  return MakeError(
      Reason::kUnknownGroup,
      absl::StrCat("There is no group '", name, "'. List the groups, or check the name."),
      {{"group", name}});
}

absl::Status UnknownMember(const std::string& id) {
  return MakeError(Reason::kUnknownMember,
                   absl::StrCat("Member '", id,
                                "' isn't in the group, or was removed from it. Stop reading all "
                                "partitions, then join again: send a heartbeat with epoch 0."),
                   {{"member_id", id}});
}

absl::Status GroupNotEmpty(const Group& group, const char* what_to_do) {
  return MakeError(Reason::kGroupNotEmpty,
                   absl::StrCat("Group '", group.name, "' has ", MemberCount(group),
                                MemberCount(group) == 1 ? " member. " : " members. ", what_to_do),
                   {{"group", group.name}, {"members", absl::StrCat(MemberCount(group))}});
}

absl::Status CheckProtocol(const Group& group, GroupProtocol protocol) {
  if (MemberCount(group) == 0) return absl::OkStatus();
  GroupProtocol used = GroupProtocol::kKafkaClassic;
  const char* name = "Kafka's classic protocol";
  if (const ConsumerGroup* consumers = group.consumers()) {
    const bool is_kafka = consumers->members.begin()->second.is_kafka;
    used = is_kafka ? GroupProtocol::kKafkaConsumer : GroupProtocol::kGrpc;
    name = is_kafka ? "Kafka's consumer protocol" : "Catamaran's gRPC API";
  }
  // Kafka's two protocols mix.
  if ((used == GroupProtocol::kGrpc) == (protocol == GroupProtocol::kGrpc)) return absl::OkStatus();
  return WithRefusal(Refusal::kOtherProtocol,
                     MakeError(Reason::kInvalidArgument,
                               absl::StrCat("The members of group '", group.name, "' use ", name,
                                            ", so a member with another protocol can't join. Stop "
                                            "them first, or use another group."),
                               {{"group", group.name}}));
}

bool HasClassicMember(const Group& group, const std::string& id) {
  if (const ClassicGroup* classic = group.classic()) return classic->members().contains(id);
  const auto member = group.consumers()->members.find(id);
  return member != group.consumers()->members.end() && member->second.classic.has_value();
}

size_t MemberCount(const Group& group) {
  return std::visit([](const auto& kind) { return kind.size(); }, group.kind);
}

GroupSummary SummaryOf(const Group& group) {
  GroupSummary summary{group.name, PhaseOf(group), static_cast<int32_t>(MemberCount(group))};
  summary.owner = group.owner;
  if (const ClassicGroup* classic = group.classic()) {
    summary.classic_phase = classic->phase();
    summary.protocol_type = classic->protocol_type();
  } else if (group.epoch == MemberEpoch(0)) {  // as Kafka shows a group that never had members
    summary.classic_phase = ClassicPhase::kEmpty;
  } else {
    summary.protocol_type = kConsumerProtocolType;
  }
  return summary;
}

GroupPhase PhaseOf(const Group& group) {
  if (MemberCount(group) == 0) return GroupPhase::kEmpty;
  const bool is_stable = std::visit([](const auto& kind) { return kind.IsStable(); }, group.kind);
  return is_stable ? GroupPhase::kStable : GroupPhase::kReconciling;
}

std::set<TopicId> TopicsWithCopies(const Group& group) {
  std::set<TopicId> topics;
  for (const auto& [partition, offset] : group.offsets) {
    if (offset.is_copied()) topics.insert(partition.topic);
  }
  return topics;
}

bool IsGone(const Group& group) {
  return group.classic() == nullptr && MemberCount(group) == 0 && group.offsets.empty() &&
         group.pending.empty() && group.empty_since == kNoTimestamp;
}

int64_t MemberBytes(const Subscription& subscription) {
  constexpr int64_t kBytesOfMember = 2'000;
  constexpr int64_t kBytesOfTopicName = 128;
  return kBytesOfMember + kBytesOfTopicName * std::ssize(subscription.topics);
}

int64_t MemberBytes(const ConsumerGroup& consumers) {
  constexpr int64_t kBytesOfHolding = 128;
  int64_t bytes = kBytesOfHolding * std::ssize(consumers.holders);
  for (const auto& [id, member] : consumers.members) {
    bytes += MemberBytes(member.subscription) + ClassicBytes(member);
  }
  return bytes;
}

int64_t MemberBytes(const Group& group) {
  const ClassicGroup* const classic = group.classic();
  return classic != nullptr ? classic->bytes() : MemberBytes(*group.consumers());
}

int64_t ClassicBytes(const GroupMember& member) {
  return member.classic.has_value() ? ClassicGroup::BytesOf(member.classic->profile) : 0;
}

int64_t ClassicBytes(const Group& group) {
  if (const ClassicGroup* classic = group.classic()) return classic->bytes();
  int64_t bytes = 0;
  for (const auto& [id, member] : group.consumers()->members) bytes += ClassicBytes(member);
  return bytes;
}

void CheckGroup(const Group& group) {
  std::visit([](const auto& kind) { kind.CheckInvariants(); }, group.kind);
  if (const ClassicGroup* classic = group.classic()) {
    CATAMARAN_CHECK(classic->exists(), group.name);
    return;
  }
  for (const auto& [id, member] : group.consumers()->members) {
    CATAMARAN_CHECK(member.epoch <= group.epoch, group.name);
  }
}

void NoteTopics(Group& group, const metadata::MetadataImage& image,
                const std::set<TopicId>& created) {
  for (const auto& [id, member] : group.consumers()->members) {
    TopicId last;
    for (const TopicPartitionId& partition : member.target) {
      if (partition.topic == std::exchange(last, partition.topic)) continue;
      if (group.begun_with.contains(partition.topic)) continue;
      const metadata::TopicRef topic = image.FindTopic(partition.topic);
      if (topic == nullptr) continue;
      int32_t& begun = group.begun_with[partition.topic];
      const auto next = group.offsets.upper_bound({partition.topic, PartitionIndex(INT32_MAX)});
      const bool has_read =
          next != group.offsets.begin() && std::prev(next)->first.topic == partition.topic;
      if (has_read) {
        begun = std::prev(next)->first.partition.value() + 1;
      } else if (!created.contains(partition.topic)) {
        begun = static_cast<int32_t>(topic->partitions.size());
      }
    }
  }
}

bool CameLater(const Group& group, const TopicPartitionId& partition) {
  const auto begun = group.begun_with.find(partition.topic);
  return begun != group.begun_with.end() && partition.partition.value() >= begun->second &&
         !group.offsets.contains(partition);
}

}  // namespace catamaran::broker
