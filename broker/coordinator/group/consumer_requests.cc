#include "broker/coordinator/group/consumer_requests.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {
namespace {

absl::Status IdIsClassic(const std::string& id) {
  return MakeError(
      Reason::kInvalidArgument,
      absl::StrCat("Member '", id, "' uses Kafka's classic protocol. Use another member id."),
      {{"member_id", id}});
}

// The id of the member whose instance id the join takes, or an empty string.
std::string ReplacedBy(const HeartbeatCommand& join, const ConsumerGroup& consumers) {
  const auto other = consumers.instances.find(join.subscription->instance_id);
  return other == consumers.instances.end() || other->second == join.member_id ? "" : other->second;
}

// The id of the member with this instance id, in a group of any kind, or an empty string.
std::string MemberWithInstance(const Group& group, const std::string& instance) {
  if (instance.empty()) return "";
  if (const ConsumerGroup* consumers = group.consumers()) {
    const auto named = consumers->instances.find(instance);
    return named == consumers->instances.end() ? "" : named->second;
  }
  for (const auto& [id, member] : group.classic()->members()) {
    if (member.profile.instance_id == instance) return id;
  }
  return "";
}

bool WasReplaced(const std::string& id, const GroupMember& by) {
  return std::find(by.replaced_ids.begin(), by.replaced_ids.end(), id) != by.replaced_ids.end();
}

// Limits the list of partitions that a member reports to the number that it can have. A longer list
// is shortened and gets a duplicate, so that it never equals an assignment.
PartitionSet Kept(PartitionSet owned, const GroupMember& member) {
  const size_t kept = member.assigned.size() + member.revoking.size() + 1;
  if (owned.size() <= kept) return owned;
  PartitionSet cut(owned.begin(), owned.begin() + static_cast<std::ptrdiff_t>(kept));
  cut.push_back(cut.back());
  return cut;
}

void FillIn(const HeartbeatCommand::Unchanged& unchanged, const Subscription& from,
            Subscription& to) {
  to.instance_id = from.instance_id;
  if (unchanged.topics) to.topics = from.topics;
  if (unchanged.topic_pattern) to.topic_pattern = from.topic_pattern;
  if (unchanged.rack) to.rack = from.rack;
  if (unchanged.assignor) to.assignor = from.assignor;
  if (unchanged.rebalance_timeout) to.rebalance_timeout = from.rebalance_timeout;
}

}  // namespace

void ConsumerRequests::Heartbeat(HeartbeatCommand command, const Times& now) {
  Group* group = table_.Find(command.group);
  if (group != nullptr && HasClassicMember(*group, command.member_id)) {
    table_.needs_proof = true;
    return table_.Answer<HeartbeatAnswer>(std::move(command.reply), IdIsClassic(command.member_id));
  }
  if (command.member_epoch == kJoinEpoch) return Join(std::move(command), now);
  if (command.member_epoch < kJoinEpoch) return Leave(std::move(command), now);
  absl::Status refusal;
  GroupMember* member =
      sessions_.FindMember(group, command.member_id, command.member_epoch, &refusal);
  if (member == nullptr) {
    // A replaced process must not join again, or it would fence its successor.
    if (group != nullptr && MemberOf(*group, command.member_id) == nullptr) {
      const std::string successor = MemberWithInstance(*group, command.instance_id);
      if (!successor.empty()) refusal = InstanceTaken(command.instance_id, successor);
    }
    return table_.Answer<HeartbeatAnswer>(std::move(command.reply), refusal);
  }
  ConsumerGroup* const consumers = group->consumers();
  if (command.subscription.has_value()) {
    if (member->is_kafka) {
      command.subscription->session_timeout = member->subscription.session_timeout;
    }
    FillIn(command.unchanged, member->subscription, *command.subscription);
    absl::Status fits =
        consumers->CheckSubscription(group->name, command.member_id, *command.subscription);
    fits.Update(table_.own_member_bytes->Check(
        group->owner, MemberBytes(*command.subscription) - MemberBytes(member->subscription)));
    if (!fits.ok()) return table_.Answer<HeartbeatAnswer>(std::move(command.reply), fits);
  }
  const Duration timeout_before = member->subscription.session_timeout;
  if (command.subscription.has_value() && *command.subscription != member->subscription) {
    member->subscription = *std::move(command.subscription);
    member->write_member = true;
    consumers->targets_stale = true;
    table_.MarkChanged(*group);
  }
  if (consumers->SetTopicFilter(*member, std::move(command.may_describe)))
    table_.MarkChanged(*group);
  sessions_.Hear(*group, *member, now);
  // A member that asks for another timeout keeps to the old one until it has the answer.
  if (!member->is_kafka) member->session_end = now.mono + timeout_before;
  // Only a member with the current epoch knows which partitions were revoked. An earlier report can
  // be from before the member even got them.
  const bool is_current = command.member_epoch == member->epoch.value();
  if (is_current && consumers->ReleaseRevoked(*member, command.owned)) table_.MarkChanged(*group);
  // The member's own timeout starts when it sends the heartbeat whose answer has the revocation,
  // which is before this heartbeat.
  if (is_current && !member->revoking.empty() && member->revoke_end == kNever) {
    member->revoke_end = now.mono + member->subscription.rebalance_timeout;
  }
  if (command.owned.has_value()) {
    member->owned = Kept(*std::move(command.owned), *member);
    member->said_owned = true;
  }
  const Duration wait =
      std::min(command.max_wait, member->subscription.session_timeout / kHeartbeatsPerSession);
  sessions_.Wait(*group, *member, std::move(command.reply),
                 now.mono + (is_current ? wait : Duration(0)), now);
  if (member->is_kafka && is_current && member->revoking.empty()) {
    member->waiting->takes_change = true;
    if (PartitionsOf(member->assigned) != member->target) table_.MarkChanged(*group);
  }
}

