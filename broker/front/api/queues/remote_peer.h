// Asks other brokers about queues.
#pragma once

#include <memory>

#include "broker/front/api/api_context.h"
#include "broker/service/queues/peer.h"

namespace catamaran::broker {

// `context` must outlive the calls.
std::unique_ptr<QueueLinks> MakeQueueLinks(const ApiContext* context);

}  // namespace catamaran::broker
