#include "broker/coordinator/group/classic_requests.h"

#include <utility>

#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker {

void ClassicRequests::Join(ClassicJoinCommand command, const Times& now) {
  if (command.member_id.empty() && command.confirms_id && command.profile.instance_id.empty()) {
    offered_ids_.Add(command.fresh_id);
    return Defer(&table_.output.answers, std::move(command.reply),
                 ClassicJoinAnswer{.member_id = command.fresh_id, .must_confirm_id = true});
  }
  table_.needs_proof = true;
  if (offered_ids_.Take(command.member_id)) command.fresh_id = std::exchange(command.member_id, "");
  const absl::StatusOr<Group*> found = table_.FindOrCreate(command.group, command.owner);
  const absl::Status valid =
      found.ok() ? CheckProtocol(**found, GroupProtocol::kKafkaClassic) : found.status();
  if (!valid.ok()) return Defer(&table_.output.answers, std::move(command.reply), valid);
  Group& group = **found;
  if (group.classic() == nullptr) {
    if (MemberCount(group) > 0) return mixed_.Join(group, std::move(command), now);
    group.kind.emplace<ClassicGroup>();
  }
  sessions_.ChangeClassic(
      group, now, [&](auto& classic, const auto& step) { classic.Join(std::move(command), step); });
  if (!group.classic()->exists()) group.kind.emplace<ConsumerGroup>();  // the first join failed
  if (IsGone(group)) table_.Erase(group);
}

void ClassicRequests::Sync(ClassicSyncCommand command, const Times& now) {
  table_.needs_proof = true;
  Group* group = table_.Find(command.group);
  if (group == nullptr) {
    return Defer(&table_.output.answers, std::move(command.reply),
                 UnknownMember(command.sender.member_id));
  }
  if (group->classic() == nullptr) {
    absl::StatusOr<ClassicSyncAnswer> answer = mixed_.Sync(*group, command, now);
    return table_.Answer<ClassicSyncAnswer>(std::move(command.reply), std::move(answer));
  }
  sessions_.ChangeClassic(*group, now, [&](auto& classic, const auto& step) {
    classic.Sync(std::move(command), step);
  });
}

void ClassicRequests::Heartbeat(ClassicHeartbeatCommand command, const Times& now) {
  Group* group = table_.Find(command.group);
  absl::Status status;
  if (group == nullptr) {
    status = UnknownMember(command.sender.member_id);
  } else if (ClassicGroup* const classic = group->classic()) {
    status = classic->Heartbeat(command.sender, now.mono);
  } else {
    status = mixed_.Heartbeat(*group, command.sender, now);
  }
  if (status.ok()) return table_.Answer<bool>(std::move(command.reply), true);
  // A replaced coordinator must not make a member give up its partitions.
  if (RefusalOf(status) != Refusal::kRebalancing) table_.needs_proof = true;
  table_.Answer<bool>(std::move(command.reply), status);
}

void ClassicRequests::Leave(ClassicLeaveCommand command, const Times& now) {
  table_.needs_proof = true;
  std::vector<absl::Status> results(command.members.size(), UnknownMember(""));
  Group* group = table_.Find(command.group);
  if (group != nullptr && group->classic() != nullptr) {
    sessions_.ChangeClassic(*group, now, [&](auto& classic, const auto& step) {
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
      sessions_.RemoveMember(*group, id, UnknownMember(id), now);
      results[i] = absl::OkStatus();
    }
  }
  Defer(&table_.output.answers, std::move(command.reply), std::move(results));
}

}  // namespace catamaran::broker
