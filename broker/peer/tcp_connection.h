// One side of a TCP connection between brokers. Call everything on `loop`.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/net/descriptor.h"
#include "base/net/event_loop.h"
#include "broker/peer/peer_transport.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker {

struct PeerEndpoint {
  HostPort address;
  std::string channel;  // can be empty
};
absl::StatusOr<PeerEndpoint> ParsePeerEndpoint(std::string_view text);

// Connects in another way. Can return null.
using FallBack = std::function<std::unique_ptr<Connection>(ConnectionEvents)>;

// If the endpoint has no channel and the other side doesn't answer with an opening, the connection
// of `fall_back` takes over, with all messages.
std::unique_ptr<Connection> ConnectByTcp(EventLoop& loop, const PeerTransportOptions& options,
                                         const std::string& endpoint, FallBack fall_back,
                                         ConnectionEvents events);

// Answers the opening that was read from `socket`, and gives the connection to `acceptor`. The
// connection keeps `place` until it's destroyed.
void AcceptByTcp(EventLoop& loop, const PeerTransportOptions& options, Descriptor socket,
                 std::shared_ptr<void> place, Acceptor& acceptor);

}  // namespace catamaran::broker
