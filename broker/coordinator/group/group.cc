#include "broker/coordinator/group/group.h"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {
namespace {

void SortByPartition(Holdings& holdings) {
  std::sort(holdings.begin(), holdings.end(),
            [](const Holding& a, const Holding& b) { return a.partition < b.partition; });
}

bool HasExactly(const Holdings& holdings, const PartitionSet& partitions) {
  return std::equal(holdings.begin(), holdings.end(), partitions.begin(), partitions.end(),
                    [](const Holding& a, const TopicPartitionId& b) { return a.partition == b; });
}

}  // namespace

void SetHoldings(Group& group, GroupMember& member, Holdings assigned, Holdings revoking) {
  for (const Holdings* before : {&member.assigned, &member.revoking}) {
    for (const Holding& holding : *before) group.holders.erase(holding.partition);
  }
  // Set when the member knows about the revocation.
  if (member.revoking != revoking) member.revoke_end = kNever;
  member.assigned = std::move(assigned);
  member.revoking = std::move(revoking);
  for (const Holdings* now : {&member.assigned, &member.revoking}) {
    for (const Holding& holding : *now) group.holders[holding.partition] = &member;
  }
  member.write_assignment = true;
}

bool Reconcile(Group& group, GroupMember& member, MemberEpoch next) {
  if (HasExactly(member.assigned, member.target)) return false;
  Holdings revoking;
  for (const Holdings* held : {&member.assigned, &member.revoking}) {
    for (const Holding& holding : *held) {
      if (!Contains(member.target, holding.partition)) revoking.push_back(holding);
    }
  }
  // Kafka's clients compare assignments by the topics' names. If a recreated topic replaced the
  // deleted one in one step, they would keep their positions and skip records.
  const bool grants = revoking.empty() || !member.is_kafka;
  Holdings assigned;
  for (const TopicPartitionId& partition : member.target) {
    const Holding* held = FindHolding(member.assigned, partition);
    if (held == nullptr) held = FindHolding(member.revoking, partition);
    if (held != nullptr) {
      // Partitions from before it joined again are assigned like new ones.
      assigned.push_back({partition, held->since == kFormerLife ? next : held->since});
    } else if (grants && !group.holders.contains(partition)) {
      assigned.push_back({partition, next});
    }
  }
  if (assigned == member.assigned) return false;  // its missing partitions must wait for a release
  SortByPartition(revoking);
  SetHoldings(group, member, std::move(assigned), std::move(revoking));
  member.epoch = next;
  return true;
}

bool ReleaseRevoked(Group& group, GroupMember& member, const std::optional<PartitionSet>& owned) {
  Holdings left;
  for (const Holding& holding : member.revoking) {
    const bool holds = !owned.has_value() || Contains(*owned, holding.partition);
    if (holds && holding.since != kFormerLife) left.push_back(holding);
  }
  if (left.size() == member.revoking.size()) return false;
  SetHoldings(group, member, member.assigned, std::move(left));
  return true;
}

void BeginLife(Group& group, GroupMember& member) {
  group.epoch = group.epoch + 1;
  member.epoch = group.epoch;
  member.joined = group.epoch;
  Holdings assigned = member.assigned;
  Holdings revoking = member.revoking;
  for (Holding& holding : assigned) holding.since = member.joined;
  for (Holding& holding : revoking) holding.since = kFormerLife;
  SetHoldings(group, member, std::move(assigned), std::move(revoking));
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

namespace {

absl::Status CheckPattern(const Group& group, const std::string& pattern) {
  if (pattern.empty()) return absl::OkStatus();
  std::set<std::string_view> others;
  for (const auto& [id, member] : group.members) {
    const std::string& other = member.subscription.topic_pattern;
    if (other == pattern) return absl::OkStatus();
    if (!other.empty()) others.insert(other);
  }
  if (others.size() < kPatternsPerGroupMax) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   absl::StrCat("The members of group '", group.name, "' have ", others.size(),
                                " different topic patterns, which is the limit. Use one of these "
                                "patterns, or another group."),
                   {{"group", group.name}, {"max", absl::StrCat(kPatternsPerGroupMax)}});
}

}  // namespace

