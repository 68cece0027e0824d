// Where this broker copies partitions from and to, from the configuration.
#pragma once

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "broker/config/config.h"
#include "broker/peer/frames.h"
#include "broker/peer/peer_transport.h"

namespace catamaran::broker {

// For batches: with connections of its own, so that they never delay the quorum.
// Sets the sizes in `options`.
std::unique_ptr<Transport> MakeReplicationTransport(PeerTransportOptions options);

// "host:port" to listen on. Port 0 if the configuration requires no port and the default one is
// taken: other brokers learn any port from the metadata. Errors as of CheckListenable.
absl::StatusOr<std::string> ReplicationListenEndpoint(const BrokerConfig& config);

// Where other brokers connect, given this broker's address for peers and the endpoint that it
// listens on.
std::string AdvertisedReplication(const BrokerConfig& config, const std::string& peer_address,
                                  const std::string& listening);

}  // namespace catamaran::broker
