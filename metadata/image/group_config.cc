#include "metadata/image/group_config.h"

#include <algorithm>
#include <chrono>
#include <vector>

#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "metadata/image/nearest_name.h"

namespace catamaran::metadata {
namespace {

constexpr char kHeartbeatIntervalName[] = "consumer.heartbeat.interval.ms";
constexpr char kSessionTimeoutName[] = "consumer.session.timeout.ms";

constexpr ConfigDefinition kGroupDefinitions[] = {
    {"consumer.assignment.interval.ms", ConfigType::kInt, "0", 0, INT32_MAX, "", false,
     "Minimum time between two assignments. The coordinator always assigns at once."},
    {"consumer.assignor.offload.enable", ConfigType::kBool, "false", 0, 0, "", false,
     "Whether another thread computes assignments."},
    {kHeartbeatIntervalName, ConfigType::kInt, "5000", 100, 600'000, "", true,
     "How often a member sends heartbeats, in milliseconds. It's at most a third of the session "
     "timeout, and shorter while the group rebalances."},
    {kSessionTimeoutName, ConfigType::kInt, "45000", 1'000, 1'800'000, "", true,
     "A member that sends no heartbeat for this long is removed, in milliseconds."},
};

}  // namespace

std::span<const ConfigDefinition> GroupConfigDefinitions() { return kGroupDefinitions; }

absl::StatusOr<const ConfigDefinition*> FindGroupConfigDefinition(std::string_view name) {
  std::vector<std::string_view> names;
  for (const ConfigDefinition& definition : kGroupDefinitions) {
    if (definition.name == name) return &definition;
    names.push_back(definition.name);
  }
  const std::string nearest(NearestName(name, names));
  const std::string shown = Shown(name.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a group setting.", DidYouMean(name, nearest)),
                   {{"config", shown}, {"nearest", nearest}});
}

absl::Status CheckConfiguredGroupId(const std::string& group) {
  if (!group.empty() && group.size() <= kConfiguredGroupIdBytesMax && IsUtf8(group)) {
    return absl::OkStatus();
  }
  return MakeError(
      Reason::kInvalidArgument,
      Cat("The group id isn't valid: use 1 to ", kConfiguredGroupIdBytesMax, " bytes of UTF-8."),
      {{"field", "group_id"}, {"limit", Cat(kConfiguredGroupIdBytesMax)}});
}

absl::Status ValidateGroupConfigs(const ConfigValues& configs) {
  for (const auto& [name, value] : configs) {
    CATAMARAN_ASSIGN_OR_RETURN(const ConfigDefinition* definition, FindGroupConfigDefinition(name));
    CATAMARAN_RETURN_IF_ERROR(ValidateConfigValue(*definition, value));
  }
  const auto interval = configs.find(kHeartbeatIntervalName);
  const int64_t most = EffectiveGroupConfig(configs).session_timeout / std::chrono::milliseconds(3);
  if (interval == configs.end() || ParseNumber<int64_t>(interval->second) <= most) {
    return absl::OkStatus();
  }
  return MakeError(Reason::kInvalidConfig,
                   Cat(kHeartbeatIntervalName, " is ", interval->second, ", but can be at most ",
                       most, ", a third of ", kSessionTimeoutName, "."),
                   {{"config", kHeartbeatIntervalName}, {"value", interval->second}});
}

GroupConfig EffectiveGroupConfig(const ConfigValues& configs) {
  const auto duration = [&configs](const char* name) -> Duration {
    const auto it = configs.find(name);
    std::optional<int64_t> ms =
        it == configs.end() ? std::nullopt : ParseNumber<int64_t>(it->second);
    if (!ms) ms = ParseNumber<int64_t>((*FindGroupConfigDefinition(name))->default_value);
    return std::chrono::milliseconds(*ms);
  };
  const Duration timeout = duration(kSessionTimeoutName);
  return {timeout, std::min(duration(kHeartbeatIntervalName), timeout / 3)};
}

}  // namespace catamaran::metadata
