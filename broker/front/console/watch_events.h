// WatchMetadata as server-sent events.
#pragma once

#include <string>

#include "broker/front/console/exchange.h"

namespace catamaran::broker {

// On the thread of Console::calls. `request` is a serialized WatchMetadataRequest.
void ServeWatch(Exchange exchange, const std::string& request);

}  // namespace catamaran::broker
