// Puts listen.console and listen.schemas together, from a broker and its configuration.
#pragma once

#include <memory>
#include <string>

#include "broker/config/config.h"
#include "broker/front/console/server.h"
#include "broker/process/broker.h"

namespace catamaran::broker {

class ConsoleFront {
 public:
  // Opens those that the configuration has. `self` has the addresses of the other listeners.
  absl::Status Listen(const BrokerConfig& config, const OidcOptions& oidc, Broker* broker,
                      const metadata::RegisterBrokerCommand& self,
                      std::shared_ptr<Admission> admission);
  const std::string& address() const { return address_; }  // empty: off
  const std::string& schemas_address() const { return schemas_address_; }
  // Before the broker is destroyed. Gives open requests until `deadline`.
  void Stop(MonotonicTime deadline);

 private:
  std::unique_ptr<ConsoleServer> server_;
  std::string address_;
  std::unique_ptr<ConsoleServer> schemas_server_;
  std::string schemas_address_;
};

}  // namespace catamaran::broker
