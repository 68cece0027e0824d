// Settings of the cluster, of brokers and of groups.
#include <optional>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/budgets.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/group_config.h"
#include "metadata/image/queue_author.h"
#include "metadata/image/retention_rules.h"
#include "metadata/image/safe_defaults.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

std::string NameOf(const UpdateConfigCommand& command) {
  if (command.group) return Cat("group '", Shown(*command.group), "'");
  return command.broker == kNoBroker ? "the cluster" : Cat("broker ", command.broker.value());
}

// Which of the command's settings need kFeatureLevelOfSafeDefaults. nullptr: none.
const char* SettingsOfSafeDefaults(const UpdateConfigCommand& command) {
  const auto offsets_kept = command.set.find(kOffsetsRetentionName);
  if (offsets_kept != command.set.end() && offsets_kept->second == "-1")
    return "of committed offsets to no limit";
  if (command.group && command.set.contains(kDeadRecordsName)) return "of dead records in queues";
  return nullptr;
}

absl::Status CheckScope(const UpdateConfigCommand& command, const MetadataImage& image) {
  const char* const which = SettingsOfSafeDefaults(command);
  if (which != nullptr && image.feature_level() < kFeatureLevelOfSafeDefaults) {
    return MakeError(
        Reason::kUnsupportedVersion,
        Cat("Changing settings ", which, " needs feature level ", kFeatureLevelOfSafeDefaults,
            ", and the cluster uses ", image.feature_level(),
            ". Upgrade all brokers, then run 'catamaran cluster finalize-upgrade'."),
        {{"feature_level", Cat(image.feature_level())}});
  }
  if (command.group) return CheckConfiguredGroupId(*command.group);
  if (command.broker == kNoBroker || image.brokers().count(command.broker) > 0) {
    return absl::OkStatus();
  }
  const std::string id = Cat(command.broker.value());
  return MakeError(
      Reason::kUnknownBroker,
      Cat("There is no broker ", id, ". List the brokers with 'catamaran broker list'."),
      {{"broker_id", id}});
}

absl::StatusOr<ConfigValues> ValuesAfter(const UpdateConfigCommand& command,
                                         const ScopedConfigs& before) {
  if (command.expected_version && *command.expected_version != before.version) {
    return MakeError(Reason::kVersionMismatch,
                     Cat("The settings of ", NameOf(command), " are at version ",
                         before.version.value(), ", not ", command.expected_version->value(),
                         ": they were changed in the meantime. Nothing was changed by this "
                         "request. Read the settings again, then retry."),
                     {{"version", Cat(before.version.value())}});
  }
  if (command.set.size() + command.remove.size() > kTopicConfigsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The request has too many settings. The limit is ", kTopicConfigsMax, "."),
                     {{"max", Cat(kTopicConfigsMax)}});
  }
  ConfigValues after = before.values;
  for (const auto& [name, value] : command.set) {
    if (!command.group) {
      CATAMARAN_RETURN_IF_ERROR(ValidateDynamicConfig(command.broker, name, value));
    }
    after[name] = value;
  }
  for (const std::string& name : command.remove) {
    // Settings that an older version has set can be removed, even if this version doesn't know
    // them.
    if (after.count(name) == 0) {
      CATAMARAN_RETURN_IF_ERROR(command.group ? FindGroupConfigDefinition(name).status()
                                              : CheckDynamicConfigName(command.broker, name));
    }
    if (command.set.count(name) > 0) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("Setting '", name, "' is both set and removed. Do only one of them."),
                       {{"config", name}});
    }
    after.erase(name);
  }
  if (!command.group) return after;
  CATAMARAN_RETURN_IF_ERROR(ValidateGroupConfigs(after));
  if (EffectiveQueueConfig(after).dead_letter_topic.empty()) after.erase(kDeadLetterAuthorName);
  return after;
}

void AddRecord(const UpdateConfigCommand& command, const std::string& owner,
               const std::string& name, const std::string* value, std::vector<Record>* records) {
  const auto fill = [&](auto* setting) {
    setting->set_name(name);
    if (value != nullptr) setting->set_value(*value);
    return setting;
  };
  Record& record = records->emplace_back();
  if (command.group) {
    fill(record.mutable_group_config())->set_group_id(*command.group);
    record.mutable_group_config()->set_owner(owner);
  } else if (command.broker != kNoBroker) {
    fill(record.mutable_broker_config())->set_broker_id(command.broker.value());
  } else {
    fill(record.mutable_cluster_config());
  }
}

absl::Status WithAdvice(const absl::Status& status, std::string_view advice) {
  if (status.ok()) return status;
  return MakeError(ReasonOf(status), Cat(status.message(), advice),
                   GetErrorDetail(status)->metadata);
}

// A rolling restart can't be refused. So a protected topic gets the former defaults as its own
// settings, where the new ones would delete records.
ConfigValues WithProtectedDefaults(const TopicState& topic, const TopicDefaults& before,
                                   const TopicDefaults& after) {
  ConfigValues configs = topic.configs;
  if (CheckProtection(topic, before, configs, after).ok()) return configs;
  for (const char* name : kRetentionSettings) {
    const std::string value(EffectiveTopicSetting(name, topic.configs, before));
    if (value != EffectiveTopicSetting(name, topic.configs, after)) configs[name] = value;
  }
  return configs;
}

}  // namespace

