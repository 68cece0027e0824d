// Calls from one broker's handlers to another broker, so that a client may ask any of them. Real:
// broker/front/grpc/remote_channels.h; simulated: tests/sim.
#pragma once

#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/ids.h"
#include "broker/methods/methods.h"
#include "broker/service/call.h"

namespace catamaran::broker {

// Thread-safe. Where a handler's context has none, this broker is alone: it answers as it would for
// a call that was forwarded to it.
//
// The other broker sees CallContext::forwarded: it serves the call or rejects it (kNotLeader), and
// never forwards it again.
class RemoteCalls {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<std::string>)>;
  // Cancels a call whose answer isn't needed. Its reply still comes, soon. Calling it is optional.
  using CancelCall = absl::AnyInvocable<void()>;

  virtual ~RemoteCalls() = default;

  // Sends a serialized request to `broker`, on behalf of `caller`, who stays the caller there.
  // The reply comes exactly once, on any thread, perhaps before this returns: the serialized
  // response, or the very error that the other broker gave, or
  // - kLeaderUnknown: the broker isn't known or can't be reached; it never saw the call;
  // - kOverloaded: this broker has too much in flight already; the other never saw the call;
  // - kOutcomeUnknown: the connection broke, the deadline passed or the broker was fenced; it may
  //   have done what it was asked to.
  virtual CancelCall Call(BrokerId broker, Method method, const Caller& caller, std::string request,
                          MonotonicTime deadline, Done reply) = 0;
};

// The same with messages.
template <class Response, class Request>
RemoteCalls::CancelCall CallRemote(RemoteCalls& calls, BrokerId broker, Method method,
                                   const Caller& caller, const Request& request,
                                   MonotonicTime deadline, Reply<Response> reply) {
  return calls.Call(
      broker, method, caller, request.SerializeAsString(), deadline,
      [reply = std::move(reply)](absl::StatusOr<std::string> answer) mutable {
        if (!answer.ok()) {
          reply(answer.status());
          return;
        }
        Response response;
        if (!response.ParseFromString(*answer)) {
          reply(
              MakeError(Reason::kOutcomeUnknown,
                        "The answer of another broker can't be read: the versions of the two "
                        "brokers might be incompatible. The request might have been carried out."));
          return;
        }
        reply(std::move(response));
      });
}

}  // namespace catamaran::broker
