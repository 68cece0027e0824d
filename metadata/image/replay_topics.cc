// Replays the records of topics and partitions.
#include "metadata/image/partition_codec.h"
#include "metadata/image/replay_state.h"
#include "metadata/image/stored_levels.h"
#include "metadata/image/topic_config.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {

TopicEdit* ImageBuilder::State::Touch(const std::string& id_bytes) {
  std::optional<TopicId> id = ReadTopicId(id_bytes);
  if (!id) return nullptr;
  auto it = touched.find(*id);
  if (it != touched.end()) return it->second.get();
  TopicRef topic = next.FindTopic(*id);
  if (topic == nullptr) return nullptr;
  auto copy = std::make_shared<TopicEdit>(*topic);
  AddTopic(copy);
  return copy.get();
}

void ImageBuilder::State::AddTopic(std::shared_ptr<TopicEdit> edit) {
  List(edit->topic);
  OwnTopics().by_id.Set(edit->topic);
  updated_topics.push_back(edit->topic->id);  // once: from here on the topic is in `touched`
  touched[edit->topic->id] = std::move(edit);
}

TopicIndex<ByTopicDirectory>::Editor& ImageBuilder::State::OwnDirectories(bool of_trash) {
  auto& editor = of_trash ? OwnTopics().trash : OwnTopics().elsewhere;
  if (!editor.has_value()) {
    auto& index = of_trash ? next.trash_ : next.elsewhere_;
    auto copy = std::make_shared<TopicIndex<ByTopicDirectory>>(*index);
    editor.emplace(copy.get());
    index = std::move(copy);
  }
  return *editor;
}

void ImageBuilder::State::List(const TopicRef& topic) {
  if (topic->deletion) return OwnDirectories(/*of_trash=*/true).Set(topic);
  OwnTopics().by_name.Set(topic);
  if (!topic->other_directory.empty()) OwnDirectories(/*of_trash=*/false).Set(topic);
}

void ImageBuilder::State::Unlist(const TopicState& topic) {
  if (topic.deletion) return OwnDirectories(/*of_trash=*/true).Erase(topic.directory());
  OwnTopics().by_name.Erase(topic.name);
  if (!topic.other_directory.empty()) OwnDirectories(/*of_trash=*/false).Erase(topic.directory());
}

void ImageBuilder::State::Count(const PartitionState& partition, int64_t change) {
  if (replica_counts == nullptr) {
    replica_counts = std::make_shared<std::map<BrokerId, ReplicaCount>>(*next.replica_counts_);
    next.replica_counts_ = replica_counts;
  }
  for (size_t i = 0; i < partition.replicas.size(); ++i) {
    ReplicaCount& count = (*replica_counts)[partition.replicas[i]];
    count.replicas += change;
    if (i == 0) count.preferred += change;
    if (count.replicas == 0) replica_counts->erase(partition.replicas[i]);
  }
}

