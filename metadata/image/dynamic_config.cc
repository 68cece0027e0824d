#include "metadata/image/dynamic_config.h"

#include <algorithm>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/acl_networks.h"
#include "metadata/image/agreed_settings.h"
#include "metadata/image/batch_limit.h"
#include "metadata/image/config_notes.h"
#include "metadata/image/group_config.h"
#include "metadata/image/nearest_name.h"
#include "metadata/image/open_names.h"
#include "metadata/image/safe_defaults.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

constexpr int64_t kDayMs = 86'400'000;
constexpr int64_t kTebibyte = int64_t{1} << 40;
// Low enough for any use, and high enough that an operator can still connect to raise it.
constexpr int64_t kCallLimitMin = 100;

using enum ConfigType;
// Sorted by name. A test compares the ranges with those in broker/config/config_keys.cc.
constexpr DynamicSetting kSettings[] = {
    {{kOpenNamesName, kBool, "false", 0, 0, "", true,
      "true: everybody can use and delete each topic, group and transactional id that no ACL "
      "covers. Never applies to the cluster or to internal topics."},
     false},
    {{"cluster.default_partitions", kInt, "1", 1, kPartitionsPerTopicMax, "", true,
      "Number of partitions of a new topic if its creation doesn't set one."},
     false},
    {{"cluster.default_replication_factor", kInt, "0", 0, 100, "", true,
      "Replication factor of a new topic if its creation doesn't set one. 0: the default of this "
      "version, but never more than the number of brokers."},
     false},
    {{"cluster.leader_rebalance_interval_ms", kLong, "60000", 0, kDayMs, "", true,
      "How often leadership moves back to the preferred leaders, in milliseconds. 0: never."},
     false},
    {{kDeletionEnabledName, kBool, "true", 0, 0, "", true,
      "false: the cluster refuses all requests to delete or purge a topic."},
     false},
    {{"follower.replication.throttled.rate", kLong, "0", 0, INT64_MAX, "", false,
      "Set by Kafka's reassignment tool. Has no effect: only the sender of a copy limits its "
      "speed."},
     true},
    {{kOffsetsRetentionName, kLong, "-1", 60'000, 3'650 * kDayMs, "", true,
      "A consumer group is deleted, with its committed offsets, if it has had no members and no "
      "commits for this long, in milliseconds. -1: offsets stay as long as their topic."},
     false},
    {{"leader.replication.throttled.rate", kLong, "0", 0, INT64_MAX, "", true,
      "Set by Kafka's reassignment tool. While it is above 0, it replaces moves.bytes_per_second."},
     true},
    {{kBatchLimitName, kLong, "8388608", kUsualBatchBytesMax, kBatchLimitMax, "", true,
      "Highest max.message.bytes that counts in any topic, in bytes. The limits for requests and "
      "for decompression follow it. Batches that are stored stay readable if it's lowered."},
     false},
    {{"limits.calls", kInt, "50000", kCallLimitMin, 1'000'000, "", true,
      "Maximum number of concurrent requests and streams of a broker, for all connections "
      "together."},
     true},
    {{"limits.connections", kInt, "10000", kCallLimitMin, 1'000'000, "", true,
      "Maximum number of connections of a broker that have a request or stream in progress."},
     true},
    {{"limits.partitions", kInt, "100000", 1, 1'000'000, "", true,
      "Maximum number of partitions in the cluster."},
     false},
    {{"limits.producers", kInt, "2000000", 1'000, 100'000'000, "", true,
      "Idempotent producers that the partitions of a leader remember, each counted once for each "
      "partition. Only the budgets of principals are parts of it."},
     false},
    {{"limits.streams", kInt, "10000", 1, 1'000'000, "", true,
      "Maximum number of open streams of a broker, for all connections together."},
     true},
    {{"limits.user_percent", kInt, "50", 1, 100, "", true,
      "Budget of each principal with a login: its part of each limit that all share, in percent."},
     false},
    {{"log.level", kString, "info", 0, 0, "debug|info|warning|error", true,
      "Lowest severity that a broker logs."},
     true},
    {{kMirroredNetworksName, kBool, "true", 0, 0, "", true,
      "Whether mirrors copy ACLs whose host is a network. The upgrade of an older cluster sets it "
      "to false if a mirror copies ACLs."},
     false},
    {{"moves.bytes_per_second", kLong, "0", 0, kTebibyte, "", true,
      "Speed limit for copying partitions that move to other brokers, in bytes per second for all "
      "partitions that a broker sends. 0: no limit. A move never ends if producers write faster "
      "than this limit."},
     true},
    {{"moves.partitions", kInt, "20", 1, static_cast<int64_t>(kMovesMax), "", true,
      "Maximum number of partitions that are copied to other brokers at the same time. Further "
      "moves wait."},
     false},
    {{"replica.alter.log.dirs.io.max.bytes.per.second", kLong, "0", 0, INT64_MAX, "", false,
      "Set by Kafka's reassignment tool. Has no effect: a broker has one data directory."},
     true},
    {{"storage.free_bytes_reserve", kLong, "67108864", 0, kTebibyte, "", true,
      "Free space to keep on the disk of a broker, in bytes. When less would be left, writes are "
      "rejected. 0: writes are rejected only when the disk is full."},
     true},
    {{kOldReadsPercentName, kInt, "20", 1, 100, "", true,
      "Part of the time in which a broker reads old records while that slows writes, in percent. A "
      "higher value makes a replay faster, and the slowest writes slower. 100: no limit."},
     true},
    {{kTrashRetentionName, kLong, "86400000", 0, 30 * kDayMs, "", true,
      "How long a deleted topic can be brought back, in milliseconds. 0: it's erased at once. A "
      "change applies to later deletions. The upgrade of an older cluster sets it to 0."},
     false},
};