absl::Status CheckSubscription(const Group& group, const std::string& member_id,
                               const Subscription& wanted) {
  CATAMARAN_RETURN_IF_ERROR(CheckPattern(group, wanted.topic_pattern));
  size_t names = wanted.topics.size();
  for (const auto& [id, member] : group.members) {
    if (id != member_id) names += member.subscription.topics.size();
  }
  const auto before = group.members.find(member_id);
  const bool more = before == group.members.end() ||
                    wanted.topics.size() > before->second.subscription.topics.size();
  if (names <= kSubscribedTopicsPerGroupMax || !more) return absl::OkStatus();
  return MakeError(
      Reason::kLimitExceeded,
      absl::StrCat("The members of group '", group.name, "' would subscribe to ", names,
                   " topics together. The limit is ", kSubscribedTopicsPerGroupMax,
                   ". Use a topic pattern, or another group."),
      {{"group", group.name}, {"max", absl::StrCat(kSubscribedTopicsPerGroupMax)}});
}

absl::Status CheckProtocol(const Group& group, GroupProtocol protocol) {
  GroupProtocol used = GroupProtocol::kKafkaClassic;
  const char* name = "Kafka's classic protocol";
  if (!group.members.empty()) {
    const bool is_kafka = group.members.begin()->second.is_kafka;
    used = is_kafka ? GroupProtocol::kKafkaConsumer : GroupProtocol::kGrpc;
    name = is_kafka ? "Kafka's consumer protocol" : "Catamaran's gRPC API";
  }
  if (MemberCount(group) == 0 || used == protocol) return absl::OkStatus();
  return WithRefusal(Refusal::kOtherProtocol,
                     MakeError(Reason::kInvalidArgument,
                               absl::StrCat("The members of group '", group.name, "' use ", name,
                                            ", so a member with another protocol can't join. Stop "
                                            "them first, or use another group."),
                               {{"group", group.name}}));
}

size_t MemberCount(const Group& group) { return group.members.size() + group.classic.size(); }

GroupSummary SummaryOf(const Group& group) {
  GroupSummary summary{group.name, PhaseOf(group), static_cast<int32_t>(MemberCount(group))};
  const bool is_classic = group.classic.exists() || group.epoch == MemberEpoch(0);
  if (is_classic) summary.classic_phase = group.classic.phase();
  summary.protocol_type = is_classic ? group.classic.protocol_type() : kConsumerProtocolType;
  return summary;
}

AssignorKind AssignorOf(const Group& group) {
  size_t range = 0;
  for (const auto& [id, member] : group.members) {
    if (member.subscription.assignor == AssignorKind::kRange) ++range;
  }
  return range * 2 > group.members.size() ? AssignorKind::kRange : AssignorKind::kUniform;
}

GroupPhase PhaseOf(const Group& group) {
  if (group.classic.phase() == ClassicPhase::kStable) return GroupPhase::kStable;
  if (group.classic.size() > 0) return GroupPhase::kReconciling;
  if (group.members.empty()) return GroupPhase::kEmpty;
  const bool settled =
      !group.targets_stale &&
      std::all_of(group.members.begin(), group.members.end(), [](const auto& entry) {
        const GroupMember& member = entry.second;
        return member.revoking.empty() && member.owned == member.target &&
               HasExactly(member.assigned, member.target);
      });
  return settled ? GroupPhase::kStable : GroupPhase::kReconciling;
}

bool IsGone(const Group& group) {
  return group.members.empty() && !group.classic.exists() && group.offsets.empty() &&
         group.empty_since == kNoTimestamp;
}

int64_t PositionBytes(const StoredOffset& offset) {
  constexpr int64_t kMapNodeBytes = 32;
  return kMapNodeBytes + static_cast<int64_t>(sizeof(std::pair<TopicPartitionId, StoredOffset>) +
                                              offset.metadata.size());
}

void CheckGroup(const Group& group) {
  group.classic.CheckInvariants();
  CATAMARAN_CHECK(group.members.empty() || !group.classic.exists(), "members of two protocols");
  size_t held = 0;
  for (const auto& [id, member] : group.members) {
    CATAMARAN_CHECK(member.joined <= member.epoch && member.epoch <= group.epoch, group.name);
    CATAMARAN_CHECK(!member.revoking.empty() || member.revoke_end == kNever, group.name);
    for (const Holdings* holdings : {&member.assigned, &member.revoking}) {
      held += holdings->size();
      for (const Holding& holding : *holdings) {
        CATAMARAN_CHECK(holding.since <= member.epoch, group.name);
        const auto holder = group.holders.find(holding.partition);
        CATAMARAN_CHECK(holder != group.holders.end() && holder->second == &member,
                        "a partition that two members have");
      }
    }
    const std::string& instance = member.subscription.instance_id;
    CATAMARAN_CHECK(instance.empty() || group.instances.at(instance) == id, group.name);
  }
  CATAMARAN_CHECK(held == group.holders.size(), "a partition without a member");
}

void NoteTopics(Group& group, const metadata::MetadataImage& image,
                const std::set<TopicId>& created) {
  for (const auto& [id, member] : group.members) {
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
