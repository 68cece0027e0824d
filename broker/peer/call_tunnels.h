// Carries the gRPC connections of forwarded calls through the brokers' own TLS. So one piece of
// code decides who is a broker, and gRPC reads no byte from anybody else.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/net/tunnel.h"
#include "broker/peer/dial_peer.h"
#include "broker/peer/opening.h"

namespace catamaran::broker {

// Thread-safe. It has one thread, and the tunnels end with it.
class CallTunnels {
 public:
  explicit CallTunnels(PeerTls tls) : tls_(std::move(tls)) {}

  // To the port for replication at `address`.
  absl::StatusOr<Tunnel> To(const std::string& address) {
    return OpenTunnel(loop_, [this, endpoint = Cat(address, "/", kCallsChannel)](Secured done) {
      DialPeer(loop_, tls_, endpoint, loop_.Now() + kConnectTimeout, std::move(done));
    });
  }
  // For PeerTransportOptions::on_calls.
  absl::StatusOr<Tunnel> From(Channel channel) {
    return OpenTunnel(
        loop_, [channel = std::move(channel)](Secured done) mutable { done(std::move(channel)); });
  }

 private:
  static constexpr Duration kConnectTimeout = std::chrono::seconds(3);

  const PeerTls tls_;
  EventLoop loop_{"call-tunnels", SystemClock()};  // last: its tasks use `tls_`
};

}  // namespace catamaran::broker
