#include "broker/coordinator/group/consumer_group.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"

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

absl::Status CheckPattern(const ConsumerGroup& consumers, const std::string& group,
                          const std::string& pattern) {
  if (pattern.empty()) return absl::OkStatus();
  std::set<std::string_view> others;
  for (const auto& [id, member] : consumers.members) {
    const std::string& other = member.subscription.topic_pattern;
    if (other == pattern) return absl::OkStatus();
    if (!other.empty()) others.insert(other);
  }
  if (others.size() < kPatternsPerGroupMax) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   absl::StrCat("The members of group '", group, "' have ", others.size(),
                                " different topic patterns, which is the limit. Use one of these "
                                "patterns, or another group."),
                   {{"group", group}, {"max", absl::StrCat(kPatternsPerGroupMax)}});
}

}  // namespace

GroupMember& ConsumerGroup::AddClassic(const std::string& id, const ClassicProfile& profile) {
  GroupMember& member = members[id];
  member.id = id;
  member.client_host = profile.client_host;
  member.client_id = profile.client_id;
  member.is_kafka = true;
  member.classic = ClassicPart{.profile = profile};
  if (!profile.instance_id.empty()) instances[profile.instance_id] = id;
  return member;
}

void ConsumerGroup::SetHoldings(GroupMember& member, Holdings assigned, Holdings revoking) {
  for (const Holdings* before : {&member.assigned, &member.revoking}) {
    for (const Holding& holding : *before) holders.erase(holding.partition);
  }
  // Set when the member knows about the revocation.
  if (member.revoking != revoking) member.revoke_end = kNever;
  member.assigned = std::move(assigned);
  member.revoking = std::move(revoking);
  for (const Holdings* now : {&member.assigned, &member.revoking}) {
    for (const Holding& holding : *now) holders[holding.partition] = &member;
  }
  member.write_assignment = true;
}

bool ConsumerGroup::Reconcile(GroupMember& member, MemberEpoch next) {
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
    } else if (grants && !holders.contains(partition)) {
      assigned.push_back({partition, next});
    }
  }
  if (assigned == member.assigned) return false;  // its missing partitions must wait for a release
  SortByPartition(revoking);
  SetHoldings(member, std::move(assigned), std::move(revoking));
  member.epoch = next;
  return true;
}

bool ConsumerGroup::CanAdvance(const GroupMember& member) const {
  const auto must_go = [&](const Holding& each) {
    return !Contains(member.target, each.partition);
  };
  const auto is_free = [&](const TopicPartitionId& each) { return !holders.contains(each); };
  return !member.revoking.empty() ||
         std::any_of(member.assigned.begin(), member.assigned.end(), must_go) ||
         std::any_of(member.target.begin(), member.target.end(), is_free);
}

bool ConsumerGroup::ReleaseRevoked(GroupMember& member, const std::optional<PartitionSet>& owned) {
  Holdings left;
  for (const Holding& holding : member.revoking) {
    const bool holds = !owned.has_value() || Contains(*owned, holding.partition);
    if (holds && holding.since != kFormerLife) left.push_back(holding);
  }
  if (left.size() == member.revoking.size()) return false;
  SetHoldings(member, member.assigned, std::move(left));
  return true;
}

void ConsumerGroup::BeginLife(GroupMember& member, MemberEpoch next) {
  member.epoch = next;
  member.joined = next;
  Holdings assigned = member.assigned;
  Holdings revoking = member.revoking;
  for (Holding& holding : assigned) holding.since = member.joined;
  for (Holding& holding : revoking) holding.since = kFormerLife;
  SetHoldings(member, std::move(assigned), std::move(revoking));
}

