#include "metadata/service/call_codec.h"

#include <map>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/field_map.h"
#include "base/text.h"
#include "metadata/image/mirror_records.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/replay.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"
#include "metadata/image/tier_records.h"

namespace catamaran::metadata {
namespace {

namespace wire = internal::v1;
using internal::v1::ConfigValue;
using internal::v1::MetadataCall;
using internal::v1::MetadataReply;
using TextPair = std::pair<std::string, std::string>;

absl::Status Malformed(std::string_view what) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("The request of another broker can't be read: ", what, " isn't valid."));
}

// The alternative `Body` of a variant, which is `field` of a oneof. Null if another one is set.
template <class Body, class Message, class Variant, class Field>
Body* CaseOf(FieldMap<Message> map, Variant& any, Field field) {
  if (!map.reads()) return std::get_if<Body>(&any);
  return field.has(map.message()) ? &any.template emplace<Body>() : nullptr;
}
// An alternative that is a message.
template <class Message, class Variant, class Field, class Inner, class Body>
void MapCase(FieldMap<Message> map, Variant& any, Field field, MapFunction<Inner, Body> map_body) {
  if (Body* const body = CaseOf<Body>(map, any, field)) map(*body, field, map_body);
}
// An alternative whose only member is the field's value.
template <class Message, class Variant, class Field, class Value, class Body>
void MapCase(FieldMap<Message> map, Variant& any, Field field, Value Body::*member) {
  if (Body* const body = CaseOf<Body>(map, any, field)) map(body->*member, field);
}

// Maps a message that is also in stored records, and so has a codec.
template <class Stored, class Value>
auto WithCodec(void (*write)(const Value&, Stored*), Value (*read)(const Stored&)) {
  return [write, read](FieldMap<Stored> map, Value& value) {
    if (!map.reads()) return write(value, &map.message());
    value = read(map.message());
  };
}

// Of entries with the same key, the last one counts.
template <class Message, class Field, class MapEntry>
void MapByKey(FieldMap<Message> map, std::map<std::string, std::string>& values, Field field,
              MapEntry map_entry) {
  std::vector<TextPair> entries(values.begin(), values.end());
  map(entries, field, map_entry);
  if (!map.reads()) return;
  for (auto& [key, value] : entries) values[key] = std::move(value);
}

void MapConfigValue(FieldMap<ConfigValue> map, TextPair& config) {
  map(config.first, CATAMARAN_FIELD(name));
  map(config.second, CATAMARAN_FIELD(value));
}

void MapAssignment(FieldMap<wire::ReplicaAssignment> map, std::vector<BrokerId>& replicas) {
  map(replicas, CATAMARAN_FIELD(replicas));
}

// An empty field means no id.
template <class Message>
void MapExpectedTopic(FieldMap<Message> map, std::optional<TopicId>& id) {
  if (map.reads() && !map.message().topic_id().empty()) id.emplace();
  if (id.has_value()) map(*id, CATAMARAN_FIELD(topic_id));
}

// ---- commands ----

void MapCreateTopic(FieldMap<wire::CreateTopicCall> map, CreateTopicCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  map(command.partition_count, CATAMARAN_FIELD(partition_count));
  map(command.replication_factor, CATAMARAN_FIELD(replication_factor));
  MapByKey(map, command.configs, CATAMARAN_FIELD(configs), MapConfigValue);
  map(command.internal, CATAMARAN_FIELD(internal));
  map(command.assignments, CATAMARAN_FIELD(assignments), MapAssignment);
  map(command.principal, CATAMARAN_FIELD(principal));
}

void MapDeleteTopic(FieldMap<wire::DeleteTopicCall> map, DeleteTopicCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  MapExpectedTopic(map, command.id);
  map(command.purge, CATAMARAN_FIELD(purge));
  map(command.principal, CATAMARAN_FIELD(principal));
}

void MapUndeleteTopic(FieldMap<wire::UndeleteTopicCall> map, UndeleteTopicCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  MapExpectedTopic(map, command.id);
  map(command.new_name, CATAMARAN_FIELD(new_name));
  map(command.swap, CATAMARAN_FIELD(swap));
  map(command.principal, CATAMARAN_FIELD(principal));
  map(command.needs_deleter, CATAMARAN_FIELD(needs_deleter));
}

