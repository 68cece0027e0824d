// Puts the gRPC listeners for clients together, from a broker's configuration.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "broker/config/config.h"
#include "broker/front/grpc/server.h"
#include "metadata/image/commands.h"

namespace catamaran::broker {

class GrpcFront {
 public:
  // Opens the default listener and the named ones.
  absl::Status Listen(const BrokerConfig& config, const RpcParts& parts);
  void Describe(metadata::RegisterBrokerCommand* command) const;
  const HostPort& address() const { return address_; }  // of the default listener
  // As in RpcServer.
  void SetServing(bool serving);
  void Shutdown(Duration grace);
  // After Shutdown, or if the start has failed.
  void Destroy() { listeners_.clear(); }

 private:
  struct Open {
    std::string name;
    std::string advertised;
    std::unique_ptr<RpcServer> server;
  };

  std::vector<Open> listeners_;
  HostPort address_;
};

}  // namespace catamaran::broker
