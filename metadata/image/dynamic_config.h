// Settings that take effect without a restart: one table with their names, valid values and scopes.
// A setting has the first value that is set in this order: the broker's setting, the cluster's
// setting, the configuration that the broker was started with, the built-in default. Settings that
// are also in that configuration have the same name there. For some, what all brokers have agreed
// on counts in place of each one's configuration (agreed_settings.h).
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "metadata/image/commands.h"
#include "metadata/image/config_values.h"
#include "metadata/image/image.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

// For example, "topic.retention.ms" is the default for topics that don't set retention.ms.
inline constexpr std::string_view kTopicDefaultPrefix = "topic.";
inline constexpr char kOldReadsPercentName[] = "storage.old_reads_percent";

struct DynamicSetting {
  ConfigDefinition definition;
  bool of_broker = false;  // can also be set for single brokers
};
// Sorted by name, without the defaults of topics.
std::span<const DynamicSetting> DynamicSettings();

// One of them, or the default of a topic setting. nullptr: there is none.
const ConfigDefinition* FindClusterSetting(std::string_view name);

// The value of a setting of the cluster or of a topic that nobody has set, at the cluster's feature
// level. The definition has that of the highest level.
std::string_view BuiltInDefault(const DynamicConfigs& configs, const ConfigDefinition& definition);

// kInvalidConfig: an unknown name (the message suggests the nearest one), a cluster setting for a
// broker, or an invalid value. `broker`: kNoBroker for the cluster.
absl::Status ValidateDynamicConfig(BrokerId broker, std::string_view name, std::string_view value);
absl::Status CheckDynamicConfigName(BrokerId broker, std::string_view name);

// The effective value for `broker` (kNoBroker: for the whole cluster). nullopt: none was set at run
// time.
std::optional<std::string> DynamicValue(const DynamicConfigs& configs, BrokerId broker,
                                        std::string_view name);
std::optional<int64_t> DynamicNumber(const DynamicConfigs& configs, BrokerId broker,
                                     std::string_view name);

// The cluster's defaults for topics. The keys are the names of the topic settings.
ConfigValues ClusterTopicDefaults(const DynamicConfigs& configs);
// The same, and for the other settings what the brokers have agreed on, or else `own`.
TopicDefaults WithClusterDefaults(const DynamicConfigs& configs, const TopicDefaults& own);
// groups.offsets_retention_ms, on a broker whose configuration has `own`. -1: no limit.
int64_t OffsetsRetentionMs(const DynamicConfigs& configs, int64_t own);
// `own`, overridden by the cluster's settings.
ControllerLimits WithClusterLimits(const DynamicConfigs& configs, const ControllerLimits& own);

struct DescribedSetting {
  std::string name;
  std::string value;
  ConfigOrigin origin = ConfigOrigin::kDefault;
  std::string_view meaning;
  std::string note = {};  // see metadata/image/config_notes.h
};
// All settings of the scope, sorted by name. `own`: the values in the answering broker's
// configuration that differ from their defaults. nullopt: the settings are those of another broker,
// whose configuration isn't known. Settings that weren't set at run time then have no value and the
// origin kUnknown.
std::vector<DescribedSetting> DescribeDynamicConfig(const DynamicConfigs& configs, BrokerId broker,
                                                    const std::optional<ConfigValues>& own);
// All settings of a group that has `values`, sorted by name.
std::vector<DescribedSetting> DescribeGroupConfig(const ConfigValues& values);

}  // namespace catamaran::metadata
