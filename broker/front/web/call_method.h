// Calls the handlers of catamaran.v1 for a request that came over HTTP.
#pragma once

#include <memory>
#include <string>

#include "broker/front/web/exchange.h"
#include "google/protobuf/message.h"

namespace catamaran::broker {

using AnyMessage = std::unique_ptr<google::protobuf::Message>;

// Calls the handler of a unary method within the limits and quotas of gRPC's calls. `request` is
// serialized. Call it on the thread of WebContext::calls. The reply comes on the same thread,
// perhaps before this function returns. `leaving` ends a call that waits for
// records or for a group, and returns the records of a Pull. All other calls run to their end.
void CallMethod(const WebRef& web, const Caller& caller, Method method, const std::string& request,
                Reply<AnyMessage> reply, std::shared_ptr<CallCancellation> leaving = nullptr);

// Returns the empty request of a method, or null if the method streams in both directions.
const google::protobuf::Message* DefaultRequestOf(Method method);
// Whether CallMethod can call the method.
bool HasUnaryHandler(Method method);

}  // namespace catamaran::broker
