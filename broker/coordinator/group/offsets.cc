// GroupCoordinator: committed offsets, and changes of whole groups.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/group/queue_keeper.h"
#include "broker/coordinator/group/refusal.h"
#include "broker/coordinator/group/resume.h"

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
  return MakeError(
      Reason::kFencedMemberEpoch,
      absl::StrCat("The offset wasn't committed: the partition isn't assigned to member '",
                   member.id, "', or wasn't at epoch ", epoch, "."),
      {{"member_id", member.id}, {"member_epoch", absl::StrCat(epoch)}});
}

// Additional memory for the committed offsets with this one. Negative: less memory. `group` can be
// null.
int64_t GrowthBy(const Group* group, const TopicPartitionId& partition,
                 const StoredOffset& offset) {
  if (group == nullptr) return PositionBytes(offset);
  const auto stored = group->offsets.find(partition);
  return PositionBytes(offset) -
         (stored == group->offsets.end() ? 0 : PositionBytes(stored->second));
}

const Holding* HoldingOf(const GroupMember& member, const TopicPartitionId& partition) {
  const Holding* const assigned = FindHolding(member.assigned, partition);
  return assigned != nullptr ? assigned : FindHolding(member.revoking, partition);
}

// Those that a read asks for.
PartitionSet PendingPartitions(const Group& group, const FetchOffsetsCommand& command) {
  PartitionSet pending;
  for (const auto& [partition, all] : group.pending) {
    const bool is_asked = command.partitions.has_value()
                              ? Contains(*command.partitions, partition)
                              : !command.after.has_value() || partition > *command.after;
    if (is_asked) pending.push_back(partition);
  }
  return pending;
}

PartitionOffsets MarkUnstable(const PartitionOffsets& committed, const PartitionSet& pending,
                              size_t count_max) {
  std::map<TopicPartitionId, StoredOffset> all(committed.begin(), committed.end());
  for (const TopicPartitionId& partition : pending) all[partition] = {.offset = kUnstableOffset};
  PartitionOffsets marked(all.begin(), all.end());
  marked.resize(std::min(marked.size(), count_max));
  return marked;
}

}  // namespace

absl::Status GroupCoordinator::CheckRoom(const std::string& owner, int64_t growth) const {
  CATAMARAN_RETURN_IF_ERROR(own_position_bytes_->Check(owner, growth));
  if (growth <= 0 || position_bytes_ + growth <= options_.position_bytes_max) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kLimitExceeded,
                   "This group coordinator has reached its limit of committed offsets. Delete "
                   "unused groups, or commit less metadata.",
                   {{"max_bytes", absl::StrCat(options_.position_bytes_max)}});
}

void GroupCoordinator::Store(Group& group, const TopicPartitionId& partition, StoredOffset offset) {
  // The topic's other current partitions aren't newer than the group: the members' reset policy
  // decides where to start there.
  const auto first = group.offsets.lower_bound({partition.topic, PartitionIndex(0)});
  const bool has_read = first != group.offsets.end() && first->first.topic == partition.topic;
  if (!has_read && !group.begun_with.contains(partition.topic)) {
    if (const metadata::TopicRef topic = image_->FindTopic(partition.topic)) {
      group.begun_with[partition.topic] = static_cast<int32_t>(topic->partitions.size());
    }
  }
  CountPositions(group, GrowthBy(&group, partition, offset));
  group.last_commit = std::max(group.last_commit, offset.committed_at);
  output_.records.push_back(
      EncodeGroupRecord({GroupRecordType::kOffset, group.name, "", partition}, offset));
  group.offsets[partition] = std::move(offset);
}

// Partitions that are newer than the group are read from their first offset, whatever the members'
// reset policy is. Otherwise, records that were written before the members knew the partition would
// be skipped.
void GroupCoordinator::StoreStarts(Group& group, const Times& now) {
  for (const auto& [id, member] : group.consumers()->members) {
    if (member.is_kafka) continue;
    for (const TopicPartitionId& partition : member.target) {
      if (!CameLater(group, partition)) continue;
      StoredOffset start;
      start.committed_at = WallTime(now);
      if (!CheckRoom(group.owner, GrowthBy(&group, partition, start)).ok()) return;
      Store(group, partition, std::move(start));
    }
  }
}

void GroupCoordinator::Forget(Group& group, const TopicPartitionId& partition) {
  output_.records.push_back(
      EncodeGroupRecord({GroupRecordType::kOffset, group.name, "", partition}, std::nullopt));
  const auto it = group.offsets.find(partition);
  CountPositions(group, -PositionBytes(it->second));
  group.offsets.erase(it);
}

void GroupCoordinator::ForgetAll(Group& group, TopicPartitionId partition) {
  if (group.offsets.contains(partition)) Forget(group, partition);
  DropPending(group, partition);
}

