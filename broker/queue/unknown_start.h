// How a leader loads a queue's state while the bucket can't say where a new one would start.
#pragma once

#include "broker/queue/state.h"

namespace catamaran::broker {

// As QueueLoad::start, only for a tiered partition. The load fails if there is no state yet.
inline constexpr Offset kUnknownQueueStart{INT64_MAX};

}  // namespace catamaran::broker
