// Catamaran's errors, ids and brokers as Kafka's clients know them.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "broker/kafka_wire/error_code.h"
#include "broker/runtime/host_port.h"
#include "broker/service/authorizer.h"
#include "metadata/image/image.h"

namespace catamaran::broker::kafka {

// The default listener's name in a broker's registration.
inline constexpr char kKafkaEndpoint[] = "kafka";
// Kafka's name for the metadata log. Its clients can't create a topic with this name, as with
// Kafka. A topic that has it all the same is an ordinary one.
inline constexpr char kQuorumTopic[] = "__cluster_metadata";
// `listener` as in Caller.
std::string EndpointOf(const std::string& listener);
// The key of the configuration that turns TLS on.
std::string TlsKeyOf(const std::string& listener);

// For an error about a topic or a partition. A failure that can pass gets a code that clients
// retry.
ErrorCode CodeOf(const absl::Status& status);
// The code of a denial, or `otherwise` for every other status.
ErrorCode DeniedOr(const absl::Status& status, ErrorCode otherwise);
// Null for OK.
std::optional<std::string> MessageOf(const absl::Status& status);

// Where the clients of a listener reach a broker. None: it's unknown or fenced, or has no such
// listener.
std::optional<HostPort> AddressOf(const metadata::MetadataImage& image, BrokerId broker,
                                  const std::string& listener);
// Even if it's fenced.
std::optional<HostPort> AddressOf(const metadata::BrokerInfo& broker, const std::string& listener);
// The controller if clients can reach it, otherwise `self`. Every broker takes its requests.
BrokerId ControllerFor(const metadata::MetadataImage& image, BrokerId self,
                       const std::string& listener);
// Base64 for URLs, as Kafka prints ids.
std::string ClusterIdOf(const metadata::MetadataImage& image);

// Sets what Metadata and DescribeTopicPartitions both say of a partition.
template <class Partition>
void DescribePartition(const metadata::MetadataImage& image, const metadata::PartitionState& state,
                       const std::string& listener, Partition* out) {
  const bool reachable = AddressOf(image, state.leader, listener).has_value();
  if (!reachable) out->error_code = ErrorCode::kLeaderNotAvailable;
  out->leader_id = (reachable ? state.leader : kNoBroker).value();
  out->leader_epoch = state.leader_epoch.value();
  for (BrokerId id : state.in_sync_replicas) out->isr_nodes.push_back(id.value());
  for (BrokerId id : state.replicas) {
    out->replica_nodes.push_back(id.value());
    const auto broker = image.brokers().find(id);
    if (broker == image.brokers().end() || broker->second.fenced) {
      out->offline_replicas.push_back(id.value());
    }
  }
}

// What the caller can do, as bits by the numbers of Kafka's ACL operations.
int32_t AuthorizedOperations(const Authorizer& authorizer, const Caller& caller,
                             const NamedResource& resource);

}  // namespace catamaran::broker::kafka
