// What must be in the metadata before a queue is created.
#pragma once

#include "broker/queue/service/admin.h"

namespace catamaran::broker {

// The settings that the request names, then those that were set `before`, then safe defaults.
absl::StatusOr<metadata::ConfigValues> SettingsOfNewQueue(const NewQueue& queue,
                                                          const metadata::ConfigValues& before,
                                                          int32_t feature_level);

// Creates the dead-letter topic and stores the settings, for a queue that doesn't exist yet.
// `before` has the group's settings, read before the caller checked that the queue doesn't exist.
// Replies with the new settings. Each step can be repeated. Checks the rights on topics.
void PrepareQueue(const ServiceContext& context, const CallContext& call, const NewQueue& queue,
                  const metadata::ScopedConfigs& before, Reply<metadata::ConfigValues> reply);

// Stores those of metadata::DefaultsOfNewQueue that the group lacks, for a queue that a Kafka
// client is about to create. That needs no right: they only replace built-in defaults. They have
// nothing about dead letters, which would need a topic and an author.
void StoreQueueDefaults(const ServiceContext& context, const CallContext& call,
                        const std::string& queue, Reply<metadata::ConfigValues> reply);

}  // namespace catamaran::broker
