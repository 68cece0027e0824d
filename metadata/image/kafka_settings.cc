#include "metadata/image/kafka_settings.h"

#include <algorithm>
#include <optional>

#include "base/error.h"
#include "base/text.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/topic_places.h"

namespace catamaran::metadata {
namespace {

bool NeedsKafkaSettingsLevel(std::string_view name, std::string_view value) {
  if (name == "cleanup.policy") return value.empty();
  if (name == "compression.type") return value != "producer";
  if (name == "max.message.bytes") return ParseNumber<int64_t>(value) > kUsualBatchBytesMax;
  if (name == "remote.storage.enable") return value == "true";
  if (name == "retention.bytes") return ParseNumber<int64_t>(value) < -1;
  return name == "errors.deadletterqueue.group.enable" || name == "internal.segment.bytes" ||
         name == "max.decompressed.message.bytes" || name == "message.format.version" ||
         name == "message.timestamp.difference.max.ms" || name.starts_with("remote.copy.lag.");
}

std::string StoredDurability(const ConfigValues& configs) {
  const auto it = configs.find(kDurabilityName);
  return it == configs.end() ? "sync" : it->second;
}

bool FlushesEach(const ConfigValues& configs) {
  const auto it = configs.find(kFlushMessagesName);
  return it != configs.end() && ParseNumber<int64_t>(it->second) == 1;
}

std::optional<std::string> AskedDurability(const ConfigValues& configs) {
  if (configs.contains(kDurabilityName)) return StoredDurability(configs);
  return FlushesEach(configs) ? std::optional<std::string>("sync") : std::nullopt;
}

int32_t LevelOfSetting(std::string_view name, std::string_view value) {
  constexpr size_t kOldValueBytesMax = 16 << 10;
  if (IsSchemaSetting(name)) {
    return value == "strict" ? kFeatureLevelOfForeignSchemas : kFeatureLevelOfSchemas;
  }
  if (name == kWritesName) return kFeatureLevelOfMirrors;
  if (name == kTableName || name == kTableBytesName) return kFeatureLevelOfTables;
  if (name == kProtectedName) return kFeatureLevelOfTrash;
  if (value.size() > kOldValueBytesMax) return kFeatureLevelOfLongValues;
  return NeedsKafkaSettingsLevel(name, value) ? kFeatureLevelOfKafkaSettings : 0;
}

}  // namespace

absl::Status CheckSettingsLevel(const ConfigValues& configs, int32_t feature_level) {
  for (const auto& [name, value] : configs) {
    const int32_t level = LevelOfSetting(name, value);
    if (feature_level >= level) continue;
    return MakeError(Reason::kUnsupportedVersion,
                     Cat("'", name, "=", value.substr(0, 100), "' needs feature level ", level,
                         ", and the cluster uses ", feature_level,
                         ". Upgrade all brokers, then run 'catamaran cluster finalize-upgrade'."),
                     {{"feature_level", Cat(feature_level)}});
  }
  return absl::OkStatus();
}

void SetFirstDurability(const ConfigValues& defaults, ConfigValues* configs) {
  std::optional<std::string> durability = AskedDurability(*configs);
  if (!durability.has_value()) durability = AskedDurability(defaults);
  if (durability.has_value()) (*configs)[kDurabilityName] = *durability;
}

void AlignDurability(const ConfigValues& set, ConfigValues* after) {
  if (const std::optional<std::string> asked = AskedDurability(set)) {
    (*after)[kDurabilityName] = *asked;
    const bool contradicts = *asked == "async" && FlushesEach(*after) && !FlushesEach(set);
    if (contradicts) after->erase(kFlushMessagesName);
  }
}

std::string FlushMessagesOf(const ConfigValues& configs) {
  return StoredDurability(configs) == "sync" ? "1" : Cat(INT64_MAX);
}

int64_t MoveBytesPerSecond(const DynamicConfigs& configs, BrokerId broker) {
  constexpr int64_t kRateMax = int64_t{1} << 40;  // as for moves.bytes_per_second
  const auto throttle = DynamicNumber(configs, broker, "leader.replication.throttled.rate");
  if (throttle > 0) return std::min(*throttle, kRateMax);
  return DynamicNumber(configs, broker, "moves.bytes_per_second").value_or(0);
}

}  // namespace catamaran::metadata
