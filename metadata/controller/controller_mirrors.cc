// Commands about mirrors.
#include "absl/algorithm/container.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/backup_restore.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

absl::Status MirrorHasChanged() {
  return MakeError(
      Reason::kVersionMismatch,
      "The mirror, one of its topics or a leader changed in the meantime. Repeat the command.");
}

Decision MirrorDecision(std::vector<Record> records) {
  const MirrorAnswer answer{.has_changed = !records.empty()};
  return {.records = std::move(records), .answer = answer};
}

void AddMirrorRecord(UpdateMirrorCommand change, const MetadataImage& image,
                     std::vector<Record>* records) {
  change.state.revision = image.revision().value() + 1;
  *records->emplace_back().mutable_mirror() = ToMessage(MapMirror, std::move(change));
}

absl::Status CheckRemovable(const Mirror& mirror, const MetadataImage& image) {
  for (const TopicRef& topic : image.stored_topics()) {
    if (!topic->mirror || !topic->mirror->IsOf(mirror) || IsSealed(*topic)) continue;
    return MakeError(
        Reason::kTopicInUse,
        Cat("Topic '", topic->name,
            "' isn't promoted. Promote the mirror. To give up "
            "its topics instead, run 'catamaran mirror pause ",
            mirror.name, "' and delete them, which erases them at once.", AdviceIfInTrash(*topic)));
  }
  return absl::OkStatus();
}

// The usual commands that give the topic its settings and partitions.
std::vector<Command> CommandsFor(const MirrorTopicCommand& command, int32_t present) {
  if (present == 0)
    return {CreateTopicCommand{command.name, command.partition_count,
                               ReplicationFactorOf(command.state), command.set}};
  UpdateTopicConfigCommand settings{command.name, command.set};
  if (!command.feeds.empty()) settings.remove = {kWritesName};  // the fence of an adoption
  std::vector<Command> commands = {settings};
  if (command.partition_count > present)
    commands.push_back(
        CreatePartitionsCommand{command.name, command.partition_count, {}, /*of_mirror=*/true});
  return commands;
}

absl::Status CheckCurrent(const MirrorTopicCommand& command, const TopicState* topic,
                          const MetadataImage& image) {
  bool is_current = command.partition_count >= 1 &&
                    command.version == (topic == nullptr ? MetadataRevision(0) : topic->version);
  if (command.state.is_restore()) {
    is_current &= topic == nullptr && std::ssize(command.feeds) == command.partition_count;
  } else {
    CATAMARAN_ASSIGN_OR_RETURN(const Mirror mirror, FindMirror(image, command.state.mirror));
    const bool adds = !mirror.is_promoted && !mirror.is_paused;
    is_current &= command.state.IsOf(mirror);
    is_current &= topic == nullptr        ? adds
                  : command.feeds.empty() ? topic->mirror && topic->mirror->follows()
                                          : adds && mirror.adopts_since > 0 && IsSealed(*topic) &&
                                                command.feeds.size() == topic->partitions.size();
  }
  return is_current ? absl::OkStatus() : MirrorHasChanged();
}

// The topic might have a longer history than the source, so its retention can only grow. Its own
// batches end with this leader epoch.
void Adopt(const TopicState& topic, const MetadataImage& image, const ControllerLimits& limits,
           MirrorTopicCommand* command, std::vector<Record>* records) {
  for (const DescribedConfig& setting : DescribeTopicConfig(topic.configs, limits.topic_defaults)) {
    const std::string name(setting.name);
    if (name == "cleanup.policy" || name.starts_with("retention."))
      command->set[name] = command->state.copied[name] = setting.value;
  }
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    const LeaderEpoch next(topic.partitions[i].leader_epoch.value() + 1);
    command->feeds[i].join.parted.epoch = next;
    const auto renew = [next](const TopicState&, int32_t, PartitionState& state) {
      if (state.leader != kNoBroker) state.leader_epoch = next;
      return Election::kUnchanged;
    };
    ChangePartition(topic, i, image, limits, renew, records);
  }
}

