// Puts listen.console together, from a broker and its configuration.
#pragma once

#include <memory>
#include <string>

#include "broker/config/config.h"
#include "broker/front/console/server.h"
#include "broker/process/broker.h"

namespace catamaran::broker {

class ConsoleFront {
 public:
  // Does nothing if the configuration has none. `self` has the addresses of the other listeners.
  absl::Status Listen(const BrokerConfig& config, const OidcOptions& oidc, Broker* broker,
                      const metadata::RegisterBrokerCommand& self,
                      std::shared_ptr<Admission> admission);
  const std::string& address() const { return address_; }  // empty: off
  // Before the broker is destroyed. Gives open requests until `deadline`.
  void Stop(MonotonicTime deadline);

 private:
  std::unique_ptr<ConsoleServer> server_;
  std::string address_;
};

}  // namespace catamaran::broker
