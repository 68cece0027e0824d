// The seam for calls to other brokers. Only the Router uses it. Real:
// broker/front/grpc/remote_channels.h; simulated: tests/sim.
#pragma once

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/ids.h"
#include "broker/methods/call.h"
#include "broker/methods/methods.h"

namespace catamaran::broker {

// Thread-safe. The other broker sees CallContext::forwarded: it serves the call or rejects it
// (kNotLeader), and never forwards it again.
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
  // - kOutcomeUnknown: the connection broke, the deadline passed or the broker was fenced; it might
  //   have carried out the request.
  virtual CancelCall Call(BrokerId broker, Method method, const Caller& caller, std::string request,
                          MonotonicTime deadline, Done reply) = 0;

  // Takes room for the `bytes` of several calls of kWritePart, which Call never rejects for lack of
  // it. So either all parts of a transaction are sent, or none. Only their replies can keep the
  // credit. kOverloaded.
  virtual absl::StatusOr<StreamCredit> ReserveParts(int64_t /*bytes*/) { return StreamCredit(); }
};

}  // namespace catamaran::broker