// As after an unclean election, nothing counts as committed. Whichever replica leads cuts its log.
absl::Status BeginCut(const TopicPartitionId& id, const MetadataImage& image,
                      const ControllerLimits& limits, FeedState* feed,
                      std::vector<Record>* records) {
  const TopicRef topic = image.FindTopic(id.topic);
  const PartitionState& partition = *image.FindPartition(id);
  const std::string name = Cat("Partition ", topic->name, "-", id.partition.value());
  if (!topic->mirror->follows()) return MirrorHasChanged();
  if (IsProtected(topic->configs)) return ProtectionError(*topic, "it can't be rewound");
  if (partition.leader == kNoBroker)
    return MakeError(Reason::kLeaderUnknown,
                     Cat(name, " has no leader. Rewind it when it has one."));
  if (partition.tier && partition.tier->end() > feed->join.parted.end)
    return MakeError(
        Reason::kInvalidArgument,
        Cat(name, " can't be rewound, since it's tiered up to offset ",
            partition.tier->end().value() - 1,
            ". Save the records that the source lacks, also older ones that it has deleted. Then "
            "delete the topic here to copy it again. Its objects stay in the bucket."));
  feed->join.parted.epoch = LeaderEpoch(partition.leader_epoch.value() + 1);
  const auto forget = [feed](const TopicState&, int32_t, PartitionState& state) {
    // The leader of that very epoch would give up holes without waiting for other replicas.
    state.unclean_epoch = feed->join.parted.epoch;
    state.leader_epoch = LeaderEpoch(state.unclean_epoch.value() + 1);
    state.committed = {};
    state.log_start = std::min(state.log_start, feed->join.parted.end);
    return Election::kUnchanged;
  };
  ChangePartition(*topic, static_cast<size_t>(id.partition.value()), image, limits, forget,
                  records);
  return absl::OkStatus();
}

// The leader has cut its log. Another replica can lead again only when it has followed that.
void EndCut(const TopicPartitionId& id, const MetadataImage& image, const ControllerLimits& limits,
            std::vector<Record>* records) {
  const auto isolate = [](const TopicState&, int32_t, PartitionState& state) {
    state.leader_epoch = LeaderEpoch(state.leader_epoch.value() + 1);
    state.in_sync_replicas = {state.leader};
    state.eligible_leader_replicas.clear();
    state.last_known_eligible.clear();
    return Election::kUnchanged;
  };
  ChangePartition(*image.FindTopic(id.topic), static_cast<size_t>(id.partition.value()), image,
                  limits, isolate, records);
}

// nullopt: the change is outdated. After the seal, only a return changes something.
std::optional<FeedState> FeedAfter(const UpdateFeedsCommand::Change& change,
                                   const MetadataImage& image) {
  const PartitionState* partition = image.FindPartition(change.partition);
  if (partition == nullptr || !image.FindTopic(change.partition.topic)->mirror) return std::nullopt;
  FeedState state{
      .seal = {.start = Offset(0), .stable = Offset(0), .end = Offset(0), .is_done = true}};
  if (partition->feed) state = *partition->feed;  // or it was added after the promotion
  if (change.leader_epoch.value_or(partition->leader_epoch) != partition->leader_epoch ||
      change.state.revision != state.revision)
    return std::nullopt;
  if (state.seal.is_done) {
    if (change.is_note) return std::nullopt;
    state.returned = change.state.returned;
  } else if (change.is_note) {
    state.complete_at = change.state.complete_at;
    state.source_end = change.state.source_end;
  } else {
    state = change.state;
  }
  if (!change.is_note) state.revision = image.revision().value() + 1;
  return state;
}

void AddPromotion(const TopicState& topic, MirrorPhase phase, TimestampMs now,
                  std::vector<Record>* records) {
  TopicMirror state = *topic.mirror;
  state.phase = phase;
  state.promoted_at = now;
  WriteTopicMirror(topic.id, state, &records->emplace_back());
}

}  // namespace

absl::Status CheckNotFollowing(const TopicState& topic) {
  if (!topic.mirror || !topic.mirror->follows()) return absl::OkStatus();
  if (topic.mirror->is_restore())
    return MakeError(Reason::kInvalidArgument,
                     Cat("Topic '", topic.name, "' is being restored. Add the partitions later."));
  return MakeError(Reason::kInvalidArgument,
                   Cat("Topic '", topic.name, "' follows the mirror '", topic.mirror->mirror,
                       "'. Add the partitions at the source, or promote the topic."));
}

absl::StatusOr<Decision> Decide(const UpdateMirrorCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  Mirror before = FindMirror(image, command.state.name).value_or(Mirror());
  const int64_t revision = std::exchange(before.revision, command.state.revision);
  if (command.removes ? revision == 0 : before == command.state) return MirrorDecision({});
  if (revision != command.state.revision) return MirrorHasChanged();
  if (command.removes) CATAMARAN_RETURN_IF_ERROR(CheckRemovable(before, image));
  if (revision == 0 && image.mirrors().size() >= kMirrorsMax)
    return MakeError(Reason::kLimitExceeded,
                     Cat("A cluster can have ", kMirrorsMax, " mirrors. Delete one."));
  std::vector<Record> records;
  AddMirrorRecord(command, image, &records);
  if (!command.removes && records[0].ByteSizeLong() > kMirrorBytesMax) {
    return MakeError(
        Reason::kLimitExceeded,
        Cat("A mirror's names can have ", kMirrorBytesMax >> 10, " KiB together. Use patterns."));
  }
  return MirrorDecision(std::move(records));
}

