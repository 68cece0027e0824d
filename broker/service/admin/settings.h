// Settings of topics, and those of the cluster, of brokers and of groups that take effect without a
// restart.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "broker/service/service_context.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {

// Whose settings are meant: a group's, else a broker's, else the cluster's.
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
// Errors: those of CheckScope.
absl::StatusOr<DescribedSettings> DescribeSettings(const ServiceContext& context,
                                                   const Caller& caller,
                                                   const SettingsScope& scope);
// Replies with the settings after the change. Errors: those of SubmitChange.
void UpdateSettings(const ServiceContext& context, const Caller& caller,
                    metadata::UpdateConfigCommand command, metadata::CommandOptions options,
                    Reply<DescribedSettings> reply);

// Of a topic that was found for the caller: the effective values and their origins. None unless the
// caller can describe its settings.
std::vector<metadata::DescribedConfig> SettingsOfTopic(const ServiceContext& context,
                                                       const Caller& caller,
                                                       const metadata::TopicState& topic);

}  // namespace catamaran::broker