// ---- joining ----

void ConsumerRequests::Join(HeartbeatCommand command, const Times& now) {
  if (!command.subscription.has_value()) {
    return table_.Answer<HeartbeatAnswer>(
        std::move(command.reply),
        MakeError(Reason::kInvalidArgument,
                  "A member that joins (epoch 0) must subscribe to topics. Set `subscription`.",
                  {{"field", "subscription"}}));
  }
  absl::StatusOr<Group*> found = table_.FindOrCreate(command.group, command.owner);
  if (!found.ok()) return table_.Answer<HeartbeatAnswer>(std::move(command.reply), found.status());
  Group& group = **found;
  absl::StatusOr<GroupMember*> admitted = Admit(group, command, now);
  if (!admitted.ok()) {
    if (IsGone(group)) table_.Erase(group);
    return table_.Answer<HeartbeatAnswer>(std::move(command.reply), admitted.status());
  }
  ConsumerGroup& consumers = *group.consumers();
  GroupMember& member = **admitted;
  member.subscription = *std::move(command.subscription);
  member.client_host = std::move(command.client_host);
  member.client_id = std::move(command.client_id);
  member.may_describe = std::move(command.may_describe);
  member.is_kafka = command.protocol == GroupProtocol::kKafkaConsumer;
  member.write_member = true;
  // This can be a delayed message. So the member keeps its partitions until it knows its new epoch,
  // and it must not learn that epoch from the answer to an older heartbeat.
  sessions_.RefuseWaiting(member, FencedEpoch(member, member.epoch.value()));
  if (member.is_kafka) {
    // It starts with nothing, and wouldn't confirm the release of partitions that it never saw.
    Holdings former = member.revoking;
    MergeHoldings(member.assigned, former);
    consumers.SetHoldings(member, {}, std::move(former));
  }
  group.epoch = group.epoch + 1;
  consumers.BeginLife(member, group.epoch);
  member.owned = Kept(std::move(command.owned).value_or(PartitionSet()), member);
  member.said_owned = true;
  consumers.targets_stale = true;
  table_.live.insert(group.name);
  table_.MarkChanged(group);
  table_.CountMembers(group);
  sessions_.Hear(group, member, now);
  sessions_.Wait(group, member, std::move(command.reply), now.mono, now);
  member.waiting->takes_change = true;
}

