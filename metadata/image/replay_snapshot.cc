// Whole images: their records, the difference between two, and applying a delta to a view.
#include <algorithm>
#include <set>
#include <utility>

#include "base/error.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/replay.h"
#include "metadata/image/replay_state.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"
#include "metadata/image/tier_records.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

// Stores all records.
struct KeepingSink {
  std::vector<Record>* records;
  Record& Next() { return records->emplace_back(); }
};

// Passes each complete record to the visitor, then writes the next one into the same memory.
class VisitingSink {
 public:
  VisitingSink(Record* scratch, absl::FunctionRef<void()> visit)
      : scratch_(scratch), visit_(visit) {}
  Record& Next() {
    Finish();
    full_ = true;
    if (scratch_->has_partition()) {
      scratch_->mutable_partition()->Clear();  // keeps its memory: most records are partitions
    } else {
      scratch_->Clear();
    }
    return *scratch_;
  }
  void Finish() {
    if (full_) visit_();
    full_ = false;
  }

 private:
  Record* scratch_;
  absl::FunctionRef<void()> visit_;
  bool full_ = false;
};

template <class Sink>
void WriteTopic(const TopicState& topic, Sink& sink) {
  auto* record = sink.Next().mutable_topic();
  record->set_name(topic.name);
  record->set_topic_id(topic.id.uuid.ToBytes());
  record->set_internal(topic.internal);
  record->set_version(topic.version.value());
  record->set_was_async(topic.was_async);
  record->set_directory(topic.other_directory);
  if (topic.deletion) WriteDeletion(*topic.deletion, record->mutable_deletion());
  if (topic.trash_stay != TrashStay())
    WriteTrashStay(topic.trash_stay, record->mutable_trash_stay());
  if (topic.mirror) WriteTopicMirror(topic.id, *topic.mirror, &sink.Next());
  for (size_t i = 0; i < topic.partitions.size(); ++i) {
    auto* partition = sink.Next().mutable_partition();
    WritePartition(topic.id, i, topic.partitions[i], partition);
    if (const auto& feed = topic.partitions[i].feed)
      WriteFeed({topic.id, PartitionIndex(static_cast<int32_t>(i))}, *feed, &sink.Next());
    if (!topic.partitions[i].tier) continue;
    auto* tier = sink.Next().mutable_tier();
    tier->set_topic_id(topic.id.uuid.ToBytes());
    tier->set_partition(static_cast<int32_t>(i));
    WriteTier(*topic.partitions[i].tier, tier->mutable_state());
  }
  for (const auto& [key, value] : topic.configs) {
    auto* config = sink.Next().mutable_topic_config();
    config->set_topic_id(topic.id.uuid.ToBytes());
    config->set_name(key);
    config->set_value(value);
  }
}

template <class Sink>
void WriteConfigs(const DynamicConfigs& configs, Sink& sink) {
  const auto write = [](const auto& setting, MetadataRevision version, auto* record) {
    record->set_name(setting.first);
    record->set_value(setting.second);
    record->set_version(version.value());
  };
  for (const auto& setting : configs.cluster.values) {
    write(setting, configs.cluster.version, sink.Next().mutable_cluster_config());
  }
  if (configs.agreed != AgreedSettings())
    WriteAgreedSettings(configs.agreed, sink.Next().mutable_agreed_settings());
  for (const auto& [id, scope] : configs.brokers) {
    for (const auto& setting : scope.values) {
      auto* record = sink.Next().mutable_broker_config();
      record->set_broker_id(id.value());
      write(setting, scope.version, record);
    }
  }
  for (const auto& [group, scope] : configs.groups) {
    for (const auto& setting : scope.values) {
      auto* record = sink.Next().mutable_group_config();
      record->set_group_id(group);
      record->set_owner(scope.owner);
      write(setting, scope.version, record);
    }
  }
}