void ImageBuilder::State::NoteMove(TopicPartitionId partition, bool moves) {
  if (next.moving_->contains(partition) == moves) return;
  if (moving == nullptr) {
    moving = std::make_shared<std::set<TopicPartitionId>>(*next.moving_);
    next.moving_ = moving;
  }
  if (moves) {
    moving->insert(partition);
  } else {
    moving->erase(partition);
  }
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TopicRecord& record) {
  std::optional<TopicId> id = ReadTopicId(record.topic_id());
  if (!id) return Corrupt("a topic needs an id of 16 bytes");
  if (!ValidateTopicName(record.name(), /*internal=*/true).ok()) {
    return Corrupt("the name of a topic isn't valid");
  }
  TopicState topic;
  topic.name = record.name();
  if (record.directory() != record.name()) topic.other_directory = record.directory();
  if (record.has_deletion()) topic.deletion = ReadDeletion(record.deletion());
  topic.trash_stay = ReadTrashStay(record.trash_stay());
  if (!IsValidDirectory(topic.directory())) return Corrupt("the directory of a topic isn't valid");
  if ((!topic.deletion && next.FindTopic(topic.name) != nullptr) ||
      next.FindTopic(*id) != nullptr || next.FindTopicByDirectory(topic.directory()) != nullptr) {
    return Corrupt(Cat("topic ", record.name(), " exists already"));
  }
  topic.id = *id;
  topic.internal = record.internal();
  topic.version = MetadataRevision(record.version());
  topic.was_async = record.was_async();
  NoteVersion(topic);
  AddTopic(std::make_shared<TopicEdit>(std::move(topic)));
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TopicRemovedRecord& record) {
  std::optional<TopicId> id = ReadTopicId(record.topic_id());
  TopicRef topic = id ? next.FindTopic(*id) : nullptr;
  if (topic == nullptr) return Corrupt("the topic to remove isn't there");
  int32_t index = 0;
  for (const PartitionState& partition : topic->partitions) {
    Count(partition, -1);
    NoteMove({*id, PartitionIndex(index++)}, false);
  }
  if (next.feature_level_ >= kStoredLevelOfRemovedTopics) NoteRemoved(*id);
  Unlist(*topic);
  OwnTopics().by_id.Erase(*id);
  touched.erase(*id);
  std::erase(updated_topics, *id);
  next.partition_count_ -= static_cast<int64_t>(topic->partitions.size());
  // A topic that was created and removed since the last Build() is in neither list.
  if (TopicRef before = base->FindTopic(*id)) removed_topics.push_back(before);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TopicPlaceRecord& record) {
  if (next.feature_level_ < kStoredLevelOfTrash) return Corrupt("its feature level isn't set");
  TopicEdit* edit = Touch(record.topic_id());
  if (edit == nullptr) return Corrupt("the place of a topic that isn't there");
  TopicState& topic = *edit->topic;
  Unlist(topic);
  if (!ValidateTopicName(record.name(), /*internal=*/false).ok() ||
      (!record.has_deletion() && next.FindTopic(record.name()) != nullptr)) {
    return Corrupt("the name of a topic isn't valid, or is taken");
  }
  const std::string directory = topic.directory();
  topic.name = record.name();
  topic.other_directory = directory == topic.name ? "" : directory;
  if (record.has_trash_stay()) topic.trash_stay = ReadTrashStay(record.trash_stay());
  topic.deletion = {};
  if (record.has_deletion()) topic.deletion = ReadDeletion(record.deletion());
  NoteVersion(topic);
  List(edit->topic);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::PartitionRecord& record) {
  TopicEdit* edit = Touch(record.topic_id());
  if (edit == nullptr) return Corrupt("a partition of a topic that isn't there");
  TopicState* topic = edit->topic.get();
  if (record.partition() < 0 ||
      static_cast<size_t>(record.partition()) != topic->partitions.size() ||
      record.partition() >= kPartitionsPerTopicMax) {
    return Corrupt(
        Cat("partition ", record.partition(), " of ", topic->name, " isn't the next one"));
  }
  PartitionState state = ReadPartition(record);
  if (!IsSound(state)) return Corrupt(Cat("a partition of ", topic->name, " is unsound"));
  Count(state, 1);
  NoteMove({topic->id, PartitionIndex(record.partition())}, static_cast<bool>(state.move));
  edit->partitions.PushBack(std::move(state));
  ++next.partition_count_;
  NoteVersion(*topic);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::PartitionChangeRecord& record) {
  TopicEdit* edit = Touch(record.partition().topic_id());
  if (edit == nullptr) return Corrupt("a change of a topic that isn't there");
  TopicState* topic = edit->topic.get();
  int32_t index = record.partition().partition();
  if (index < 0 || static_cast<size_t>(index) >= topic->partitions.size()) {
    return Corrupt(Cat("partition ", index, " of ", topic->name, " isn't there"));
  }
  PartitionState after = ReadPartition(record.partition());
  const PartitionState& before = topic->partitions[index];
  if (!IsSound(after) || after.partition_epoch != before.partition_epoch + 1 ||
      after.leader_epoch < before.leader_epoch ||
      (after.leader != before.leader && after.leader_epoch == before.leader_epoch)) {
    return Corrupt(Cat("the change of partition ", index, " of ", topic->name,
                       " doesn't follow from its state"));
  }
  if (after.replicas != before.replicas) {
    Count(before, -1);
    Count(after, 1);
  }
  NoteMove({topic->id, PartitionIndex(index)}, static_cast<bool>(after.move));
  after.tier = before.tier;
  after.feed = before.feed;
  // Users don't change leaders and in-sync sets, so their compare-and-set isn't affected.
  edit->partitions.Mutable(index) = std::move(after);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::TopicConfigRecord& record) {
  TopicEdit* edit = Touch(record.topic_id());
  if (edit == nullptr) return Corrupt("a setting of a topic that isn't there");
  TopicState* topic = edit->topic.get();
  if (record.name().empty()) return Corrupt("a setting without a name");
  if (record.has_value()) {
    topic->configs[record.name()] = record.value();
    topic->was_async |= record.name() == kDurabilityName && record.value() == "async";
  } else {
    topic->configs.erase(record.name());
  }
  NoteVersion(*topic);
  return absl::OkStatus();
}

}  // namespace catamaran::metadata
