// For the calls that only the broker which they name can answer.
#pragma once

#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/service/access.h"
#include "broker/service/admin/brokers.h"

namespace catamaran::broker {

// Checks the method's right on the cluster, and sends the call to `broker`, which is another one.
// `wait`: how long the call can take there.
template <class Request, class Response>
void ForwardToBroker(const ServiceContext& context, const CallContext& call, Method method,
                     BrokerId broker, const Request& request, Reply<Response> reply,
                     Duration wait = Duration(0)) {
  const auto image = ImageFor(context, call.caller, InfoOf(method).operation);
  const absl::Status known = image.ok() ? FindBroker(**image, broker).status() : image.status();
  if (!known.ok()) return reply(known);
  if (!context.router.Forwards(call)) {
    return reply(
        MakeError(Reason::kLeaderUnknown,
                  Cat("The request was for broker ", broker.value(), ", but reached broker ",
                      context.self.value(), ". Nothing was changed. Retry the request.")));
  }
  context.router.Call<Response>(broker, method, call.caller, request,
                                context.router.DeadlineOf(call, wait), std::move(reply));
}

}  // namespace catamaran::broker
