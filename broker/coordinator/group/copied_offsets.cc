#include "broker/coordinator/group/copied_offsets.h"

#include "base/error.h"
#include "base/text.h"
#include "broker/queue/keeper/keeper.h"

namespace catamaran::broker {
namespace {

const StoredOffset* OffsetIn(const Group* group, const TopicPartitionId& partition) {
  return group != nullptr && group->offsets.contains(partition) ? &group->offsets.at(partition)
                                                                : nullptr;
}

// An offset from before the topic's adoption doesn't count. Clocks can be wrong, so a later one
// also needs members, or the epoch of a copied record.
const StoredOffset* CurrentOffset(const Group* group, const TopicPartitionId& partition,
                                  const metadata::MetadataImage& image) {
  const StoredOffset* const stored = OffsetIn(group, partition);
  const metadata::PartitionState* state = image.FindPartition(partition);
  if (stored == nullptr || stored->is_copied() || state == nullptr) return stored;
  const TimestampMs adopted_at = image.FindTopic(partition.topic)->mirror->adopted_at;
  const bool is_used =
      MemberCount(*group) > 0 || stored->leader_epoch >= state->feed->join.parted.epoch;
  return adopted_at == kNoTimestamp || (is_used && stored->committed_at > adopted_at) ? stored
                                                                                      : nullptr;
}

absl::Status CheckKnown(const metadata::MetadataImage& image, const TopicPartitionId& partition) {
  if (image.FindPartition(partition) != nullptr) return absl::OkStatus();
  return MakeError(Reason::kUnknownPartition, "Its coordinator doesn't know a partition yet.");
}

void AddOnce(std::string text, std::vector<std::string>* texts) {
  if (texts->empty() || texts->back() != text) texts->push_back(std::move(text));
}

ResetQueueCommand ResetToCopies(const std::string& queue,
                                const std::vector<const CopiedOffset*>& positions) {
  ResetQueueCommand command{.group = queue, .creates = true};
  for (const CopiedOffset* const copy : positions) {
    command.starts.emplace_back(copy->partition, copy->offset);
    command.finished[copy->partition] = copy->finished;
  }
  return command;
}

// Adds to an answer what no mirror has stored, up to a limit. Beyond that, it adds a problem.
class OwnOffsetList {
 public:
  explicit OwnOffsetList(CopiedGroups* answer) : answer_(*answer) {}

  void Add(CopiedOffset offset, bool is_before_adoption) {
    bytes_ += kBytesOfNumbers + offset.group.size();
    if (bytes_ > kBytesMax)
      return AddOnce(
          "The mirrored topics have too many offsets that clients have committed here to compare "
          "them. After an adoption, wait until the mirror has copied the source's. Otherwise "
          "promote with --keep-own.",
          &answer_.problems);
    (is_before_adoption ? answer_.before_adoption : answer_.own).push_back(std::move(offset));
  }

 private:
  static constexpr size_t kBytesMax = 1 << 20;
  static constexpr size_t kBytesOfNumbers = 40;

