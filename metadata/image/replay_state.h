// The inside of ImageBuilder, for the files that replay records.
#pragma once

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/commands.h"
#include "metadata/image/latest_list.h"
#include "metadata/image/replay.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"

namespace catamaran::metadata {

inline std::optional<TopicId> ReadTopicId(const std::string& bytes) {
  std::optional<Uuid> uuid = Uuid::FromBytes(bytes);
  if (!uuid || uuid->is_nil()) return std::nullopt;
  return TopicId{*uuid};
}

// Fills delta->names_removed from its other lists of topics.
void ListRemovedNames(const MetadataImage& before, MetadataDelta* delta);

// A topic with pending changes.
struct TopicEdit {
  explicit TopicEdit(TopicState the_topic)
      : topic(std::make_shared<TopicState>(std::move(the_topic))), partitions(&topic->partitions) {}
  std::shared_ptr<TopicState> topic;
  ChunkedList<PartitionState>::Editor partitions;
};

// The indexes of topics, with pending changes.
struct TopicEdits {
  TopicIndex<ByTopicName>::Editor by_name;
  TopicIndex<ByTopicId>::Editor by_id;
  // Most changes need neither.
  std::optional<TopicIndex<ByTopicDirectory>::Editor> trash = {}, elsewhere = {};
};

struct ImageBuilder::State {
  explicit State(ImageRef the_base) : base(std::move(the_base)), next(*base) {}

  ImageRef base;       // from the last Build()
  MetadataImage next;  // shares everything unchanged with `base`

  // Copies that only this builder has, until the next Build(); null: `next` shares those of `base`.
  std::shared_ptr<TopicEdits> topics;  // of next's indexes
  std::shared_ptr<std::map<BrokerId, BrokerInfo>> brokers;
  std::shared_ptr<std::map<BrokerId, ReplicaCount>> replica_counts;
  std::shared_ptr<std::vector<RequestResult>> last_results;
  std::shared_ptr<std::vector<TopicId>> last_removed;
  std::shared_ptr<std::set<TopicPartitionId>> moving;
  std::shared_ptr<DynamicConfigs> configs;
  std::map<TopicId, std::shared_ptr<TopicEdit>> touched;
  SecurityEdit security;
  std::shared_ptr<SchemaEdit> schemas;

  // For the delta.
  std::vector<TopicId> updated_topics;
  std::vector<TopicRef> removed_topics;
  std::vector<BrokerId> updated_brokers;
  std::vector<BrokerId> removed_brokers;
  std::vector<BrokerId> changed_configs;

  bool in_batch = false;
  bool may_abort = false;  // nothing was replayed between `base` and the batch's begin
  bool loading_snapshot = false;
  bool state_differs = false;

  absl::Status Corrupt(std::string_view what) const {
    return MakeError(Reason::kCorruptLog,
                     Cat("Metadata record ", next.revision_.value(), " isn't valid: ", what,
                         ". The metadata of this broker is damaged. Restore the metadata directory "
                         "from a copy."),
                     {{"revision", Cat(next.revision_.value())}});
  }

  TopicEdits& OwnTopics() {
    if (topics == nullptr) {
      auto by_name = std::make_shared<TopicIndex<ByTopicName>>(*next.topics_);
      auto by_id = std::make_shared<TopicIndex<ByTopicId>>(*next.topics_by_id_);
      topics =
          std::make_shared<TopicEdits>(TopicEdits{TopicIndex<ByTopicName>::Editor(by_name.get()),
                                                  TopicIndex<ByTopicId>::Editor(by_id.get())});
      next.topics_ = std::move(by_name);
      next.topics_by_id_ = std::move(by_id);
    }
    return *topics;
  }
  std::map<BrokerId, BrokerInfo>& OwnBrokers() {
    if (brokers == nullptr) {
      brokers = std::make_shared<std::map<BrokerId, BrokerInfo>>(*next.brokers_);
      next.brokers_ = brokers;
    }
    return *brokers;
  }

