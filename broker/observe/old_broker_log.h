// Tells the operator of a gRPC connection to the quorum's port, which takes none.
#pragma once

#include <chrono>
#include <functional>
#include <optional>

#include "base/clock.h"
#include "base/net/accept.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {

// For PeerTransportOptions::on_grpc. Such a broker connects several times a second, so this logs at
// most one line in ten seconds.
inline std::function<void(Descriptor)> LogOldBrokers(Clock* clock) {
  return [clock, next = std::optional<MonotonicTime>()](const Descriptor& connection) mutable {
    if (next.has_value() && clock->Now() < *next) return;
    next = clock->Now() + std::chrono::seconds(10);
    Log(LogLevel::kWarning, "old_broker_refused",
        "Closed a gRPC connection to listen.peer. A broker of version 0.1.0 connects that way, and "
        "can't be in one cluster with this version: stop all brokers, and start all with this "
        "version. If it's a client, give it the address of listen.client.",
        {{"from", PeerAddressOf(connection)}});
  };
}

}  // namespace catamaran::broker