  CopiedGroups& answer_;
  size_t bytes_ = 0;
};

// Fills in the fields of `answer` that are only for a comparison. `following` is a part of
// `listed`.
void DescribeListed(const auto& groups, const QueueKeeper& queues, const std::set<TopicId>& listed,
                    const std::set<TopicId>& following, const metadata::MetadataImage& image,
                    CopiedGroups* answer) {
  OwnOffsetList own(answer);
  for (const auto& [name, group] : groups) {
    for (const auto& [partition, stored] : group.offsets) {
      if (stored.is_copied() && listed.contains(partition.topic))
        answer->last_copied_at = std::max(answer->last_copied_at, stored.committed_at);
      if (!stored.is_copied() && following.contains(partition.topic) && stored.offset >= Offset(0))
        own.Add({name, partition, stored.offset},
                CurrentOffset(&group, partition, image) == nullptr);
    }
  }
  const auto all = [](const std::string&) { return true; };
  for (const QueueOutline& queue : queues.List("", kQueuesPerCoordinatorMax, all)) {
    for (const TopicId topic : queue.topics) {
      if (following.contains(topic))
        own.Add({.group = queue.name, .partition = {topic, PartitionIndex(0)}, .is_queue = true},
                /*is_before_adoption=*/false);
    }
  }
}

}  // namespace

void OffsetCopier::CopyOffsets(CopyOffsetsCommand command, const Times& now) {
  table_.needs_proof = true;
  const OffsetCopies& copies = command.copies;
  CopiedGroups answer;
  const auto note = [&](const std::string& name, const absl::Status& stored) {
    if (!stored.ok())
      AddOnce(Cat("The offsets of group '", name, "' aren't stored. ", stored.message()),
              &answer.problems);
  };
  const auto is_promoted = [this](TopicId id) {  // N2
    const metadata::TopicRef topic = table_.image->FindTopic(id);
    return topic != nullptr && !(topic->mirror && topic->mirror->follows());
  };
  std::map<std::string, std::vector<const CopiedOffset*>> queues;
  for (const CopiedOffset& copy : copies.offsets) {
    if (is_promoted(copy.partition.topic)) {
      // A comparison names the groups that have read further at the source.
      const StoredOffset* const here = OffsetIn(table_.Find(copy.group), copy.partition);
      if (copies.only_compares && here != nullptr && here->offset < copy.offset)
        AddOnce(copy.group, &answer.kept);
      continue;
    }
    const bool is_same = HasCopy(copy);
    const StoredOffset* const stored =
        CurrentOffset(table_.Find(copy.group), copy.partition, *table_.image);
    if (copies.only_compares || (stored != nullptr && !stored->is_copied())) {
      if (!is_same) AddOnce(copy.group, &answer.kept);
    } else if (copy.is_queue) {
      const QueueKeeper::CopiedStart* const last =
          table_.queues->LastCopy(copy.group, copy.partition);
      if (last != nullptr && last->stamp > copies.stamp) continue;
      // Each round would give its workers here their jobs again.
      const bool is_used =
          last != nullptr && last->stamp > 0 &&
          !table_.queues->StartsAt(copy.group, copy.partition, last->start, last->finished);
      is_used && !is_same && !copies.is_last ? AddOnce(copy.group, &answer.kept)
                                             : queues[copy.group].push_back(&copy);
    } else if (stored == nullptr ||
               (stored->sequence >= -copies.stamp && (!is_same || copies.is_last))) {
      note(copy.group, StoreCopy(copy.group, copy, copies.stamp, now));
    }
  }
  for (const auto& [name, positions] : queues) {
    const absl::Status stored = StoreQueueStarts(ResetToCopies(name, positions), now);
    note(name, stored);
    for (const CopiedOffset* const copy : positions) {
      if (auto* last = table_.queues->LastCopy(name, copy->partition); last && stored.ok())
        *last = {copies.stamp, copy->offset, copy->finished};
    }
  }
  if (copies.listed.empty() && copies.starts.empty())
    return table_.Answer<CopiedGroups>(std::move(command.reply), answer);
  const std::set<TopicId> listed(copies.listed.begin(), copies.listed.end());
  if (copies.only_compares) {
    std::set<TopicId> following = listed;
    std::erase_if(following, is_promoted);
    DescribeListed(table_.groups, *table_.queues, listed, following, *table_.image, &answer);
  }
  std::map<TopicId, std::vector<CopiedOffset>> starts;
  for (const CopiedOffset& start : copies.starts) starts[start.partition.topic].push_back(start);
  for (auto& [name, group] : table_.groups) {
    for (auto it = group.offsets.begin(); copies.is_last && it != group.offsets.end();) {
      const auto& [partition, stored] = *it++;
      const bool is_gone = stored.is_copied() && stored.sequence > -copies.stamp &&
                           !group.pending.contains(partition);
      if (is_gone && listed.contains(partition.topic) && !is_promoted(partition.topic))
        table_.offsets.Remove(group, partition);
    }
    for (const TopicId topic : TopicsWithCopies(group)) {
      if (listed.contains(topic)) AddOnce(name, &answer.listed);
      for (const CopiedOffset& start : starts[topic]) {
        if (!group.offsets.contains(start.partition))
          note(name, StoreCopy(name, start, copies.stamp, now));
      }
    }
  }
  table_.Answer<CopiedGroups>(std::move(command.reply), std::move(answer));
}

bool OffsetCopier::HasCopy(const CopiedOffset& copy) const {
  if (copy.is_queue)
    return table_.queues->StartsAt(copy.group, copy.partition, copy.offset, copy.finished);
  const auto group = table_.groups.find(copy.group);
  const StoredOffset* const stored =
      group == table_.groups.end() ? nullptr : OffsetIn(&group->second, copy.partition);
  return stored != nullptr && stored->offset == copy.offset && stored->metadata == copy.metadata;
}

// It also moves a queue that was created here, since that begins at the end, past open jobs.
absl::Status OffsetCopier::StoreQueueStarts(ResetQueueCommand command, const Times& now) {
  if (table_.Find(command.group) != nullptr) return NameIsOfConsumerGroup(command.group);
  for (const auto& [partition, start] : command.starts)
    CATAMARAN_RETURN_IF_ERROR(CheckKnown(*table_.image, partition));
  std::erase_if(command.starts, [&](const auto& one) {
    return table_.queues->StartsAt(command.group, one.first, one.second,
                                   command.finished[one.first]);
  });
  return command.starts.empty() ? absl::OkStatus() : table_.queues->Decide(command, now).status();
}

absl::Status OffsetCopier::StoreCopy(const std::string& name, const CopiedOffset& copy,
                                     int64_t stamp, const Times& now) {
  CATAMARAN_RETURN_IF_ERROR(CheckKnown(*table_.image, copy.partition));
  CATAMARAN_ASSIGN_OR_RETURN(Group* const group, table_.FindOrCreate(name, ""));
  const absl::Status stored = table_.offsets.Put(*group, copy.partition,
                                                 {.offset = copy.offset,
                                                  .metadata = copy.metadata,
                                                  .committed_at = expiry_.WallTime(now),
                                                  .sequence = -stamp});
  IsGone(*group) ? table_.Erase(*group) : expiry_.NoteIdle(*group, now);
  return stored;
}

}  // namespace catamaran::broker
