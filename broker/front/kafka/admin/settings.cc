#include "broker/front/kafka/admin/settings.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/config/kafka/setting_names.h"
#include "broker/config/live_settings.h"
#include "broker/config/security_config.h"
#include "broker/coordinator/transaction_coordinators.h"
#include "broker/front/kafka/translate.h"
#include "metadata/controller/placement.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/config_notes.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"
#include "metadata/image/kafka_settings.h"
#include "metadata/image/partition_rules.h"
#include "metadata/service/metadata_service.h"

namespace catamaran::broker::kafka {
namespace {

using metadata::ConfigDefinition;
using metadata::ConfigType;
using metadata::ConfigValues;

// Kafka's numbers for the source of a value.
constexpr int8_t kFromTopic = 1;
constexpr int8_t kFromBroker = 2;
constexpr int8_t kFromCluster = 3;
constexpr int8_t kFromFile = 4;
constexpr int8_t kFromDefault = 5;

// Kafka 4 rejects or hides these, so they are listed only for a topic that sets them.
constexpr std::string_view kUnlistedSettings[] = {
    "internal.segment.bytes", "message.downconversion.enable", "message.format.version",
    "message.timestamp.difference.max.ms"};

std::string KafkaNameOf(const std::string& name) {
  for (const auto& [own, kafka] : kBrokerSettingNames) {
    if (own == name) return std::string(kafka);
  }
  return name;
}

int8_t KafkaTypeOf(ConfigType type) {
  switch (type) {
    case ConfigType::kBool:
      return 1;
    case ConfigType::kString:
      return 2;
    case ConfigType::kInt:
      return 3;
    case ConfigType::kLong:
      return 5;
    case ConfigType::kDouble:
      return 6;
    case ConfigType::kList:
      return 7;
  }
  return 0;
}

// Call it for each level that has a value, in the order of precedence.
void AddLevel(std::string name, std::string_view value, int8_t source, ListedSetting* setting) {
  if (setting->synonyms.empty()) {
    setting->value = value;
    setting->config_source = source;
  }
  setting->synonyms.push_back({std::move(name), std::string(value), source});
}

void MaybeAddLevel(const ConfigValues& values, const std::string& name, int8_t source,
                   ListedSetting* setting) {
  const auto it = values.find(name);
  if (it != values.end()) AddLevel(KafkaNameOf(name), it->second, source, setting);
}

ListedSetting WithoutValue(std::string_view name, const ConfigDefinition& definition) {
  return {.name = std::string(name),
          .config_type = KafkaTypeOf(definition.type),
          .documentation = Cat(definition.meaning, definition.has_effect ? "" : " Stored only.")};
}

// What applies to a new topic if nothing is set.
std::string BuiltInValue(const Context& context, const metadata::MetadataImage& image,
                         const ConfigDefinition& definition) {
  if (definition.name == "cluster.default_replication_factor") {
    return Cat(std::min<size_t>(image.brokers().size(), metadata::kDefaultReplicationFactorMax));
  }
  if (definition.name == "min.insync.replicas") {
    return Cat(metadata::DefaultMinInSync(image.brokers().size()));
  }
  if (definition.name != metadata::kFlushMessagesName)
    return std::string(BuiltInDefault(image.configs(), definition));
  ConfigValues of_new_topic;
  metadata::SetFirstDurability(
      metadata::WithClusterDefaults(image.configs(), context.config->topic_defaults),
      &of_new_topic);
  return metadata::FlushMessagesOf(of_new_topic);
}

std::string DefaultIn(const metadata::MetadataImage& image, const metadata::TopicState& topic,
                      const ConfigDefinition& definition) {
  if (definition.name == "min.insync.replicas") {
    return Cat(metadata::DefaultMinInSync(metadata::FewestReplicas(topic)));
  }
  // A tool that writes back what it has read must not change the durability.
  if (definition.name == metadata::kFlushMessagesName)
    return metadata::FlushMessagesOf(topic.configs);
  return std::string(BuiltInDefault(image.configs(), definition));
}

// As in Kafka, a listener without a name is called after its security.protocol.
std::string KafkaNameOf(const ListenerOptions& listener) {
  if (!listener.name.empty()) return absl::AsciiStrToUpper(listener.name);
  return Cat(listener.login == LoginMode::kOff ? "" : "SASL_",
             listener.tls == TlsMode::kOff ? "PLAINTEXT" : "SSL");
}

// What Kafka's tools read of a broker, and can't change here.
void AddFixedSettings(const Context& context, const metadata::MetadataImage& image,
                      std::vector<ListedSetting>* all) {
  const auto add = [all](const char* name, ConfigType type, const std::string& value) {
    all->push_back({.name = name, .read_only = true, .config_type = KafkaTypeOf(type)});
    AddLevel(name, value, kFromFile, &all->back());
  };
  const BrokerConfig& config = *context.config;
  std::vector<std::string> listening;
  std::vector<std::string> advertised;
  for (const ListenerOptions& each : ListenersOf(config, ListenerOptions::Protocol::kKafka)) {
    listening.push_back(Cat(KafkaNameOf(each), "://", each.listen));
    if (const std::optional<HostPort> address = AddressOf(image, context.self, each.name)) {
      advertised.push_back(Cat(KafkaNameOf(each), "://", JoinHostPort(*address)));
    }
  }
  add("advertised.listeners", ConfigType::kList, absl::StrJoin(advertised, ","));
  add("auto.create.topics.enable", ConfigType::kBool,
      config.kafka_auto_create_topics ? "true" : "false");
  add("broker.id", ConfigType::kInt, Cat(config.node_id));
  if (!config.node_rack.empty()) add("broker.rack", ConfigType::kString, config.node_rack);
  add("broker.session.timeout.ms", ConfigType::kInt, Cat(config.cluster_session_timeout_ms));
  add("listeners", ConfigType::kList, absl::StrJoin(listening, ","));
  add("log.dirs", ConfigType::kList, config.data_directory);
  add("node.id", ConfigType::kInt, Cat(config.node_id));
  // Kafka has no value for no limit, so its highest one stands for that.
  const int64_t offsets_kept_ms =
      metadata::OffsetsRetentionMs(image.configs(), config.groups_offsets_retention_ms);
  add("offsets.retention.minutes", ConfigType::kInt,
      Cat(offsets_kept_ms < 0 ? INT32_MAX : offsets_kept_ms / 60'000));
  add("process.roles", ConfigType::kList, "broker,controller");
  add("socket.request.max.bytes", ConfigType::kInt,
      Cat(metadata::RequestLimitFor(metadata::BatchLimitOf(image.configs()),
                                    std::max(config.kafka_request_bytes, config.request_bytes))));
  add("transaction.max.timeout.ms", ConfigType::kInt,
      Cat(kTransactionTimeoutMax / std::chrono::milliseconds(1)));
  add("transaction.partition.verification.enable", ConfigType::kBool, "true");
  add("transaction.state.log.num.partitions", ConfigType::kInt, Cat(kTransactionPartitions));
  add("transactional.id.expiration.ms", ConfigType::kInt,
      Cat(TransactionOptions().retention / std::chrono::milliseconds(1)));
}

}  // namespace

std::vector<ListedSetting> ListTopicSettings(const Context& context,
                                             const metadata::TopicState& topic) {
  const metadata::ImageRef image = context.metadata->image();
  const ConfigValues file =
      metadata::InPlaceOfOwn(image->configs().agreed, LiveValuesOf(*context.config));
  std::vector<ListedSetting> all;
  for (const ConfigDefinition& definition : metadata::TopicConfigDefinitions()) {
    if (definition.name == metadata::kDurabilityName || definition.name == metadata::kWritesName ||
        definition.name == metadata::kProtectedName || definition.name == metadata::kTableName ||
        definition.name == metadata::kTableBytesName) {
      continue;
    }
    ListedSetting setting = WithoutValue(definition.name, definition);
    MaybeAddLevel(topic.configs, setting.name, kFromTopic, &setting);
    const bool unlisted = std::count(std::begin(kUnlistedSettings), std::end(kUnlistedSettings),
                                     definition.name) > 0 ||
                          metadata::IsSchemaSetting(definition.name);
    const std::string of_broker = Cat(metadata::kTopicDefaultPrefix, definition.name);
    if (!unlisted) {
      MaybeAddLevel(image->configs().cluster.values, of_broker, kFromCluster, &setting);
      MaybeAddLevel(file, of_broker, kFromFile, &setting);
      AddLevel(KafkaNameOf(of_broker), DefaultIn(*image, topic, definition), kFromDefault,
               &setting);
    }
    if (!setting.value.has_value()) continue;
    if (definition.name == "max.message.bytes") {
      const std::string note = metadata::NoteOnValue(definition, *setting.value,
                                                     metadata::BatchLimitOf(image->configs()));
      if (!note.empty()) setting.documentation = Cat(*setting.documentation, " ", note);
    }
    all.push_back(std::move(setting));
  }
  return all;
}

std::vector<ListedSetting> ListBrokerSettings(const Context& context, BrokerId broker) {
  const metadata::ImageRef image = context.metadata->image();
  const ConfigValues file =
      metadata::InPlaceOfOwn(image->configs().agreed, LiveValuesOf(*context.config));
  const ConfigValues overrides =
      broker == kNoBroker ? ConfigValues() : image->configs().Of(broker).values;
  std::vector<ListedSetting> all;
  const auto add = [&](const std::string& name, const ConfigDefinition& definition) {
    ListedSetting setting = WithoutValue(KafkaNameOf(name), definition);
    MaybeAddLevel(overrides, name, kFromBroker, &setting);
    MaybeAddLevel(image->configs().cluster.values, name, kFromCluster, &setting);
    if (broker == context.self) {
      MaybeAddLevel(file, name, kFromFile, &setting);
      // As in Kafka, a throttle has no default, nor has a setting that only topics have.
      if (!name.ends_with(".throttled.rate") && !name.starts_with("replica.alter.") &&
          !setting.name.starts_with(metadata::kTopicDefaultPrefix)) {
        AddLevel(setting.name, BuiltInValue(context, *image, definition), kFromDefault, &setting);
      }
    }
    if (setting.value.has_value()) all.push_back(std::move(setting));
  };
  for (const metadata::DynamicSetting& setting : metadata::DynamicSettings()) {
    add(std::string(setting.definition.name), setting.definition);
  }
  for (const ConfigDefinition& definition : metadata::TopicConfigDefinitions()) {
    add(Cat(metadata::kTopicDefaultPrefix, definition.name), definition);
  }
  if (broker == context.self) AddFixedSettings(context, *image, &all);
  return all;
}

std::vector<ListedSetting> ListGroupSettings(const Context& context, const std::string& group) {
  constexpr int8_t kFromGroup = 8;
  const ConfigValues values = context.metadata->image()->configs().OfGroup(group).values;
  std::vector<ListedSetting> all;
  for (const ConfigDefinition& definition : metadata::GroupConfigDefinitions()) {
    ListedSetting& setting = all.emplace_back(WithoutValue(definition.name, definition));
    MaybeAddLevel(values, setting.name, kFromGroup, &setting);
    AddLevel(setting.name, definition.default_value, kFromDefault, &setting);
  }
  return all;
}

std::string OwnBrokerSettingName(const std::string& kafka_name) {
  for (const auto& [own, kafka] : kBrokerSettingNames) {
    if (kafka == kafka_name) return std::string(own);
  }
  return kafka_name;
}

const ConfigDefinition* FindAnyDefinition(std::string_view name) {
  for (const metadata::DynamicSetting& setting : metadata::DynamicSettings()) {
    if (setting.definition.name == name) return &setting.definition;
  }
  for (const ConfigDefinition& definition : metadata::GroupConfigDefinitions()) {
    if (definition.name == name) return &definition;
  }
  if (name.starts_with(metadata::kTopicDefaultPrefix))
    name.remove_prefix(metadata::kTopicDefaultPrefix.size());
  return metadata::FindTopicConfigDefinition(name);
}

absl::StatusOr<std::string> OwnValue(const std::string& name,
                                     const std::optional<std::string>& value) {
  if (!value.has_value()) {
    return MakeError(Reason::kInvalidConfig,
                     Cat("Setting '", Shown(name.substr(0, 100)), "' has no value."));
  }
  std::string own(absl::StripAsciiWhitespace(*value));
  const ConfigDefinition* definition = FindAnyDefinition(name);
  const ConfigType type = definition == nullptr ? ConfigType::kString : definition->type;
  if (type == ConfigType::kString || type == ConfigType::kList) return own;
  if (type == ConfigType::kBool) return absl::AsciiStrToLower(own);
  return own.starts_with('+') ? own.substr(1) : own;
}

}  // namespace catamaran::broker::kafka
