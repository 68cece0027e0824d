// listen.schemas: Confluent's REST API, as calls of SchemaService.
#pragma once

#include "broker/front/console/exchange.h"

namespace catamaran::broker {

// Above the largest schema, with all its characters escaped.
inline constexpr size_t kRegistryBodyBytesMax = 2 << 20;

// On the thread of Console::calls.
void ServeRegistry(Exchange exchange);

}  // namespace catamaran::broker