void MapPurgeTopic(FieldMap<wire::PurgeTopicCall> map, PurgeTopicCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  map(command.id, CATAMARAN_FIELD(topic_id));
  map(command.deletion, CATAMARAN_FIELD(deletion_revision));
}

void MapReportSettings(FieldMap<wire::ReportSettingsCall> map, ReportSettingsCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  MapByKey(map, command.settings, CATAMARAN_FIELD(settings), MapConfigValue);
}

void MapCreatePartitions(FieldMap<wire::CreatePartitionsCall> map,
                         CreatePartitionsCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  map(command.partition_count, CATAMARAN_FIELD(partition_count));
  map(command.assignments, CATAMARAN_FIELD(assignments), MapAssignment);
  map(command.principal, CATAMARAN_FIELD(principal));
}

void MapUpdateTopicConfig(FieldMap<wire::UpdateTopicConfigCall> map,
                          UpdateTopicConfigCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  MapByKey(map, command.set, CATAMARAN_FIELD(set), MapConfigValue);
  map(command.remove, CATAMARAN_FIELD(remove));
  map(command.expected_version, CATAMARAN_FIELD(expected_version));
}

void MapUpdateConfig(FieldMap<wire::UpdateConfigCall> map, UpdateConfigCommand& command) {
  if (map.reads() ? map.message().has_broker_id() : command.broker != kNoBroker) {
    map(command.broker, CATAMARAN_FIELD(broker_id));
  }
  MapByKey(map, command.set, CATAMARAN_FIELD(set), MapConfigValue);
  map(command.remove, CATAMARAN_FIELD(remove));
  map(command.expected_version, CATAMARAN_FIELD(expected_version));
  map(command.owner, CATAMARAN_FIELD(owner));
}

void MapUpdateGroupConfig(FieldMap<wire::UpdateConfigCall> map, UpdateConfigCommand& command) {
  if (map.reads()) command.group.emplace();
  map(*command.group, CATAMARAN_FIELD(group_id));
  MapUpdateConfig(map, command);
}

void MapAllocateProducerIds(FieldMap<wire::AllocateProducerIdsCall> map,
                            AllocateProducerIdsCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
}

void MapRegisterBroker(FieldMap<wire::RegisterBrokerCall> map, RegisterBrokerCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.directory, CATAMARAN_FIELD(directory_id));
  map(command.address, CATAMARAN_FIELD(address));
  map(command.rack, CATAMARAN_FIELD(rack));
  map(command.cluster, CATAMARAN_FIELD(cluster_id));
  map(command.incarnation, CATAMARAN_FIELD(incarnation_id));
  MapByKey(map, command.endpoints, CATAMARAN_FIELD(endpoints), [](auto entry, TextPair& endpoint) {
    entry(endpoint.first, CATAMARAN_FIELD(listener));
    entry(endpoint.second, CATAMARAN_FIELD(address));
  });
  map(command.feature_level_min, CATAMARAN_FIELD(feature_level_min));
  map(command.feature_level_max, CATAMARAN_FIELD(feature_level_max));
  map(command.accepts_loss, CATAMARAN_FIELD(accepts_loss));
  if (map.reads() ? !map.message().former_directory_id().empty() : !command.former.uuid.is_nil()) {
    map(command.former, CATAMARAN_FIELD(former_directory_id));
  }
}

void MapFenceBroker(FieldMap<wire::FenceBrokerCall> map, FenceBrokerCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  map(command.stopped_cleanly, CATAMARAN_FIELD(stopped_cleanly));
}

void MapUnfenceBroker(FieldMap<wire::UnfenceBrokerCall> map, UnfenceBrokerCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  map(command.revision, CATAMARAN_FIELD(revision));
}

void MapDrainBroker(FieldMap<wire::DrainBrokerCall> map, DrainBrokerCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  map(command.draining, CATAMARAN_FIELD(draining));
}

void MapDecommissionBroker(FieldMap<wire::DecommissionBrokerCall> map,
                           DecommissionBrokerCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.decommissioning, CATAMARAN_FIELD(decommissioning));
}