const DynamicSetting* FindSetting(std::string_view name) {
  const auto* it = std::find_if(std::begin(kSettings), std::end(kSettings),
                                [&](const auto& each) { return each.definition.name == name; });
  return it == std::end(kSettings) ? nullptr : it;
}

std::string_view TopicSettingOf(std::string_view name) {
  return name.starts_with(kTopicDefaultPrefix) ? name.substr(kTopicDefaultPrefix.size())
                                               : std::string_view();
}

absl::Status NoSuchSetting(BrokerId broker, std::string_view name) {
  std::vector<std::string> names;
  for (const DynamicSetting& setting : kSettings) {
    if (broker == kNoBroker || setting.of_broker) names.emplace_back(setting.definition.name);
  }
  if (broker == kNoBroker) {
    for (const ConfigDefinition& definition : TopicConfigDefinitions()) {
      if (CheckCanBeDefault(definition.name).ok())
        names.push_back(Cat(kTopicDefaultPrefix, definition.name));
    }
  }
  const std::vector<std::string_view> views(names.begin(), names.end());
  if (broker == kNoBroker) CATAMARAN_RETURN_IF_ERROR(CheckCanBeDefault(name));
  // "retention.ms" most likely means the default for topics.
  const bool is_topics = broker == kNoBroker && FindTopicConfigDefinition(name) != nullptr;
  const std::string nearest =
      is_topics ? Cat(kTopicDefaultPrefix, name) : std::string(NearestName(name, views));
  const std::string shown = Shown(name.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a setting that can be changed at run time",
                       broker == kNoBroker ? "" : " for a broker", ".", DidYouMean(name, nearest),
                       " Other settings are in the brokers' configuration files and take effect "
                       "when a broker starts."),
                   {{"config", shown}, {"nearest", nearest}});
}

}  // namespace

std::span<const DynamicSetting> DynamicSettings() { return kSettings; }

const ConfigDefinition* FindClusterSetting(std::string_view name) {
  const DynamicSetting* setting = FindSetting(name);
  return setting != nullptr ? &setting->definition
                            : FindTopicConfigDefinition(TopicSettingOf(name));
}

std::string_view BuiltInDefault(const DynamicConfigs& configs, const ConfigDefinition& definition) {
  const bool was_week =
      definition.name == "retention.ms" || definition.name == kOffsetsRetentionName;
  return was_week && configs.keeps_a_week ? kWeekMsText : definition.default_value;
}

absl::Status CheckDynamicConfigName(BrokerId broker, std::string_view name) {
  CATAMARAN_RETURN_IF_ERROR(CheckCanBeDefault(TopicSettingOf(name)));
  const DynamicSetting* setting = FindSetting(name);
  const bool is_topics = FindTopicConfigDefinition(TopicSettingOf(name)) != nullptr;
  if (setting == nullptr && !is_topics) return NoSuchSetting(broker, name);
  if (broker == kNoBroker || (setting != nullptr && setting->of_broker)) return absl::OkStatus();
  return MakeError(
      Reason::kInvalidConfig,
      Cat("Setting '", name, "' applies to all brokers. Change it for the cluster, not for broker ",
          broker.value(), "."),
      {{"config", std::string(name)}});
}

absl::Status ValidateDynamicConfig(BrokerId broker, std::string_view name, std::string_view value) {
  CATAMARAN_RETURN_IF_ERROR(CheckDynamicConfigName(broker, name));
  if (const DynamicSetting* setting = FindSetting(name); setting != nullptr) {
    return ValidateConfigValue(setting->definition, value);
  }
  return ValidateTopicConfig(TopicSettingOf(name), value);
}

std::optional<std::string> DynamicValue(const DynamicConfigs& configs, BrokerId broker,
                                        std::string_view name) {
  const auto of_broker = configs.brokers.find(broker);
  const std::string key(name);
  for (const ScopedConfigs* scope :
       {of_broker == configs.brokers.end() ? nullptr : &of_broker->second, &configs.cluster}) {
    if (scope == nullptr) continue;
    const auto it = scope->values.find(key);
    // A value that this version can't read counts as not set.
    if (it != scope->values.end() && ValidateDynamicConfig(kNoBroker, name, it->second).ok()) {
      return it->second;
    }
  }
  return std::nullopt;
}

