// Settings of consumer groups, under Kafka's names. They apply to members that use Kafka's consumer
// protocol (KIP-848), which can't choose these values themselves. They are stored in the metadata,
// apart from the group: they can be set before it exists, and stay when it's deleted.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/clock.h"
#include "metadata/image/config_values.h"
#include "metadata/image/topic_config.h"

namespace catamaran::metadata {

inline constexpr size_t kGroupsWithConfigsMax = 10'000;
inline constexpr size_t kConfiguredGroupIdBytesMax = 1'024;

// Sorted by name.
std::span<const ConfigDefinition> GroupConfigDefinitions();
// kInvalidConfig: an unknown name. The message suggests the nearest one.
absl::StatusOr<const ConfigDefinition*> FindGroupConfigDefinition(std::string_view name);
// kInvalidArgument.
absl::Status CheckConfiguredGroupId(const std::string& group);
// Validates each setting, and their combination.
absl::Status ValidateGroupConfigs(const ConfigValues& configs);

struct GroupConfig {
  Duration session_timeout{0};     // consumer.session.timeout.ms
  Duration heartbeat_interval{0};  // consumer.heartbeat.interval.ms
};
GroupConfig EffectiveGroupConfig(const ConfigValues& configs);

}  // namespace catamaran::metadata
