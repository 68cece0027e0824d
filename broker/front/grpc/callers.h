// Identifies the caller, based on the listener that accepted the connection.
#pragma once

#include <string>

#include "broker/methods/call.h"
#include "grpcpp/grpcpp.h"

namespace catamaran::broker {

// Which listener accepted a connection.
enum class ListenerKind : uint8_t {
  kClients,
  kBrokers,  // calls that other brokers forward; they name the original caller
};

// Metadata key of the original caller (catamaran.internal.v1.Caller). Read on the brokers' listener
// only.
inline constexpr char kCallerKey[] = "catamaran-caller-bin";

Caller CallerOf(const grpc::ServerContextBase& context, ListenerKind listener);
// The value for kCallerKey.
std::string EncodeCaller(const Caller& caller);

}  // namespace catamaran::broker
