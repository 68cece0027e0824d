// Carries the gRPC connections of forwarded calls through the brokers' own TLS. So one piece of
// code decides who is a broker, and gRPC reads no byte from anybody else.
#pragma once

#include <chrono>
#include <string>
#include <utility>

#include "base/net/loop_pool.h"
#include "base/net/tunnel.h"
#include "broker/peer/dial_peer.h"
#include "broker/peer/opening.h"

namespace catamaran::broker {

// Thread-safe. Its threads take the tunnels in turn, and the tunnels end with it.
class CallTunnels {
 public:
  explicit CallTunnels(PeerTls tls, int threads = 1)
      : tls_(std::move(tls)), loops_("call-tunnels", threads) {}

  // To the port for replication at `address`.
  absl::StatusOr<Tunnel> To(const std::string& address) {
    EventLoop& loop = loops_.Next();
    return OpenTunnel(
        loop, [this, &loop, endpoint = Cat(address, "/", kCallsChannel)](Secured done) {
          DialPeer(loop, tls_, endpoint, loop.Now() + kConnectTimeout, std::move(done));
        });
  }
  // For PeerTransportOptions::on_calls.
  absl::StatusOr<Tunnel> From(Channel channel) {
    return OpenTunnel(loops_.Next(), [channel = std::move(channel)](Secured done) mutable {
      done(std::move(channel));
    });
  }

 private:
  static constexpr Duration kConnectTimeout = std::chrono::seconds(3);

  const PeerTls tls_;
  LoopPool loops_;  // last: its tasks use `tls_`
};

}  // namespace catamaran::broker
