// Rules for the settings that exist for Kafka's clients.
//
// Only durability=async lets records be acknowledged before they are synced. flush.messages=1 asks
// for the opposite, so the controller writes durability=sync with it.
#pragma once

#include <cstdint>
#include <string>

#include "metadata/image/config_values.h"

namespace catamaran::metadata {

inline constexpr char kFlushMessagesName[] = "flush.messages";

// Settings of a topic that checks no schemas, whatever the defaults are.
inline ConfigValues WithoutSchemaChecks(ConfigValues configs) {
  configs.insert({{"confluent.key.schema.validation", "false"},
                  {"confluent.value.schema.validation", "false"},
                  {"schema.validation.key", "off"},
                  {"schema.validation.value", "off"}});
  return configs;
}

// Adds the durability to a new topic's `configs`, unless they have one. It comes from their
// flush.messages=1, else from `defaults` in the same way. Adds nothing if none of these is set.
void SetFirstDurability(const ConfigValues& defaults, ConfigValues* configs);

// Keeps flush.messages=1 and durability=async from contradicting each other in `after`, a topic's
// settings after a command that sets `set`. If the command sets both, both stay as they are.
void AlignDurability(const ConfigValues& set, ConfigValues* after);

// A value of flush.messages that means the durability of a topic with `configs`.
std::string FlushMessagesOf(const ConfigValues& configs);

// The speed limit for the copies that `broker` sends: Kafka's throttle, else
// moves.bytes_per_second. 0: none.
int64_t MoveBytesPerSecond(const DynamicConfigs& configs, BrokerId broker);

}  // namespace catamaran::metadata
