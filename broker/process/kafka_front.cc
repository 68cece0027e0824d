#include "broker/process/kafka_front.h"

#include <utility>

#include "broker/config/quorum_setup.h"
#include "broker/front/kafka/translate.h"
#include "broker/replica/driver/replica_shard.h"
#include "broker/runtime/listen.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {

absl::Status KafkaFront::Listen(const BrokerConfig* config, Broker* broker,
                                std::shared_ptr<Admission> admission) {
  if (config->listen_kafka.empty()) return absl::OkStatus();
  HostPort address = *ParseHostPort(config->listen_kafka);
  CATAMARAN_ASSIGN_OR_RETURN(std::vector<Descriptor> sockets,
                             ListenOnEach(address.host, address.port, "listen.kafka"));
  address.port = LocalPortOf(sockets.front());
  advertised_ = JoinHostPort(AdvertisedKafka(*config, address));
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
  server_.emplace(std::move(parts), shards, std::move(sockets));
  Log(LogLevel::kInfo, "kafka_listening", "Listening for Kafka clients.",
      {{"address", JoinHostPort(address)}, {"advertised", advertised_}});
  return absl::OkStatus();
}

void KafkaFront::Describe(metadata::RegisterBrokerCommand* command) const {
  if (server_.has_value()) command->endpoints[kafka::kKafkaEndpoint] = advertised_;
}

void KafkaFront::Stop() {
  if (server_.has_value()) server_->Stop();
}

}  // namespace catamaran::broker
