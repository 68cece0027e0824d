// GroupCoordinator: heartbeats, and members that join and leave.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {
namespace {

absl::Status FencedEpoch(const GroupMember& member, int32_t epoch) {
  return MakeError(
      Reason::kFencedMemberEpoch,
      absl::StrCat("Epoch ", epoch, " of member '", member.id,
                   "' is no longer valid: the member was fenced, or joined again at epoch ",
                   member.joined.value(),
                   ". Stop reading all partitions, then join again with epoch 0."),
      {{"member_id", member.id}, {"member_epoch", absl::StrCat(epoch)}});
}

absl::Status InstanceTaken(const std::string& instance, const std::string& by) {
  return WithRefusal(
      Refusal::kFencedInstance,
      MakeError(Reason::kInvalidArgument,
                absl::StrCat(
                    "Member '", by, "' now uses the instance id '", instance,
                    "', so this member was fenced. Use a different instance id for each member."),
                {{"instance_id", instance}, {"member_id", by}}));
}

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

void Merge(const Holdings& from, Holdings& to) {
  to.insert(to.end(), from.begin(), from.end());
  std::sort(to.begin(), to.end(),
            [](const Holding& a, const Holding& b) { return a.partition < b.partition; });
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

GroupMember* GroupCoordinator::FindMember(Group* group, const std::string& member_id, int32_t epoch,
                                          absl::Status* refusal) {
  // A replaced coordinator might have an outdated state, so the answer must wait until this one has
  // proved that it is current.
  GroupMember* const member = group == nullptr ? nullptr : MemberOf(*group, member_id);
  if (member == nullptr) {
    needs_proof_ = true;
    *refusal = UnknownMember(member_id);
    return nullptr;
  }
  if (epoch >= member->joined.value() && epoch <= member->epoch.value()) return member;
  needs_proof_ = true;
  *refusal = FencedEpoch(*member, epoch);
  return nullptr;
}

metadata::GroupConfig GroupCoordinator::ConfigOf(const Group& group) const {
  return metadata::EffectiveGroupConfig(image_->configs().OfGroup(group.name).values);
}

void GroupCoordinator::Hear(Group& group, GroupMember& member, const Times& now) {
  if (member.is_kafka && !member.classic.has_value()) {
    const Duration timeout = ConfigOf(group).session_timeout;
    const bool returns =
        !member.subscription.instance_id.empty() && !std::exchange(member.is_present, true);
    if (std::exchange(member.subscription.session_timeout, timeout) != timeout || returns) {
      member.write_member = true;
      MarkChanged(group);
    }
  }
  member.heard = now.mono;
  member.session_end = now.mono + member.subscription.session_timeout;
}

void GroupCoordinator::Heartbeat(HeartbeatCommand command, const Times& now) {
  Group* group = Find(command.group);
  if (group != nullptr && HasClassicMember(*group, command.member_id)) {
    needs_proof_ = true;
    return Answer<HeartbeatAnswer>(std::move(command.reply), IdIsClassic(command.member_id));
  }
  if (command.member_epoch == kJoinEpoch) return Join(std::move(command), now);
  if (command.member_epoch < kJoinEpoch) return Leave(std::move(command), now);
  absl::Status refusal;
  GroupMember* member = FindMember(group, command.member_id, command.member_epoch, &refusal);
  if (member == nullptr) {
    // A replaced process must not join again, or it would fence its successor.
    if (group != nullptr && MemberOf(*group, command.member_id) == nullptr) {
      const std::string successor = MemberWithInstance(*group, command.instance_id);
      if (!successor.empty()) refusal = InstanceTaken(command.instance_id, successor);
    }
    return Answer<HeartbeatAnswer>(std::move(command.reply), refusal);
  }
  ConsumerGroup* const consumers = group->consumers();
  if (command.subscription.has_value()) {
    if (member->is_kafka) {
      command.subscription->session_timeout = member->subscription.session_timeout;
    }
    FillIn(command.unchanged, member->subscription, *command.subscription);
    absl::Status fits =
        consumers->CheckSubscription(group->name, command.member_id, *command.subscription);
    fits.Update(own_member_bytes_->Check(
        group->owner, MemberBytes(*command.subscription) - MemberBytes(member->subscription)));
    if (!fits.ok()) return Answer<HeartbeatAnswer>(std::move(command.reply), fits);
  }
  const Duration timeout_before = member->subscription.session_timeout;
  if (command.subscription.has_value() && *command.subscription != member->subscription) {
    member->subscription = *std::move(command.subscription);
    member->write_member = true;
    consumers->targets_stale = true;
    MarkChanged(*group);
  }
  if (consumers->SetTopicFilter(*member, std::move(command.may_describe))) MarkChanged(*group);
  Hear(*group, *member, now);
  // A member that asks for another timeout keeps to the old one until it has the answer.
  if (!member->is_kafka) member->session_end = now.mono + timeout_before;
  // Only a member with the current epoch knows which partitions were revoked. An earlier report can
  // be from before the member even got them.
  const bool is_current = command.member_epoch == member->epoch.value();
  if (is_current && consumers->ReleaseRevoked(*member, command.owned)) MarkChanged(*group);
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
  Wait(*group, *member, std::move(command.reply), now.mono + (is_current ? wait : Duration(0)),
       now);
  if (member->is_kafka && is_current && member->revoking.empty()) {
    member->waiting->takes_change = true;
    if (PartitionsOf(member->assigned) != member->target) MarkChanged(*group);
  }
}

void GroupCoordinator::Wait(Group& group, GroupMember& member, GroupReply<HeartbeatAnswer> reply,
                            MonotonicTime until, const Times& now) {
  AnswerHeartbeat(group, member);  // the previous one, whose answer is no longer needed
  member.waiting = {std::move(reply), until, member.owned};
  if (until <= now.mono) due_.emplace_back(group.name, member.id);
}

void GroupCoordinator::AnswerHeartbeat(const Group& group, GroupMember& member) {
  if (!member.waiting.has_value()) return;
  HeartbeatAnswer answer;
  answer.epoch = member.epoch;
  answer.interval = member.is_kafka
                        ? ConfigOf(group).heartbeat_interval
                        : std::min(kHeartbeatIntervalMax,
                                   member.subscription.session_timeout / kHeartbeatsPerSession);
  PartitionSet assigned = PartitionsOf(member.assigned);
  if (member.is_kafka && (assigned != member.target || !member.revoking.empty())) {
    answer.interval = std::min(answer.interval, kHeartbeatIntervalWhileMoving);
  }
  if (member.is_kafka || !member.said_owned || assigned != member.waiting->owned)
    answer.assignment = std::move(assigned);
  GroupReply<HeartbeatAnswer> reply = std::move(member.waiting->reply);
  member.waiting.reset();
  Answer<HeartbeatAnswer>(std::move(reply), std::move(answer));
}

void GroupCoordinator::RefuseWaiting(GroupMember& member, const absl::Status& status) {
  if (member.classic.has_value() && member.classic->joining != nullptr) {
    Answer<ClassicJoinAnswer>(std::exchange(member.classic->joining, nullptr), status);
  }
  if (!member.waiting.has_value()) return;
  GroupReply<HeartbeatAnswer> reply = std::move(member.waiting->reply);
  member.waiting.reset();
  Answer<HeartbeatAnswer>(std::move(reply), status);
}

// ---- joining ----

void GroupCoordinator::Join(HeartbeatCommand command, const Times& now) {
  if (!command.subscription.has_value()) {
    return Answer<HeartbeatAnswer>(
        std::move(command.reply),
        MakeError(Reason::kInvalidArgument,
                  "A member that joins (epoch 0) must subscribe to topics. Set `subscription`.",
                  {{"field", "subscription"}}));
  }
  absl::StatusOr<Group*> found = FindOrCreate(command.group, command.owner);
  if (!found.ok()) return Answer<HeartbeatAnswer>(std::move(command.reply), found.status());
  Group& group = **found;
  absl::StatusOr<GroupMember*> admitted = Admit(group, command, now);
  if (!admitted.ok()) {
    if (IsGone(group)) Erase(group);
    return Answer<HeartbeatAnswer>(std::move(command.reply), admitted.status());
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
  RefuseWaiting(member, FencedEpoch(member, member.epoch.value()));
  if (member.is_kafka) {
    // It starts with nothing, and wouldn't confirm the release of partitions that it never saw.
    Holdings former = member.revoking;
    Merge(member.assigned, former);
    consumers.SetHoldings(member, {}, std::move(former));
  }
  group.epoch = group.epoch + 1;
  consumers.BeginLife(member, group.epoch);
  member.owned = Kept(std::move(command.owned).value_or(PartitionSet()), member);
  member.said_owned = true;
  consumers.targets_stale = true;
  live_.insert(group.name);
  MarkChanged(group);
  CountMembers(group);
  Hear(group, member, now);
  Wait(group, member, std::move(command.reply), now.mono, now);
  member.waiting->takes_change = true;
}

absl::StatusOr<GroupMember*> GroupCoordinator::Admit(Group& group, const HeartbeatCommand& command,
                                                     const Times& now) {
  needs_proof_ = true;  // for a refusal; a join has records anyway
  CATAMARAN_RETURN_IF_ERROR(CheckProtocol(group, command.protocol, image_->feature_level()));
  if (group.classic() != nullptr && MemberCount(group) > 0) {
    CATAMARAN_RETURN_IF_ERROR(Upgrade(group, command, now));
  } else {
    // Without members, only the budget can refuse it below.
    if (ClassicGroup* classic = group.classic()) {
      classic->Erase(group.name, &output_.records);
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
  if (!from.empty()) TakeOver(group, from, member, now);
  if (!instance.empty()) consumers.instances[instance] = member.id;
  return &member;
}

absl::Status GroupCoordinator::CheckAdmission(const Group& group, const ConsumerGroup& consumers,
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
  return own_member_bytes_->Check(group.owner, growth);
}

// A new process with the instance id of an existing member: it gets that member's partitions, and
// the old member is fenced.
void GroupCoordinator::TakeOver(Group& group, const std::string& from, GroupMember& to,
                                const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  GroupMember& other = consumers.members.at(from);
  Holdings assigned = other.assigned;
  Holdings revoking = other.revoking;
  Merge(to.assigned, assigned);
  Merge(to.revoking, revoking);
  to.target.insert(to.target.end(), other.target.begin(), other.target.end());
  std::sort(to.target.begin(), to.target.end());
  to.replaced_ids = std::move(other.replaced_ids);
  to.replaced_ids.push_back(from);
  if (to.replaced_ids.size() > kReplacedIdsMax) to.replaced_ids.erase(to.replaced_ids.begin());
  RemoveMember(group, from, InstanceTaken(other.subscription.instance_id, to.id), now);
  consumers.SetHoldings(to, std::move(assigned), std::move(revoking));
}

// ---- leaving ----

void GroupCoordinator::Leave(HeartbeatCommand command, const Times& now) {
  Group* group = Find(command.group);
  // An unknown member has already left. The first answer might have been lost.
  if (GroupMember* found = group == nullptr ? nullptr : MemberOf(*group, command.member_id)) {
    GroupMember& member = *found;
    if (command.member_epoch == kLeaveForNowEpoch && !member.subscription.instance_id.empty()) {
      // Its assignment is kept until it returns, but it no longer reads.
      group->consumers()->ReleaseRevoked(member, PartitionSet());
      member.owned.clear();
      RefuseWaiting(member, UnknownMember(member.id));
      Hear(*group, member, now);
      member.write_member |= std::exchange(member.is_present, false);
      MarkChanged(*group);
    } else {
      RemoveMember(*group, command.member_id, UnknownMember(command.member_id), now);
    }
  }
  needs_proof_ = true;
  Answer<HeartbeatAnswer>(std::move(command.reply), HeartbeatAnswer());
}

void GroupCoordinator::RemoveMember(Group& group, const std::string& member_id,
                                    const absl::Status& reason, const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  const auto it = consumers.members.find(member_id);
  GroupMember& member = it->second;
  RefuseWaiting(member, reason);
  consumers.SetHoldings(member, {}, {});
  const std::string& instance = member.subscription.instance_id;
  if (const auto named = consumers.instances.find(instance);
      named != consumers.instances.end() && named->second == member_id) {
    consumers.instances.erase(named);
  }
  if (consumers.members.size() == 1) WriteEmptySince(group, now);
  WriteRemoval(group, member_id);
  if (member.classic.has_value()) {
    output_.records.push_back(EncodeGroupRecord(
        {GroupRecordType::kClassicMember, group.name, member_id, {}}, std::nullopt));
  }
  consumers.members.erase(it);
  if (consumers.members.empty()) live_.erase(group.name);
  group.write_group = true;  // the epoch must remain after its member is gone
  consumers.targets_stale = true;
  MarkChanged(group);
}

void GroupCoordinator::WriteRemoval(const Group& group, const std::string& member_id) {
  for (GroupRecordType type : {GroupRecordType::kMember, GroupRecordType::kAssignment}) {
    output_.records.push_back(EncodeGroupRecord({type, group.name, member_id, {}}, std::nullopt));
  }
}

// Classic members are removed, since their joins have no generation to reject. Others keep their
// partitions, but their requests are rejected until they have joined again and read the committed
// offsets.
void GroupCoordinator::FenceMembers(Group& group, const Times& now) {
  ConsumerGroup* const consumers = group.consumers();
  if (consumers == nullptr) {
    return ChangeClassic(group, now,
                         [](auto& classic, const auto& step) { classic.RemoveAll(step); });
  }
  for (auto it = consumers->members.begin(); it != consumers->members.end();) {
    GroupMember& member = (it++)->second;
    const std::string id = member.id;
    if (member.classic.has_value()) {
      RemoveMember(group, id, UnknownMember(id), now);
      continue;
    }
    group.epoch = group.epoch + 1;
    consumers->BeginLife(member, group.epoch);
    RefuseWaiting(member, MakeError(Reason::kFencedMemberEpoch,
                                    "The committed offsets of the group were changed. Join again "
                                    "with epoch 0, and resume at the new offsets.",
                                    {{"member_id", id}}));
    MarkChanged(group);
  }
}

void GroupCoordinator::WriteEmptySince(Group& group, const Times& now) {
  group.vacant_looks = 0;
  group.empty_since = now.may_age ? WallTime(now) : kUndated;
  undated_ |= !now.may_age;
  output_.records.push_back(
      EncodeGroupRecord({GroupRecordType::kGroup, group.name, "", {}},
                        GroupValue{group.epoch, group.empty_since, group.owner}));
}

}  // namespace catamaran::broker
