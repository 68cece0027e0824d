// GroupCoordinator: decides who can change offsets, and changes whole groups.
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/classic_errors.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/group/refusal.h"
#include "broker/coordinator/group/resume.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {
namespace {

absl::Status NotEmpty(const Group& group, const char* what_to_do) {
  return MakeError(Reason::kGroupNotEmpty,
                   absl::StrCat("Group '", group.name, "' has ", MemberCount(group),
                                MemberCount(group) == 1 ? " member. " : " members. ", what_to_do),
                   {{"group", group.name}, {"members", absl::StrCat(MemberCount(group))}});
}

absl::Status NoSuchGroup(const std::string& name, const QueueKeeper& queues) {
  return queues.Has(name) ? NameIsOfQueue(Reason::kUnknownGroup, name) : UnknownGroup(name);
}

absl::Status NotHeld(const GroupMember& member, int32_t epoch) {
  if (member.classic.has_value()) return classic_errors::OtherGeneration();
  return MakeError(
      Reason::kFencedMemberEpoch,
      absl::StrCat("The offset wasn't committed: the partition isn't assigned to member '",
                   member.id, "', or wasn't at epoch ", epoch, "."),
      {{"member_id", member.id}, {"member_epoch", absl::StrCat(epoch)}});
}

// Whether the sender is a classic member, or a static one that might have been classic.
bool MightBeClassic(const Group& group, const CommitCommand& command) {
  if (command.member_id.empty()) return false;
  const auto& members = group.consumers()->members;
  const auto member = members.find(command.member_id);
  return member == members.end() ? !command.instance_id.empty()
                                 : member->second.classic.has_value();
}

const Holding* HoldingOf(const GroupMember& member, const TopicPartitionId& partition) {
  const Holding* const assigned = FindHolding(member.assigned, partition);
  return assigned != nullptr ? assigned : FindHolding(member.revoking, partition);
}

}  // namespace

// Partitions that are newer than the group are read from their first offset, whatever the members'
// reset policy is. Otherwise, records that were written before the members knew the partition would
// be skipped.
void GroupCoordinator::StoreStarts(Group& group, const Times& now) {
  for (const auto& [id, member] : group.consumers()->members) {
    if (member.is_kafka) continue;
    for (const TopicPartitionId& partition : member.target) {
      if (!CameLater(group, partition)) continue;
      if (!offsets_.Put(group, partition, {.committed_at = WallTime(now)}).ok()) return;
    }
  }
}

absl::StatusOr<GroupCoordinator::Committer> GroupCoordinator::FindCommitter(
    const CommitCommand& command, const Times& now) {
  Group* group = Find(command.group);
  GroupMember* member = nullptr;
  absl::Status refusal;
  ClassicGroup* const classic = group == nullptr ? nullptr : group->classic();
  needs_proof_ |= classic != nullptr;
  // Kafka's producers don't have to name a member, and can commit during a rebalance (KIP-447).
  const bool is_producer = command.transaction && command.transaction->connected_at.has_value();
  if (!command.member_id.empty() && classic != nullptr) {
    refusal = classic->AdmitCommit({command.member_id, command.instance_id, command.member_epoch},
                                   now.mono);
    if (is_producer && RefusalOf(refusal) == Refusal::kRebalancing) refusal = absl::OkStatus();
  } else if (group != nullptr && MightBeClassic(*group, command)) {
    needs_proof_ = true;
    const ClassicSender sender{command.member_id, command.instance_id, command.member_epoch};
    CATAMARAN_ASSIGN_OR_RETURN(member, AuthenticateClassic(*group, sender, now));
  } else if (!command.member_id.empty() || (is_producer && command.member_epoch >= 0)) {
    member = FindMember(group, command.member_id, command.member_epoch, &refusal);
  } else if (!is_producer && group != nullptr && MemberCount(*group) > 0) {
    refusal = NotEmpty(*group,
                       "Only members can commit its offsets. Stop all members, or join the group.");
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(group, FindOrCreate(command.group, command.owner));
  }
  if (!refusal.ok()) return refusal;
  // With an epoch from another client, commits of members that join later would seem outdated.
  return Committer{group, member, MemberEpoch(member == nullptr ? 0 : command.member_epoch)};
}

