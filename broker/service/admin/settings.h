// Settings of topics, and those of the cluster, of brokers and of groups that take effect without a
// restart.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/service/service_context.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {

// Selects the settings of `group` if it's set, else of `broker` if it's set, else of the cluster.
struct SettingsScope {
  BrokerId broker = kNoBroker;
  std::optional<std::string> group;
};

struct DescribedSettings {
  std::vector<metadata::DescribedSetting> all;
  MetadataRevision version{0};
};

// Errors: a denial, kInvalidArgument for a group's name, kUnknownBroker.
absl::Status CheckScope(const ServiceContext& context, const Caller& caller, Operation operation,
                        const SettingsScope& scope);
// Returns the errors of CheckScope.
absl::StatusOr<DescribedSettings> DescribeSettings(const ServiceContext& context,
                                                   const Caller& caller,
                                                   const SettingsScope& scope);
// Replies with the settings after the change. Errors: those of SubmitChange.
void UpdateSettings(const ServiceContext& context, const Caller& caller,
                    metadata::UpdateConfigCommand command, metadata::CommandOptions options,
                    Reply<DescribedSettings> reply);

// A group or a subject that has settings.
struct ConfiguredName {
  bool is_subject = false;
  std::string name;
};
// Those after `after` whose settings the caller can read, at most `count_max`. Groups come first.
absl::StatusOr<std::vector<ConfiguredName>> ListConfigured(const ServiceContext& context,
                                                           const Caller& caller,
                                                           const ConfiguredName& after,
                                                           size_t count_max);

// Returns the effective values and origins of the settings of a topic that was found for the
// caller. Empty unless the caller can describe the topic's settings.
std::vector<metadata::DescribedConfig> SettingsOfTopic(const ServiceContext& context,
                                                       const Caller& caller,
                                                       const metadata::TopicState& topic);

}  // namespace catamaran::broker
