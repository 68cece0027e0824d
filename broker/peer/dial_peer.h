// The connecting side of a connection between brokers, until it's open.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/net/channel.h"
#include "broker/peer/peer_tls.h"
#include "broker/runtime/host_port.h"

namespace catamaran::broker {

struct PeerEndpoint {
  HostPort address;
  std::string channel;  // can be empty
};
absl::StatusOr<PeerEndpoint> ParsePeerEndpoint(std::string_view text);

// Connects, exchanges the openings, and starts TLS as `tls` says. Call it on `loop`, which does the
// handshake and must end before `tls`. `done` runs there. The other side must answer by
// `deadline`, and the handshake then has as much time again. The next bytes of the channel are
// messages, or gRPC's for kCallsChannel.
void DialPeer(EventLoop& loop, const PeerTls& tls, std::string_view endpoint,
              MonotonicTime deadline, Secured done);

}  // namespace catamaran::broker
