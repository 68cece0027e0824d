// GroupCoordinator: passes the requests of Kafka's classic protocol to their ClassicGroup, or to
// mixed_members.cc.
#include <algorithm>
#include <utility>

#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {

int64_t GroupCoordinator::ClassicRoom(const Group& group) const {
  const int64_t room =
      std::min({kClassicGroupBytesMax - group.classic_bytes,
                options_.classic_bytes_max - classic_bytes_, own_member_bytes_->Room(group.owner)});
  return std::max<int64_t>(room, 0);
}

void GroupCoordinator::ChangeClassic(
    Group& group, const Times& now,
    absl::FunctionRef<void(ClassicGroup&, const ClassicGroup::Step&)> change) {
  ClassicGroup& classic = *group.classic();
  const int32_t generation = classic.generation();
  change(classic, {now.mono, ClassicRoom(group), &output_.answers});
  CountMembers(group);
  output_.rebalances += classic.generation() - generation;
  if (MemberCount(group) > 0) {
    live_.insert(group.name);
  } else if (live_.erase(group.name) > 0) {
    WriteEmptySince(group, now);
  }
  classic.TakeRecords(group.name, &output_.records);
}

void GroupCoordinator::ClassicJoin(ClassicJoinCommand command, const Times& now) {
  if (command.member_id.empty() && command.confirms_id && command.profile.instance_id.empty()) {
    offered_ids_.Add(command.fresh_id);
    return Defer(&output_.answers, std::move(command.reply),
                 ClassicJoinAnswer{.member_id = command.fresh_id, .must_confirm_id = true});
  }
  needs_proof_ = true;
  if (offered_ids_.Take(command.member_id)) command.fresh_id = std::exchange(command.member_id, "");
  const absl::StatusOr<Group*> found = FindOrCreate(command.group, command.owner);
  const absl::Status valid =
      found.ok() ? CheckProtocol(**found, GroupProtocol::kKafkaClassic, image_->feature_level())
                 : found.status();
  if (!valid.ok()) return Defer(&output_.answers, std::move(command.reply), valid);
  Group& group = **found;
  if (group.classic() == nullptr) {
    if (MemberCount(group) > 0) return MixedJoin(group, std::move(command), now);
    group.kind.emplace<ClassicGroup>();
  }
  ChangeClassic(group, now,
                [&](auto& classic, const auto& step) { classic.Join(std::move(command), step); });
  if (!group.classic()->exists()) group.kind.emplace<ConsumerGroup>();  // the first join failed
  if (IsGone(group)) Erase(group);
}

void GroupCoordinator::ClassicSync(ClassicSyncCommand command, const Times& now) {
  needs_proof_ = true;
  Group* group = Find(command.group);
  if (group == nullptr) {
    return Defer(&output_.answers, std::move(command.reply),
                 UnknownMember(command.sender.member_id));
  }
  if (group->classic() == nullptr) {
    absl::StatusOr<ClassicSyncAnswer> answer = MixedSync(*group, command, now);
    return Answer<ClassicSyncAnswer>(std::move(command.reply), std::move(answer));
  }
  ChangeClassic(*group, now,
                [&](auto& classic, const auto& step) { classic.Sync(std::move(command), step); });
}

void GroupCoordinator::ClassicHeartbeat(ClassicHeartbeatCommand command, const Times& now) {
  Group* group = Find(command.group);
  absl::Status status;
  if (group == nullptr) {
    status = UnknownMember(command.sender.member_id);
  } else if (ClassicGroup* const classic = group->classic()) {
    status = classic->Heartbeat(command.sender, now.mono);
  } else {
    status = MixedHeartbeat(*group, command.sender, now);
  }
  if (status.ok()) return Answer<bool>(std::move(command.reply), true);
  // A replaced coordinator must not make a member give up its partitions.
  if (RefusalOf(status) != Refusal::kRebalancing) needs_proof_ = true;
  Answer<bool>(std::move(command.reply), status);
}

void GroupCoordinator::ClassicLeave(ClassicLeaveCommand command, const Times& now) {
  needs_proof_ = true;
  std::vector<absl::Status> results(command.members.size(), UnknownMember(""));
  Group* group = Find(command.group);
  if (group != nullptr && group->classic() != nullptr) {
    ChangeClassic(*group, now, [&](auto& classic, const auto& step) {
      results = classic.Leave(command.members, step);
    });
  } else if (group != nullptr) {
    // Kafka's tools remove members of every protocol with this request.
    const auto& instances = group->consumers()->instances;
    for (size_t i = 0; i < results.size(); ++i) {
      std::string id = command.members[i].member_id;
      const auto named = instances.find(command.members[i].instance_id);
      if (id.empty() && named != instances.end()) id = named->second;
      if (MemberOf(*group, id) == nullptr) continue;
      RemoveMember(*group, id, UnknownMember(id), now);
      results[i] = absl::OkStatus();
    }
  }
  Defer(&output_.answers, std::move(command.reply), std::move(results));
}

}  // namespace catamaran::broker