absl::Status ConsumerGroup::CheckSubscription(const std::string& group,
                                              const std::string& member_id,
                                              const Subscription& wanted) const {
  CATAMARAN_RETURN_IF_ERROR(CheckPattern(*this, group, wanted.topic_pattern));
  size_t names = wanted.topics.size();
  for (const auto& [id, member] : members) {
    // Classic clients send a pattern as names. kClassicGroupBytesMax limits those.
    if (id != member_id && !member.classic) names += member.subscription.topics.size();
  }
  const auto before = members.find(member_id);
  const bool more =
      before == members.end() || wanted.topics.size() > before->second.subscription.topics.size();
  if (names <= kSubscribedTopicsPerGroupMax || !more) return absl::OkStatus();
  return MakeError(Reason::kLimitExceeded,
                   absl::StrCat("The members of group '", group, "' would subscribe to ", names,
                                " topics together. The limit is ", kSubscribedTopicsPerGroupMax,
                                ". Use a topic pattern, or another group."),
                   {{"group", group}, {"max", absl::StrCat(kSubscribedTopicsPerGroupMax)}});
}

// Before a downgrade, only classic members are left. Their first assignors then decide, so that
// partitions with the same number stay together.
AssignorKind ConsumerGroup::Assignor() const {
  const bool classic_votes = HasOnlyClassic();
  size_t votes = 0;
  size_t range = 0;
  for (const auto& [id, member] : members) {
    if (member.classic.has_value() && !classic_votes) continue;
    ++votes;
    const bool wants_range = classic_votes
                                 ? member.classic->profile.protocols.front().name == "range"
                                 : member.subscription.assignor == AssignorKind::kRange;
    if (wants_range) ++range;
  }
  return range * 2 > votes ? AssignorKind::kRange : AssignorKind::kUniform;
}

bool ConsumerGroup::HasOnlyClassic() const {
  return std::all_of(members.begin(), members.end(),
                     [](const auto& entry) { return entry.second.classic.has_value(); });
}

bool ConsumerGroup::IsStable() const {
  return !targets_stale && std::all_of(members.begin(), members.end(), [](const auto& entry) {
    const GroupMember& member = entry.second;
    return member.revoking.empty() && member.owned == member.target &&
           HasExactly(member.assigned, member.target);
  });
}

std::optional<std::set<std::string>> ConsumerGroup::Topics() const {
  std::set<std::string> all;
  for (const auto& [id, member] : members) {
    all.insert(member.subscription.topics.begin(), member.subscription.topics.end());
  }
  for (const auto& [pattern, topics] : matches) {
    for (const metadata::TopicRef& topic : topics) all.insert(topic->name);
  }
  return all;
}

std::vector<MemberDescription> ConsumerGroup::Describe(const metadata::MetadataImage&,
                                                       MonotonicTime now) const {
  std::vector<MemberDescription> all;
  for (const auto& [id, member] : members) {
    all.push_back({id, member.client_host, member.subscription, member.epoch, member.owned,
                   member.target, now - member.heard, member.client_id});
    all.back().is_classic = member.classic.has_value();
  }
  return all;
}

void ConsumerGroup::CheckInvariants() const {
  size_t held = 0;
  for (const auto& [id, member] : members) {
    CATAMARAN_CHECK(member.joined <= member.epoch, id);
    CATAMARAN_CHECK(!member.classic || (member.is_kafka && !member.classic->joining), id);
    CATAMARAN_CHECK(!member.revoking.empty() || member.revoke_end == kNever, id);
    for (const Holdings* holdings : {&member.assigned, &member.revoking}) {
      held += holdings->size();
      for (const Holding& holding : *holdings) {
        CATAMARAN_CHECK(holding.since <= member.epoch, id);
        const auto holder = holders.find(holding.partition);
        CATAMARAN_CHECK(holder != holders.end() && holder->second == &member,
                        "a partition that two members have");
      }
    }
    const std::string& instance = member.subscription.instance_id;
    CATAMARAN_CHECK(instance.empty() || instances.at(instance) == id, id);
  }
  CATAMARAN_CHECK(held == holders.size(), "a partition without a member");
}

}  // namespace catamaran::broker