absl::StatusOr<GroupMember*> ConsumerRequests::Admit(Group& group, const HeartbeatCommand& command,
                                                     const Times& now) {
  table_.needs_proof = true;  // for a refusal; a join has records anyway
  CATAMARAN_RETURN_IF_ERROR(CheckProtocol(group, command.protocol));
  if (group.classic() != nullptr && MemberCount(group) > 0) {
    // A refused member must leave the group as it is.
    const auto admits = [&](const ConsumerGroup& upgraded) {
      return CheckAdmission(group, upgraded, command, MemberBytes(upgraded) - MemberBytes(group));
    };
    CATAMARAN_RETURN_IF_ERROR(conversion_.Upgrade(group, admits, now));
  } else {
    // Without members, only the budget can refuse it below.
    if (ClassicGroup* classic = group.classic()) {
      classic->Erase(group.name, &table_.output.records);
      group.kind.emplace<ConsumerGroup>();
    }
    CATAMARAN_RETURN_IF_ERROR(CheckAdmission(group, *group.consumers(), command, 0));
  }
  ConsumerGroup& consumers = *group.consumers();
  const std::string& instance = command.subscription->instance_id;
  const std::string from = ReplacedBy(command, consumers);
  GroupMember& member = consumers.members[command.member_id];
  member.id = command.member_id;
  if (const std::string& before = member.subscription.instance_id; !before.empty()) {
    consumers.instances.erase(before);
  }
  if (!from.empty()) sessions_.TakeOver(group, from, member, now);
  if (!instance.empty()) consumers.instances[instance] = member.id;
  return &member;
}

absl::Status ConsumerRequests::CheckAdmission(const Group& group, const ConsumerGroup& consumers,
                                              const HeartbeatCommand& join, int64_t growth) const {
  const std::string& instance = join.subscription->instance_id;
  const std::string from = ReplacedBy(join, consumers);
  const bool takes_over = !from.empty();
  if (takes_over && WasReplaced(join.member_id, consumers.members.at(from))) {
    return InstanceTaken(instance, from);
  }
  // Kafka's members learn that they were replaced only at their next heartbeat, and read until
  // then. A classic member never reports that it has stopped, so it's replaced at once.
  if (takes_over && consumers.members.at(from).is_kafka && consumers.members.at(from).is_present) {
    return WithRefusal(
        Refusal::kInstanceInUse,
        MakeError(Reason::kInvalidArgument,
                  absl::StrCat("Member '", from, "' uses the instance id '", instance,
                               "'. Stop it first, or use a different instance id for each member."),
                  {{"instance_id", instance}, {"member_id", from}}));
  }
  CATAMARAN_RETURN_IF_ERROR(
      consumers.CheckSubscription(group.name, join.member_id, *join.subscription));
  const bool is_new = !consumers.members.contains(join.member_id);
  if (is_new && !takes_over && consumers.members.size() >= kMembersPerGroupMax) {
    return MakeError(
        Reason::kLimitExceeded,
        absl::StrCat("Group '", group.name, "' has ", consumers.members.size(),
                     " members, which is the limit. Use another group, or stop members."),
        {{"group", group.name}, {"max", absl::StrCat(kMembersPerGroupMax)}});
  }
  growth += MemberBytes(*join.subscription);
  if (const auto replaced = consumers.members.find(takes_over ? from : join.member_id);
      replaced != consumers.members.end()) {
    growth -= MemberBytes(replaced->second.subscription) + ClassicBytes(replaced->second);
  }
  return table_.own_member_bytes->Check(group.owner, growth);
}

// ---- leaving ----

void ConsumerRequests::Leave(HeartbeatCommand command, const Times& now) {
  Group* group = table_.Find(command.group);
  // An unknown member has already left. The first answer might have been lost.
  if (GroupMember* found = group == nullptr ? nullptr : MemberOf(*group, command.member_id)) {
    GroupMember& member = *found;
    if (command.member_epoch == kLeaveForNowEpoch && !member.subscription.instance_id.empty()) {
      // Its assignment is kept until it returns, but it no longer reads.
      group->consumers()->ReleaseRevoked(member, PartitionSet());
      member.owned.clear();
      sessions_.RefuseWaiting(member, UnknownMember(member.id));
      sessions_.Hear(*group, member, now);
      member.write_member |= std::exchange(member.is_present, false);
      table_.MarkChanged(*group);
    } else {
      sessions_.RemoveMember(*group, command.member_id, UnknownMember(command.member_id), now);
    }
  }
  table_.needs_proof = true;
  table_.Answer<HeartbeatAnswer>(std::move(command.reply), HeartbeatAnswer());
}

}  // namespace catamaran::broker