absl::Status CheckProtection(const TopicState& topic, const TopicDefaults& old_defaults,
                             const ConfigValues& configs, const TopicDefaults& defaults) {
  if (!IsProtected(topic.configs)) return absl::OkStatus();
  const RetentionCut cut = CompareRetention(topic, RetentionOf(topic.configs, old_defaults),
                                            RetentionOf(configs, defaults));
  if (cut.reasons.empty()) return absl::OkStatus();
  return ProtectionError(topic, Cat("it can't keep fewer records (", cut.reasons.front(), ")"));
}

void ChangeTopicConfigs(const TopicState& topic, ConfigValues after, const MetadataImage& image,
                        const ControllerLimits& limits, std::vector<Record>* records) {
  auto add = [&](const std::string& name) {
    auto* config = records->emplace_back().mutable_topic_config();
    config->set_topic_id(topic.id.uuid.ToBytes());
    config->set_name(name);
    return config;
  };
  for (const auto& [name, value] : after) {
    auto it = topic.configs.find(name);
    if (it == topic.configs.end() || it->second != value) add(name)->set_value(value);
  }
  for (const auto& [name, value] : topic.configs) {
    if (after.count(name) == 0) add(name);
  }
  // With a lower minimum, eligible replicas might no longer be needed.
  TopicState changed = topic;
  changed.configs = std::move(after);
  ChangePartitions(changed, image, limits, AfterConfigChange(image, limits.topic_defaults),
                   records);
}

absl::StatusOr<Decision> Decide(const UpdateConfigCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_RETURN_IF_ERROR(CheckScope(command, image));
  const ScopedConfigs before =
      command.group ? image.configs().OfGroup(*command.group) : image.configs().Of(command.broker);
  CATAMARAN_ASSIGN_OR_RETURN(ConfigValues after, ValuesAfter(command, before));
  const bool adds_group = command.group && before.values.empty() && !after.empty();
  const std::string& owner = adds_group ? command.owner : before.owner;
  CATAMARAN_RETURN_IF_ERROR(CheckBudget(image, owner, BudgetKind::kGroupSettings, adds_group));
  if (adds_group && image.configs().groups.size() >= kGroupsWithConfigsMax) {
    return MakeError(Reason::kLimitExceeded,
                     Cat(kGroupsWithConfigsMax,
                         " groups have settings, which is the limit. Reset "
                         "the settings of groups that aren't used anymore."),
                     {{"max", Cat(kGroupsWithConfigsMax)}});
  }
  Decision decision;
  decision.configs_of = command.broker;
  decision.configs_of_group = command.group;
  for (const auto& [name, value] : after) {
    const auto it = before.values.find(name);
    if (it != before.values.end() && it->second == value) continue;
    AddRecord(command, owner, name, &value, &decision.records);
  }
  for (const auto& [name, value] : before.values) {
    if (after.count(name) == 0) AddRecord(command, owner, name, nullptr, &decision.records);
  }
  if (command.group || command.broker != kNoBroker || decision.records.empty()) return decision;
  // With a lower min.insync.replicas, eligible replicas might no longer be needed.
  DynamicConfigs configs = image.configs();
  configs.cluster.values = std::move(after);
  ControllerLimits changed = limits;
  changed.topic_defaults = WithClusterDefaults(configs, limits.topic_defaults);
  const TopicDefaults old_defaults = WithClusterDefaults(image.configs(), limits.topic_defaults);
  for (const TopicRef& topic : image.stored_topics()) {
    CATAMARAN_RETURN_IF_ERROR(WithAdvice(
        CheckProtection(*topic, old_defaults, topic->configs, changed.topic_defaults),
        " To change only the default, first give this topic its present value as its own."));
    CATAMARAN_RETURN_IF_ERROR(WithAdvice(
        CheckTierSettings(*topic, old_defaults, topic->configs, changed.topic_defaults, image),
        AdviceIfInTrash(*topic)));
    ChangePartitions(*topic, image, changed, AfterConfigChange(image, changed.topic_defaults),
                     &decision.records);
  }
  return decision;
}

absl::StatusOr<Decision> Decide(const ReportSettingsCommand& command, const MetadataImage& image,
                                const ControllerLimits& limits, Random&) {
  CATAMARAN_ASSIGN_OR_RETURN(const BrokerInfo* broker,
                             FindLife(command.broker, command.epoch, image));
  if (command.settings.size() > kReportedSettingsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("A broker can report at most ", kReportedSettingsMax, " settings."),
                     {{"max", Cat(kReportedSettingsMax)}});
  }
  Decision decision{.answer = BrokerAnswer{command.epoch}};
  if (broker->settings && *broker->settings == command.settings) return decision;
  WriteBrokerSettings(command.broker, command.settings,
                      decision.records.emplace_back().mutable_broker_settings());
  DynamicConfigs configs = image.configs().OfClusterOnly();
  configs.agreed = AgreedAfterReport(image, command.broker, command.settings, limits.members);
  if (configs.agreed == image.configs().agreed) return decision;
  WriteAgreedSettings(configs.agreed, decision.records.emplace_back().mutable_agreed_settings());
  const TopicDefaults before = WithClusterDefaults(image.configs(), limits.topic_defaults);
  const ControllerLimits changed = WithClusterLimits(configs, limits);
  if (changed.topic_defaults == before) return decision;
  for (const TopicRef& topic : image.stored_topics()) {
    ChangeTopicConfigs(*topic, WithProtectedDefaults(*topic, before, changed.topic_defaults), image,
                       changed, &decision.records);
  }
  return decision;
}

}  // namespace catamaran::metadata