absl::StatusOr<Decision> Decide(const MirrorTopicCommand& asked, const MetadataImage& image,
                                const ControllerLimits& limits, Random& random) {
  const TopicRef topic = image.FindTopic(asked.name);
  CATAMARAN_RETURN_IF_ERROR(CheckCurrent(asked, topic.get(), image));
  const int32_t present = topic == nullptr ? 0 : static_cast<int32_t>(topic->partitions.size());
  const bool adopts = present > 0 && !asked.feeds.empty();
  MirrorTopicCommand command = asked;
  std::vector<Record> records;
  if (adopts) Adopt(*topic, image, limits, &command, &records);
  TopicId id;
  for (const Command& part : CommandsFor(command, present)) {
    const auto* const settings = std::get_if<UpdateTopicConfigCommand>(&part);
    CATAMARAN_ASSIGN_OR_RETURN(
        const Decision decided,
        settings != nullptr ? DecideTopicSettings(*settings, image, limits, /*of_mirror=*/true)
                            : Handle(part, {}, image, limits, random));
    for (const Record& record : decided.records) {  // a decision changes each partition once
      if (!adopts || !record.has_partition_change()) records.push_back(record);
    }
    id = decided.topic;
  }
  WriteTopicMirror(id, command.state, &records.emplace_back());
  int32_t index = command.feeds.empty() ? present : 0;
  for (FeedState& feed : command.feeds) {
    feed.revision = image.revision().value() + 1;
    WriteFeed({id, PartitionIndex(index++)}, feed, &records.emplace_back());
  }
  // All of a partition that is added later is wanted.
  const FeedState first{.copied = {.origin = Offset(present > 0 ? 0 : -1)}};
  for (; index < command.partition_count; ++index)
    WriteFeed({id, PartitionIndex(index)}, first, &records.emplace_back());
  return MirrorDecision(std::move(records));
}

absl::StatusOr<Decision> Decide(const UpdateFeedsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  std::vector<Record> records;
  std::map<TopicId, std::pair<int64_t, TimestampMs>> restored;  // so many more, and when
  for (const UpdateFeedsCommand::Change& change : command.changes) {
    std::optional<FeedState> state = FeedAfter(change, image);
    if (!state.has_value()) continue;
    const SharedValue<FeedState>& before = image.FindPartition(change.partition)->feed;
    if (state->join.step == Joining::kCutting && before->join.step != Joining::kCutting)
      CATAMARAN_RETURN_IF_ERROR(BeginCut(change.partition, image, limits, &*state, &records));
    if (before && before->join.step == Joining::kCutting && state->join.step == Joining::kDone)
      EndCut(change.partition, image, limits, &records);
    if (before && state->restore.is_done != before->restore.is_done) {
      auto& [count, time] = restored[change.partition.topic];
      count += state->restore.is_done ? 1 : -1;
      time = state->complete_at;
    }
    WriteFeed(change.partition, *state, &records.emplace_back());
  }
  for (const auto& [id, more] : restored) {
    const TopicRef topic = image.FindTopic(id);
    const auto is_left = [](const PartitionState& each) { return !each.feed->restore.is_done; };
    if (topic->mirror->follows() && absl::c_count_if(topic->partitions, is_left) == more.first)
      AddPromotion(*topic, MirrorPhase::kForced, more.second, &records);
  }
  return MirrorDecision(std::move(records));
}

absl::StatusOr<Decision> Decide(const PromoteTopicsCommand& command, const MetadataImage& image,
                                const ControllerLimits&, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(Mirror mirror, FindMirror(image, command.mirror));
  std::map<TopicId, int64_t> named;
  for (const auto& [id, changes] : command.topics) {
    if (!command.is_forced && image.FindTopic(id) == nullptr) return MirrorHasChanged();
    named[id] = changes;
  }
  std::vector<Record> records;
  for (const TopicRef& topic : TopicsOf(mirror, image)) {
    const bool is_named = named.contains(topic->id);
    if (!topic->mirror->follows() || !(is_named || command.is_whole)) continue;
    if (!command.is_forced && (!is_named || named[topic->id] != CountChanges(*topic)))
      return MirrorHasChanged();
    AddPromotion(*topic, command.is_forced ? MirrorPhase::kForced : MirrorPhase::kPromoted,
                 command.now, &records);
  }
  if (command.is_whole && !std::exchange(mirror.is_promoted, true))
    AddMirrorRecord({mirror}, image, &records);
  return MirrorDecision(std::move(records));
}

}  // namespace catamaran::metadata
