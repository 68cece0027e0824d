// What a broker says when it's given Kafka's configuration. Each text names the command that
// translates it, and none has a value from the input. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace catamaran::broker {

inline constexpr std::string_view kFromKafkaHint =
    "'catamarand from-kafka FILE' translates a server.properties, and says what becomes of each "
    "key.";

// Whether `name`, which isn't one of our keys, is one of Kafka's. It can have '_' or '-' for '.'.
bool IsKeyOfKafka(std::string_view name);

// Whether `text`, which isn't TOML, is a server.properties: it has a key that only Kafka has, and
// no section.
bool IsServerProperties(std::string_view text);

// A warning about the variables that would configure a broker of Kafka. Empty: there are none. They
// don't stop a broker, since they can be meant for another program.
std::string KafkaVariablesWarning(const std::map<std::string, std::string>& environment);

}  // namespace catamaran::broker