template <class Sink>
void WriteSecurity(const SecurityState& security, Sink& sink) {
  if (!security.secret.empty()) sink.Next().mutable_secret()->set_secret(security.secret);
  for (const auto& [name, user] : *security.users) {
    auto* record = sink.Next().mutable_user();
    WriteUser(user, record);
    record->set_password_version(user.password_version.value());
  }
  for (const Acl& acl : *security.acls) WriteAcl(acl, sink.Next().mutable_acl());
  for (const auto& [entity, limits] : *security.quotas) {
    WriteQuota({entity, {limits.begin(), limits.end()}}, sink.Next().mutable_quota());
  }
  for (const Logout& logout : *security.logouts) WriteLogout(logout, sink.Next().mutable_logout());
}

template <class Sink>
void WriteSchemas(const SchemaState& state, Sink& sink) {
  for (const auto& [stored, ref] : state.schemas) WriteSchema(stored, sink.Next().mutable_schema());
  for (const auto& [version, ref] : state.versions) {
    WriteSchemaVersion(version, sink.Next().mutable_schema_version());
  }
  for (const auto& [settings, ref] : state.settings) {
    WriteSchemaSettings(settings, sink.Next().mutable_schema_settings());
  }
}

template <class Sink>
void WriteImage(const MetadataImage& image, Sink& sink) {
  if (!image.cluster_id().uuid.is_nil()) {
    sink.Next().mutable_cluster()->set_cluster_id(image.cluster_id().uuid.ToBytes());
  }
  sink.Next().mutable_controller_change()->set_controller_id(image.controller().value());
  if (image.feature_level() > 0) {
    sink.Next().mutable_feature_level()->set_metadata_level(image.feature_level());
  }
  for (const auto& [id, broker] : image.brokers()) {
    auto* record = sink.Next().mutable_broker();
    record->set_broker_id(id.value());
    record->set_broker_epoch(broker.epoch);
    record->set_directory_id(broker.directory.uuid.ToBytes());
    record->set_address(broker.address);
    record->set_rack(broker.rack);
    record->set_fenced(broker.fenced);
    record->set_draining(broker.draining);
    record->set_incarnation_id(broker.incarnation.uuid.ToBytes());
    for (const auto& [listener, address] : broker.endpoints) {
      auto* endpoint = record->add_endpoints();
      endpoint->set_listener(listener);
      endpoint->set_address(address);
    }
    record->set_feature_level_min(broker.feature_level_min);
    record->set_feature_level_max(broker.feature_level_max);
    record->set_stopped_cleanly(broker.stopped_cleanly);
    record->set_decommissioning(broker.decommissioning);
    record->set_slow_disk(broker.slow_disk);
    record->set_full_disk(broker.full_disk);
    if (broker.settings)
      WriteBrokerSettings(id, *broker.settings, sink.Next().mutable_broker_settings());
  }
  WriteConfigs(image.configs(), sink);
  WriteSecurity(*image.security(), sink);
  WriteSchemas(image.schemas(), sink);
  if (image.bucket()) WriteBucket(*image.bucket(), sink.Next().mutable_bucket());
  for (const auto& [name, mirror] : image.mirrors())
    *sink.Next().mutable_mirror() = ToMessage(MapMirror, {mirror});
  for (const TopicRef& topic : image.stored_topics()) WriteTopic(*topic, sink);
  const std::vector<TopicId> removed = image.removed_topics();
  if (!removed.empty()) {
    auto* record = sink.Next().mutable_removed_topics();
    for (TopicId topic : removed) record->add_topic_ids(topic.uuid.ToBytes());
  }
  auto* producer_ids = sink.Next().mutable_producer_ids();
  producer_ids->set_broker_id(kNoBroker.value());
  producer_ids->set_next_producer_id(image.next_producer_id().value());
  image.ForEachRequestResult([&sink](const RequestResult& result) {
    auto* record = sink.Next().mutable_request_result();
    record->set_request_id(result.request_id);
    record->set_command(result.command);
    record->set_fingerprint(result.fingerprint);
    record->set_topic_id(result.topic.uuid.ToBytes());
    record->set_topic_name(result.topic_name);
  });
}

}  // namespace

