// Metadata: brokers, topics and their leaders. Creates topics on first use where the client asks.
#pragma once

#include <chrono>

#include "broker/front/kafka/handler.h"
#include "broker/kafka_wire/discovery.h"

namespace catamaran::broker::kafka {

// By one request. Further topics are reported without a leader, and the client asks again.
inline constexpr size_t kTopicsCreatedMax = 100;
// The same happens to topics whose creation takes longer.
inline constexpr Duration kCreationWaitMax = std::chrono::seconds(3);

void ServeMetadata(const Call& call, MetadataRequest request, Respond<MetadataResponse> respond);

}  // namespace catamaran::broker::kafka
