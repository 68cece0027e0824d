// The keys of Kafka's brokers: those of version 4.4, and the usual ones of the versions with
// ZooKeeper, of Confluent and of other vendors. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace catamaran::broker {

// What becomes of a key in a translation. A report lists them in this order.
enum class KeyFate : uint8_t { kTaken, kNotNeeded, kNoEqual, kUnknown, kRefused };

// What holds for a key unless a rule of the translation (rules.h) reads its value.
struct KafkaKey {
  KeyFate fate = KeyFate::kUnknown;
  std::string_view reason;  // sentences: why it isn't needed, or what to do
};

// Also finds a key behind "listener.name.NAME." and a mechanism. nullopt: Kafka has no such key.
std::optional<KafkaKey> FindKafkaKey(std::string_view key);

// The known key that is spelled almost like `key`. Empty: there is none.
std::string SimilarKafkaKey(std::string_view key);

// The key that a variable stands for in Kafka's images: log.retention.hours for
// KAFKA_LOG_RETENTION_HOURS, and likewise after KAFKA_CFG_ or CATAMARAN_. Empty: no known key.
std::string KafkaKeyOfVariable(std::string_view variable);

}  // namespace catamaran::broker
