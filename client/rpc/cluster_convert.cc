// Converts the cluster, its brokers and its health from the messages of catamaran.v1.
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "client/rpc/admin_convert.h"

namespace catamaran::client::rpc {
namespace {

BrokerState StateOf(v1::BrokerState state) {
  switch (state) {
    case v1::BROKER_STATE_RUNNING:
      return BrokerState::kRunning;
    case v1::BROKER_STATE_FENCED:
      return BrokerState::kFenced;
    case v1::BROKER_STATE_DRAINING:
      return BrokerState::kDraining;
    default:
      return BrokerState::kUnknown;
  }
}

HealthStatus StatusOf(v1::ClusterHealthStatus status) {
  switch (status) {
    case v1::CLUSTER_HEALTH_STATUS_HEALTHY:
      return HealthStatus::kHealthy;
    case v1::CLUSTER_HEALTH_STATUS_DEGRADED:
      return HealthStatus::kDegraded;
    case v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE:
      return HealthStatus::kUnavailable;
    default:
      return HealthStatus::kUnknown;
  }
}

HealthSeverity SeverityOf(v1::HealthSeverity severity) {
  switch (severity) {
    case v1::HEALTH_SEVERITY_INFO:
      return HealthSeverity::kInfo;
    case v1::HEALTH_SEVERITY_WARNING:
      return HealthSeverity::kWarning;
    case v1::HEALTH_SEVERITY_CRITICAL:
      return HealthSeverity::kCritical;
    default:
      return HealthSeverity::kUnknown;
  }
}

HealthFindingKind KindOf(v1::HealthFindingKind kind) {
  static_assert(static_cast<int>(kHealthFindingKindLast) == v1::HealthFindingKind_MAX);
  const bool known = kind > 0 && kind <= v1::HealthFindingKind_MAX;
  return known ? static_cast<HealthFindingKind>(kind) : HealthFindingKind::kUnknown;
}

PartitionHealth ExampleOf(const v1::PartitionHealth& partition) {
  PartitionHealth example;
  example.topic = partition.topic();
  example.partition = PartitionIndex(partition.partition());
  example.leader = BrokerId(partition.leader());
  example.replicas = BrokersOf(partition.replicas());
  example.in_sync_replicas = BrokersOf(partition.in_sync_replicas());
  example.min_in_sync_replicas = partition.min_in_sync_replicas();
  return example;
}

HealthFinding FindingOf(const v1::HealthFinding& finding) {
  HealthFinding out;
  out.kind = KindOf(finding.kind());
  out.severity = SeverityOf(finding.severity());
  out.message = finding.message();
  out.action = finding.action();
  out.count = finding.count();
  out.brokers = BrokersOf(finding.broker_ids());
  for (const v1::PartitionHealth& partition : finding.partitions()) {
    out.partitions.push_back(ExampleOf(partition));
  }
  for (const v1::BrokerClock& clock : finding.clocks()) out.clocks.push_back(FromProto(clock));
  return out;
}

RestartObstacleKind KindOf(v1::RestartObstacleKind kind) {
  const int number = static_cast<int>(kind);
  const bool known = number > 0 && number <= static_cast<int>(kRestartObstacleKindLast);
  return known ? static_cast<RestartObstacleKind>(number) : RestartObstacleKind::kUnknown;
}

ClusterCounts CountsOf(const v1::ClusterCounts& counts) {
  ClusterCounts out;
  out.brokers_running = counts.brokers_running();
  out.brokers_fenced = counts.brokers_fenced();
  out.brokers_draining = counts.brokers_draining();
  out.partitions = counts.partitions();
  out.partitions_leaderless = counts.partitions_leaderless();
  out.partitions_below_min_in_sync = counts.partitions_below_min_in_sync();
  out.partitions_at_min_in_sync = counts.partitions_at_min_in_sync();
  out.partitions_under_replicated = counts.partitions_under_replicated();
  out.partitions_not_preferred = counts.partitions_not_preferred();
  out.partitions_preferred_offline = counts.partitions_preferred_offline();
  return out;
}

}  // namespace

BrokerDescription FromProto(const v1::Broker& broker) {
  BrokerDescription out;
  out.broker_id = BrokerId(broker.broker_id());
  out.address = broker.address();
  out.rack = broker.rack();
  out.state = StateOf(broker.state());
  out.broker_epoch = broker.broker_epoch();
  for (const v1::BrokerListener& listener : broker.listeners()) {
    out.listeners[listener.name()] = listener.address();
  }
  if (const std::optional<Uuid> directory = Uuid::FromString(broker.directory_id())) {
    out.directory_id = DirectoryId{*directory};
  }
  out.feature_level_min = broker.feature_level_min();
  out.feature_level_max = broker.feature_level_max();
  out.draining = broker.draining();
  out.stopped_cleanly = broker.stopped_cleanly();
  out.decommissioning = broker.decommissioning();
  return out;
}

BrokerDetails FromProto(const v1::BrokerDescription& broker) {
  BrokerDetails out;
  out.broker = FromProto(broker.broker());
  out.is_controller = broker.is_controller();
  out.replica_count = broker.replica_count();
  out.in_sync_replica_count = broker.in_sync_replica_count();
  out.leader_count = broker.leader_count();
  out.preferred_leader_count = broker.preferred_leader_count();
  out.movable_leader_count = broker.movable_leader_count();
  out.leaderless_replica_count = broker.leaderless_replica_count();
  out.is_empty = broker.is_empty();
  return out;
}

ClusterDescription FromProto(const v1::GetClusterInfoResponse& response) {
  ClusterDescription description;
  description.cluster_id = response.cluster_id();
  description.answering_broker = BrokerId(response.broker_id());
  description.controller = BrokerId(response.controller_id());
  for (const v1::Broker& broker : response.brokers()) {
    description.brokers.push_back(FromProto(broker));
  }
  description.topic_count = response.topic_count();
  description.partition_count = response.partition_count();
  description.revision = MetadataRevision(response.revision());
  description.version = response.version();
  description.request_bytes_max = response.limits().request_bytes_max();
  description.grpc_version = response.grpc_version();
  description.sizing = response.sizing();
  description.batch_bytes_max = response.limits().batch_bytes_max();
  description.feature_level = response.feature_level();
  return description;
}

RestartCheck FromProto(const v1::CheckRestartResponse& response) {
  RestartCheck check;
  check.may_go_on = response.may_go_on();
  for (const v1::RestartObstacle& obstacle : response.obstacles()) {
    RestartObstacle& out = check.obstacles.emplace_back();
    out.kind = KindOf(obstacle.kind());
    out.message = obstacle.message();
    out.count = obstacle.count();
    for (const v1::PartitionHealth& partition : obstacle.partitions()) {
      out.partitions.push_back(ExampleOf(partition));
    }
  }
  return check;
}

BrokerClock FromProto(const v1::BrokerClock& clock) {
  BrokerClock out;
  out.broker = BrokerId(clock.broker_id());
  out.time = TimestampMs(clock.time_ms());
  const int state = static_cast<int>(clock.state());
  if (state > 0 && state <= static_cast<int>(ClockState::kConfirmedByOperator)) {
    out.state = static_cast<ClockState>(state);
  }
  out.ahead_ms = clock.ahead_ms();
  out.asked_count = clock.asked_count();
  out.agreeing_count = clock.agreeing_count();
  out.settles_in_ms = clock.settles_in_ms();
  if (clock.has_disk_full_in_ms()) out.disk_full_in_ms = clock.disk_full_in_ms();
  return out;
}

HealthReport FromProto(const v1::GetClusterHealthResponse& response) {
  HealthReport report;
  report.status = StatusOf(response.status());
  for (const v1::HealthFinding& finding : response.findings()) {
    report.findings.push_back(FindingOf(finding));
  }
  report.counts = CountsOf(response.counts());
  report.answering_broker = BrokerId(response.broker_id());
  report.controller = BrokerId(response.controller_id());
  report.revision = MetadataRevision(response.revision());
  report.cluster_id = response.cluster_id();
  return report;
}

}  // namespace catamaran::client::rpc
