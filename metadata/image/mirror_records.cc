#include "metadata/image/mirror_records.h"

#include "absl/algorithm/container.h"
#include "metadata/image/replay_state.h"
#include "metadata/image/stored_levels.h"

namespace catamaran::metadata {
namespace {

template <class Field>
void MapSourceSettings(FieldMap<internal::v1::TopicMirrorRecord> map, ConfigValues& values,
                       Field field) {
  std::vector<std::pair<std::string, std::string>> list(values.begin(), values.end());
  map(list, field, [](auto inner, auto& setting) {
    inner(setting.first, CATAMARAN_FIELD(name));
    inner(setting.second, CATAMARAN_FIELD(value));
  });
  if (map.reads()) values = {list.begin(), list.end()};
}

}  // namespace

void MapMirror(FieldMap<internal::v1::MirrorRecord> map, UpdateMirrorCommand& change) {
  Mirror& state = change.state;
  map(state.name, CATAMARAN_FIELD(name));
  map(change.removes, CATAMARAN_FIELD(removed));
  map(state.revision, CATAMARAN_FIELD(revision));
  map(state.cluster_id, CATAMARAN_FIELD(source_cluster));
  map(state.topics, CATAMARAN_FIELD(topics));
  map(state.groups, CATAMARAN_FIELD(groups));
  map(state.bytes_per_second, CATAMARAN_FIELD(bytes_per_second));
  map(state.from, CATAMARAN_FIELD(from_ms));
  map(state.is_paused, CATAMARAN_FIELD(is_paused));
  map(state.is_promoted, CATAMARAN_FIELD(is_promoted));
  map(state.copies_acls, CATAMARAN_FIELD(copies_acls));
  map(state.subjects, CATAMARAN_FIELD(subjects));
  map(state.adopts_since, CATAMARAN_FIELD(adopts_since));
  map(state.has_first_topics, CATAMARAN_FIELD(has_first_topics));
  map(state.copies_safeguards, CATAMARAN_FIELD(copies_safeguards));
}

void MapTopicMirror(FieldMap<internal::v1::TopicMirrorRecord> map, TopicMirror& state) {
  map(state.mirror, CATAMARAN_FIELD(mirror));
  map(state.cluster_id, CATAMARAN_FIELD(source_cluster));
  map(state.source_id, CATAMARAN_FIELD(source_topic_id));
  map(state.phase, CATAMARAN_FIELD(phase));
  map(state.promoted_at, CATAMARAN_FIELD(promoted_at_ms));
  map(state.follows_deletions, CATAMARAN_FIELD(follows_deletions));
  MapSourceSettings(map, state.copied, CATAMARAN_FIELD(copied));
  MapSourceSettings(map, state.differing, CATAMARAN_FIELD(differing));
  map(state.adopted_at, CATAMARAN_FIELD(adopted_at_ms));
  map(state.stored_name, CATAMARAN_FIELD(stored_name));
  map(state.ignores_from, CATAMARAN_FIELD(ignores_from));
  map.Require(state.phase <= MirrorPhase::kForced);
}

void MapFeed(FieldMap<internal::v1::FeedRecord> map, FeedState& state) {
  map(state.revision, CATAMARAN_FIELD(revision));
  map(state.complete_at, CATAMARAN_FIELD(complete_at_ms));
  map(state.source_end, CATAMARAN_FIELD(source_end_offset));
  map(state.copied.origin, CATAMARAN_FIELD(origin_offset));
  map(state.copied.begun_at, CATAMARAN_FIELD(begun_at_ms));
  map(state.copied.skip_to, CATAMARAN_FIELD(skip_to_offset));
  map(state.copied.epochs, CATAMARAN_FIELD(epochs), [](auto inner, SourceEpoch& one) {
    inner(one.epoch, CATAMARAN_FIELD(epoch));
    inner(one.start, CATAMARAN_FIELD(start_offset));
  });
  map(state.stop.reason, CATAMARAN_FIELD(stop));
  map(state.stop.from, CATAMARAN_FIELD(stop_from_offset));
  map(state.stop.to, CATAMARAN_FIELD(stop_to_offset));
  map(state.seal.start, CATAMARAN_FIELD(promoted_start_offset));
  map(state.seal.stable, CATAMARAN_FIELD(promoted_stable_offset));
  map(state.seal.end, CATAMARAN_FIELD(promoted_end_offset));
  map(state.seal.aborted, CATAMARAN_FIELD(aborted_count));
  map(state.seal.is_done, CATAMARAN_FIELD(is_sealed));
  map(state.copied.begun_leader, CATAMARAN_FIELD(begun_leader));
  map(state.copied.trusted_before, CATAMARAN_FIELD(trusted_offset));
  map(state.copied.keeps_open, CATAMARAN_FIELD(keeps_open));
  map(state.join.step, CATAMARAN_FIELD(joining));
  map(state.join.parted.epoch, CATAMARAN_FIELD(parted_epoch));
  map(state.join.parted.end, CATAMARAN_FIELD(parted_offset));
  map(state.stop.cut_to, CATAMARAN_FIELD(cut_to_offset));
  map(state.restore.manifest, CATAMARAN_FIELD(manifest));
  map(state.restore.is_done, CATAMARAN_FIELD(is_restored));
  map(state.returned.producer, CATAMARAN_FIELD(return_producer_id));
  map(state.returned.end, CATAMARAN_FIELD(return_end_offset));
  map(state.returned.records, CATAMARAN_FIELD(return_count));
  map(state.returned.digest, CATAMARAN_FIELD(return_digest));
  map(state.returned.reader, CATAMARAN_FIELD(return_reader));
  map(state.returned.is_done, CATAMARAN_FIELD(is_returned));
  map(state.doubt.before, CATAMARAN_FIELD(doubted_offset));
  map(state.doubt.is_tracked, CATAMARAN_FIELD(tracks_doubts));
  map.Require(state.join.step <= Joining::kCutting);
  map.Require(state.stop.reason <= FeedStop::kKeysDiffer &&
              state.copied.epochs.size() <= kSourceEpochsKept);
}

void WriteTopicMirror(TopicId topic, const TopicMirror& state, Record* out) {
  *out->mutable_topic_mirror() = ToMessage(MapTopicMirror, state);
  out->mutable_topic_mirror()->set_topic_id(topic.uuid.ToBytes());
}

void WriteFeed(TopicPartitionId id, const FeedState& state, Record* out) {
  *out->mutable_feed() = ToMessage(MapFeed, state);
  out->mutable_feed()->set_topic_id(id.topic.uuid.ToBytes());
  out->mutable_feed()->set_partition(id.partition.value());
}

// These messages have no maps, so equal values have equal bytes.
void HashMirrors(const MetadataImage& image, StableHash& hash) {
  for (const auto& [name, mirror] : image.mirrors())
    hash.AddString(ToMessage(MapMirror, {mirror}).SerializeAsString());
  for (const TopicRef& topic : image.stored_topics()) {
    if (!topic->mirror) continue;
    hash.AddString(ToMessage(MapTopicMirror, *topic->mirror).SerializeAsString());
    for (const PartitionState& partition : topic->partitions) {
      if (partition.feed) hash.AddString(ToMessage(MapFeed, *partition.feed).SerializeAsString());
    }
  }
}

absl::StatusOr<Mirror> FindMirror(const MetadataImage& image, const std::string& name) {
  if (image.mirrors().contains(name)) return image.mirrors().at(name);
  return MakeError(Reason::kInvalidArgument,
                   Cat("There is no mirror '", Shown(name.substr(0, 100)),
                       "'. 'catamaran mirror describe' lists the mirrors."));
}

absl::StatusOr<TopicRef> FindMirrored(const MetadataImage& image, const Mirror& mirror,
                                      const std::string& name) {
  const TopicRef topic = image.FindTopic(name);
  if (topic != nullptr && topic->mirror && topic->mirror->IsOf(mirror)) return topic;
  return MakeError(Reason::kUnknownTopic, Cat("The mirror '", mirror.name, "' has no topic '",
                                              Shown(name.substr(0, kTopicNameBytesMax)), "'."));
}

std::vector<TopicRef> TopicsOf(const Mirror& mirror, const MetadataImage& image) {
  std::vector<TopicRef> topics;
  for (const auto& [name, topic] : image.topics()) {
    if (topic->mirror && topic->mirror->IsOf(mirror)) topics.push_back(topic);
  }
  return topics;
}

bool IsSealed(const TopicState& topic) {
  return absl::c_none_of(topic.partitions,
                         [](const PartitionState& each) { return each.is_fed(); });
}

int64_t CountChanges(const TopicState& topic) {
  int64_t changes = topic.version.value();
  for (const PartitionState& partition : topic.partitions)
    changes += partition.leader_epoch.value() + (partition.feed ? partition.feed->revision : 0);
  return changes;
}

absl::Status ImageBuilder::State::Replay(const internal::v1::MirrorRecord& record) {
  if (next.feature_level_ < kStoredLevelOfMirrors) return Corrupt("its feature level isn't set");
  const std::optional<UpdateMirrorCommand> change = FromMessage(MapMirror, record);
  if (!change) return Corrupt("a mirror is malformed");
  std::map<std::string, Mirror> all = next.mirrors();
  all[record.name()] = change->state;
  if (change->removes) all.erase(record.name());
  next.mirrors_ = std::move(all);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TopicMirrorRecord& record) {
  TopicEdit* edit = Touch(record.topic_id());
  const std::optional<TopicMirror> state = FromMessage(MapTopicMirror, record);
  if (edit == nullptr || !state) return Corrupt("a mirrored topic is malformed or isn't there");
  edit->topic->mirror = *state;
  NoteVersion(*edit->topic);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::FeedRecord& record) {
  TopicEdit* edit = Touch(record.topic_id());
  const auto index = static_cast<size_t>(record.partition());
  const std::optional<FeedState> state = FromMessage(MapFeed, record);
  if (edit == nullptr || !edit->topic->mirror || index >= edit->topic->partitions.size() || !state)
    return Corrupt("a mirrored partition is malformed or isn't there");
  edit->partitions.Mutable(index).feed = *state;
  return absl::OkStatus();
}

}  // namespace catamaran::metadata
