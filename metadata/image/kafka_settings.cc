#include "metadata/image/kafka_settings.h"

#include <algorithm>
#include <optional>

#include "base/text.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::metadata {
namespace {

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

}  // namespace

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
