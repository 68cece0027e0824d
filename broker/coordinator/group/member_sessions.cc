#include "broker/coordinator/group/member_sessions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {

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

void MergeHoldings(const Holdings& from, Holdings& to) {
  to.insert(to.end(), from.begin(), from.end());
  std::sort(to.begin(), to.end(),
            [](const Holding& a, const Holding& b) { return a.partition < b.partition; });
}

// ---- sessions ----

GroupMember* MemberSessions::FindMember(Group* group, const std::string& member_id, int32_t epoch,
                                        absl::Status* refusal) {
  // A replaced coordinator might have an outdated state, so the answer must wait until this one has
  // proved that it is current.
  GroupMember* const member = group == nullptr ? nullptr : MemberOf(*group, member_id);
  if (member == nullptr) {
    table_.needs_proof = true;
    *refusal = UnknownMember(member_id);
    return nullptr;
  }
  if (epoch >= member->joined.value() && epoch <= member->epoch.value()) return member;
  table_.needs_proof = true;
  *refusal = FencedEpoch(*member, epoch);
  return nullptr;
}

metadata::GroupConfig MemberSessions::ConfigOf(const Group& group) const {
  return metadata::EffectiveGroupConfig(table_.image->configs().OfGroup(group.name).values);
}

void MemberSessions::Hear(Group& group, GroupMember& member, const Times& now) {
  if (member.is_kafka && !member.classic.has_value()) {
    const Duration timeout = ConfigOf(group).session_timeout;
    const bool returns =
        !member.subscription.instance_id.empty() && !std::exchange(member.is_present, true);
    if (std::exchange(member.subscription.session_timeout, timeout) != timeout || returns) {
      member.write_member = true;
      table_.MarkChanged(group);
    }
  }
  member.heard = now.mono;
  member.session_end = now.mono + member.subscription.session_timeout;
}

void MemberSessions::TickGroup(Group& group, Duration unheard, const Times& now) {
  if (group.classic() != nullptr) {
    return ChangeClassic(group, now,
                         [&](auto& classic, const auto& step) { classic.Tick(unheard, step); });
  }
  std::vector<std::string> out;
  for (auto& [id, member] : group.consumers()->members) {
    const Duration extension = std::min(unheard, now.mono - member.heard);
    member.session_end = member.session_end + extension;
    if (member.revoke_end != kNever) member.revoke_end = member.revoke_end + extension;
    MonotonicTime end = std::min(member.session_end, member.revoke_end);
    if (member.classic.has_value() && member.classic->deadline != kNever) {
      member.classic->deadline = member.classic->deadline + extension;
      end = std::min(end, member.classic->deadline);
    }
    if (end <= now.mono) {
      out.push_back(id);
    } else if (member.waiting.has_value() && member.waiting->until <= now.mono) {
      MarkDue(group, id);
    }
  }
  for (const std::string& id : out) {
    RemoveMember(group, id,
                 MakeError(Reason::kUnknownMember,
                           absl::StrCat("Member '", id, "' was removed from group '", group.name,
                                        "': it sent no heartbeat within its session timeout, or "
                                        "didn't release revoked partitions in time. Join again."),
                           {{"group", group.name}, {"member_id", id}}),
                 now);
  }
}

// ---- requests that wait ----

void MemberSessions::Wait(Group& group, GroupMember& member, GroupReply<HeartbeatAnswer> reply,
                          MonotonicTime until, const Times& now) {
  AnswerHeartbeat(group, member);  // the previous one, whose answer is no longer needed
  member.waiting = {std::move(reply), until, member.owned};
  if (until <= now.mono) MarkDue(group, member.id);
}

void MemberSessions::AnswerDue() {
  for (const auto& [name, id] : due_) {
    Group* group = table_.Find(name);
    if (group == nullptr) continue;
    if (GroupMember* member = MemberOf(*group, id)) AnswerHeartbeat(*group, *member);
  }
  due_.clear();
}

