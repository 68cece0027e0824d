// The real Transport between brokers. Each Connection is a TCP connection on its owner's event
// loop, so executors must be EventLoops (base/net/event_loop.h).
//
// An endpoint is "host:port", or "host:port/channel" for one of several listeners on that port.
// Without a channel, a connection to or from version 0.1.0 is a gRPC stream (broker/peer/grpc).
//
// Plaintext, and the other side isn't authenticated: whoever reaches the port can speak as a peer.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "base/transport.h"

namespace grpc {
class Service;
}  // namespace grpc

namespace catamaran::broker {

// In flight on one connection, so that empty messages are bounded, too.
inline constexpr size_t kPeerMessagesMax = 64 * 1024;

struct PeerTransportOptions {
  // One message; larger ones are kRequestTooLarge, and from a peer break the connection. The same
  // on all nodes. 1 byte to 1 GiB, effectively at most send_bytes_max.
  size_t message_bytes_max = kConnectionSendBytesMaxDefault;
  // In flight on one connection.
  size_t send_bytes_max = kConnectionSendBytesMaxDefault;
  // Accepted connections of one listener at a time; more are refused. Also the connections of a
  // port that haven't said yet what they want.
  int32_t connections_max = 1'000;
  // Both sides give a connection up that isn't open after this. It is above the time that a lost
  // SYN takes to be sent again.
  Duration connect_timeout = std::chrono::seconds(5);
  // After Close, what was sent before has so long to be taken by the other side.
  Duration close_linger = std::chrono::seconds(30);

  // ---- for gRPC ----
  // Connects as version 0.1.0 does.
  bool connects_by_grpc = false;
  // Arrived on one connection and not yet taken by its owner; past it the connection isn't read.
  size_t receive_bytes_max = kConnectionSendBytesMaxDefault;
  // A silent connection is asked whether it lives, by both sides; without an answer it's broken.
  // Not a failure detector: heartbeats of the owner notice sooner. At least 1 second each.
  Duration keepalive_interval = std::chrono::seconds(20);
  Duration keepalive_timeout = std::chrono::seconds(10);
  // The destructor of the transport waits no longer than this for connections that linger.
  Duration shutdown_grace = std::chrono::seconds(1);
  // Other services on a port, asked for at its first gRPC connection. They must outlive the
  // transport. Empty: none.
  std::function<std::vector<grpc::Service*>()> services;
};

// Has one thread, which accepts connections and hands them to the listeners' loops. Listen() and
// the destructor of a listener wait for it, briefly. A port is open while it has a listener; port 0
// takes a free one. absl::AlreadyExistsError also if another process has the port.
//
// All connections and listeners must be gone at its end. With gRPC streams, that blocks for
// `shutdown_grace`, and for the keepalive's time where the network swallows a write.
std::unique_ptr<Transport> MakePeerTransport(const PeerTransportOptions& options = {});

}  // namespace catamaran::broker