  // Returns the settings of `broker` (kNoBroker: the cluster's), to change them.
  DynamicConfigs& OwnConfigs() {
    if (configs == nullptr) {
      configs = std::make_shared<DynamicConfigs>(*next.configs_);
      next.configs_ = configs;
    }
    return *configs;
  }
  ScopedConfigs& OwnConfigs(BrokerId broker) {
    OwnConfigs();
    if (std::find(changed_configs.begin(), changed_configs.end(), broker) ==
        changed_configs.end()) {
      changed_configs.push_back(broker);
    }
    return broker == kNoBroker ? configs->cluster : configs->brokers[broker];
  }
  // Returns the topic, to change it; null if it doesn't exist.
  TopicEdit* Touch(const std::string& id_bytes);
  void AddTopic(std::shared_ptr<TopicEdit> edit);
  // Add a topic to the indexes that go by its name and place, and remove it from them.
  void List(const TopicRef& topic);
  void Unlist(const TopicState& topic);
  TopicIndex<ByTopicDirectory>::Editor& OwnDirectories(bool of_trash);
  // A partition is added (1) or removed (-1).
  void Count(const PartitionState& partition, int64_t change);
  void NoteMove(TopicPartitionId partition, bool moves);
  void NoteRemoved(TopicId topic) {
    AddLatest(topic, kRemovedTopicsPerChunk, kRemovedTopicsKeptMin, next.removed_topics_,
              last_removed);
  }
  void NoteVersion(TopicState& topic) {
    if (!loading_snapshot) topic.version = next.revision_;
  }

  absl::Status Dispatch(const Record& record);
  absl::Status Replay(const internal::v1::TopicRecord& record);
  absl::Status Replay(const internal::v1::TopicRemovedRecord& record);
  absl::Status Replay(const internal::v1::TopicPlaceRecord& record);
  absl::Status Replay(const internal::v1::PartitionRecord& record);
  absl::Status Replay(const internal::v1::PartitionChangeRecord& record);
  absl::Status Replay(const internal::v1::TopicConfigRecord& record);
  absl::Status Replay(const internal::v1::ClusterConfigRecord& record);
  absl::Status Replay(const internal::v1::BrokerConfigRecord& record);
  absl::Status Replay(const internal::v1::GroupConfigRecord& record);
  template <class ConfigRecord>
  absl::Status ReplayConfig(const ConfigRecord& record, ScopedConfigs& scope) const;
  absl::Status Replay(const internal::v1::RemovedTopicsRecord& record);
  absl::Status Replay(const internal::v1::BrokerRecord& record);
  absl::Status Replay(const internal::v1::BrokerRemovedRecord& record);
  absl::Status Replay(const internal::v1::BrokerChangeRecord& record);
  absl::Status Replay(const internal::v1::BrokerSettingsRecord& record);
  absl::Status Replay(const internal::v1::AgreedSettingsRecord& record);
  absl::Status Replay(const internal::v1::ProducerIdsRecord& record);
  absl::Status Replay(const internal::v1::RequestResultRecord& record);
  absl::Status Replay(const internal::v1::ClusterRecord& record);
  absl::Status Replay(const internal::v1::FeatureLevelRecord& record);
  absl::Status Replay(const internal::v1::StateHashRecord& record);
  absl::Status Replay(const internal::v1::TierRecord& record);
  absl::Status Replay(const internal::v1::BucketRecord& record);
  absl::Status Replay(const internal::v1::MirrorRecord& record);
  absl::Status Replay(const internal::v1::TopicMirrorRecord& record);
  absl::Status Replay(const internal::v1::FeedRecord& record);
  absl::Status AbortBatch();
  absl::Status ReplaySecurity(const Record& record);
  absl::Status ReplaySchemas(const Record& record);
  std::shared_ptr<const MetadataDelta> MakeDelta() const;
};

}  // namespace catamaran::metadata
