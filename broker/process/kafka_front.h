// Puts the listeners for Kafka's protocol together, from a broker and its configuration.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/config/config.h"
#include "broker/front/kafka/server.h"
#include "broker/process/broker.h"

namespace catamaran::broker {

// Must outlive the broker's executors.
class KafkaFront {
 public:
  // Does nothing if the configuration has none.
  absl::Status Listen(const BrokerConfig* config, Broker* broker,
                      std::shared_ptr<Admission> admission);
  void Describe(metadata::RegisterBrokerCommand* command) const;
  const std::string& advertised() const { return advertised_; }  // of listen.kafka; empty: off
  void Stop();

 private:
  kafka::Context context_;
  std::optional<kafka::Server> server_;
  std::string advertised_;
  std::map<std::string, std::string> endpoints_;  // of the registration
};

}  // namespace catamaran::broker