// The coordinator that stored a committed offset knew the topic, and was replaced before this
// image. So if the image doesn't have the topic, the topic was deleted.
void GroupCoordinator::ForgetUnknownTopics(Group& group) {
  for (auto it = group.offsets.begin(); it != group.offsets.end();) {
    const TopicId topic = it->first.topic;
    const bool known = image_->FindTopic(topic) != nullptr;
    while (it != group.offsets.end() && it->first.topic == topic) {
      const auto at = it++;
      if (!known) Forget(group, at->first);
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
  Group& group = *committer.group;
  const Offset next = offset.offset;
  const Holding* const holding = committer.member == nullptr || sequence == 0
                                     ? nullptr
                                     : HoldingOf(*committer.member, partition);
  // Whether the member has sent `other` after this commit, which was overtaken. Its transactions
  // have no place among its numbered commits, but they only move forward.
  const auto is_newer = [&](const StoredOffset& other) {
    if (holding == nullptr || other.member_epoch < holding->since) return false;
    return other.sequence == kTransactedSequence ? next <= other.offset : sequence < other.sequence;
  };
  const auto stored = group.offsets.find(partition);
  if (stored != group.offsets.end() && is_newer(stored->second)) return absl::OkStatus();
  if (next >= Offset(0)) {
    CATAMARAN_RETURN_IF_ERROR(CheckRoom(group.owner, GrowthBy(&group, partition, offset)));
    if (sequence >= kResumeSequenceMin) KeepTombstonesFrom(group, partition, offset);
    offset.committed_at = WallTime(now);
    offset.member_epoch = committer.epoch;
    offset.sequence = committer.member == nullptr ? 0 : sequence;
    Store(group, partition, std::move(offset));
  } else if (stored != group.offsets.end()) {
    Forget(group, partition);
  }
  DropPending(group, partition,
              [&](ProducerId, const PendingOffset& pending) { return !is_newer(pending.offset); });
  return absl::OkStatus();
}

void GroupCoordinator::Commit(CommitCommand command, const Times& now) {
  using Results = std::vector<absl::Status>;
  const absl::Status late = command.transaction ? CheckTransaction(command, now) : absl::OkStatus();
  const absl::StatusOr<Committer> committer = late.ok() ? FindCommitter(command, now) : late;
  if (!committer.ok()) return Answer<Results>(std::move(command.reply), committer.status());
  absl::StatusOr<Results> results = Results();
  if (command.transaction) {
    results = CommitInTransaction(*committer, command, now);
  } else {
    results->reserve(command.offsets.size());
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

void GroupCoordinator::FetchOffsets(FetchOffsetsCommand command) {
  using IfPending = FetchOffsetsCommand::IfPending;
  PartitionOffsets found;
  if (const Group* group = Find(command.group)) {
    const PartitionSet pending = command.if_pending == IfPending::kIgnore
                                     ? PartitionSet()
                                     : PendingPartitions(*group, command);
    if (!pending.empty() && command.if_pending == IfPending::kWait) {
      return AwaitTransactions(std::move(command), pending);
    }
    if (!command.partitions.has_value()) {
      auto it = command.after.has_value() ? group->offsets.upper_bound(*command.after)
                                          : group->offsets.begin();
      for (; it != group->offsets.end() && found.size() < command.count_max; ++it) {
        found.emplace_back(*it);
      }
    } else {
      for (const TopicPartitionId& partition : *command.partitions) {
        const auto it = group->offsets.find(partition);
        if (it != group->offsets.end()) found.emplace_back(*it);
      }
    }
    if (!pending.empty()) found = MarkUnstable(found, pending, command.count_max);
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
  int64_t growth = 0;
  for (const auto& [partition, offset] : command.offsets) {
    growth += GrowthBy(group, partition, offset);
  }
  for (size_t i = 0; group != nullptr && i < command.removals.size(); ++i) {
    const auto stored = group->offsets.find(command.removals[i]);
    if (stored != group->offsets.end()) growth -= PositionBytes(stored->second);
  }
  if (absl::Status full = CheckRoom(group == nullptr ? command.owner : group->owner, growth);
      !full.ok()) {
    return Answer<bool>(std::move(command.reply), std::move(full));
  }
  if (command.validate_only) return Answer<bool>(std::move(command.reply), true);
  if (group == nullptr) {
    absl::StatusOr<Group*> created = FindOrCreate(command.group, command.owner);
    if (!created.ok()) return Answer<bool>(std::move(command.reply), created.status());
    group = *created;
  }
  FenceMembers(*group, now);
  for (auto& [partition, offset] : command.offsets) {
    offset.committed_at = WallTime(now);
    Store(*group, partition, std::move(offset));
    DropPending(*group, partition);
  }
  for (const TopicPartitionId& partition : command.removals) ForgetAll(*group, partition);
  group->last_commit = WallTime(now);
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
      ForgetAll(*group, partition);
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
  if (!command.validate_only) RemoveGroup(command.group);
  Answer<bool>(std::move(command.reply), true);
}

void GroupCoordinator::RemoveGroup(const std::string& name) {
  Group& group = *Find(name);
  while (!group.offsets.empty()) Forget(group, group.offsets.begin()->first);
  while (!group.pending.empty()) DropPending(group, group.pending.begin()->first);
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
