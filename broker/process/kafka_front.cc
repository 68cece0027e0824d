#include "broker/process/kafka_front.h"

#include <utility>

#include "broker/config/quorum_setup.h"
#include "broker/config/security_config.h"
#include "broker/front/kafka/translate.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {

absl::Status KafkaFront::Listen(const BrokerConfig* config, Broker* broker,
                                std::shared_ptr<Admission> admission) {
  std::vector<kafka::Port> ports;
  std::vector<std::pair<std::string, std::string>> addresses;  // listening, advertised
  for (ListenerOptions& listener : ListenersOf(*config, ListenerOptions::Protocol::kKafka)) {
    HostPort address = *ParseHostPort(listener.listen);
    CATAMARAN_ASSIGN_OR_RETURN(std::vector<Descriptor> sockets,
                               ListenOnEach(address.host, address.port, listener.key));
    address.port = LocalPortOf(sockets.front());
    const std::string advertised =
        JoinHostPort(AdvertisedKafka(*config, listener.advertised, address));
    endpoints_[kafka::EndpointOf(listener.name)] = advertised;
    if (listener.name.empty()) advertised_ = advertised;
    addresses.emplace_back(JoinHostPort(address), advertised);
    ports.push_back({std::move(listener), std::move(sockets)});
  }
  if (ports.empty()) return absl::OkStatus();
  BrokerNode& node = broker->node();
  context_ = {.self = broker->self(),
              .service = &node.context(),
              .metadata = &broker->metadata(),
              .groups = &node.group_service(),
              .config = config};
  kafka::SessionParts parts = {
      .context = &context_,
      .clock = node.context().clock,
      .counters = node.context().counters,
      .admission = std::move(admission),
      .warn = [](const std::string& text) { Log(LogLevel::kWarning, "kafka_client", text); },
      .request_bytes_max =
          static_cast<size_t>(std::max(config->kafka_request_bytes, config->request_bytes))};
  std::vector<Executor*> shards;
  for (const auto& shard : node.replicas().shards()) shards.push_back(shard->executor());
  server_.emplace(std::move(parts), shards, std::move(ports), config->sizing.handshake_threads);
  for (const auto& [address, advertised] : addresses) {
    Log(LogLevel::kInfo, "kafka_listening", "Listening for Kafka clients.",
        {{"address", address}, {"advertised", advertised}});
  }
  return absl::OkStatus();
}

void KafkaFront::Describe(metadata::RegisterBrokerCommand* command) const {
  for (const auto& [name, address] : endpoints_) command->endpoints[name] = address;
}

void KafkaFront::Stop() {
  if (server_.has_value()) server_->Stop();
}

}  // namespace catamaran::broker
