// One side of a TCP connection between brokers. Call everything on `loop`.
#pragma once

#include <memory>
#include <string>

#include "base/net/channel.h"
#include "base/net/event_loop.h"
#include "broker/peer/peer_transport.h"

namespace catamaran::broker {

// Once `wanted` has expired, it needn't call `done`.
using OpenChannel = absl::AnyInvocable<void(std::weak_ptr<const void> wanted, Secured done)>;

// `open` runs on `dialing`. The connection fails if it isn't open at `deadline`. `peer` names the
// other side in errors.
std::unique_ptr<Connection> ConnectByTcp(EventLoop& loop, EventLoop& dialing,
                                         const PeerTransportOptions& options,
                                         const std::string& peer, MonotonicTime deadline,
                                         OpenChannel open, ConnectionEvents events);

// Answers the opening that was read from `socket`, and gives the connection to `acceptor`. The
// connection keeps `place` until it's destroyed.
void AcceptByTcp(EventLoop& loop, const PeerTransportOptions& options, Channel socket,
                 std::shared_ptr<void> place, Acceptor& acceptor);

}  // namespace catamaran::broker
