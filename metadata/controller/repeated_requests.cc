#include "metadata/controller/repeated_requests.h"

#include <algorithm>
#include <variant>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/group_config.h"
#include "metadata/image/queue_author.h"
#include "metadata/image/schema_records.h"
#include "metadata/image/security_records.h"

namespace catamaran::metadata {
namespace {

Fingerprint Begin(CommandNumber number, const std::string& name) {
  Fingerprint result{number, name, {}};
  result.hash.Add(static_cast<uint64_t>(number));
  result.hash.AddString(name);
  return result;
}

void AddAssignments(const Assignments& assignments, StableHash* hash) {
  if (assignments.empty()) return;
  hash->Add(assignments.size());
  for (const std::vector<BrokerId>& replicas : assignments) {
    hash->Add(replicas.size());
    for (BrokerId id : replicas) hash->AddSigned(id.value());
  }
}

Fingerprint FingerprintOf(const CreateTopicCommand& command) {
  Fingerprint result = Begin(CommandNumber::kCreateTopic, command.name);
  result.hash.AddSigned(command.partition_count);
  result.hash.AddSigned(command.replication_factor);
  for (const auto& [name, value] : command.configs) {
    result.hash.AddString(name);
    result.hash.AddString(value);
  }
  AddAssignments(command.assignments, &result.hash);
  return result;
}

Fingerprint FingerprintOf(const DeleteTopicCommand& command) {
  Fingerprint result = Begin(CommandNumber::kDeleteTopic, command.name);
  if (command.id) result.hash.AddString(command.id->uuid.ToBytes());
  if (command.purge) result.hash.Add(true);
  return result;
}

Fingerprint FingerprintOf(const UndeleteTopicCommand& command) {
  Fingerprint result = Begin(CommandNumber::kUndeleteTopic, command.name);
  result.hash.AddString(command.id.value_or(TopicId()).uuid.ToBytes());
  result.hash.AddString(command.new_name);
  result.hash.Add(command.swap);
  return result;
}

Fingerprint FingerprintOf(const PurgeTopicCommand& command) {
  Fingerprint result = Begin(CommandNumber::kPurgeTopic, command.name);
  result.hash.AddString(command.id.uuid.ToBytes());
  return result;
}

Fingerprint FingerprintOf(const CreatePartitionsCommand& command) {
  Fingerprint result = Begin(CommandNumber::kCreatePartitions, command.name);
  result.hash.AddSigned(command.partition_count);
  AddAssignments(command.assignments, &result.hash);
  return result;
}

template <class ConfigCommand>
void AddConfigChange(const ConfigCommand& command, StableHash* hash) {
  hash->Add(command.set.size());
  for (const auto& [name, value] : command.set) {
    hash->AddString(name);
    hash->AddString(value);
  }
  for (const std::string& name : command.remove) hash->AddString(name);
  if (command.expected_version) hash->AddSigned(command.expected_version->value());
}

Fingerprint FingerprintOf(const UpdateTopicConfigCommand& command) {
  Fingerprint result = Begin(CommandNumber::kUpdateTopicConfig, command.name);
  AddConfigChange(command, &result.hash);
  return result;
}

Fingerprint FingerprintOf(UpdateConfigCommand command) {
  command.set.erase(kDeadLetterAuthorName);  // the broker adds it, and might not to a retry
  std::erase(command.remove, kDeadLetterAuthorName);
  std::string scope =
      command.broker == kNoBroker ? "cluster" : Cat("broker ", command.broker.value());
  if (command.group)
    scope = Cat("group ", Shown(command.group->substr(0, kConfiguredGroupIdBytesMax)));
  Fingerprint result = Begin(CommandNumber::kUpdateConfig, scope);
  AddConfigChange(command, &result.hash);
  return result;
}

Fingerprint FingerprintOf(const UpdateSecurityCommand& command) {
  Fingerprint result = Begin(CommandNumber::kUpdateSecurity, "security");
  HashSecurityChange(command, result.hash);
  return result;
}

Fingerprint FingerprintOf(const DeleteSchemasCommand& command) {
  Fingerprint result = Begin(CommandNumber::kDeleteSchemas, "schemas");
  result.hash.AddString(command.subject);
  result.hash.Add(command.permanent);
  for (const int32_t version : command.versions) result.hash.AddSigned(version);
  return result;
}

Fingerprint FingerprintOf(const UpdateSchemaSettingsCommand& command) {
  Fingerprint result = Begin(CommandNumber::kUpdateSchemaSettings, "schemas");
  HashSchemaSettings(command.set, result.hash);
  for (bool flag : {command.reset_compatibility, command.reset_mode}) result.hash.Add(flag);
  return result;
}

// The cluster's own commands aren't repeated by request id, nor are registrations of schemas.
template <class ClusterCommand>
std::optional<Fingerprint> FingerprintOf(const ClusterCommand&) {
  return std::nullopt;
}

}  // namespace

std::optional<Fingerprint> TakeFingerprint(const Command& command) {
  return std::visit(
      [](const auto& one) -> std::optional<Fingerprint> { return FingerprintOf(one); }, command);
}

absl::StatusOr<Decision> AnswerRepeated(const RequestResult& result, const Fingerprint& fingerprint,
                                        const Command& command, const MetadataImage& image) {
  if (result.command != static_cast<int32_t>(fingerprint.number) ||
      result.fingerprint != fingerprint.hash.value()) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("Request id '", result.request_id,
                         "' was already used for a different request. Nothing was changed. Use a "
                         "new id for each request, and repeat it only to retry the same request."),
                     {{"request_id", result.request_id}});
  }
  Decision decision;
  decision.topic = result.topic;
  if (const auto* settings = std::get_if<UpdateConfigCommand>(&command)) {
    decision.configs_of = settings->broker;
    decision.configs_of_group = settings->group;
  } else if (fingerprint.number == CommandNumber::kUpdateSecurity) {
    decision.answer = SecurityAnswer{};
  } else if (fingerprint.number == CommandNumber::kDeleteSchemas ||
             fingerprint.number == CommandNumber::kUpdateSchemaSettings) {
    decision.answer = SchemaAnswer{};
  } else if (fingerprint.number == CommandNumber::kDeleteTopic ||
             fingerprint.number == CommandNumber::kPurgeTopic) {
    const TopicRef topic = image.FindTopic(result.topic);
    const bool is_in_trash = topic != nullptr && topic->deletion;
    decision.answer = TopicDeletedAnswer{result.topic, is_in_trash ? topic->deletion->kept_ms : 0};
  } else if (image.FindNamedTopic(result.topic) == nullptr) {
    return MakeError(Reason::kUnknownTopic,
                     Cat("This request was already carried out for topic '", result.topic_name,
                         "', which has been deleted since."),
                     {{"topic", result.topic_name}});
  }
  return decision;
}

absl::Status CheckRequestId(const std::string& id) {
  bool printable = std::all_of(id.begin(), id.end(), [](char c) { return c > ' ' && c < 127; });
  if (id.size() <= kRequestIdBytesMax && printable) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   Cat("A request id can have at most ", kRequestIdBytesMax,
                       " printable ASCII characters. Use a UUID."),
                   {{"max", Cat(kRequestIdBytesMax)}});
}

}  // namespace catamaran::metadata
