// GroupCoordinator: offsets that are pending until their transaction ends. README.md has the rules.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/error.h"
#include "broker/coordinator/group/coordinator.h"
#include "broker/coordinator/rules/old_connection.h"

namespace catamaran::broker {
namespace {

GroupRecordKey KeyOfPending(const Group& group, const TopicPartitionId& partition,
                            ProducerId producer) {
  return {GroupRecordType::kPendingOffset, group.name, "", partition, producer};
}

const PendingOffset* FindPending(const Group* group, const TopicPartitionId& partition,
                                 ProducerId producer) {
  if (group == nullptr) return nullptr;
  const auto all = group->pending.find(partition);
  if (all == group->pending.end()) return nullptr;
  const auto it = all->second.find(producer);
  return it == all->second.end() ? nullptr : &it->second;
}

int64_t GrowthByPending(const Group& group, const TopicPartitionId& partition, ProducerId producer,
                        const StoredOffset& offset) {
  const PendingOffset* const before = FindPending(&group, partition, producer);
  return PendingBytes(offset) - (before == nullptr ? 0 : PendingBytes(before->offset));
}

absl::Status OffsetIsPending(const std::string& group, const TopicPartitionId& partition,
                             ProducerId producer) {
  return MakeError(
      Reason::kTransactionPending,
      absl::StrCat("A transaction of producer ", producer.value(), " has an offset of group '",
                   group, "' and hasn't ended yet. Retry after a short pause."),
      {{"group", group},
       {"topic_id", partition.topic.uuid.ToString()},
       {"partition", absl::StrCat(partition.partition.value())},
       {"producer_id", absl::StrCat(producer.value())}});
}

// Whether the records from `first` on are unprocessed, however the other transactions end.
absl::Status CheckUnprocessed(const Group& group, const metadata::TopicState& topic,
                              const TopicPartitionId& partition, ProducerId producer,
                              Offset first) {
  const auto stored = group.offsets.find(partition);
  if (stored != group.offsets.end() && stored->second.offset > first) {
    const int64_t committed = stored->second.offset.value();
    return MakeError(
        Reason::kVersionMismatch,
        absl::StrCat("Group '", group.name, "' has already processed offset ", first.value(),
                     " of ", topic.name, "-", partition.partition.value(),
                     ". Nothing was committed. Continue at the committed offset, ", committed, "."),
        {{"committed_offset", absl::StrCat(committed)},
         {"topic", topic.name},
         {"partition", absl::StrCat(partition.partition.value())}});
  }
  const auto all = group.pending.find(partition);
  if (all == group.pending.end()) return absl::OkStatus();
  for (const auto& [other, pending] : all->second) {
    if (other != producer && pending.offset.offset > first) {
      return OffsetIsPending(group.name, partition, other);
    }
  }
  return absl::OkStatus();
}

}  // namespace

// ---- pending offsets ----

void GroupCoordinator::StorePending(Group& group, const TopicPartitionId& partition,
                                    const CommitTransaction& transaction, StoredOffset offset,
                                    const Times& now) {
  const ProducerId producer = transaction.producer.id;
  const PendingOffset* const before = FindPending(&group, partition, producer);
  // A request that is sent again keeps its place.
  const bool is_repeated = before != nullptr && before->offset.offset == offset.offset;
  int64_t order = 1;
  for (const auto& [other, pending] : group.pending[partition]) {
    order = std::max(order, pending.order + 1);
  }
  CountPositions(group, GrowthByPending(group, partition, producer, offset));
  PendingOffset pending{std::move(offset), transaction.producer.epoch, transaction.number,
                        is_repeated ? before->order : order};
  output_.records.push_back(EncodeGroupRecord(KeyOfPending(group, partition, producer), pending));
  NotePending({group.name, producer}, partition, pending, now);
  group.pending[partition][producer] = std::move(pending);
}

void GroupCoordinator::NotePending(const ProducerInGroup& who, const TopicPartitionId& partition,
                                   const PendingOffset& pending, const Times& now) {
  OpenTransaction& open = open_[who];
  if (open.number < pending.number) {
    open.epoch = pending.epoch;
    open.number = pending.number;
    open.since = now.mono;
  }
  open.partitions.insert(partition);
}

void GroupCoordinator::DropPending(Group& group, TopicPartitionId partition,
                                   PendingFilter is_dropped) {
  const auto all = group.pending.find(partition);
  if (all == group.pending.end()) return;
  std::erase_if(all->second, [&](const auto& entry) {
    const auto& [producer, pending] = entry;
    if (!is_dropped(producer, pending)) return false;
    output_.records.push_back(
        EncodeGroupRecord(KeyOfPending(group, partition, producer), std::nullopt));
    CountPositions(group, -PendingBytes(pending.offset));
    const auto open = open_.find({group.name, producer});
    open->second.partitions.erase(partition);
    if (open->second.partitions.empty()) open_.erase(open);
    return true;
  });
  if (all->second.empty()) group.pending.erase(all);
}

void GroupCoordinator::DropPending(Group& group, TopicPartitionId partition) {
  DropPending(group, partition, [](ProducerId, const PendingOffset&) { return true; });
}

void GroupCoordinator::DropTransaction(Group& group, ProducerId producer) {
  for (const TopicPartitionId& partition : std::set(open_.at({group.name, producer}).partitions)) {
    DropPending(group, partition,
                [&](ProducerId whose, const PendingOffset&) { return whose == producer; });
  }
}

void GroupCoordinator::LoadPending(Group& group, const Times& now) {
  for (const auto& [partition, all] : group.pending) {
    for (const auto& [producer, pending] : all) {
      CountPositions(group, PendingBytes(pending.offset));
      NotePending({group.name, producer}, partition, pending, now);
      recent_.UseConnection({group.name, producer}, now.mono, now.mono);
    }
  }
  for (auto it = group.pending.begin(); it != group.pending.end();) {
    const TopicPartitionId partition = (it++)->first;
    // Only a part of a marker's records might be stored.
    DropPending(group, partition, [&](ProducerId producer, const PendingOffset& pending) {
      return image_->FindTopic(partition.topic) == nullptr ||
             HasEnded({group.name, producer}, pending.number);
    });
  }
}

std::vector<PendingTransaction> GroupCoordinator::PendingTransactions() const {
  std::vector<PendingTransaction> all;
  for (const auto& [who, open] : open_) {
    all.push_back({who.group, {who.producer, open.epoch}, open.number});
  }
  return all;
}

// ---- commits ----

bool GroupCoordinator::HasEnded(const ProducerInGroup& who, TransactionNumber number) const {
  const auto open = open_.find(who);
  return number <= recent_.Ended(who) || (open != open_.end() && number < open->second.number);
}

absl::Status GroupCoordinator::CheckTransaction(const CommitCommand& command, const Times& now) {
  needs_proof_ = true;
  const CommitTransaction& transaction = *command.transaction;
  const ProducerInGroup who{command.group, transaction.producer.id};
  if (transaction.connected_at.has_value() &&
      !recent_.UseConnection(who, *transaction.connected_at, now.mono)) {
    // A connection as old as the load passes unless a newer one was seen since.
    return OldConnection(!recent_.UseConnection(who, loaded_.mono, now.mono));
  }
  if (!HasEnded(who, transaction.number)) return absl::OkStatus();
  return MakeError(Reason::kTransactionPending,
                   absl::StrCat("The transaction has already ended in group '", command.group,
                                "', so its offsets weren't stored. Send the request again."),
                   {{"group", command.group}});
}

absl::Status GroupCoordinator::CheckAllOffsets(const Committer& committer,
                                               const CommitCommand& command) const {
  const CommitTransaction& transaction = *command.transaction;
  int64_t growth = 0;
  for (size_t i = 0; i < command.offsets.size(); ++i) {
    const auto& [partition, offset] = command.offsets[i];
    CATAMARAN_RETURN_IF_ERROR(CheckPartition(committer, partition));
    growth += std::max<int64_t>(
        GrowthByPending(*committer.group, partition, transaction.producer.id, offset), 0);
    if (i >= transaction.first_offsets.size() || transaction.first_offsets[i] < Offset(0)) continue;
    CATAMARAN_RETURN_IF_ERROR(
        CheckUnprocessed(*committer.group, *image_->FindTopic(partition.topic), partition,
                         transaction.producer.id, transaction.first_offsets[i]));
  }
  return CheckRoom(committer.group->owner, growth);
}

absl::StatusOr<std::vector<absl::Status>> GroupCoordinator::CommitInTransaction(
    const Committer& committer, CommitCommand& command, const Times& now) {
  Group& group = *committer.group;
  const CommitTransaction& transaction = *command.transaction;
  const ProducerId producer = transaction.producer.id;
  // The transaction coordinator permits this one only after the earlier ones have their markers.
  const auto open = open_.find({group.name, producer});
  if (open != open_.end() && open->second.number < transaction.number) {
    DropTransaction(group, producer);
  }
  if (!transaction.first_offsets.empty()) {
    CATAMARAN_RETURN_IF_ERROR(CheckAllOffsets(committer, command));
  }
  std::vector<absl::Status> results;
  for (auto& [partition, offset] : command.offsets) {
    absl::Status& result = results.emplace_back(CheckPartition(committer, partition));
    result.Update(CheckRoom(group.owner, GrowthByPending(group, partition, producer, offset)));
    if (!result.ok()) continue;
    offset.member_epoch = committer.epoch;
    offset.sequence = committer.member == nullptr ? 0 : kTransactedSequence;
    StorePending(group, partition, transaction, std::move(offset), now);
  }
  return results;
}

// ---- markers ----

void GroupCoordinator::CommitPending(Group& group, const TopicPartitionId& partition,
                                     ProducerId producer, const Times& now) {
  PendingOffset own = *FindPending(&group, partition, producer);
  own.offset.committed_at = WallTime(now);
  KeepTombstonesFrom(group, partition, own.offset);
  if (own.offset.offset >= Offset(0)) {
    Store(group, partition, std::move(own.offset));
  } else if (group.offsets.contains(partition)) {
    Forget(group, partition);
  }
  DropPending(group, partition,
              [&](ProducerId, const PendingOffset& other) { return other.order < own.order; });
}

// Until the record of the end is stored, the transaction's offsets are all pending, so a repeated
// marker does everything again. From then on, loading drops them.
void GroupCoordinator::EndInGroup(EndInGroupCommand command, const Times& now) {
  needs_proof_ = true;
  const ProducerInGroup who{command.group, command.producer};
  if (HasEnded(who, command.number)) return Answer<bool>(std::move(command.reply), false);
  const auto open = open_.find(who);
  Group* const group = open == open_.end() ? nullptr : Find(command.group);
  const bool has_offsets = group != nullptr && open->second.number == command.number;
  if (has_offsets && command.commits) {
    for (const TopicPartitionId& partition : open->second.partitions) {
      CommitPending(*group, partition, command.producer, now);
    }
    NoteIdle(*group, now);
  }
  recent_.End(who, command.number, now.mono, &output_.records);
  if (group != nullptr) {
    DropTransaction(*group, command.producer);
    // Only a group with an owner has a record before it has members.
    if (IsGone(*group)) group->owner.empty() ? Erase(*group) : RemoveGroup(command.group);
  }
  Answer<bool>(std::move(command.reply), has_offsets);
}

// ---- reads that wait ----

void GroupCoordinator::AwaitTransactions(FetchOffsetsCommand command, const PartitionSet& pending) {
  const Group& group = *Find(command.group);
  std::vector<WaitingFetch::Awaited> awaited;
  for (const TopicPartitionId& partition : pending) {
    for (const auto& [producer, offset] : group.pending.at(partition)) {
      awaited.push_back({open_.at({group.name, producer}).since + kPendingWaitMax, partition,
                         producer, offset.number});
    }
  }
  std::sort(awaited.rbegin(), awaited.rend());
  if (waiting_.size() < kWaitingFetchesMax) {
    return waiting_.push_back({std::move(command), std::move(awaited)});
  }
  Answer<PartitionOffsets>(
      std::move(command.reply),
      OffsetIsPending(group.name, awaited.back().partition, awaited.back().producer));
}

void GroupCoordinator::AnswerWaitingFetches(const Times& now) {
  for (WaitingFetch& fetch : std::exchange(waiting_, {})) {
    const Group* const group = Find(fetch.command.group);
    const auto is_pending = [group](const WaitingFetch::Awaited& awaited) {
      const PendingOffset* const pending = FindPending(group, awaited.partition, awaited.producer);
      return pending != nullptr && pending->number == awaited.number;
    };
    while (!fetch.awaited.empty() && !is_pending(fetch.awaited.back())) fetch.awaited.pop_back();
    if (fetch.awaited.empty()) {
      fetch.command.if_pending = FetchOffsetsCommand::IfPending::kIgnore;
      FetchOffsets(std::move(fetch.command));
    } else if (const auto& oldest = fetch.awaited.back(); oldest.until <= now.mono) {
      Answer<PartitionOffsets>(std::move(fetch.command.reply),
                               OffsetIsPending(group->name, oldest.partition, oldest.producer));
    } else {
      waiting_.push_back(std::move(fetch));
    }
  }
}

int64_t GroupCoordinator::CheckPending() const {
  int64_t bytes = 0;
  for (const auto& [who, open] : open_) {
    CATAMARAN_CHECK(!open.partitions.empty() && !HasEnded(who, open.number), who.group);
    for (const TopicPartitionId& partition : open.partitions) {
      const PendingOffset* const pending =
          FindPending(&groups_.at(who.group), partition, who.producer);
      CATAMARAN_CHECK(pending != nullptr && pending->number == open.number, who.group);
    }
  }
  for (const auto& [name, group] : groups_) {
    for (const auto& [partition, all] : group.pending) {
      CATAMARAN_CHECK(!all.empty(), name);
      for (const auto& [producer, pending] : all) {
        CATAMARAN_CHECK(open_.at({name, producer}).partitions.contains(partition), name);
        bytes += PendingBytes(pending.offset);
      }
    }
  }
  return bytes;
}

}  // namespace catamaran::broker
