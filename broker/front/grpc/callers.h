// Identifies the caller, based on the listener that accepted the connection.
#pragma once

#include <string>

#include "broker/service/call.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

// Which listener accepted a connection.
enum class Listener : uint8_t {
  kClients,
  kBrokers,  // calls that other brokers forward; they name the original caller
};

// Metadata key of a forwarded call, on any listener. It only keeps the call from being forwarded
// again, and grants nothing: any client can set it. Brokers of version 0.1.0 send their calls
// so.
inline constexpr char kForwardedKey[] = "catamaran-forwarded";
// Metadata key of the original caller (catamaran.internal.v1.Caller). Read on the brokers' listener
// only.
inline constexpr char kCallerKey[] = "catamaran-caller-bin";

Caller CallerOf(const grpc::ServerContextBase& context, Listener listener);
// The value for kCallerKey.
std::string EncodeCaller(const Caller& caller);

}  // namespace catamaran::broker
