#include "broker/coordinator/group/admin.h"

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {
namespace {

absl::Status NoSuchGroup(const std::string& name, const QueueKeeper& queues) {
  return queues.Has(name) ? NameIsOfQueue(Reason::kUnknownGroup, name) : UnknownGroup(name);
}

}  // namespace

void GroupAdmin::AlterOffsets(AlterOffsetsCommand command, const Times& now) {
  table_.needs_proof = true;
  if (table_.queues->Has(command.group)) {
    return table_.Answer<bool>(std::move(command.reply),
                               NameIsOfQueue(Reason::kWrongGroupType, command.group));
  }
  Group* group = table_.Find(command.group);
  if (group != nullptr && MemberCount(*group) > 0 && !command.fence_members) {
    return table_.Answer<bool>(
        std::move(command.reply),
        GroupNotEmpty(*group, command.offsets.empty()
                                  ? "Stop all members first."
                                  : "Stop all members first, or fence them, so that "
                                    "they resume at the new offsets."));
  }
  if (absl::Status full = table_.offsets.CheckAlter(group, command); !full.ok()) {
    return table_.Answer<bool>(std::move(command.reply), std::move(full));
  }
  if (command.validate_only) return table_.Answer<bool>(std::move(command.reply), true);
  if (group == nullptr) {
    absl::StatusOr<Group*> created = table_.FindOrCreate(command.group, command.owner);
    if (!created.ok()) return table_.Answer<bool>(std::move(command.reply), created.status());
    group = *created;
  }
  sessions_.FenceMembers(*group, now);
  table_.offsets.Alter(*group, command, expiry_.WallTime(now));
  expiry_.NoteIdle(*group, now);
  table_.Answer<bool>(std::move(command.reply), true);
}

void GroupAdmin::DeleteOffsets(DeleteOffsetsCommand command) {
  table_.needs_proof = true;
  Group* group = table_.Find(command.group);
  if (group == nullptr) {
    return table_.Answer<PartitionSet>(std::move(command.reply),
                                       NoSuchGroup(command.group, *table_.queues));
  }
  const std::optional<std::set<std::string>> subscribed =
      std::visit([](const auto& kind) { return kind.Topics(); }, group->kind);
  if (!subscribed.has_value()) {
    return table_.Answer<PartitionSet>(std::move(command.reply),
                                       GroupNotEmpty(*group, "Stop all members first."));
  }
  const ConsumerGroup* const consumers = group->consumers();
  PartitionSet kept;
  for (const TopicPartitionId& partition : command.partitions) {
    const metadata::TopicRef topic = table_.image->FindTopic(partition.topic);
    if ((consumers != nullptr && consumers->holders.contains(partition)) ||
        (topic != nullptr && subscribed->contains(topic->name))) {
      kept.push_back(partition);
    } else {
      table_.offsets.Remove(*group, partition);
    }
  }
  table_.Answer<PartitionSet>(std::move(command.reply), std::move(kept));
}

void GroupAdmin::DeleteGroup(DeleteGroupCommand command) {
  table_.needs_proof = true;
  const Group* group = table_.Find(command.group);
  if (group == nullptr) {
    return table_.Answer<bool>(std::move(command.reply),
                               NoSuchGroup(command.group, *table_.queues));
  }
  if (MemberCount(*group) > 0) {
    return table_.Answer<bool>(std::move(command.reply),
                               GroupNotEmpty(*group, "Stop all members first."));
  }
  if (command.for_room) {
    if (!expiry_.IsSpare(*group)) return table_.Answer<bool>(std::move(command.reply), false);
    table_.output.removals.push_back(
        Cat("Deleted group '", Shown(command.group),
            "' with its committed offsets, since a limit of groups is nearly reached. It was idle "
            "for over a week, and had nothing unread."));
  }
  if (!command.validate_only) table_.Remove(command.group);
  table_.Answer<bool>(std::move(command.reply), true);
}

void GroupAdmin::Describe(DescribeGroupCommand command, const Times& now) {
  const Group* group = table_.Find(command.group);
  if (group == nullptr) {
    table_.needs_proof = true;
    return table_.Answer<GroupDescription>(std::move(command.reply),
                                           NoSuchGroup(command.group, *table_.queues));
  }
  GroupDescription description;
  description.summary = SummaryOf(*group);
  if (const ClassicGroup* classic = group->classic()) {
    description.epoch = MemberEpoch(classic->generation());
    description.assignor = classic->protocol();
  } else {
    description.epoch = group->epoch;
    description.assignor = AssignorName(group->consumers()->Assignor());
  }
  description.members = std::visit(
      [&](const auto& kind) { return kind.Describe(*table_.image, now.mono); }, group->kind);
  description.offsets.assign(group->offsets.begin(), group->offsets.end());
  table_.Answer<GroupDescription>(std::move(command.reply), std::move(description));
}

}  // namespace catamaran::broker
