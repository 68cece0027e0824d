// Queues for Kafka's clients, which call them share groups (KIP-932). See README.md.
#pragma once

#include <vector>

#include "broker/front/kafka/handler.h"

namespace catamaran::broker::kafka {

void AddShareMemberHandlers(std::vector<Handler>* handlers);
void AddShareRecordHandlers(std::vector<Handler>* handlers);
void AddShareOffsetHandlers(std::vector<Handler>* handlers);

// kInvalidArgument unless the id of a group or a member can be stored.
absl::Status CheckShareId(const char* of_what, const std::string& id);

}  // namespace catamaran::broker::kafka
