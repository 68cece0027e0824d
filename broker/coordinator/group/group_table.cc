#include "broker/coordinator/group/group_table.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {

GroupTable::GroupTable(GroupOptions group_options)
    : options(std::move(group_options)),
      queues(std::make_unique<QueueKeeper>(options.queue_bytes_max, &output.records,
                                           *options.budgets)) {}

GroupTable::~GroupTable() = default;

Group* GroupTable::Find(const std::string& name) {
  const auto it = groups.find(name);
  return it == groups.end() ? nullptr : &it->second;
}

absl::StatusOr<Group*> GroupTable::FindOrCreate(const std::string& name, const std::string& owner) {
  if (Group* group = Find(name)) return group;
  if (queues->Has(name)) {
    needs_proof = true;
    return NameIsOfQueue(Reason::kWrongGroupType, name);
  }
  CATAMARAN_RETURN_IF_ERROR(own_groups->Check(owner, 1));
  if (groups.size() >= kGroupsPerCoordinatorMax) {
    const auto vacant = std::find_if(groups.begin(), groups.end(),
                                     [this](const auto& entry) { return IsVacant(entry.second); });
    if (vacant != groups.end()) Remove(std::string(vacant->first));
  }
  if (groups.size() >= kGroupsPerCoordinatorMax) {
    return MakeError(Reason::kLimitExceeded,
                     absl::StrCat("This group coordinator has ", groups.size(),
                                  " groups, which is its limit. Delete unused groups."),
                     {{"max", absl::StrCat(kGroupsPerCoordinatorMax)}});
  }
  Group& group = groups[name];
  group.name = name;
  group.owner = owner;
  own_groups->Add(owner, 1);
  group.write_group = !owner.empty();
  if (group.write_group) MarkChanged(group);
  return &group;
}

void GroupTable::Erase(Group& group) {
  own_groups->Add(group.owner, -1);
  own_member_bytes->Add(group.owner, -group.member_bytes);
  classic_bytes -= group.classic_bytes;
  groups.erase(groups.find(group.name));
}

void GroupTable::Remove(const std::string& name) {
  Group& group = *Find(name);
  offsets.RemoveAll(group);
  if (MemberCount(group) > 0) return;
  if (ClassicGroup* classic = group.classic()) classic->Erase(name, &output.records);
  output.records.push_back(
      EncodeGroupRecord({GroupRecordType::kGroup, name, "", {}}, std::nullopt));
  Erase(group);
}

bool GroupTable::IsVacant(const Group& group) const {
  return MemberCount(group) == 0 && group.offsets.empty() && group.pending.empty() &&
         !live.contains(group.name);
}

void GroupTable::CountMembers(Group& group) {
  classic_bytes -= std::exchange(group.classic_bytes, ClassicBytes(group));
  classic_bytes += group.classic_bytes;
  if (group.owner.empty()) return;
  const int64_t before = std::exchange(group.member_bytes, MemberBytes(group));
  own_member_bytes->Add(group.owner, group.member_bytes - before);
}

int64_t GroupTable::ClassicRoom(const Group& group) const {
  const int64_t room =
      std::min({kClassicGroupBytesMax - group.classic_bytes,
                options.classic_bytes_max - classic_bytes, own_member_bytes->Room(group.owner)});
  return std::max<int64_t>(room, 0);
}

void GroupTable::WriteChanges(Group& group) {
  const auto write = [&](GroupRecordType type, const std::string& member, GroupRecordValue value) {
    output.records.push_back(EncodeGroupRecord({type, group.name, member, {}}, std::move(value)));
  };
  if (std::exchange(group.write_group, false)) {
    write(GroupRecordType::kGroup, "", GroupValue{group.epoch, group.empty_since, group.owner});
  }
  if (group.consumers() == nullptr) return;
  const auto write_assignment = [&](GroupMember& member) {
    if (!std::exchange(member.write_assignment, false)) return;
    write(GroupRecordType::kAssignment, member.id,
          AssignmentValue{member.joined, member.epoch, member.assigned, member.revoking});
  };
  for (auto& [id, member] : group.consumers()->members) {
    if (member.classic.has_value()) {
      // The partitions that a join reports must never count for the generation before it (M2), and
      // a member without its profile would be loaded as one of the consumer protocol.
      write_assignment(member);
      if (std::exchange(member.classic->write_profile, false)) {
        write(GroupRecordType::kClassicMember, id, ClassicMemberValue{member.classic->profile, ""});
      }
    }
    if (std::exchange(member.write_member, false)) {
      write(GroupRecordType::kMember, id,
            MemberValue{member.subscription, member.client_host, member.replaced_ids,
                        member.is_kafka, member.client_id, member.is_present});
    }
    write_assignment(member);
  }
}

void GroupTable::WriteRemoval(const Group& group, const std::string& member_id) {
  for (GroupRecordType type : {GroupRecordType::kMember, GroupRecordType::kAssignment}) {
    output.records.push_back(EncodeGroupRecord({type, group.name, member_id, {}}, std::nullopt));
  }
}

void GroupTable::CheckInvariants() const {
  std::vector<const GroupOffsets*> all;
  int64_t bytes = 0;
  for (const auto& [name, group] : groups) {
    CheckGroup(group);
    bytes += ClassicBytes(group);
    all.push_back(&group);
  }
  offsets.CheckInvariants(all);
  CATAMARAN_CHECK(bytes == classic_bytes, "the memory of classic members");
  std::map<std::string, int64_t> owned;
  for (const auto& [name, group] : groups) owned[group.owner] += !group.owner.empty();
  std::vector<BudgetUse> counted;
  own_groups->AppendUses(&counted);
  for (const BudgetUse& use : counted) CATAMARAN_CHECK(owned[use.owner] == use.used, use.owner);
  queues->CheckInvariants();
}

}  // namespace catamaran::broker
