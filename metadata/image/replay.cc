#include "metadata/image/replay.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/commands.h"
#include "metadata/image/latest_list.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {
namespace {

using internal::v1::MetadataRecord;

std::optional<TopicId> ReadTopicId(const std::string& bytes) {
  std::optional<Uuid> uuid = Uuid::FromBytes(bytes);
  if (!uuid || uuid->is_nil()) return std::nullopt;
  return TopicId{*uuid};
}

// A topic with pending changes.
struct TopicEdit {
  explicit TopicEdit(TopicState the_topic)
      : topic(std::make_shared<TopicState>(std::move(the_topic))), partitions(&topic->partitions) {}
  std::shared_ptr<TopicState> topic;
  ChunkedList<PartitionState>::Editor partitions;
};

// The indexes of topics, with pending changes.
struct TopicEdits {
  TopicEdits(TopicIndex<ByTopicName>* names, TopicIndex<ByTopicId>* ids)
      : by_name(names), by_id(ids) {}
  TopicIndex<ByTopicName>::Editor by_name;
  TopicIndex<ByTopicId>::Editor by_id;
};

}  // namespace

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
      topics = std::make_shared<TopicEdits>(by_name.get(), by_id.get());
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
  absl::Status Replay(const internal::v1::ProducerIdsRecord& record);
  absl::Status Replay(const internal::v1::RequestResultRecord& record);
  absl::Status Replay(const internal::v1::ClusterRecord& record);
  absl::Status Replay(const internal::v1::FeatureLevelRecord& record);
  absl::Status Replay(const internal::v1::StateHashRecord& record);
  absl::Status ReplaySecurity(const Record& record);
  absl::Status ReplaySchemas(const Record& record);
  std::shared_ptr<const MetadataDelta> MakeDelta() const;
};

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
  TopicEdits& all = OwnTopics();
  all.by_name.Set(edit->topic);
  all.by_id.Set(edit->topic);
  updated_topics.push_back(edit->topic->id);  // once: from here on the topic is in `touched`
  touched[edit->topic->id] = std::move(edit);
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
  if (next.FindTopic(record.name()) != nullptr || next.FindTopic(*id) != nullptr) {
    return Corrupt(Cat("topic ", record.name(), " exists already"));
  }
  TopicState topic;
  topic.name = record.name();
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
  if (next.feature_level_ >= kFeatureLevelOfMoves) NoteRemoved(*id);
  OwnTopics().by_name.Erase(topic->name);
  OwnTopics().by_id.Erase(*id);
  touched.erase(*id);
  std::erase(updated_topics, *id);
  next.partition_count_ -= static_cast<int64_t>(topic->partitions.size());
  // A topic that was created and removed since the last Build() is in neither list.
  if (TopicRef before = base->FindTopic(*id)) removed_topics.push_back(before);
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

template <class ConfigRecord>
absl::Status ImageBuilder::State::ReplayConfig(const ConfigRecord& record,
                                               ScopedConfigs& scope) const {
  if (record.name().empty()) return Corrupt("a setting without a name");
  if (record.has_value()) {
    scope.values[record.name()] = record.value();
  } else {
    scope.values.erase(record.name());
  }
  scope.version = loading_snapshot ? MetadataRevision(record.version()) : next.revision_;
  if (scope.values.empty()) scope.version = MetadataRevision(0);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::ClusterConfigRecord& record) {
  return ReplayConfig(record, OwnConfigs(kNoBroker));
}

