#include "broker/coordinator/group/mixed_members.h"

#include <algorithm>
#include <set>
#include <utility>

#include "broker/coordinator/group/classic_errors.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/coordinator/group/reported_partitions.h"

namespace catamaran::broker {
namespace {

// The classic member that a request names by its id, and by its instance id if it has one.
absl::StatusOr<GroupMember*> IdentifyClassic(Group& group, const std::string& id,
                                             const std::string& instance) {
  const auto& instances = group.consumers()->instances;
  const auto named = instances.find(instance);
  if (named != instances.end() && named->second != id) return classic_errors::Replaced();
  GroupMember* const member = MemberOf(group, id);
  if (member == nullptr || !member->classic.has_value()) return classic_errors::NoSuchMember();
  return member;
}

bool Offers(const ClassicProfile& profile, const std::string& assignor) {
  return std::any_of(profile.protocols.begin(), profile.protocols.end(),
                     [&](const ClassicProtocol& each) { return each.name == assignor; });
}

// The assignors aren't used while the group is mixed, but it needs one when it's classic again.
bool SharesAssignor(const ConsumerGroup& consumers, const ClassicProfile& profile,
                    const GroupMember* except) {
  const auto all_offer = [&](const ClassicProtocol& protocol) {
    return std::all_of(consumers.members.begin(), consumers.members.end(), [&](const auto& entry) {
      const GroupMember& other = entry.second;
      return &other == except || !other.classic || Offers(other.classic->profile, protocol.name);
    });
  };
  return std::any_of(profile.protocols.begin(), profile.protocols.end(), all_offer);
}

// The member's partitions that its last join has reported. A new coordinator's metadata can be
// behind, so they needn't exist in `image`. If a topic isn't there, its name is unknown: any
// reported partition with the same index can be the member's, unless it matches another one.
PartitionSet KeptAtJoin(const GroupMember& member, const metadata::MetadataImage& image) {
  PartitionSet held = PartitionsOf(member.assigned);
  for (const Holding& holding : member.revoking) held.push_back(holding.partition);
  held = AsPartitionSet(std::move(held));
  PartitionSet kept;
  std::set<PartitionIndex> unmatched;
  for (const auto& [name, indexes] : ReportedPartitions(member.classic->profile)) {
    const metadata::TopicRef topic = image.FindTopic(name);
    for (const int32_t index : indexes) {
      if (topic != nullptr && Contains(held, {topic->id, PartitionIndex(index)})) {
        kept.push_back({topic->id, PartitionIndex(index)});
      } else {
        unmatched.insert(PartitionIndex(index));
      }
    }
  }
  for (const TopicPartitionId& each : held) {
    if (unmatched.contains(each.partition) && image.FindNamedTopic(each.topic) == nullptr) {
      kept.push_back(each);
    }
  }
  return AsPartitionSet(std::move(kept));
}

// The member gets again what it didn't keep, and resumes at the committed offsets. So its earlier
// generations must no longer commit there (M2).
void RenewGivenUp(ConsumerGroup& consumers, GroupMember& member, const PartitionSet& kept) {
  Holdings assigned = member.assigned;
  for (Holding& holding : assigned) {
    if (!Contains(kept, holding.partition)) holding.since = member.epoch;
  }
  if (assigned == member.assigned) return;
  consumers.SetHoldings(member, std::move(assigned), member.revoking);
}

}  // namespace

// ---- joining ----

void MixedMembers::Join(Group& group, ClassicJoinCommand command, const Times& now) {
  const absl::StatusOr<GroupMember*> admitted = Admit(group, command, now);
  if (!admitted.ok())
    return table_.Answer<ClassicJoinAnswer>(std::move(command.reply), admitted.status());
  GroupMember& member = **admitted;
  AwaitOwnGeneration(group, member, std::move(command.reply), now);
  if (command.member_id.empty()) group.consumers()->BeginLife(member, member.epoch);
  table_.CountMembers(group);
}

absl::StatusOr<GroupMember*> MixedMembers::Admit(Group& group, ClassicJoinCommand& command,
                                                 const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  ClassicProfile& profile = command.profile;
  const bool is_new = command.member_id.empty();
  GroupMember* known = nullptr;  // the member that joins again or is replaced
  if (!is_new) {
    CATAMARAN_ASSIGN_OR_RETURN(known,
                               IdentifyClassic(group, command.member_id, profile.instance_id));
    profile.instance_id = known->subscription.instance_id;
  } else if (consumers.members.contains(command.fresh_id)) {
    return classic_errors::NoSuchMember();  // a member of the consumer protocol has chosen this id
  } else if (consumers.instances.contains(profile.instance_id)) {
    known = MemberOf(group, consumers.instances.at(profile.instance_id));
  }
  std::optional<Subscription> wanted = ConsumerSubscriptionOf(profile, command.may_describe);
  if (command.protocol_type != kConsumerProtocolType || !wanted.has_value() ||
      !SharesAssignor(consumers, profile, known)) {
    return classic_errors::NoCommonProtocol();
  }
  const int64_t bytes = ClassicGroup::BytesOf(profile);
  const int64_t growth = bytes - (known == nullptr ? 0 : ClassicBytes(*known));
  if (bytes > kClassicPartBytesMax || growth > table_.ClassicRoom(group) ||
      (known == nullptr && consumers.size() >= kMembersPerGroupMax)) {
    return classic_errors::NoRoom();
  }
  const std::string known_id = known == nullptr ? "" : known->id;
  CATAMARAN_RETURN_IF_ERROR(table_.own_member_bytes->Check(
      group.owner,
      growth + MemberBytes(*wanted) - (known == nullptr ? 0 : MemberBytes(known->subscription))));

  GroupMember& member = is_new ? consumers.AddClassic(command.fresh_id, profile) : *known;
  if (is_new && known != nullptr) sessions_.TakeOver(group, known_id, member, now);
  if (is_new || *wanted != member.subscription) {
    member.subscription = *std::move(wanted);
    member.write_member = true;
    consumers.targets_stale = true;
  }
  // Its first assignor can be a vote.
  consumers.targets_stale |=
      profile.protocols.front().name != member.classic->profile.protocols.front().name;
  member.classic->write_profile |= is_new || profile != member.classic->profile;
  member.classic->profile = std::move(profile);
  return &member;
}

// Each join gives the member a higher generation, so its sync shows which join it belongs to (M2).
// Members share the group's epoch where they can, so that they can reach one generation (M5).
void MixedMembers::AwaitOwnGeneration(Group& group, GroupMember& member,
                                      GroupReply<ClassicJoinAnswer> reply, const Times& now) {
  sessions_.RefuseWaiting(member, classic_errors::Rebalancing());
  if (member.epoch == group.epoch) group.epoch = group.epoch + 1;
  member.epoch = group.epoch;
  member.write_assignment = true;
  member.classic->joining = std::move(reply);
  member.classic->owes_sync = true;
  member.classic->deadline = now.mono + member.subscription.rebalance_timeout;
  sessions_.Hear(group, member, now);
  table_.MarkChanged(group);
}

// The only place where a classic member's assignment changes. The answer names no leader, so every
// member takes itself for a follower.
void MixedMembers::AnswerJoins(Group& group) {
  for (auto& [id, member] : group.consumers()->members) {
    if (!member.classic.has_value() || member.classic->joining == nullptr) continue;
    // Its partitions need a later epoch than that of any member that has released them.
    member.epoch = group.epoch;
    if (group.consumers()->Reconcile(member, member.epoch)) ++table_.output.rebalances;
    Defer(&table_.output.answers, std::exchange(member.classic->joining, nullptr),
          ClassicJoinAnswer{.member_id = id,
                            .generation = member.epoch.value(),
                            .protocol = member.classic->profile.protocols.front().name});
  }
}

// ---- requests with a generation ----

absl::StatusOr<GroupMember*> MixedMembers::Authenticate(Group& group, const ClassicSender& sender,
                                                        const Times& now) {
  CATAMARAN_ASSIGN_OR_RETURN(GroupMember* const member,
                             IdentifyClassic(group, sender.member_id, sender.instance_id));
  const MemberEpoch generation(sender.generation);
  if (generation < member->joined || generation > member->epoch) {
    return classic_errors::OtherGeneration();
  }
  sessions_.Hear(group, *member, now);
  return member;
}

absl::StatusOr<ClassicSyncAnswer> MixedMembers::Sync(Group& group,
                                                     const ClassicSyncCommand& command,
                                                     const Times& now) {
  CATAMARAN_ASSIGN_OR_RETURN(GroupMember* const member, Authenticate(group, command.sender, now));
  ClassicPart& classic = *member->classic;
  if (command.sender.generation != member->epoch.value() || classic.joining != nullptr) {
    return classic_errors::Rebalancing();
  }
  const std::string protocol = command.protocol.value_or(classic.profile.protocols.front().name);
  if (command.protocol_type.value_or(kConsumerProtocolType) != kConsumerProtocolType ||
      !Offers(classic.profile, protocol)) {
    return classic_errors::NoCommonProtocol();
  }
  // The member has the answer to its last join, so that join wasn't a delayed one (M2).
  const PartitionSet kept = KeptAtJoin(*member, *table_.image);
  group.consumers()->ReleaseRevoked(*member, kept);
  RenewGivenUp(*group.consumers(), *member, kept);
  if (!member->revoking.empty() && member->revoke_end == kNever) {
    member->revoke_end = now.mono + member->subscription.rebalance_timeout;
  }
  if (std::exchange(classic.owes_sync, false)) classic.deadline = kNever;
  classic.confirmed = member->epoch;
  member->owned = PartitionsOf(member->assigned);
  table_.MarkChanged(group);
  return ClassicSyncAnswer{kConsumerProtocolType, protocol,
                           EncodeConsumerAssignment(member->owned, *table_.image)};
}

absl::Status MixedMembers::Heartbeat(Group& group, const ClassicSender& sender, const Times& now) {
  CATAMARAN_ASSIGN_OR_RETURN(GroupMember* const member, Authenticate(group, sender, now));
  const ConsumerGroup& consumers = *group.consumers();
  ClassicPart& classic = *member->classic;
  if (sender.generation == member->epoch.value()) {
    if (classic.owes_sync) return absl::OkStatus();
    // A new coordinator hasn't seen the member's sync.
    if (std::exchange(classic.confirmed, member->epoch) != member->epoch) table_.MarkChanged(group);
    // MaybeDowngrade gives such a member a deadline, so other heartbeats needn't visit all members.
    const bool delays_downgrade =
        classic.deadline != kNever && member->epoch != group.epoch && consumers.HasOnlyClassic();
    if (!delays_downgrade && !consumers.CanAdvance(*member)) {
      classic.deadline = kNever;
      return absl::OkStatus();
    }
  }
  classic.deadline = std::min(classic.deadline, now.mono + member->subscription.rebalance_timeout);
  return classic_errors::Rebalancing();
}

}  // namespace catamaran::broker
