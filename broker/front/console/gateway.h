// The methods of catamaran.v1 as JSON: POST /api/catamaran.v1.Service/Method. Both functions run on
// the thread of Console::calls.
#pragma once

#include <memory>
#include <string>

#include "broker/front/console/exchange.h"
#include "google/protobuf/message.h"

namespace catamaran::broker {

using AnyMessage = std::unique_ptr<google::protobuf::Message>;

// Calls the handler of a unary method within the limits and quotas of gRPC's calls. `request` is
// serialized. The reply comes on the same thread, perhaps before this returns.
void CallMethod(const ConsoleRef& console, const Caller& caller, Method method,
                const std::string& request, Reply<AnyMessage> reply);

void ServeMethod(Exchange exchange);

}  // namespace catamaran::broker
