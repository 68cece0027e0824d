// Converts errors of gRPC into absl::Status with a Reason (base/error.h). Errors without our
// ErrorInfo, such as a broken connection or a proxy's answer, get no Reason. The outcome of a
// change is then unknown.
#pragma once

#include <grpcpp/support/status.h>

#include <string>

#include "absl/status/status.h"
#include "base/clock.h"
#include "catamaran/v1/common.pb.h"

namespace catamaran::client::rpc {

// Converts the status of a call to `address`. Messages from gRPC itself get `address` as a prefix.
// If the call's own deadline has passed, the error has no Reason, unlike a deadline error from the
// broker.
absl::Status FromGrpcStatus(const grpc::Status& status, const std::string& address);
absl::Status FromProtoError(const v1::Error& error);

// Whether the other side closed a new connection. A broker that stops does that, too, so clients
// try again.
bool WasTurnedAway(const grpc::Status& status);
inline constexpr char kTurnedAwayAdvice[] =
    "The connection was closed at once: check whether the port requires TLS, and whether the "
    "broker "
    "accepts the client's certificate.";

}  // namespace catamaran::client::rpc
