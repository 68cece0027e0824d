// Catamaran's errors, ids and brokers as Kafka's clients know them.
#pragma once

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "broker/front/kafka/wire/error_code.h"
#include "broker/runtime/host_port.h"
#include "metadata/image/image.h"

namespace catamaran::broker::kafka {

// The listener's name in a broker's registration.
inline constexpr char kKafkaEndpoint[] = "kafka";

// For an error about a topic or a partition. A failure that can pass gets a code that clients
// retry.
ErrorCode CodeOf(const absl::Status& status);
// The code of a denial, or `otherwise` for every other status.
ErrorCode DeniedOr(const absl::Status& status, ErrorCode otherwise);
// Null for OK.
std::optional<std::string> MessageOf(const absl::Status& status);

// Where Kafka's clients reach a broker. None: it's unknown or fenced, or has no such listener.
std::optional<HostPort> AddressOf(const metadata::MetadataImage& image, BrokerId broker);
// The controller if clients can reach it, otherwise `self`. Every broker takes its requests.
BrokerId ControllerFor(const metadata::MetadataImage& image, BrokerId self);
// Base64 for URLs, as Kafka prints ids.
std::string ClusterIdOf(const metadata::MetadataImage& image);

// Sets what Metadata and DescribeTopicPartitions both say of a partition.
template <class Partition>
void DescribePartition(const metadata::MetadataImage& image, const metadata::PartitionState& state,
                       Partition* out) {
  const bool reachable = AddressOf(image, state.leader).has_value();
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

// Bits by the numbers of Kafka's ACL operations. Without access control, callers can do all.
inline constexpr int32_t kAllTopicOperations = 0b1101'1111'1000;
inline constexpr int32_t kAllGroupOperations = 0b1101'0100'1000;
inline constexpr int32_t kAllClusterOperations = 0b1'1111'1010'0000;

}  // namespace catamaran::broker::kafka