std::optional<int64_t> DynamicNumber(const DynamicConfigs& configs, BrokerId broker,
                                     std::string_view name) {
  const std::optional<std::string> text = DynamicValue(configs, broker, name);
  return text ? ParseNumber<int64_t>(*text) : std::nullopt;
}

ConfigValues ClusterTopicDefaults(const DynamicConfigs& configs) {
  ConfigValues defaults;
  for (const auto& [name, value] : configs.cluster.values) {
    const std::string_view setting = TopicSettingOf(name);
    if (!setting.empty()) defaults.emplace(setting, value);
  }
  return defaults;
}

TopicDefaults WithClusterDefaults(const DynamicConfigs& configs, const TopicDefaults& own) {
  TopicDefaults defaults = ClusterTopicDefaults(configs);
  defaults.merge(InPlaceOfOwn(configs.agreed, own, kTopicDefaultPrefix));  // those not set yet
  if (configs.keeps_a_week) defaults.try_emplace("retention.ms", kWeekMsText);
  return defaults;
}

int64_t OffsetsRetentionMs(const DynamicConfigs& configs, int64_t own) {
  if (const auto set = DynamicNumber(configs, kNoBroker, kOffsetsRetentionName)) return *set;
  ConfigValues agreed =
      InPlaceOfOwn(configs.agreed, AsReported(configs, {{kOffsetsRetentionName, Cat(own)}}));
  agreed.try_emplace(kOffsetsRetentionName,
                     BuiltInDefault(configs, *FindClusterSetting(kOffsetsRetentionName)));
  return ParseNumber<int64_t>(agreed.at(kOffsetsRetentionName)).value_or(own);
}

ControllerLimits WithClusterLimits(const DynamicConfigs& configs, const ControllerLimits& own) {
  ControllerLimits limits = own;
  limits.topic_defaults = WithClusterDefaults(configs, own.topic_defaults);
  if (configs.cluster.values.empty()) return limits;
  const auto number = [&](std::string_view name, int64_t otherwise) {
    return DynamicNumber(configs, kNoBroker, name).value_or(otherwise);
  };
  limits.partitions_max = number("limits.partitions", own.partitions_max);
  limits.default_partition_count =
      static_cast<int32_t>(number("cluster.default_partitions", own.default_partition_count));
  limits.default_replication_factor = static_cast<int32_t>(
      number("cluster.default_replication_factor", own.default_replication_factor));
  limits.moves_max = static_cast<int32_t>(number("moves.partitions", own.moves_max));
  return limits;
}

std::vector<DescribedSetting> DescribeDynamicConfig(const DynamicConfigs& configs, BrokerId broker,
                                                    const std::optional<ConfigValues>& own) {
  const ConfigValues configured = InPlaceOfOwn(configs.agreed, own.value_or(ConfigValues()));
  const auto describe = [&](std::string name, const ConfigDefinition& definition) {
    DescribedSetting described{std::move(name), "", ConfigOrigin::kUnknown, definition.meaning};
    if (auto value = DynamicValue(configs, broker, described.name); value.has_value()) {
      const bool of_broker = broker != kNoBroker && configs.Of(broker).values.count(described.name);
      described.value = *std::move(value);
      described.origin = of_broker ? ConfigOrigin::kBrokerOverride : ConfigOrigin::kCluster;
    } else if (own.has_value()) {
      const auto it = configured.find(described.name);
      const std::string_view built_in = BuiltInDefault(configs, definition);
      // Brokers report the offsets' retention also if it isn't configured.
      const bool is_default = it == configured.end() ||
                              (described.name == kOffsetsRetentionName && it->second == built_in);
      described.value = is_default ? std::string(built_in) : it->second;
      described.origin = is_default ? ConfigOrigin::kDefault : ConfigOrigin::kBroker;
    }
    if (described.origin != ConfigOrigin::kUnknown) {
      described.note = NoteOnValue(definition, described.value, BatchLimitOf(configs));
    }
    return described;
  };
  std::vector<DescribedSetting> all;
  for (const DynamicSetting& setting : kSettings) {
    if (broker != kNoBroker && !setting.of_broker) continue;
    all.push_back(describe(std::string(setting.definition.name), setting.definition));
  }
  if (broker != kNoBroker) return all;
  for (const ConfigDefinition& definition : TopicConfigDefinitions()) {
    if (CheckCanBeDefault(definition.name).ok())
      all.push_back(describe(Cat(kTopicDefaultPrefix, definition.name), definition));
  }
  std::stable_sort(all.begin(), all.end(),
                   [](const auto& a, const auto& b) { return a.name < b.name; });
  return all;
}

std::vector<DescribedSetting> DescribeGroupConfig(const ConfigValues& values) {
  std::vector<DescribedSetting> all;
  for (const ConfigDefinition& definition : GroupConfigDefinitions()) {
    const auto it = values.find(std::string(definition.name));
    const std::string value(it == values.end() ? definition.default_value : it->second);
    all.push_back({std::string(definition.name), value,
                   it == values.end() ? ConfigOrigin::kDefault : ConfigOrigin::kGroup,
                   definition.meaning, NoteOnValue(definition, value)});
  }
  return all;
}

}  // namespace catamaran::metadata