void MemberSessions::AnswerHeartbeat(const Group& group, GroupMember& member) {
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
  table_.Answer<HeartbeatAnswer>(std::move(reply), std::move(answer));
}

void MemberSessions::RefuseWaiting(GroupMember& member, const absl::Status& status) {
  if (member.classic.has_value() && member.classic->joining != nullptr) {
    table_.Answer<ClassicJoinAnswer>(std::exchange(member.classic->joining, nullptr), status);
  }
  if (!member.waiting.has_value()) return;
  GroupReply<HeartbeatAnswer> reply = std::move(member.waiting->reply);
  member.waiting.reset();
  table_.Answer<HeartbeatAnswer>(std::move(reply), status);
}

void MemberSessions::RefuseAllWaiting(const absl::Status& status, MonotonicTime now) {
  for (const std::string& name : table_.live) {
    Group& group = *table_.Find(name);
    if (ClassicGroup* classic = group.classic()) {
      classic->RefuseAllWaiting(status, {.now = now, .answers = &table_.output.answers});
      continue;
    }
    for (auto& [id, member] : group.consumers()->members) RefuseWaiting(member, status);
  }
}

// ---- members that go ----

// A new process with the instance id of an existing member: it gets that member's partitions, and
// the old member is fenced.
void MemberSessions::TakeOver(Group& group, const std::string& from, GroupMember& to,
                              const Times& now) {
  ConsumerGroup& consumers = *group.consumers();
  GroupMember& other = consumers.members.at(from);
  Holdings assigned = other.assigned;
  Holdings revoking = other.revoking;
  MergeHoldings(to.assigned, assigned);
  MergeHoldings(to.revoking, revoking);
  to.target.insert(to.target.end(), other.target.begin(), other.target.end());
  std::sort(to.target.begin(), to.target.end());
  to.replaced_ids = std::move(other.replaced_ids);
  to.replaced_ids.push_back(from);
  if (to.replaced_ids.size() > kReplacedIdsMax) to.replaced_ids.erase(to.replaced_ids.begin());
  RemoveMember(group, from, InstanceTaken(other.subscription.instance_id, to.id), now);
  consumers.SetHoldings(to, std::move(assigned), std::move(revoking));
}

void MemberSessions::RemoveMember(Group& group, const std::string& member_id,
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
  if (consumers.members.size() == 1) expiry_.WriteEmptySince(group, now);
  table_.WriteRemoval(group, member_id);
  if (member.classic.has_value()) {
    table_.output.records.push_back(EncodeGroupRecord(
        {GroupRecordType::kClassicMember, group.name, member_id, {}}, std::nullopt));
  }
  consumers.members.erase(it);
  if (consumers.members.empty()) table_.live.erase(group.name);
  group.write_group = true;  // the epoch must remain after its member is gone
  consumers.targets_stale = true;
  table_.MarkChanged(group);
}

// Classic members are removed, since their joins have no generation to reject. Others keep their
// partitions, but their requests are rejected until they have joined again and read the committed
// offsets.
void MemberSessions::FenceMembers(Group& group, const Times& now) {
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
    table_.MarkChanged(group);
  }
}

void MemberSessions::ChangeClassic(
    Group& group, const Times& now,
    absl::FunctionRef<void(ClassicGroup&, const ClassicGroup::Step&)> change) {
  ClassicGroup& classic = *group.classic();
  const int32_t generation = classic.generation();
  change(classic, {now.mono, table_.ClassicRoom(group), &table_.output.answers});
  table_.CountMembers(group);
  table_.output.rebalances += classic.generation() - generation;
  if (MemberCount(group) > 0) {
    table_.live.insert(group.name);
  } else if (table_.live.erase(group.name) > 0) {
    expiry_.WriteEmptySince(group, now);
  }
  classic.TakeRecords(group.name, &table_.output.records);
}

}  // namespace catamaran::broker