absl::Status ImageBuilder::State::Replay(const internal::v1::BrokerConfigRecord& record) {
  const BrokerId id(record.broker_id());
  if (next.brokers_->count(id) == 0) return Corrupt("a setting of a broker that isn't there");
  CATAMARAN_RETURN_IF_ERROR(ReplayConfig(record, OwnConfigs(id)));
  if (configs->brokers[id].values.empty()) configs->brokers.erase(id);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::GroupConfigRecord& record) {
  ScopedConfigs& scope = OwnConfigs().groups[record.group_id()];
  CATAMARAN_RETURN_IF_ERROR(ReplayConfig(record, scope));
  if (scope.values.empty()) configs->groups.erase(record.group_id());
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::RemovedTopicsRecord& record) {
  if (!loading_snapshot) return Corrupt("deleted topics stand outside of a snapshot");
  for (const std::string& bytes : record.topic_ids()) {
    const std::optional<TopicId> id = ReadTopicId(bytes);
    if (!id) return Corrupt("a deleted topic without an id");
    NoteRemoved(*id);
  }
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::BrokerRecord& record) {
  BrokerId id(record.broker_id());
  std::optional<Uuid> directory = Uuid::FromBytes(record.directory_id());
  if (record.broker_id() < 0 || !directory) return Corrupt("a broker without id or directory");
  const std::optional<Uuid> incarnation = Uuid::FromBytes(record.incarnation_id());
  std::map<BrokerId, BrokerInfo>& all = OwnBrokers();
  auto it = all.find(id);
  if (it != all.end() && record.broker_epoch() <= it->second.epoch) {
    return Corrupt(Cat("the epoch of broker ", id.value(), " doesn't rise"));
  }
  BrokerInfo broker;
  broker.id = id;
  broker.epoch = record.broker_epoch();
  broker.directory = DirectoryId{*directory};
  broker.incarnation = IncarnationId{incarnation.value_or(Uuid())};
  broker.address = record.address();
  for (const auto& endpoint : record.endpoints()) {
    broker.endpoints[endpoint.listener()] = endpoint.address();
  }
  broker.rack = record.rack();
  broker.feature_level_min = record.feature_level_min();
  broker.feature_level_max = record.feature_level_max();
  broker.fenced = record.fenced();
  broker.draining = record.draining();
  broker.stopped_cleanly = record.stopped_cleanly();
  broker.decommissioning = record.decommissioning();
  broker.slow_disk = record.slow_disk();
  broker.full_disk = record.full_disk();
  all[id] = std::move(broker);
  updated_brokers.push_back(id);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::BrokerRemovedRecord& record) {
  BrokerId id(record.broker_id());
  if (OwnBrokers().erase(id) == 0) return Corrupt("the broker to remove isn't there");
  std::erase(updated_brokers, id);
  if (base->brokers().count(id) > 0) removed_brokers.push_back(id);
  // A later broker with this id is a different one.
  if (next.configs_->brokers.count(id) > 0) {
    (void)OwnConfigs(id);
    configs->brokers.erase(id);
  }
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::BrokerChangeRecord& record) {
  std::map<BrokerId, BrokerInfo>& all = OwnBrokers();
  auto it = all.find(BrokerId(record.broker_id()));
  if (it == all.end()) return Corrupt("a change of a broker that isn't there");
  // A late change of an earlier registration: it belongs to the history and changes nothing.
  if (it->second.epoch != record.broker_epoch()) return absl::OkStatus();
  if (record.has_fenced()) it->second.fenced = record.fenced();
  if (record.has_draining()) it->second.draining = record.draining();
  if (record.has_stopped_cleanly()) it->second.stopped_cleanly = record.stopped_cleanly();
  if (record.has_decommissioning()) it->second.decommissioning = record.decommissioning();
  if (record.has_slow_disk()) it->second.slow_disk = record.slow_disk();
  if (record.has_full_disk()) it->second.full_disk = record.full_disk();
  updated_brokers.push_back(it->first);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::ProducerIdsRecord& record) {
  ProducerId id(record.next_producer_id());
  if (id < next.next_producer_id_) return Corrupt("producer ids were issued twice");
  next.next_producer_id_ = id;
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::RequestResultRecord& record) {
  std::optional<Uuid> topic = Uuid::FromBytes(record.topic_id());
  if (!topic || record.request_id().empty()) return Corrupt("an answer without request or topic");
  AddLatest(RequestResult{.request_id = record.request_id(),
                          .command = record.command(),
                          .fingerprint = record.fingerprint(),
                          .topic = TopicId{*topic},
                          .topic_name = record.topic_name()},
            kRequestResultsPerChunk, kRequestResultsKeptMin, next.request_results_, last_results);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::ClusterRecord& record) {
  std::optional<Uuid> uuid = Uuid::FromBytes(record.cluster_id());
  if (!uuid || uuid->is_nil()) return Corrupt("a cluster id needs 16 bytes");
  ClusterId id{*uuid};
  if (!next.cluster_id_.uuid.is_nil() && next.cluster_id_ != id) {
    return Corrupt("the cluster id changes");
  }
  next.cluster_id_ = id;
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::FeatureLevelRecord& record) {
  const int32_t level = record.metadata_level();
  if (level > kFeatureLevelMax) {
    return MakeError(Reason::kUnsupportedVersion,
                     Cat("The cluster uses feature level ", level,
                         ", but this version supports only levels up to ", kFeatureLevelMax,
                         ". Start a newer version."),
                     {{"feature_level", Cat(level)}, {"max", Cat(kFeatureLevelMax)}});
  }
  if (level < kFeatureLevelMin || level < next.feature_level_) {
    return Corrupt("the feature level falls");
  }
  next.feature_level_ = level;
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::StateHashRecord& record) {
  if (in_batch || loading_snapshot) return Corrupt("a state hash stands within something");
  const MetadataRevision at = next.revision_;
  next.revision_ = at - 1;
  state_differs = state_differs || next.StateHash() != record.hash();
  next.revision_ = at;
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::ReplaySecurity(const Record& record) {
  if (next.feature_level_ < kFeatureLevelOfSecurity) return Corrupt("its feature level isn't set");
  const auto revision = loading_snapshot ? std::nullopt : std::optional(next.revision_);
  if (security.Replay(record, revision, &next.security_)) return absl::OkStatus();
  return Corrupt("a user, an ACL, a quota or the secret is malformed or doesn't fit");
}

absl::Status ImageBuilder::State::ReplaySchemas(const Record& record) {
  if (next.feature_level_ < kFeatureLevelOfSchemas) return Corrupt("its feature level isn't set");
  if (schemas == nullptr) schemas = std::make_shared<SchemaEdit>(&next.schemas_);
  if (schemas->Replay(record)) return absl::OkStatus();
  return Corrupt("a schema, a version or their settings are malformed or don't fit");
}

absl::Status ImageBuilder::State::Dispatch(const Record& record) {
  switch (record.record_case()) {
    case MetadataRecord::kBeginBatch:
      if (in_batch) return Corrupt("a batch begins within a batch");
      in_batch = true;
      may_abort = next.revision_ == base->revision() + 1;
      return absl::OkStatus();
    case MetadataRecord::kEndBatch:
      if (!in_batch) return Corrupt("a batch ends that didn't begin");
      in_batch = false;
      return absl::OkStatus();
    case MetadataRecord::kAbortBatch: {
      if (!in_batch || !may_abort) return Corrupt("a batch is dropped that didn't begin");
      in_batch = false;
      const MetadataRevision at = next.revision_;
      *this = State(base);
      next.revision_ = at;
      return absl::OkStatus();
    }
    case MetadataRecord::kTopic:
      return Replay(record.topic());
    case MetadataRecord::kTopicRemoved:
      return Replay(record.topic_removed());
    case MetadataRecord::kPartition:
      return Replay(record.partition());
    case MetadataRecord::kPartitionChange:
      return Replay(record.partition_change());
    case MetadataRecord::kTopicConfig:
      return Replay(record.topic_config());
    case MetadataRecord::kClusterConfig:
      return Replay(record.cluster_config());
    case MetadataRecord::kBrokerConfig:
      return Replay(record.broker_config());
    case MetadataRecord::kGroupConfig:
      return Replay(record.group_config());
    case MetadataRecord::kRemovedTopics:
      return Replay(record.removed_topics());
    case MetadataRecord::kBroker:
      return Replay(record.broker());
    case MetadataRecord::kBrokerRemoved:
      return Replay(record.broker_removed());
    case MetadataRecord::kBrokerChange:
      return Replay(record.broker_change());
    case MetadataRecord::kProducerIds:
      return Replay(record.producer_ids());
    case MetadataRecord::kRequestResult:
      return Replay(record.request_result());
    case MetadataRecord::kCluster:
      return Replay(record.cluster());
    case MetadataRecord::kFeatureLevel:
      return Replay(record.feature_level());
    case MetadataRecord::kStateHash:
      return Replay(record.state_hash());
    case MetadataRecord::kQuota:
    case MetadataRecord::kUser:
    case MetadataRecord::kAcl:
    case MetadataRecord::kSecret:
      return ReplaySecurity(record);
    case MetadataRecord::kSchema:
    case MetadataRecord::kSchemaVersion:
    case MetadataRecord::kSchemaSettings:
      return ReplaySchemas(record);
    case MetadataRecord::kControllerChange:
      next.controller_ = BrokerId(record.controller_change().controller_id());
      return absl::OkStatus();
    case MetadataRecord::RECORD_NOT_SET:
      break;
  }
  return MakeError(Reason::kUnsupportedVersion,
                   Cat("Metadata record ", next.revision_.value(),
                       " has a type that this version doesn't support. Start the version that "
                       "wrote it, or a newer one."),
                   {{"revision", Cat(next.revision_.value())}});
}

std::shared_ptr<const MetadataDelta> ImageBuilder::State::MakeDelta() const {
  auto delta = std::make_shared<MetadataDelta>();
  delta->from = base->revision();
  delta->to = next.revision();
  for (TopicId id : updated_topics) delta->topics_updated.push_back(next.FindTopic(id));
  delta->topics_removed = removed_topics;
  std::set<BrokerId> seen;
  for (BrokerId id : updated_brokers) {
    if (seen.insert(id).second) delta->brokers_updated.push_back(next.brokers().at(id));
  }
  delta->brokers_removed = removed_brokers;
  delta->controller_changed = base->controller() != next.controller();
  delta->configs_changed = changed_configs;
  if (configs != nullptr) delta->configs = next.configs_;
  return delta;
}

ImageBuilder::ImageBuilder(ImageRef base) : state_(std::make_unique<State>(std::move(base))) {}
ImageBuilder::~ImageBuilder() = default;
ImageBuilder::ImageBuilder(ImageBuilder&&) noexcept = default;
ImageBuilder& ImageBuilder::operator=(ImageBuilder&&) noexcept = default;

absl::Status ImageBuilder::Replay(const Record& record) {
  state_->next.revision_ += 1;
  return state_->Dispatch(record);
}

absl::Status ImageBuilder::LoadSnapshotRecord(const Record& record) {
  state_->loading_snapshot = true;
  absl::Status status = state_->Dispatch(record);
  state_->loading_snapshot = false;
  return status;
}

void ImageBuilder::FinishSnapshot(MetadataRevision revision) { state_->next.revision_ = revision; }

absl::StatusOr<ImageBuilder::Built> ImageBuilder::Build() {
  State& state = *state_;
  if (state.in_batch) return state.Corrupt("a batch that began hasn't ended");
  for (auto& [id, edit] : state.touched) edit->partitions.Finish();
  Built built{std::make_shared<MetadataImage>(state.next), state.MakeDelta(), state.state_differs};
  state_ = std::make_unique<State>(built.image);
  return built;
}

bool ImageBuilder::in_batch() const { return state_->in_batch; }
MetadataRevision ImageBuilder::revision() const { return state_->next.revision(); }

}  // namespace catamaran::metadata
