#include "broker/coordinator/group/commits.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/coordinator/group/classic_errors.h"
#include "broker/coordinator/group/refusal.h"
#include "broker/coordinator/group/resume.h"

namespace catamaran::broker {
namespace {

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
void OffsetCommits::StoreStarts(Group& group, const Times& now) {
  for (const auto& [id, member] : group.consumers()->members) {
    if (member.is_kafka) continue;
    for (const TopicPartitionId& partition : member.target) {
      if (!CameLater(group, partition)) continue;
      if (!table_.offsets.Put(group, partition, {.committed_at = expiry_.WallTime(now)}).ok())
        return;
    }
  }
}

absl::StatusOr<OffsetCommits::Committer> OffsetCommits::FindCommitter(const CommitCommand& command,
                                                                      const Times& now) {
  Group* group = table_.Find(command.group);
  GroupMember* member = nullptr;
  absl::Status refusal;
  ClassicGroup* const classic = group == nullptr ? nullptr : group->classic();
  table_.needs_proof |= classic != nullptr;
  // Kafka's producers don't have to name a member, and can commit during a rebalance (KIP-447).
  const bool is_producer = command.transaction && command.transaction->connected_at.has_value();
  if (!command.member_id.empty() && classic != nullptr) {
    refusal = classic->AdmitCommit({command.member_id, command.instance_id, command.member_epoch},
                                   now.mono);
    if (is_producer && RefusalOf(refusal) == Refusal::kRebalancing) refusal = absl::OkStatus();
  } else if (group != nullptr && MightBeClassic(*group, command)) {
    table_.needs_proof = true;
    const ClassicSender sender{command.member_id, command.instance_id, command.member_epoch};
    CATAMARAN_ASSIGN_OR_RETURN(member, mixed_.Authenticate(*group, sender, now));
  } else if (!command.member_id.empty() || (is_producer && command.member_epoch >= 0)) {
    member = sessions_.FindMember(group, command.member_id, command.member_epoch, &refusal);
  } else if (!is_producer && group != nullptr && MemberCount(*group) > 0) {
    refusal = GroupNotEmpty(
        *group, "Only members can commit its offsets. Stop all members, or join the group.");
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(group, table_.FindOrCreate(command.group, command.owner));
  }
  if (!refusal.ok()) return refusal;
  // With an epoch from another client, commits of members that join later would seem outdated.
  return Committer{group, member, MemberEpoch(member == nullptr ? 0 : command.member_epoch)};
}

absl::Status OffsetCommits::CheckPartition(const Committer& committer,
                                           const TopicPartitionId& partition) const {
  if (table_.image->FindPartition(partition) == nullptr) {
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

absl::Status OffsetCommits::CommitOffset(const Committer& committer, int64_t sequence,
                                         const TopicPartitionId& partition, StoredOffset offset,
                                         const Times& now) {
  CATAMARAN_RETURN_IF_ERROR(CheckPartition(committer, partition));
  if (sequence >= kResumeSequenceMin) KeepTombstonesFrom(*committer.group, partition, offset);
  offset.committed_at = expiry_.WallTime(now);
  offset.member_epoch = committer.epoch;
  offset.sequence = committer.member == nullptr ? 0 : sequence;
  const Holding* const holding =
      offset.sequence == 0 ? nullptr : HoldingOf(*committer.member, partition);
  return table_.offsets.Commit(*committer.group, partition, std::move(offset),
                               holding == nullptr ? std::nullopt : std::optional(holding->since));
}

void OffsetCommits::Commit(CommitCommand command, const Times& now) {
  using Results = std::vector<absl::Status>;
  table_.needs_proof |= command.transaction.has_value();
  const absl::Status late = command.transaction ? table_.offsets.AdmitTransaction(
                                                      command, expiry_.steady_since(), now.mono)
                                                : absl::OkStatus();
  const absl::StatusOr<Committer> committer = late.ok() ? FindCommitter(command, now) : late;
  if (!committer.ok()) return table_.Answer<Results>(std::move(command.reply), committer.status());
  absl::StatusOr<Results> results = Results();
  results->reserve(command.offsets.size());
  if (command.transaction) {
    for (auto& [partition, offset] : command.offsets) {
      results->push_back(CheckPartition(*committer, partition));
      offset.member_epoch = committer->epoch;
      offset.sequence = committer->member == nullptr ? 0 : kTransactedSequence;
    }
    results = table_.offsets.CommitInTransaction(*committer->group, command, *std::move(results),
                                                 now.mono);
  } else {
    for (auto& [partition, offset] : command.offsets) {
      results->push_back(
          CommitOffset(*committer, command.sequence, partition, std::move(offset), now));
    }
  }
  if (IsGone(*committer->group)) {
    table_.Erase(*committer->group);  // it is new, and nothing was stored
  } else {
    expiry_.NoteIdle(*committer->group, now);
  }
  table_.needs_proof = true;
  table_.Answer<Results>(std::move(command.reply), std::move(results));
}

void OffsetCommits::EndInGroup(EndInGroupCommand command, const Times& now) {
  using Ended = OffsetStore::Ended;
  table_.needs_proof = true;
  Group* const group = table_.Find(command.group);
  const Ended ended =
      table_.offsets.EndTransaction(group, command, expiry_.WallTime(now), now.mono);
  if (ended == Ended::kOwnOffsets && command.commits) expiry_.NoteIdle(*group, now);
  if (ended != Ended::kNothing && IsGone(*group)) {
    // Only a group with an owner has a record before it has members.
    group->owner.empty() ? table_.Erase(*group) : table_.Remove(command.group);
  }
  table_.Answer<bool>(std::move(command.reply), ended == Ended::kOwnOffsets);
}

void OffsetCommits::FetchOffsets(FetchOffsetsCommand command) {
  PartitionOffsets found;
  if (const Group* group = table_.Find(command.group)) {
    const PartitionSet pending = PendingPartitions(*group, command);
    if (!pending.empty() && command.if_pending == FetchOffsetsCommand::IfPending::kWait) {
      return table_.offsets.Await(*group, std::move(command), pending, &table_.output.answers);
    }
    found = SelectOffsets(*group, command, pending);
  }
  // Another coordinator might have acknowledged a later commit. With an older offset, consumers
  // would go back.
  table_.needs_proof = true;
  table_.Answer<PartitionOffsets>(std::move(command.reply), std::move(found));
}

}  // namespace catamaran::broker
