#include "broker/peer/replication_setup.h"

#include "base/error.h"
#include "broker/runtime/listen.h"

namespace catamaran::broker {

std::unique_ptr<Transport> MakeReplicationTransport(PeerTransportOptions options) {
  options.message_bytes_max = kReplicationMessageBytesMax;
  options.send_bytes_max = kReplicationMessageBytesMax;
  return MakePeerTransport(options);
}

absl::StatusOr<std::string> ReplicationListenEndpoint(const BrokerConfig& config) {
  HostPort listen = ReplicationListenAddress(config);
  const auto is_own = [&](const std::string& other) {
    return listen.port != 0 && !other.empty() && listen.port == ParseHostPort(other)->port;
  };
  if (config.listen_replication.empty() &&
      (is_own(config.listen_client) || is_own(config.listen_http) || is_own(config.listen_kafka) ||
       is_own(config.listen_console) || is_own(config.listen_schemas))) {
    listen.port = 0;  // this broker listens there itself in a moment
  }
  const absl::Status free = CheckListenable(listen.host, listen.port, "listen.replication");
  if (!free.ok()) {
    if (!config.listen_replication.empty()) return free;
    listen.port = 0;
  }
  return JoinHostPort(listen);
}

std::string AdvertisedReplication(const BrokerConfig& config, const std::string& peer_address,
                                  const std::string& listening) {
  const int port = ParseHostPort(listening)->port;
  HostPort address = *ParseHostPort(peer_address);
  address.port = port;
  if (!config.advertised_replication.empty()) {
    address = *ParseHostPort(config.advertised_replication);
    if (address.port == 0) address.port = port;
  }
  return JoinHostPort(address);
}

}  // namespace catamaran::broker