void MapElectLeaders(FieldMap<wire::ElectLeadersCall> map, ElectLeadersCommand& command) {
  map(command.topic, CATAMARAN_FIELD(topic));
  map(command.partitions, CATAMARAN_FIELD(partitions));
  map(command.unclean, CATAMARAN_FIELD(unclean));
}

void MapAlterPartition(FieldMap<wire::AlterPartitionCall> map, AlterPartitionCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  map(command.partition.topic, CATAMARAN_FIELD(topic_id));
  map(command.partition.partition, CATAMARAN_FIELD(partition));
  map(command.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(command.partition_epoch, CATAMARAN_FIELD(partition_epoch));
  map(command.in_sync, CATAMARAN_FIELD(in_sync_replicas), [](auto replica, auto& member) {
    replica(member.broker, CATAMARAN_FIELD(broker_id));
    replica(member.epoch, CATAMARAN_FIELD(broker_epoch));
  });
  std::vector<BrokerId> lost = command.lost;
  map(lost, CATAMARAN_FIELD(lost_replicas));
  command.lost = lost;
}

void MapReportedLog(FieldMap<wire::ReportedLogEnd> map, ReportLogEndsCommand::Log& log) {
  map(log.partition.topic, CATAMARAN_FIELD(topic_id));
  map(log.partition.partition, CATAMARAN_FIELD(partition));
  map(log.last_epoch, CATAMARAN_FIELD(last_epoch));
  map(log.end, CATAMARAN_FIELD(end_offset));
  map(log.verified_at, CATAMARAN_FIELD(verified_at));
  map(log.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  if (map.reads()) {
    ReadLogDetails(map.message().details(), &log);
  } else {
    WriteLogDetails(log, &map.message());
  }
  map.Require(log.earlier.size() <= kEarlierMarksMax);
  if (map.reads() ? map.message().has_committed() : log.committed != LogMark()) {
    map(log.committed, CATAMARAN_FIELD(committed), WithCodec(WriteLogMark, ReadLogMark));
  }
  map(log.has_waited, CATAMARAN_FIELD(has_waited));
  map(log.steps_down, CATAMARAN_FIELD(steps_down));
}

void MapReportLogEnds(FieldMap<wire::ReportLogEndsCall> map, ReportLogEndsCommand& command) {
  map(command.broker, CATAMARAN_FIELD(broker_id));
  map(command.epoch, CATAMARAN_FIELD(broker_epoch));
  map(command.logs, CATAMARAN_FIELD(logs), MapReportedLog);
}

void MapReassignPartitions(FieldMap<wire::ReassignPartitionsCall> map,
                           ReassignPartitionsCommand& command) {
  map(command.targets, CATAMARAN_FIELD(targets), [](auto entry, auto& target) {
    entry(target.topic, CATAMARAN_FIELD(topic));
    MapExpectedTopic(entry, target.id);
    entry(target.partition, CATAMARAN_FIELD(partition));
    entry(target.replicas, CATAMARAN_FIELD(replicas));
    entry(target.expected, CATAMARAN_FIELD(expected_replicas));
  });
}

void MapRaiseFeatureLevel(FieldMap<wire::RaiseFeatureLevelCall> map,
                          RaiseFeatureLevelCommand& command) {
  map(command.level, CATAMARAN_FIELD(metadata_level));
}

void MapUserChange(FieldMap<wire::UserChangeCall> map, UserChange& change) {
  map(change.name, CATAMARAN_FIELD(name));
  map(change.expect, CATAMARAN_FIELD(expect));
  map.Require(change.expect <= UserChange::Expect::kExisting);
  map(change.remove, CATAMARAN_FIELD(remove));
  if (map.reads()) {
    change.credentials = ReadCredentials(map.message().credentials());
  } else {
    for (const auto& [hash, credential] : change.credentials) {
      WriteCredential(hash, credential, map.message().mutable_credentials());
    }
  }
  map(change.add_groups, CATAMARAN_FIELD(add_groups));
  map(change.remove_groups, CATAMARAN_FIELD(remove_groups));
}

void MapUpdateSecurity(FieldMap<wire::UpdateSecurityCall> map, UpdateSecurityCommand& command) {
  map(command.users, CATAMARAN_FIELD(users), MapUserChange);
  map(command.add_acls, CATAMARAN_FIELD(add_acls), WithCodec(WriteAcl, ReadAcl));
  map(command.remove_acls, CATAMARAN_FIELD(remove_acls), WithCodec(WriteAcl, ReadAcl));
  map(command.quotas, CATAMARAN_FIELD(quotas), WithCodec(WriteQuota, ReadQuota));
  map(command.secret, CATAMARAN_FIELD(secret));
  map(command.logout, CATAMARAN_FIELD(logout), WithCodec(WriteLogout, ReadLogout));
  map(command.now, CATAMARAN_FIELD(now_ms));
}

void MapRegisterSchema(FieldMap<wire::RegisterSchemaCall> map, RegisterSchemaCommand& command) {
  map(command.subject, CATAMARAN_FIELD(subject));
  map(command.version, CATAMARAN_FIELD(version));
  map(command.schema, CATAMARAN_FIELD(schema), WithCodec(WriteSchema, ReadSchema));
  map(command.normalize, CATAMARAN_FIELD(normalize));
  map(command.basis, CATAMARAN_FIELD(basis));
  map(command.registered_at_ms, CATAMARAN_FIELD(registered_at_ms));
  map(command.replaces_text, CATAMARAN_FIELD(replaces_text));
  map(command.is_restored, CATAMARAN_FIELD(is_restored));
}

void MapDeleteSchemas(FieldMap<wire::DeleteSchemasCall> map, DeleteSchemasCommand& command) {
  map(command.subject, CATAMARAN_FIELD(subject));
  map(command.versions, CATAMARAN_FIELD(versions));
  map(command.permanent, CATAMARAN_FIELD(permanent));
}

void MapUpdateSchemaSettings(FieldMap<wire::UpdateSchemaSettingsCall> map,
                             UpdateSchemaSettingsCommand& command) {
  map(command.set, CATAMARAN_FIELD(set), WithCodec(WriteSchemaSettings, ReadSchemaSettings));
  map(command.reset_compatibility, CATAMARAN_FIELD(reset_compatibility));
  map(command.reset_mode, CATAMARAN_FIELD(reset_mode));
  map(command.force, CATAMARAN_FIELD(force));
}

void MapUpdateTier(FieldMap<wire::UpdateTierCall> map, UpdateTierCommand& command) {
  map(command.partition.topic, CATAMARAN_FIELD(topic_id));
  map(command.partition.partition, CATAMARAN_FIELD(partition));
  map(command.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(command.revision, CATAMARAN_FIELD(revision));
  map(command.state, CATAMARAN_FIELD(state), WithCodec(WriteTier, ReadTier));
}

void MapUpdateBucket(FieldMap<wire::BucketRecord> map, UpdateBucketCommand& command) {
  WithCodec(WriteBucket, ReadBucket)(map, command.state);
}

void MapMirrorTopic(FieldMap<wire::MirrorTopicCall> map, MirrorTopicCommand& command) {
  map(command.name, CATAMARAN_FIELD(name));
  map(command.version, CATAMARAN_FIELD(version));
  map(command.partition_count, CATAMARAN_FIELD(partition_count));
  map(command.state, CATAMARAN_FIELD(state), MapTopicMirror);
  map(command.feeds, CATAMARAN_FIELD(feeds), MapFeed);
  MapByKey(map, command.set, CATAMARAN_FIELD(set), MapConfigValue);
}

void MapFeedChange(FieldMap<wire::FeedChange> map, UpdateFeedsCommand::Change& change) {
  map(change.state, CATAMARAN_FIELD(feed), [&change](auto inner, FeedState& state) {
    inner(change.partition.topic, CATAMARAN_FIELD(topic_id));
    inner(change.partition.partition, CATAMARAN_FIELD(partition));
    MapFeed(inner, state);
  });
  map(change.leader_epoch, CATAMARAN_FIELD(leader_epoch));
  map(change.is_note, CATAMARAN_FIELD(is_note));
}

void MapUpdateFeeds(FieldMap<wire::UpdateFeedsCall> map, UpdateFeedsCommand& command) {
  map(command.changes, CATAMARAN_FIELD(changes), MapFeedChange);
}

void MapPromoteTopics(FieldMap<wire::PromoteTopicsCall> map, PromoteTopicsCommand& command) {
  map(command.mirror, CATAMARAN_FIELD(mirror));
  map(command.topics, CATAMARAN_FIELD(topics), [](auto inner, PromoteTopicsCommand::Topic& topic) {
    inner(topic.id, CATAMARAN_FIELD(topic_id));
    inner(topic.changes, CATAMARAN_FIELD(change_count));
  });
  map(command.is_forced, CATAMARAN_FIELD(is_forced));
  map(command.is_whole, CATAMARAN_FIELD(is_whole));
  map(command.now, CATAMARAN_FIELD(now_ms));
}

static_assert(std::variant_size_v<CommandVariant> == 35,
              "MapCommand needs each command that is sent");
void MapCommand(FieldMap<MetadataCall> map, Command& command) {
  MapCase(map, command, CATAMARAN_FIELD(create_topic), MapCreateTopic);
  MapCase(map, command, CATAMARAN_FIELD(delete_topic), MapDeleteTopic);
  MapCase(map, command, CATAMARAN_FIELD(undelete_topic), MapUndeleteTopic);
  MapCase(map, command, CATAMARAN_FIELD(purge_topic), MapPurgeTopic);
  MapCase(map, command, CATAMARAN_FIELD(report_settings), MapReportSettings);
  MapCase(map, command, CATAMARAN_FIELD(create_partitions), MapCreatePartitions);
  MapCase(map, command, CATAMARAN_FIELD(update_topic_config), MapUpdateTopicConfig);
  MapCase(map, command, CATAMARAN_FIELD(allocate_producer_ids), MapAllocateProducerIds);
  MapCase(map, command, CATAMARAN_FIELD(register_broker), MapRegisterBroker);
  MapCase(map, command, CATAMARAN_FIELD(fence_broker), MapFenceBroker);
  MapCase(map, command, CATAMARAN_FIELD(unfence_broker), MapUnfenceBroker);
  MapCase(map, command, CATAMARAN_FIELD(drain_broker), MapDrainBroker);
  MapCase(map, command, CATAMARAN_FIELD(decommission_broker), MapDecommissionBroker);
  MapCase(map, command, CATAMARAN_FIELD(elect_leaders), MapElectLeaders);
  MapCase(map, command, CATAMARAN_FIELD(alter_partition), MapAlterPartition);
  MapCase(map, command, CATAMARAN_FIELD(report_log_ends), MapReportLogEnds);
  MapCase(map, command, CATAMARAN_FIELD(reassign_partitions), MapReassignPartitions);
  MapCase(map, command, CATAMARAN_FIELD(raise_feature_level), MapRaiseFeatureLevel);
  MapCase(map, command, CATAMARAN_FIELD(update_security), MapUpdateSecurity);
  MapCase(map, command, CATAMARAN_FIELD(register_schema), MapRegisterSchema);
  MapCase(map, command, CATAMARAN_FIELD(delete_schemas), MapDeleteSchemas);
  MapCase(map, command, CATAMARAN_FIELD(update_schema_settings), MapUpdateSchemaSettings);
  MapCase(map, command, CATAMARAN_FIELD(update_tier), MapUpdateTier);
  MapCase(map, command, CATAMARAN_FIELD(update_bucket), MapUpdateBucket);
  MapCase(map, command, CATAMARAN_FIELD(update_mirror), MapMirror);
  MapCase(map, command, CATAMARAN_FIELD(mirror_topic), MapMirrorTopic);
  MapCase(map, command, CATAMARAN_FIELD(update_feeds), MapUpdateFeeds);
  MapCase(map, command, CATAMARAN_FIELD(promote_topics), MapPromoteTopics);
  // A group's settings have their own field, which a version without them refuses.
  const auto* const config = std::get_if<UpdateConfigCommand>(&command);
  if (map.reads() ? map.message().has_update_group_config() : config != nullptr && config->group) {
    MapCase(map, command, CATAMARAN_FIELD(update_group_config), MapUpdateGroupConfig);
  } else {
    MapCase(map, command, CATAMARAN_FIELD(update_config), MapUpdateConfig);
  }
}

// The part for which MapCommand can refuse a call. The controller checks the rest.
std::string_view CheckedPartOf(const MetadataCall& call) {
  if (call.has_register_broker()) return "an id";
  if (call.has_update_security()) return "a user";
  return call.has_report_log_ends() ? "a topic id or a log's epochs" : "a topic id";
}

// ---- answers ----

void MapProducerIds(FieldMap<wire::ProducerIdBlockAnswer> map, ProducerIdBlock& block) {
  map(block.first, CATAMARAN_FIELD(first));
  map(block.count, CATAMARAN_FIELD(count));
}

void MapElectionAnswer(FieldMap<wire::ElectionAnswer> map, ElectionAnswer& answer) {
  map(answer.changed, CATAMARAN_FIELD(changed));
  map(answer.leaderless, CATAMARAN_FIELD(leaderless));
}

void MapPartitionAnswer(FieldMap<wire::PartitionAnswer> map, PartitionAnswer& answer) {
  map(answer.partition_epoch, CATAMARAN_FIELD(partition_epoch));
}

void MapConfigAnswer(FieldMap<wire::ConfigAnswer> map, ConfigAnswer& answer) {
  MapByKey(map, answer.configs.values, CATAMARAN_FIELD(values), MapConfigValue);
  map(answer.configs.version, CATAMARAN_FIELD(version));
}

void MapSecurityAnswer(FieldMap<wire::SecurityAnswer> map, SecurityAnswer& answer) {
  map(answer.acls_added, CATAMARAN_FIELD(acls_added));
  map(answer.acls_removed, CATAMARAN_FIELD(acls_removed), WithCodec(WriteAcl, ReadAcl));
}

void MapSchemaAnswer(FieldMap<wire::SchemaAnswer> map, SchemaAnswer& answer) {
  map(answer.version, CATAMARAN_FIELD(version));
  map(answer.id, CATAMARAN_FIELD(id));
  map(answer.created, CATAMARAN_FIELD(created));
}

void MapTopicTrashed(FieldMap<wire::TopicTrashedAnswer> map, TopicDeletedAnswer& answer) {
  map(answer.id, CATAMARAN_FIELD(topic_id));
  map(answer.kept_ms, CATAMARAN_FIELD(kept_ms));
  map(answer.filling, CATAMARAN_FIELD(filling_brokers));
}

// Without TopicAnswer, which is sent as records and has their errors.
static_assert(std::variant_size_v<Answer> == 13, "MapAnswer needs each answer");
void MapAnswer(FieldMap<MetadataReply> map, Answer& answer) {
  const auto* const deleted = std::get_if<TopicDeletedAnswer>(&answer);
  if (map.reads() ? map.message().has_topic_trashed()
                  : deleted != nullptr && deleted->kept_ms > 0) {
    MapCase(map, answer, CATAMARAN_FIELD(topic_trashed), MapTopicTrashed);
  } else {
    MapCase(map, answer, CATAMARAN_FIELD(topic_deleted), &TopicDeletedAnswer::id);
  }
  MapCase(map, answer, CATAMARAN_FIELD(producer_ids), MapProducerIds);
  MapCase(map, answer, CATAMARAN_FIELD(broker_epoch), &BrokerAnswer::epoch);
  MapCase(map, answer, CATAMARAN_FIELD(election), MapElectionAnswer);
  MapCase(map, answer, CATAMARAN_FIELD(partition), MapPartitionAnswer);
  MapCase(map, answer, CATAMARAN_FIELD(metadata_level), &FeatureLevelAnswer::level);
  MapCase(map, answer, CATAMARAN_FIELD(config), MapConfigAnswer);
  MapCase(map, answer, CATAMARAN_FIELD(partitions_changed), &MovesAnswer::changed);
  MapCase(map, answer, CATAMARAN_FIELD(security), MapSecurityAnswer);
  MapCase(map, answer, CATAMARAN_FIELD(schema), MapSchemaAnswer);
  MapCase(map, answer, CATAMARAN_FIELD(tier_revision), &TierAnswer::revision);
  MapCase(map, answer, CATAMARAN_FIELD(mirror_changed), &MirrorAnswer::has_changed);
}

void WriteTopicAnswer(const TopicAnswer& answer, wire::TopicAnswerRecords* out) {
  std::vector<Record> records;
  if (answer.topic != nullptr) AppendTopicRecords(*answer.topic, &records);
  for (Record& record : records) *out->add_records() = std::move(record);
}

absl::StatusOr<Answer> ReadTopic(const wire::TopicAnswerRecords& answer) {
  const std::vector<Record> records(answer.records().begin(), answer.records().end());
  CATAMARAN_ASSIGN_OR_RETURN(const ImageRef image, LoadSnapshot(records, MetadataRevision(0)));
  if (image->topics().size() > 1) return Malformed("a topic");
  return TopicAnswer{image->topics().empty() ? nullptr : image->topics().begin()->second};
}

void WriteError(const absl::Status& status, wire::CallError* out) {
  out->set_reason(std::string(ReasonName(ReasonOf(status))));
  out->set_message(std::string(status.message()));
  const std::optional<ErrorDetail> detail = GetErrorDetail(status);
  if (!detail) return;
  for (const auto& [key, value] : detail->metadata) {
    ConfigValue* entry = out->add_metadata();
    entry->set_name(key);
    entry->set_value(value);
  }
}

absl::Status ReadError(const wire::CallError& error) {
  ErrorMetadata metadata;
  for (const ConfigValue& entry : error.metadata()) {
    metadata.emplace_back(entry.name(), entry.value());
  }
  // The reason of a newer version is unknown here, and so is the outcome of the call.
  return MakeError(ReasonFromName(error.reason()).value_or(Reason::kInternal), error.message(),
                   std::move(metadata));
}

}  // namespace

Buffer EncodeCall(uint64_t id, const Command& command, const CommandOptions& options,
                  raft::Term term) {
  MetadataMessage message;
  MetadataCall* call = message.mutable_call();
  *call = ToMessage(MapCommand, command);
  CATAMARAN_CHECK(call->command_case() != MetadataCall::COMMAND_NOT_SET,
                  "only a leader gives this command, to itself");
  call->set_id(id);
  call->set_request_id(options.request_id);
  call->set_validate_only(options.validate_only);
  call->set_term(term.value());
  return Buffer::FromString(message.SerializeAsString());
}

absl::StatusOr<DecodedCall> DecodeCall(const MetadataCall& call) {
  if (call.command_case() == MetadataCall::COMMAND_NOT_SET) {
    return MakeError(Reason::kUnsupportedVersion,
                     "The controller runs an older version that doesn't support this request. "
                     "Upgrade all brokers, then retry.");
  }
  std::optional<Command> command = FromMessage(MapCommand, call);
  if (!command.has_value()) return Malformed(CheckedPartOf(call));
  CommandOptions options;
  options.request_id = call.request_id();
  options.validate_only = call.validate_only();
  return DecodedCall{*std::move(command), std::move(options)};
}

Buffer EncodeReply(uint64_t id, MetadataRevision revision, const absl::StatusOr<Answer>& answer) {
  MetadataMessage message;
  MetadataReply* reply = message.mutable_reply();
  if (!answer.ok()) {
    WriteError(answer.status(), reply->mutable_error());
  } else if (const auto* const topic = std::get_if<TopicAnswer>(&*answer)) {
    WriteTopicAnswer(*topic, reply->mutable_topic());
  } else {
    *reply = ToMessage(MapAnswer, *answer);
  }
  reply->set_id(id);
  reply->set_revision(revision.value());
  return Buffer::FromString(message.SerializeAsString());
}

absl::StatusOr<Answer> DecodeReply(const MetadataReply& reply) {
  if (reply.has_error()) return ReadError(reply.error());
  if (reply.has_topic()) return ReadTopic(reply.topic());
  if (reply.answer_case() == MetadataReply::ANSWER_NOT_SET) return Malformed("an answer");
  std::optional<Answer> answer = FromMessage(MapAnswer, reply);
  if (!answer.has_value()) return Malformed("a topic id");
  return *std::move(answer);
}

std::optional<MetadataMessage> DecodeMetadataMessage(const Buffer& bytes) {
  MetadataMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  return message;
}

}  // namespace catamaran::metadata