std::shared_ptr<const MetadataDelta> DiffImages(const MetadataImage& before,
                                                const MetadataImage& after) {
  auto delta = std::make_shared<MetadataDelta>();
  delta->from = before.revision();
  delta->to = after.revision();
  for (const TopicRef& topic : before.stored_topics()) {
    if (after.FindTopic(topic->id) == nullptr) delta->topics_removed.push_back(topic);
  }
  for (const TopicRef& topic : after.stored_topics()) {
    const TopicRef old = before.FindTopic(topic->id);
    if (old == nullptr || (old != topic && !(*old == *topic))) {
      delta->topics_updated.push_back(topic);
    }
  }
  ListRemovedNames(before, delta.get());
  for (const auto& [id, broker] : before.brokers()) {
    if (after.brokers().count(id) == 0) delta->brokers_removed.push_back(id);
  }
  for (const auto& [id, broker] : after.brokers()) {
    const auto old = before.brokers().find(id);
    if (old == before.brokers().end() || !(old->second == broker)) {
      delta->brokers_updated.push_back(broker);
    }
  }
  delta->controller_changed = before.controller() != after.controller();
  if (before.configs() == after.configs()) return delta;
  delta->configs = after.shared_configs();
  if (before.configs().cluster != after.configs().cluster ||
      before.configs().agreed != after.configs().agreed ||
      before.configs().keeps_a_week != after.configs().keeps_a_week) {
    delta->configs_changed.push_back(kNoBroker);
  }
  std::set<BrokerId> ids;
  for (const DynamicConfigs* configs : {&before.configs(), &after.configs()}) {
    for (const auto& [id, scope] : configs->brokers) ids.insert(id);
  }
  for (BrokerId id : ids) {
    if (before.configs().Of(id) == after.configs().Of(id)) continue;
    delta->configs_changed.push_back(id);
  }
  return delta;
}

void AppendTopicRecords(const TopicState& topic, std::vector<Record>* records) {
  KeepingSink sink{records};
  WriteTopic(topic, sink);
}

std::vector<Record> SnapshotRecords(const MetadataImage& image) {
  std::vector<Record> records;
  KeepingSink sink{&records};
  WriteImage(image, sink);
  return records;
}

void VisitSnapshotRecords(const MetadataImage& image, Record* scratch,
                          absl::FunctionRef<void()> visit) {
  VisitingSink sink(scratch, visit);
  WriteImage(image, sink);
  sink.Finish();
}

absl::StatusOr<ImageRef> LoadSnapshot(const std::vector<Record>& records,
                                      MetadataRevision revision) {
  ImageBuilder builder(std::make_shared<MetadataImage>());
  for (const Record& record : records) {
    CATAMARAN_RETURN_IF_ERROR(builder.LoadSnapshotRecord(record));
  }
  builder.FinishSnapshot(revision);
  CATAMARAN_ASSIGN_OR_RETURN(ImageBuilder::Built built, builder.Build());
  return built.image;
}

bool TopicsAndBrokers::operator==(const TopicsAndBrokers& other) const {
  auto same_topic = [](const auto& a, const auto& b) { return *a.second == *b.second; };
  return brokers == other.brokers && configs == other.configs &&
         std::equal(topics.begin(), topics.end(), other.topics.begin(), other.topics.end(),
                    same_topic);
}

TopicsAndBrokers ViewOf(const MetadataImage& image) {
  return {{image.topics().begin(), image.topics().end()}, image.brokers(), image.configs()};
}

void ApplyDelta(const MetadataDelta& delta, TopicsAndBrokers& view) {
  for (const TopicRef& topic : delta.names_removed) {
    auto it = view.topics.find(topic->name);
    if (it != view.topics.end() && it->second->id == topic->id) view.topics.erase(it);
  }
  for (const TopicRef& topic : delta.topics_updated) {
    if (!topic->deletion) view.topics[topic->name] = topic;
  }
  for (BrokerId id : delta.brokers_removed) view.brokers.erase(id);
  for (const BrokerInfo& broker : delta.brokers_updated) view.brokers[broker.id] = broker;
  if (delta.configs != nullptr) view.configs = *delta.configs;
}

}  // namespace catamaran::metadata
