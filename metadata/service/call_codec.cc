#include "metadata/service/call_codec.h"

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/error.h"
#include "base/text.h"
#include "metadata/image/partition_codec.h"
#include "metadata/image/replay.h"
#include "metadata/service/schema_calls.h"
#include "metadata/service/security_calls.h"

namespace catamaran::metadata {
namespace {

using internal::v1::ConfigValue;
using internal::v1::MetadataCall;
using internal::v1::MetadataReply;
using Configs = google::protobuf::RepeatedPtrField<ConfigValue>;

absl::Status Malformed(std::string_view what) {
  return MakeError(Reason::kInvalidArgument,
                   Cat("The request of another broker can't be read: ", what, " isn't valid."));
}

void WriteConfigs(const std::map<std::string, std::string>& configs, Configs* out) {
  for (const auto& [name, value] : configs) {
    ConfigValue* config = out->Add();
    config->set_name(name);
    config->set_value(value);
  }
}

std::map<std::string, std::string> ReadConfigs(const Configs& configs) {
  std::map<std::string, std::string> result;
  for (const ConfigValue& config : configs) result[config.name()] = config.value();
  return result;
}

void WriteIds(const std::vector<BrokerId>& ids, google::protobuf::RepeatedField<int32_t>* out) {
  for (BrokerId id : ids) out->Add(id.value());
}

std::vector<BrokerId> ReadIds(const google::protobuf::RepeatedField<int32_t>& in) {
  std::vector<BrokerId> ids;
  for (int32_t id : in) ids.emplace_back(id);
  return ids;
}

void WriteAssignments(const Assignments& assignments,
                      google::protobuf::RepeatedPtrField<internal::v1::ReplicaAssignment>* out) {
  for (const std::vector<BrokerId>& replicas : assignments) {
    WriteIds(replicas, out->Add()->mutable_replicas());
  }
}

Assignments ReadAssignments(
    const google::protobuf::RepeatedPtrField<internal::v1::ReplicaAssignment>& in) {
  Assignments result;
  for (const auto& assignment : in) {
    result.push_back(ReadIds(assignment.replicas()));
  }
  return result;
}

// ---- commands ----

void Write(const CreateTopicCommand& command, MetadataCall* call) {
  auto* out = call->mutable_create_topic();
  out->set_name(command.name);
  out->set_partition_count(command.partition_count);
  out->set_replication_factor(command.replication_factor);
  WriteConfigs(command.configs, out->mutable_configs());
  out->set_internal(command.internal);
  WriteAssignments(command.assignments, out->mutable_assignments());
}
void Write(const DeleteTopicCommand& command, MetadataCall* call) {
  auto* out = call->mutable_delete_topic();
  out->set_name(command.name);
  if (command.id) out->set_topic_id(command.id->uuid.ToBytes());
}
void Write(const CreatePartitionsCommand& command, MetadataCall* call) {
  auto* out = call->mutable_create_partitions();
  out->set_name(command.name);
  out->set_partition_count(command.partition_count);
  WriteAssignments(command.assignments, out->mutable_assignments());
}
void Write(const UpdateTopicConfigCommand& command, MetadataCall* call) {
  auto* out = call->mutable_update_topic_config();
  out->set_name(command.name);
  WriteConfigs(command.set, out->mutable_set());
  for (const std::string& name : command.remove) out->add_remove(name);
  if (command.expected_version) out->set_expected_version(command.expected_version->value());
}
void Write(const UpdateConfigCommand& command, MetadataCall* call) {
  auto* out = command.group ? call->mutable_update_group_config() : call->mutable_update_config();
  if (command.group) out->set_group_id(*command.group);
  out->set_owner(command.owner);
  if (command.broker != kNoBroker) out->set_broker_id(command.broker.value());
  WriteConfigs(command.set, out->mutable_set());
  for (const std::string& name : command.remove) out->add_remove(name);
  if (command.expected_version) out->set_expected_version(command.expected_version->value());
}
void Write(const AllocateProducerIdsCommand& command, MetadataCall* call) {
  call->mutable_allocate_producer_ids()->set_broker_id(command.broker.value());
}
void Write(const RegisterBrokerCommand& command, MetadataCall* call) {
  auto* out = call->mutable_register_broker();
  out->set_broker_id(command.broker.value());
  out->set_directory_id(command.directory.uuid.ToBytes());
  out->set_address(command.address);
  out->set_rack(command.rack);
  out->set_cluster_id(command.cluster.uuid.ToBytes());
  out->set_incarnation_id(command.incarnation.uuid.ToBytes());
  for (const auto& [listener, address] : command.endpoints) {
    auto* endpoint = out->add_endpoints();
    endpoint->set_listener(listener);
    endpoint->set_address(address);
  }
  out->set_feature_level_min(command.feature_level_min);
  out->set_feature_level_max(command.feature_level_max);
  out->set_accepts_loss(command.accepts_loss);
  if (!command.former.uuid.is_nil()) {
    out->set_former_directory_id(command.former.uuid.ToBytes());
  }
}
void Write(const FenceBrokerCommand& command, MetadataCall* call) {
  auto* out = call->mutable_fence_broker();
  out->set_broker_id(command.broker.value());
  out->set_broker_epoch(command.epoch);
  out->set_stopped_cleanly(command.stopped_cleanly);
}
void Write(const UnfenceBrokerCommand& command, MetadataCall* call) {
  auto* out = call->mutable_unfence_broker();
  out->set_broker_id(command.broker.value());
  out->set_broker_epoch(command.epoch);
  out->set_revision(command.revision.value());
}
void Write(const DrainBrokerCommand& command, MetadataCall* call) {
  auto* out = call->mutable_drain_broker();
  out->set_broker_id(command.broker.value());
  if (command.epoch) out->set_broker_epoch(*command.epoch);
  out->set_draining(command.draining);
}
void Write(const ElectLeadersCommand& command, MetadataCall* call) {
  auto* out = call->mutable_elect_leaders();
  out->set_topic(command.topic);
  for (PartitionIndex index : command.partitions) out->add_partitions(index.value());
  out->set_unclean(command.unclean);
}
void Write(const AlterPartitionCommand& command, MetadataCall* call) {
  auto* out = call->mutable_alter_partition();
  out->set_broker_id(command.broker.value());
  out->set_broker_epoch(command.epoch);
  out->set_topic_id(command.partition.topic.uuid.ToBytes());
  out->set_partition(command.partition.partition.value());
  out->set_leader_epoch(command.leader_epoch.value());
  out->set_partition_epoch(command.partition_epoch);
  for (const AlterPartitionCommand::Member& member : command.in_sync) {
    auto* replica = out->add_in_sync_replicas();
    replica->set_broker_id(member.broker.value());
    replica->set_broker_epoch(member.epoch);
  }
  for (BrokerId id : command.lost) out->add_lost_replicas(id.value());
}
void Write(const ReportLogEndsCommand& command, MetadataCall* call) {
  auto* out = call->mutable_report_log_ends();
  out->set_broker_id(command.broker.value());
  out->set_broker_epoch(command.epoch);
  for (const ReportLogEndsCommand::Log& log : command.logs) {
    auto* end = out->add_logs();
    end->set_topic_id(log.partition.topic.uuid.ToBytes());
    end->set_partition(log.partition.partition.value());
    end->set_last_epoch(log.last_epoch.value());
    end->set_end_offset(log.end.value());
    if (log.verified_at) end->set_verified_at(*log.verified_at);
    if (log.leader_epoch) end->set_leader_epoch(log.leader_epoch->value());
    WriteLogDetails(log, end);
    if (log.committed != LogMark()) WriteLogMark(log.committed, end->mutable_committed());
    end->set_has_waited(log.has_waited);
    end->set_steps_down(log.steps_down);
  }
}
void Write(const ReassignPartitionsCommand& command, MetadataCall* call) {
  auto* out = call->mutable_reassign_partitions();
  for (const ReassignPartitionsCommand::Target& target : command.targets) {
    auto* each = out->add_targets();
    each->set_topic(target.topic);
    if (target.id) each->set_topic_id(target.id->uuid.ToBytes());
    each->set_partition(target.partition.value());
    WriteIds(target.replicas, each->mutable_replicas());
    WriteIds(target.expected, each->mutable_expected_replicas());
  }
}
void Write(const DecommissionBrokerCommand& command, MetadataCall* call) {
  auto* out = call->mutable_decommission_broker();
  out->set_broker_id(command.broker.value());
  out->set_decommissioning(command.decommissioning);
}
void Write(const RaiseFeatureLevelCommand& command, MetadataCall* call) {
  call->mutable_raise_feature_level()->set_metadata_level(command.level);
}
void Write(const UpdateSecurityCommand& command, MetadataCall* call) {
  WriteSecurityCall(command, call->mutable_update_security());
}
void Write(const AdvanceMovesCommand&, MetadataCall*) {
  CATAMARAN_CHECK(false, "a leader looks after moves itself");
}
void Write(const MarkSlowDisksCommand&, MetadataCall*) {
  CATAMARAN_CHECK(false, "a leader marks slow disks itself");
}
void Write(const RemoveBrokerCommand&, MetadataCall*) {
  CATAMARAN_CHECK(false, "a leader removes brokers itself");
}
void Write(const ClaimControllerCommand&, MetadataCall*) {
  CATAMARAN_CHECK(false, "a leader claims for itself");
}
void Write(const PublishStateHashCommand&, MetadataCall*) {
  CATAMARAN_CHECK(false, "a leader publishes its own hash");
}

absl::StatusOr<Command> Read(const internal::v1::CreateTopicCall& in) {
  CreateTopicCommand command;
  command.name = in.name();
  command.partition_count = in.partition_count();
  command.replication_factor = in.replication_factor();
  command.configs = ReadConfigs(in.configs());
  command.internal = in.internal();
  command.assignments = ReadAssignments(in.assignments());
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::DeleteTopicCall& in) {
  DeleteTopicCommand command;
  command.name = in.name();
  if (!in.topic_id().empty()) {
    const std::optional<Uuid> id = Uuid::FromBytes(in.topic_id());
    if (!id) return Malformed("a topic id");
    command.id = TopicId{*id};
  }
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::CreatePartitionsCall& in) {
  return CreatePartitionsCommand{in.name(), in.partition_count(),
                                 ReadAssignments(in.assignments())};
}
absl::StatusOr<Command> Read(const internal::v1::UpdateTopicConfigCall& in) {
  UpdateTopicConfigCommand command;
  command.name = in.name();
  command.set = ReadConfigs(in.set());
  command.remove.assign(in.remove().begin(), in.remove().end());
  if (in.has_expected_version()) command.expected_version = MetadataRevision(in.expected_version());
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::UpdateConfigCall& in, bool of_group) {
  UpdateConfigCommand command;
  if (of_group) command.group = in.group_id();
  command.owner = in.owner();
  if (in.has_broker_id()) command.broker = BrokerId(in.broker_id());
  command.set = ReadConfigs(in.set());
  command.remove.assign(in.remove().begin(), in.remove().end());
  if (in.has_expected_version()) command.expected_version = MetadataRevision(in.expected_version());
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::AllocateProducerIdsCall& in) {
  return AllocateProducerIdsCommand{BrokerId(in.broker_id())};
}
absl::StatusOr<Command> Read(const internal::v1::RegisterBrokerCall& in) {
  const std::optional<Uuid> directory = Uuid::FromBytes(in.directory_id());
  const std::optional<Uuid> cluster = Uuid::FromBytes(in.cluster_id());
  const std::optional<Uuid> incarnation = Uuid::FromBytes(in.incarnation_id());
  if (!directory || !cluster || !incarnation) return Malformed("an id");
  RegisterBrokerCommand command;
  command.broker = BrokerId(in.broker_id());
  command.directory = DirectoryId{*directory};
  command.address = in.address();
  command.rack = in.rack();
  command.cluster = ClusterId{*cluster};
  command.incarnation = IncarnationId{*incarnation};
  for (const auto& endpoint : in.endpoints()) {
    command.endpoints[endpoint.listener()] = endpoint.address();
  }
  command.feature_level_min = in.feature_level_min();
  command.feature_level_max = in.feature_level_max();
  command.accepts_loss = in.accepts_loss();
  if (!in.former_directory_id().empty()) {
    const std::optional<Uuid> former = Uuid::FromBytes(in.former_directory_id());
    if (!former) return Malformed("an id");
    command.former = DirectoryId{*former};
  }
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::FenceBrokerCall& in) {
  return FenceBrokerCommand{BrokerId(in.broker_id()), in.broker_epoch(), in.stopped_cleanly()};
}
absl::StatusOr<Command> Read(const internal::v1::UnfenceBrokerCall& in) {
  return UnfenceBrokerCommand{BrokerId(in.broker_id()), in.broker_epoch(),
                              MetadataRevision(in.revision())};
}
absl::StatusOr<Command> Read(const internal::v1::DrainBrokerCall& in) {
  DrainBrokerCommand command;
  command.broker = BrokerId(in.broker_id());
  if (in.has_broker_epoch()) command.epoch = in.broker_epoch();
  command.draining = in.draining();
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::ElectLeadersCall& in) {
  ElectLeadersCommand command;
  command.topic = in.topic();
  for (int32_t index : in.partitions()) command.partitions.emplace_back(index);
  command.unclean = in.unclean();
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::AlterPartitionCall& in) {
  const std::optional<Uuid> topic = Uuid::FromBytes(in.topic_id());
  if (!topic) return Malformed("a topic id");
  AlterPartitionCommand command;
  command.broker = BrokerId(in.broker_id());
  command.epoch = in.broker_epoch();
  command.partition = {TopicId{*topic}, PartitionIndex(in.partition())};
  command.leader_epoch = LeaderEpoch(in.leader_epoch());
  command.partition_epoch = in.partition_epoch();
  for (const auto& replica : in.in_sync_replicas()) {
    command.in_sync.push_back({BrokerId(replica.broker_id()), replica.broker_epoch()});
  }
  for (int32_t id : in.lost_replicas()) command.lost.push_back(BrokerId(id));
  return command;
}

absl::StatusOr<Command> Read(const internal::v1::ReportLogEndsCall& in) {
  ReportLogEndsCommand command;
  command.broker = BrokerId(in.broker_id());
  command.epoch = in.broker_epoch();
  for (const auto& log : in.logs()) {
    const std::optional<Uuid> topic = Uuid::FromBytes(log.topic_id());
    if (!topic) return Malformed("a topic id");
    command.logs.push_back({{TopicId{*topic}, PartitionIndex(log.partition())},
                            LeaderEpoch(log.last_epoch()),
                            Offset(log.end_offset())});
    ReportLogEndsCommand::Log& read = command.logs.back();
    if (log.has_verified_at()) read.verified_at = log.verified_at();
    if (log.has_leader_epoch()) read.leader_epoch = LeaderEpoch(log.leader_epoch());
    ReadLogDetails(log.details(), &read);
    if (read.earlier.size() > kEarlierMarksMax) return Malformed("a log's epochs");
    if (log.has_committed()) read.committed = ReadLogMark(log.committed());
    read.has_waited = log.has_waited();
    read.steps_down = log.steps_down();
  }
  return command;
}
absl::StatusOr<Command> Read(const internal::v1::ReassignPartitionsCall& in) {
  ReassignPartitionsCommand command;
  for (const internal::v1::PartitionTarget& each : in.targets()) {
    ReassignPartitionsCommand::Target& target = command.targets.emplace_back();
    target.topic = each.topic();
    if (!each.topic_id().empty()) {
      const std::optional<Uuid> id = Uuid::FromBytes(each.topic_id());
      if (!id) return Malformed("a topic id");
      target.id = TopicId{*id};
    }
    target.partition = PartitionIndex(each.partition());
    target.replicas = ReadIds(each.replicas());
    target.expected = ReadIds(each.expected_replicas());
  }
  return command;
}

absl::StatusOr<Command> ReadCommand(const MetadataCall& call) {
  switch (call.command_case()) {
    case MetadataCall::kCreateTopic:
      return Read(call.create_topic());
    case MetadataCall::kDeleteTopic:
      return Read(call.delete_topic());
    case MetadataCall::kCreatePartitions:
      return Read(call.create_partitions());
    case MetadataCall::kUpdateTopicConfig:
      return Read(call.update_topic_config());
    case MetadataCall::kUpdateConfig:
      return Read(call.update_config(), /*of_group=*/false);
    case MetadataCall::kUpdateGroupConfig:
      return Read(call.update_group_config(), /*of_group=*/true);
    case MetadataCall::kAllocateProducerIds:
      return Read(call.allocate_producer_ids());
    case MetadataCall::kRegisterBroker:
      return Read(call.register_broker());
    case MetadataCall::kFenceBroker:
      return Read(call.fence_broker());
    case MetadataCall::kUnfenceBroker:
      return Read(call.unfence_broker());
    case MetadataCall::kDrainBroker:
      return Read(call.drain_broker());
    case MetadataCall::kElectLeaders:
      return Read(call.elect_leaders());
    case MetadataCall::kAlterPartition:
      return Read(call.alter_partition());
    case MetadataCall::kReportLogEnds:
      return Read(call.report_log_ends());
    case MetadataCall::kReassignPartitions:
      return Read(call.reassign_partitions());
    case MetadataCall::kDecommissionBroker:
      return DecommissionBrokerCommand{BrokerId(call.decommission_broker().broker_id()),
                                       call.decommission_broker().decommissioning()};
    case MetadataCall::kRaiseFeatureLevel:
      return RaiseFeatureLevelCommand{call.raise_feature_level().metadata_level()};
    case MetadataCall::kUpdateSecurity:
      if (auto command = ReadSecurityCall(call.update_security())) return *std::move(command);
      return Malformed("a user");
    case MetadataCall::kRegisterSchema:
      return ReadSchemaCall(call.register_schema());
    case MetadataCall::kDeleteSchemas:
      return ReadSchemaCall(call.delete_schemas());
    case MetadataCall::kUpdateSchemaSettings:
      return ReadSchemaCall(call.update_schema_settings());
    case MetadataCall::COMMAND_NOT_SET:
      break;
  }
  return MakeError(Reason::kUnsupportedVersion,
                   "The controller runs an older version that doesn't support this request. "
                   "Upgrade all brokers, then retry.");
}

// ---- answers ----

void Write(const TopicAnswer& answer, MetadataReply* reply) {
  std::vector<Record> records;
  if (answer.topic != nullptr) AppendTopicRecords(*answer.topic, &records);
  auto* out = reply->mutable_topic();
  for (Record& record : records) *out->add_records() = std::move(record);
}
void Write(const TopicDeletedAnswer& answer, MetadataReply* reply) {
  reply->set_topic_deleted(answer.id.uuid.ToBytes());
}
void Write(const ProducerIdBlock& answer, MetadataReply* reply) {
  reply->mutable_producer_ids()->set_first(answer.first.value());
  reply->mutable_producer_ids()->set_count(answer.count);
}
void Write(const BrokerAnswer& answer, MetadataReply* reply) {
  reply->set_broker_epoch(answer.epoch);
}
void Write(const ElectionAnswer& answer, MetadataReply* reply) {
  reply->mutable_election()->set_changed(answer.changed);
  reply->mutable_election()->set_leaderless(answer.leaderless);
}
void Write(const PartitionAnswer& answer, MetadataReply* reply) {
  reply->mutable_partition()->set_partition_epoch(answer.partition_epoch);
}
void Write(const MovesAnswer& answer, MetadataReply* reply) {
  reply->set_partitions_changed(answer.changed);
}
void Write(const FeatureLevelAnswer& answer, MetadataReply* reply) {
  reply->set_metadata_level(answer.level);
}
void Write(const SecurityAnswer& answer, MetadataReply* reply) {
  WriteSecurityAnswer(answer, reply->mutable_security());
}
void Write(const ConfigAnswer& answer, MetadataReply* reply) {
  WriteConfigs(answer.configs.values, reply->mutable_config()->mutable_values());
  reply->mutable_config()->set_version(answer.configs.version.value());
}

void WriteError(const absl::Status& status, internal::v1::CallError* out) {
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

absl::Status ReadError(const internal::v1::CallError& error) {
  ErrorMetadata metadata;
  for (const ConfigValue& entry : error.metadata()) {
    metadata.emplace_back(entry.name(), entry.value());
  }
  // The reason of a newer version is unknown here, and so is the outcome of the call.
  return MakeError(ReasonFromName(error.reason()).value_or(Reason::kInternal), error.message(),
                   std::move(metadata));
}

absl::StatusOr<Answer> ReadTopic(const internal::v1::TopicAnswerRecords& answer) {
  const std::vector<Record> records(answer.records().begin(), answer.records().end());
  CATAMARAN_ASSIGN_OR_RETURN(const ImageRef image, LoadSnapshot(records, MetadataRevision(0)));
  if (image->topics().size() > 1) return Malformed("a topic");
  return TopicAnswer{image->topics().empty() ? nullptr : image->topics().begin()->second};
}

}  // namespace

Buffer EncodeCall(uint64_t id, const Command& command, const CommandOptions& options,
                  raft::Term term) {
  MetadataMessage message;
  MetadataCall* call = message.mutable_call();
  call->set_id(id);
  call->set_request_id(options.request_id);
  call->set_validate_only(options.validate_only);
  call->set_term(term.value());
  std::visit([call](const auto& body) { Write(body, call); }, command);
  return Buffer::FromString(message.SerializeAsString());
}

absl::StatusOr<DecodedCall> DecodeCall(const MetadataCall& call) {
  CATAMARAN_ASSIGN_OR_RETURN(Command command, ReadCommand(call));
  CommandOptions options;
  options.request_id = call.request_id();
  options.validate_only = call.validate_only();
  return DecodedCall{std::move(command), std::move(options)};
}

Buffer EncodeHeartbeat(const BrokerHeartbeat& heartbeat) {
  MetadataMessage message;
  auto* out = message.mutable_heartbeat();
  out->set_broker_id(heartbeat.broker.value());
  out->set_broker_epoch(heartbeat.epoch);
  out->set_revision(heartbeat.revision.value());
  out->set_disk_pace(static_cast<internal::v1::DiskPace>(heartbeat.disk.pace));
  out->set_disk_slow_ms(heartbeat.disk.slow_for / std::chrono::milliseconds(1));
  if (const auto full_for = heartbeat.disk.full_for) {
    out->set_disk_full_ms(*full_for / std::chrono::milliseconds(1));
  }
  return Buffer::FromString(message.SerializeAsString());
}

BrokerHeartbeat DecodeHeartbeat(const internal::v1::BrokerHeartbeat& in) {
  BrokerHeartbeat heartbeat{BrokerId(in.broker_id()), in.broker_epoch(),
                            MetadataRevision(in.revision())};
  if (internal::v1::DiskPace_IsValid(in.disk_pace())) {
    heartbeat.disk.pace = static_cast<DiskPace>(in.disk_pace());
  }
  heartbeat.disk.slow_for = std::chrono::milliseconds(in.disk_slow_ms());
  if (in.has_disk_full_ms()) heartbeat.disk.full_for = std::chrono::milliseconds(in.disk_full_ms());
  return heartbeat;
}

Buffer EncodeReply(uint64_t id, MetadataRevision revision, const absl::StatusOr<Answer>& answer) {
  MetadataMessage message;
  MetadataReply* reply = message.mutable_reply();
  reply->set_id(id);
  reply->set_revision(revision.value());
  if (answer.ok()) {
    std::visit([reply](const auto& body) { Write(body, reply); }, *answer);
  } else {
    WriteError(answer.status(), reply->mutable_error());
  }
  return Buffer::FromString(message.SerializeAsString());
}

absl::StatusOr<Answer> DecodeReply(const MetadataReply& reply) {
  if (reply.has_error()) return ReadError(reply.error());
  switch (reply.answer_case()) {
    case MetadataReply::kTopic:
      return ReadTopic(reply.topic());
    case MetadataReply::kTopicDeleted: {
      const std::optional<Uuid> id = Uuid::FromBytes(reply.topic_deleted());
      if (!id) return Malformed("a topic id");
      return TopicDeletedAnswer{TopicId{*id}};
    }
    case MetadataReply::kProducerIds:
      return ProducerIdBlock{ProducerId(reply.producer_ids().first()),
                             reply.producer_ids().count()};
    case MetadataReply::kBrokerEpoch:
      return BrokerAnswer{reply.broker_epoch()};
    case MetadataReply::kElection:
      return ElectionAnswer{reply.election().changed(), reply.election().leaderless()};
    case MetadataReply::kPartition:
      return PartitionAnswer{reply.partition().partition_epoch()};
    case MetadataReply::kPartitionsChanged:
      return MovesAnswer{reply.partitions_changed()};
    case MetadataReply::kMetadataLevel:
      return FeatureLevelAnswer{reply.metadata_level()};
    case MetadataReply::kConfig:
      return ConfigAnswer{
          {ReadConfigs(reply.config().values()), MetadataRevision(reply.config().version())}};
    case MetadataReply::kSecurity:
      return ReadSecurityAnswer(reply.security());
    case MetadataReply::kSchema:
      return SchemaAnswer{reply.schema().version(), reply.schema().id(), reply.schema().created()};
    case MetadataReply::ANSWER_NOT_SET:
      break;
  }
  return Malformed("an answer");
}

std::optional<MetadataMessage> DecodeMetadataMessage(const Buffer& bytes) {
  MetadataMessage message;
  if (!message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) return std::nullopt;
  return message;
}

}  // namespace catamaran::metadata
