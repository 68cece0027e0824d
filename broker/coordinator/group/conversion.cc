#include "broker/coordinator/group/conversion.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {
namespace {

absl::Status CantUpgrade(const std::string& group, const std::string& why) {
  return WithRefusal(
      Refusal::kOtherProtocol,
      MakeError(Reason::kInvalidArgument,
                absl::StrCat("Group '", group,
                             "' can't change from Kafka's classic protocol to the consumer "
                             "protocol while it has members: ",
                             why, ". Stop them first, or use another group."),
                {{"group", group}}));
}

// Some clients pass the user data of these assignors through the assignment. It only has the
// members' earlier partitions, so nothing is lost without it.
bool IsStickyAssignor(const std::string& name) {
  return name == "sticky" || name == "cooperative-sticky";
}

// Adds the member with the partitions of its last assignment. Returns why that isn't possible.
std::optional<std::string> AddUpgraded(const ClassicGroup& classic, const std::string& id,
                                       const metadata::MetadataImage& image, ConsumerGroup& to) {
  const ClassicGroup::Member& from = classic.members().at(id);
  std::optional<Subscription> subscription =
      ConsumerSubscriptionOf(from.profile, from.may_describe);
  if (!subscription.has_value()) {
    return absl::StrCat("member '", id, "' isn't a plain consumer. Its assignor is '",
                        from.profile.protocols.front().name, "'");
  }
  if (!IsPlainAssignment(from.assignment) && !IsStickyAssignor(classic.protocol())) {
    return absl::StrCat("their assignor '", classic.protocol(),
                        "' sends them user data, which would be lost");
  }
  GroupMember& member = to.AddClassic(id, from.profile);
  member.subscription = *std::move(subscription);
  member.write_member = true;
  member.joined = member.epoch = MemberEpoch(classic.generation());
  Holdings assigned;
  for (const TopicPartitionId& partition : ParseConsumerAssignment(from.assignment, image)) {
    if (!to.holders.contains(partition)) {
      assigned.push_back({partition, member.epoch});
    } else if (classic.IsStable()) {  // otherwise, new assignments might be stored only in part
      return absl::StrCat("their assignor '", classic.protocol(),
                          "' gives one partition to several members");
    }
  }
  member.target = member.owned = PartitionsOf(assigned);
  to.SetHoldings(member, std::move(assigned), {});
  return std::nullopt;
}

// In any phase, a classic member can be reading the partitions of its last assignment. With a
// cooperative assignor, it can also be reading those that it reported in its last join (M3).
absl::StatusOr<ConsumerGroup> Upgraded(const std::string& name, const ClassicGroup& classic,
                                       const metadata::MetadataImage& image) {
  if (classic.protocol_type() != kConsumerProtocolType) {
    return CantUpgrade(name, absl::StrCat("they aren't consumers. Their protocol type is '",
                                          classic.protocol_type(), "'"));
  }
  ConsumerGroup consumers;
  for (const auto& [id, from] : classic.members()) {
    if (const auto why = AddUpgraded(classic, id, image, consumers)) return CantUpgrade(name, *why);
  }
  for (auto& [id, member] : consumers.members) {
    Holdings revoking;
    for (const TopicPartitionId& partition : ConsumerOwnedOf(member.classic->profile, image)) {
      if (!consumers.holders.contains(partition)) revoking.push_back({partition, member.epoch});
    }
    consumers.SetHoldings(member, member.assigned, std::move(revoking));
  }
  consumers.targets_stale = true;
  return consumers;
}

// The record of a member in the ClassicGroup. Its assignment has all that the member can be
// reading, in case the group is upgraded again before its next generation (M3).
ClassicMemberValue Downgraded(const GroupMember& member, const metadata::MetadataImage& image) {
  PartitionSet held = PartitionsOf(member.assigned);
  for (const Holding& holding : member.revoking) held.push_back(holding.partition);
  return {member.classic->profile, EncodeConsumerAssignment(AsPartitionSet(held), image)};
}

// Members with an earlier generation than the group's owe a join (M5). One that isn't heard, and so
// can't learn that, keeps its whole session.
void AwaitCommonGeneration(Group& group, MonotonicTime now) {
  for (auto& [id, member] : group.consumers()->members) {
    MonotonicTime& deadline = member.classic->deadline;
    if (member.epoch == group.epoch || deadline != kNever) continue;
    deadline = std::max(member.session_end, now + member.subscription.rebalance_timeout);
  }
}

}  // namespace

absl::Status GroupConversion::Upgrade(Group& group,
                                      absl::FunctionRef<absl::Status(const ConsumerGroup&)> check,
                                      const Times& now) {
  CATAMARAN_ASSIGN_OR_RETURN(ConsumerGroup consumers,
                             Upgraded(group.name, *group.classic(), *table_.image));
  CATAMARAN_RETURN_IF_ERROR(check(consumers));
  ClassicGroup classic = std::move(*group.classic());
  group.kind = std::move(consumers);
  group.epoch = std::max(group.epoch, MemberEpoch(classic.generation()));
  // Until the tombstone that follows these records, a load finds the classic group (M4).
  table_.WriteChanges(group);
  for (auto& [id, from] : classic.Dissolve(group.name, &table_.output.records,
                                           {.now = now.mono, .answers = &table_.output.answers})) {
    GroupMember& member = *MemberOf(group, id);
    member.heard = from.heard;
    member.session_end = from.session_end;
    if (from.joining != nullptr)
      mixed_.AwaitOwnGeneration(group, member, std::move(from.joining), now);
  }
  return absl::OkStatus();
}

// The classic group begins with a rebalance, in which the members elect a leader and an assignor.
void GroupConversion::MaybeDowngrade(Group& group, const Times& now) {
  const ConsumerGroup& consumers = *group.consumers();
  if (consumers.members.empty() || !consumers.HasOnlyClassic()) return;
  AwaitCommonGeneration(group, now.mono);
  const auto is_ready = [&](const auto& entry) {
    return entry.second.classic->confirmed == group.epoch;
  };
  if (!std::all_of(consumers.members.begin(), consumers.members.end(), is_ready)) return;
  ClassicGroup classic;
  for (const auto& [id, member] : consumers.members) {
    ClassicMemberValue value = Downgraded(member, *table_.image);
    if (std::ssize(value.assignment) > kClassicPartBytesMax)
      return;  // no classic group can have it
    classic.Replay(id, std::move(value));
  }
  const ClassicGroupValue value{.generation = group.epoch.value(),
                                .protocol_type = kConsumerProtocolType};
  classic.Replay(value);
  classic.FinishLoading(now.mono, kProofInterval);

  group.write_group = true;  // the epoch must remain after the members' records are gone
  table_.WriteChanges(group);
  for (const auto& [id, member] : classic.members()) {
    table_.output.records.push_back(EncodeGroupRecord(
        {GroupRecordType::kClassicMember, group.name, id, {}}, ClassicMemberValue(member)));
  }
  // From this record on, a load finds the classic group (M4).
  table_.output.records.push_back(
      EncodeGroupRecord({GroupRecordType::kClassicGroup, group.name, "", {}}, value));
  for (const auto& [id, member] : consumers.members) table_.WriteRemoval(group, id);
  group.kind = std::move(classic);
}

}  // namespace catamaran::broker