absl::Status GroupCoordinator::CheckPartition(const Committer& committer,
                                              const TopicPartitionId& partition) const {
  if (image_->FindPartition(partition) == nullptr) {
    return MakeError(Reason::kUnknownPartition,
                     "The partition doesn't exist, or was deleted. Its offset wasn't committed.",
                     {{"topic_id", partition.topic.uuid.ToString()},
                      {"partition", absl::StrCat(partition.partition.value())}});
  }
  const GroupMember* const member = committer.member;
  if (member == nullptr || (member->is_kafka && member->epoch == committer.epoch)) {
    return absl::OkStatus();
  }
  const Holding* const holding = HoldingOf(*member, partition);
  const bool holds =
      holding != nullptr && holding->since != kFormerLife && holding->since <= committer.epoch;
  return holds ? absl::OkStatus() : NotHeld(*member, committer.epoch.value());
}

absl::Status GroupCoordinator::CommitOffset(const Committer& committer, int64_t sequence,
                                            const TopicPartitionId& partition, StoredOffset offset,
                                            const Times& now) {
  CATAMARAN_RETURN_IF_ERROR(CheckPartition(committer, partition));
  if (sequence >= kResumeSequenceMin) KeepTombstonesFrom(*committer.group, partition, offset);
  offset.committed_at = WallTime(now);
  offset.member_epoch = committer.epoch;
  offset.sequence = committer.member == nullptr ? 0 : sequence;
  const Holding* const holding =
      offset.sequence == 0 ? nullptr : HoldingOf(*committer.member, partition);
  return offsets_.Commit(*committer.group, partition, std::move(offset),
                         holding == nullptr ? std::nullopt : std::optional(holding->since));
}

void GroupCoordinator::Commit(CommitCommand command, const Times& now) {
  using Results = std::vector<absl::Status>;
  needs_proof_ |= command.transaction.has_value();
  const absl::Status late = command.transaction
                                ? offsets_.AdmitTransaction(command, loaded_.mono, now.mono)
                                : absl::OkStatus();
  const absl::StatusOr<Committer> committer = late.ok() ? FindCommitter(command, now) : late;
  if (!committer.ok()) return Answer<Results>(std::move(command.reply), committer.status());
  absl::StatusOr<Results> results = Results();
  results->reserve(command.offsets.size());
  if (command.transaction) {
    for (auto& [partition, offset] : command.offsets) {
      results->push_back(CheckPartition(*committer, partition));
      offset.member_epoch = committer->epoch;
      offset.sequence = committer->member == nullptr ? 0 : kTransactedSequence;
    }
    results =
        offsets_.CommitInTransaction(*committer->group, command, *std::move(results), now.mono);
  } else {
    for (auto& [partition, offset] : command.offsets) {
      results->push_back(
          CommitOffset(*committer, command.sequence, partition, std::move(offset), now));
    }
  }
  if (IsGone(*committer->group)) {
    Erase(*committer->group);  // it is new, and nothing was stored
  } else {
    NoteIdle(*committer->group, now);
  }
  needs_proof_ = true;
  Answer<Results>(std::move(command.reply), std::move(results));
}

void GroupCoordinator::EndInGroup(EndInGroupCommand command, const Times& now) {
  using Ended = OffsetStore::Ended;
  needs_proof_ = true;
  Group* const group = Find(command.group);
  const Ended ended = offsets_.EndTransaction(group, command, WallTime(now), now.mono);
  if (ended == Ended::kOwnOffsets && command.commits) NoteIdle(*group, now);
  if (ended != Ended::kNothing && IsGone(*group)) {
    // Only a group with an owner has a record before it has members.
    group->owner.empty() ? Erase(*group) : RemoveGroup(command.group);
  }
  Answer<bool>(std::move(command.reply), ended == Ended::kOwnOffsets);
}

void GroupCoordinator::FetchOffsets(FetchOffsetsCommand command) {
  PartitionOffsets found;
  if (const Group* group = Find(command.group)) {
    const PartitionSet pending = PendingPartitions(*group, command);
    if (!pending.empty() && command.if_pending == FetchOffsetsCommand::IfPending::kWait) {
      return offsets_.Await(*group, std::move(command), pending, &output_.answers);
    }
    found = SelectOffsets(*group, command, pending);
  }
  // Another coordinator might have acknowledged a later commit. With an older offset, consumers
  // would go back.
  needs_proof_ = true;
  Answer<PartitionOffsets>(std::move(command.reply), std::move(found));
}

