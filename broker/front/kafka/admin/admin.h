// Kafka's APIs for the administration of topics, settings and the cluster (README.md).
#pragma once

#include <vector>

#include "broker/front/kafka/handler.h"

namespace catamaran::broker::kafka {

void AddAdminHandlers(std::vector<Handler>* handlers);

}  // namespace catamaran::broker::kafka
