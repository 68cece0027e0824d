// The real Transport between brokers. Each Connection is a TCP connection on its owner's event
// loop, so executors must be EventLoops (base/net/event_loop.h).
//
// An endpoint is "host:port", or "host:port/channel" for one of several listeners on that port.
//
// Unless TLS is required, whoever reaches the port can speak as a peer.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

#include "base/net/channel.h"
#include "base/transport.h"
#include "broker/peer/peer_tls.h"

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
  // port that haven't said yet what they want, or are in their TLS handshake.
  int32_t connections_max = 1'000;
  // Both sides give a connection up if the other one takes longer than this for the opening, or for
  // the TLS handshake. Waiting for its own turn (base/net/handshakes.h) doesn't count. It is above
  // the time that a lost SYN takes to be sent again.
  Duration connect_timeout = std::chrono::seconds(5);
  // After Close, what was sent before has so long to be taken by the other side.
  Duration close_linger = std::chrono::seconds(30);
  // Gets a connection that begins as gRPC does, unread, on the transport's thread. Empty: such a
  // connection is closed, as it is if TLS is required.
  std::function<void(Descriptor)> on_grpc;
  // The same for gRPC inside of TLS, from a broker that has proved itself.
  std::function<void(Channel)> on_calls;
  PeerTls tls;
  int handshake_threads = 1;
};

// Has one thread, which opens connections and hands them to their loops. With several
// `handshake_threads`, so many others do the handshakes for it.
// Listen() and the destructor of a listener wait for it, briefly. A port is open while it has a
// listener; port 0 takes a free one. absl::AlreadyExistsError also if another process has the port.
//
// All connections and listeners must be gone at its end.
std::unique_ptr<Transport> MakePeerTransport(const PeerTransportOptions& options = {});

}  // namespace catamaran::broker
