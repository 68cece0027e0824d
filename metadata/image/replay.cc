#include "metadata/image/replay.h"

#include "metadata/image/agreed_settings.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/replay_state.h"
#include "metadata/image/safe_defaults.h"
#include "metadata/image/stored_levels.h"

namespace catamaran::metadata {

using internal::v1::MetadataRecord;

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
  scope.owner = record.owner();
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
  if (it != all.end()) broker.settings = it->second.settings;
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

absl::Status ImageBuilder::State::Replay(const internal::v1::BrokerSettingsRecord& record) {
  if (next.feature_level_ < kStoredLevelOfAgreedSettings)
    return Corrupt("its feature level isn't set");
  const auto it = OwnBrokers().find(BrokerId(record.broker_id()));
  if (it == brokers->end()) return Corrupt("the settings of a broker that isn't there");
  it->second.settings = ReadBrokerSettings(record);
  updated_brokers.push_back(it->first);
  return absl::OkStatus();
}

absl::Status ImageBuilder::State::Replay(const internal::v1::AgreedSettingsRecord& record) {
  if (next.feature_level_ < kStoredLevelOfAgreedSettings)
    return Corrupt("its feature level isn't set");
  (void)OwnConfigs(kNoBroker);  // subscribers see a change of the cluster's settings
  configs->agreed = ReadAgreedSettings(record);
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
  if (level < kStoredLevelMin || level < next.feature_level_) {
    return Corrupt("the feature level falls");
  }
  next.feature_level_ = level;
  const bool keeps_a_week = level < kFeatureLevelOfSafeDefaults;
  if (keeps_a_week != next.configs().keeps_a_week) {
    (void)OwnConfigs(kNoBroker);  // subscribers see a change of the cluster's settings
    configs->keeps_a_week = keeps_a_week;
  }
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
  const int32_t level = record.has_logout() ? kStoredLevelOfLogouts : kStoredLevelOfSecurity;
  if (next.feature_level_ < level) return Corrupt("its feature level isn't set");
  const auto revision = loading_snapshot ? std::nullopt : std::optional(next.revision_);
  if (security.Replay(record, revision, &next.security_)) return absl::OkStatus();
  return Corrupt("a user, an ACL, a quota, a logout or the secret is malformed or doesn't fit");
}

absl::Status ImageBuilder::State::ReplaySchemas(const Record& record) {
  if (next.feature_level_ < kStoredLevelOfSchemas) return Corrupt("its feature level isn't set");
  if (schemas == nullptr) schemas = std::make_shared<SchemaEdit>(&next.schemas_);
  if (schemas->Replay(record)) return absl::OkStatus();
  return Corrupt("a schema, a version or their settings are malformed or don't fit");
}

absl::Status ImageBuilder::State::AbortBatch() {
  if (!in_batch || !may_abort) return Corrupt("a batch is dropped that didn't begin");
  in_batch = false;
  const MetadataRevision at = next.revision_;
  *this = State(base);
  next.revision_ = at;
  return absl::OkStatus();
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
    case MetadataRecord::kAbortBatch:
      return AbortBatch();
    case MetadataRecord::kTopic:
      return Replay(record.topic());
    case MetadataRecord::kTopicRemoved:
      return Replay(record.topic_removed());
    case MetadataRecord::kTopicPlace:
      return Replay(record.topic_place());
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
    case MetadataRecord::kBrokerSettings:
      return Replay(record.broker_settings());
    case MetadataRecord::kAgreedSettings:
      return Replay(record.agreed_settings());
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
    case MetadataRecord::kLogout:
      return ReplaySecurity(record);
    case MetadataRecord::kSchema:
    case MetadataRecord::kSchemaVersion:
    case MetadataRecord::kSchemaSettings:
      return ReplaySchemas(record);
    case MetadataRecord::kTier:
      return Replay(record.tier());
    case MetadataRecord::kBucket:
      return Replay(record.bucket());
    case MetadataRecord::kMirror:
      return Replay(record.mirror());
    case MetadataRecord::kTopicMirror:
      return Replay(record.topic_mirror());
    case MetadataRecord::kFeed:
      return Replay(record.feed());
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

void ListRemovedNames(const MetadataImage& before, MetadataDelta* delta) {
  for (const TopicRef& topic : delta->topics_removed) {
    if (!topic->deletion) delta->names_removed.push_back(topic);
  }
  for (const TopicRef& topic : delta->topics_updated) {
    TopicRef old = before.FindNamedTopic(topic->id);
    if (old != nullptr && (topic->deletion || topic->name != old->name))
      delta->names_removed.push_back(std::move(old));
  }
}

std::shared_ptr<const MetadataDelta> ImageBuilder::State::MakeDelta() const {
  auto delta = std::make_shared<MetadataDelta>();
  delta->from = base->revision();
  delta->to = next.revision();
  for (TopicId id : updated_topics) delta->topics_updated.push_back(next.FindTopic(id));
  delta->topics_removed = removed_topics;
  ListRemovedNames(*base, delta.get());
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