void GroupCoordinator::AlterOffsets(AlterOffsetsCommand command, const Times& now) {
  needs_proof_ = true;
  if (queues_->Has(command.group)) {
    return Answer<bool>(std::move(command.reply),
                        NameIsOfQueue(Reason::kWrongGroupType, command.group));
  }
  Group* group = Find(command.group);
  if (group != nullptr && MemberCount(*group) > 0 && !command.fence_members) {
    return Answer<bool>(
        std::move(command.reply),
        NotEmpty(*group, command.offsets.empty() ? "Stop all members first."
                                                 : "Stop all members first, or fence them, so that "
                                                   "they resume at the new offsets."));
  }
  if (absl::Status full = offsets_.CheckAlter(group, command); !full.ok()) {
    return Answer<bool>(std::move(command.reply), std::move(full));
  }
  if (command.validate_only) return Answer<bool>(std::move(command.reply), true);
  if (group == nullptr) {
    absl::StatusOr<Group*> created = FindOrCreate(command.group, command.owner);
    if (!created.ok()) return Answer<bool>(std::move(command.reply), created.status());
    group = *created;
  }
  FenceMembers(*group, now);
  offsets_.Alter(*group, command, WallTime(now));
  NoteIdle(*group, now);
  Answer<bool>(std::move(command.reply), true);
}

void GroupCoordinator::DeleteOffsets(DeleteOffsetsCommand command) {
  needs_proof_ = true;
  Group* group = Find(command.group);
  if (group == nullptr) {
    return Answer<PartitionSet>(std::move(command.reply), NoSuchGroup(command.group, *queues_));
  }
  const std::optional<std::set<std::string>> subscribed =
      std::visit([](const auto& kind) { return kind.Topics(); }, group->kind);
  if (!subscribed.has_value()) {
    return Answer<PartitionSet>(std::move(command.reply),
                                NotEmpty(*group, "Stop all members first."));
  }
  const ConsumerGroup* const consumers = group->consumers();
  PartitionSet kept;
  for (const TopicPartitionId& partition : command.partitions) {
    const metadata::TopicRef topic = image_->FindTopic(partition.topic);
    if ((consumers != nullptr && consumers->holders.contains(partition)) ||
        (topic != nullptr && subscribed->contains(topic->name))) {
      kept.push_back(partition);
    } else {
      offsets_.Remove(*group, partition);
    }
  }
  Answer<PartitionSet>(std::move(command.reply), std::move(kept));
}

void GroupCoordinator::DeleteGroup(DeleteGroupCommand command) {
  needs_proof_ = true;
  const Group* group = Find(command.group);
  if (group == nullptr) {
    return Answer<bool>(std::move(command.reply), NoSuchGroup(command.group, *queues_));
  }
  if (MemberCount(*group) > 0) {
    return Answer<bool>(std::move(command.reply), NotEmpty(*group, "Stop all members first."));
  }
  if (command.for_room) {
    if (!IsSpare(*group)) return Answer<bool>(std::move(command.reply), false);
    output_.removals.push_back(
        Cat("Deleted group '", Shown(command.group),
            "' with its committed offsets, since a limit of groups is nearly reached. It was idle "
            "for over a week, and had nothing unread."));
  }
  if (!command.validate_only) RemoveGroup(command.group);
  Answer<bool>(std::move(command.reply), true);
}

void GroupCoordinator::RemoveGroup(const std::string& name) {
  Group& group = *Find(name);
  offsets_.RemoveAll(group);
  if (MemberCount(group) > 0) return;
  if (ClassicGroup* classic = group.classic()) classic->Erase(name, &output_.records);
  output_.records.push_back(
      EncodeGroupRecord({GroupRecordType::kGroup, name, "", {}}, std::nullopt));
  Erase(group);
}

void GroupCoordinator::Describe(DescribeGroupCommand command, const Times& now) {
  const Group* group = Find(command.group);
  if (group == nullptr) {
    needs_proof_ = true;
    return Answer<GroupDescription>(std::move(command.reply), NoSuchGroup(command.group, *queues_));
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
  description.members =
      std::visit([&](const auto& kind) { return kind.Describe(*image_, now.mono); }, group->kind);
  description.offsets.assign(group->offsets.begin(), group->offsets.end());
  Answer<GroupDescription>(std::move(command.reply), std::move(description));
}

}  // namespace catamaran::broker
