// What must be in the metadata before a queue is created.
#pragma once

#include "broker/service/queues/admin.h"

namespace catamaran::broker {

// Creates the topic for dead letters and stores the settings, for a queue that doesn't exist yet.
// `before` are the group's settings as of a time before that was checked. Replies with the new
// ones. Each step can be repeated. It checks the rights on topics.
void PrepareQueue(const ServiceContext& context, const CallContext& call, const NewQueue& queue,
                  const metadata::ScopedConfigs& before, Reply<metadata::ConfigValues> reply);

}  // namespace catamaran::broker
