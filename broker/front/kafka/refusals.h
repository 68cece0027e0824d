// The APIs of Kafka's brokers whose function Catamaran doesn't offer. The broker lists them, since
// tools guess its release from the list, and some send a request without looking at it. Each gets
// the error of a Kafka that has the function turned off, or one that names our way to do it.
//
// A refusal changes nothing and tells nothing that ApiVersions doesn't, so it needs no right.
#pragma once

#include <vector>

#include "broker/front/kafka/handler.h"

namespace catamaran::broker::kafka {

void AddRefusalHandlers(std::vector<Handler>* handlers);

}  // namespace catamaran::broker::kafka
