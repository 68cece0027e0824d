// Consumer groups and committed offsets for Kafka's clients. These handlers validate and translate.
// broker/coordinator/group decides.
#pragma once

#include <vector>

#include "broker/front/kafka/handler.h"

namespace catamaran::broker::kafka {

void AddGroupHandlers(std::vector<Handler>* handlers);

}  // namespace catamaran::broker::kafka
