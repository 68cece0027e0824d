#include "broker/config/kafka/hints.h"

#include <algorithm>
#include <vector>

#include "base/text.h"
#include "broker/config/config_keys.h"
#include "broker/config/kafka/known_keys.h"
#include "broker/config/kafka/properties.h"

namespace catamaran::broker {

bool IsKeyOfKafka(std::string_view name) {
  std::string dotted(name);
  std::replace_if(
      dotted.begin(), dotted.end(), [](char c) { return c == '_' || c == '-'; }, '.');
  // "port" and "listeners" are as likely to be guesses at our keys.
  return dotted.find('.') != std::string::npos &&
         (FindKafkaKey(name).has_value() || FindKafkaKey(dotted).has_value());
}

bool IsServerProperties(std::string_view text) {
  const absl::StatusOr<std::vector<Property>> properties = ReadProperties(text);
  if (!properties.ok()) return false;
  bool has_key = false;
  for (const Property& property : *properties) {
    if (property.key.starts_with('[')) return false;
    has_key = has_key || (FindKey(property.key) == nullptr && FindKafkaKey(property.key));
  }
  return has_key;
}

std::string KafkaVariablesWarning(const std::map<std::string, std::string>& environment) {
  constexpr int kNamedMax = 10;
  std::string names;
  int count = 0;
  for (const auto& [variable, value] : environment) {
    const std::string key = KafkaKeyOfVariable(variable);
    // Kubernetes sets KAFKA_PORT for a service named kafka.
    if (key.empty() || key == "port" || variable == EnvironmentName("node.id")) continue;
    if (++count <= kNamedMax) names += Cat(count == 1 ? "" : ", ", Shown(variable.substr(0, 100)));
  }
  if (count == 0) return "";
  if (count > kNamedMax) names += Cat(" and ", count - kNamedMax, " more");
  return Cat("The environment has settings of Kafka, which have no effect here: ", names,
             ". Write them as a server.properties. ", kFromKafkaHint);
}

}  // namespace catamaran::broker
