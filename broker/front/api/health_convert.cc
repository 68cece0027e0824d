#include "broker/front/api/health_convert.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "broker/front/api/proto_convert.h"
#include "broker/service/admin/doctor.h"
#include "broker/service/admin/quorum.h"

namespace catamaran::broker {
namespace {

using raft::MemberView;
using raft::NodeState;
using raft::RaftNodeStatus;
using raft::ReplicaId;
using raft::RoleName;

static_assert(static_cast<int>(HealthKind::kDiskFilling) == v1::HealthFindingKind_MAX);
static_assert(static_cast<int>(HealthSeverity::kCritical) == v1::HealthSeverity_MAX);
static_assert(static_cast<int>(ObstacleKind::kReplicaNotInSync) == v1::RestartObstacleKind_MAX);
// The API's numbers are these plus one.
static_assert(static_cast<int>(ClockState::kConfirmedByOperator) + 1 == v1::ClockState_MAX);

void AddExamples(const std::vector<PartitionHealth>& examples,
                 google::protobuf::RepeatedPtrField<v1::PartitionHealth>* all) {
  for (const PartitionHealth& example : examples) {
    v1::PartitionHealth* out = all->Add();
    out->set_topic(example.topic);
    out->set_partition(example.index.value());
    out->set_leader(example.leader.value());
    IdsToProto(example.replicas, out->mutable_replicas());
    IdsToProto(example.in_sync_replicas, out->mutable_in_sync_replicas());
    out->set_min_in_sync_replicas(example.min_in_sync);
  }
}

void SetFinding(const HealthFinding& finding, v1::HealthFinding* out) {
  out->set_kind(static_cast<v1::HealthFindingKind>(finding.kind));
  out->set_severity(static_cast<v1::HealthSeverity>(finding.severity));
  out->set_message(finding.message);
  out->set_action(finding.action);
  out->set_count(finding.count);
  IdsToProto(finding.brokers, out->mutable_broker_ids());
  AddExamples(finding.partitions, out->mutable_partitions());
  for (const auto& [id, clock] : finding.clocks) ToProto(id, clock, out->add_clocks());
  for (const auto& [id, sync_time] : finding.sync_times) {
    v1::BrokerDisk* disk = out->add_disks();
    disk->set_broker_id(id.value());
    disk->set_sync_ms(ToMillis(sync_time));
  }
}

v1::QuorumNodeState EncodeState(NodeState state) {
  switch (state) {
    case NodeState::kOpening:
      return v1::QUORUM_NODE_STATE_OPENING;
    case NodeState::kFounding:
      return v1::QUORUM_NODE_STATE_FOUNDING;
    case NodeState::kRunning:
      return v1::QUORUM_NODE_STATE_RUNNING;
    case NodeState::kFailed:
      return v1::QUORUM_NODE_STATE_FAILED;
    case NodeState::kStopped:
      return v1::QUORUM_NODE_STATE_STOPPED;
  }
  return v1::QUORUM_NODE_STATE_UNSPECIFIED;
}

v1::QuorumRole EncodeRole(RoleName role) {
  switch (role) {
    case RoleName::kFollower:
      return v1::QUORUM_ROLE_FOLLOWER;
    case RoleName::kPreCandidate:
      return v1::QUORUM_ROLE_PRE_CANDIDATE;
    case RoleName::kCandidate:
      return v1::QUORUM_ROLE_CANDIDATE;
    case RoleName::kLeader:
      return v1::QUORUM_ROLE_LEADER;
  }
  return v1::QUORUM_ROLE_UNSPECIFIED;
}

void AddMembers(const QuorumView& all, v1::Quorum* quorum) {
  const RaftNodeStatus& status = all.status;
  const bool leads = all.leads;
  for (const MemberView& view : status.members) {
    const ReplicaId& id = view.member.id;
    v1::QuorumMember* member = quorum->add_members();
    member->set_node_id(id.node.value());
    member->set_directory_id(id.directory.uuid.ToString());
    for (const std::string& endpoint : view.member.endpoints) member->add_endpoints(endpoint);
    member->set_address(all.addresses.at(id.node));
    member->set_membership(view.voter ? v1::QUORUM_MEMBERSHIP_VOTER
                                      : v1::QUORUM_MEMBERSHIP_LEARNER);
    member->set_connected(view.connected);
    member->set_caught_up(leads && view.caught_up);
    member->set_phase(view.phase);
    if (leads || id == status.self) member->set_match_index(view.match.value());
    if (!leads) continue;
    member->set_lag_entries(view.lag_entries);
    member->set_lag_ms(ToMillis(view.lag_time));
    if (view.silent_for.has_value()) member->set_silent_ms(ToMillis(*view.silent_for));
  }
}

}  // namespace

std::string NameOfKind(HealthKind kind) {
  const std::string& name = v1::HealthFindingKind_Name(static_cast<int>(kind));
  return absl::AsciiStrToLower(absl::StripPrefix(name, "HEALTH_FINDING_KIND_"));
}

void ToProto(const CheckResult& result, v1::CheckResult* out) {
  out->set_check(result.check);
  const bool is_of_health = result.finding != HealthKind::kUnspecified;
  out->set_subject(is_of_health ? NameOfKind(result.finding) : result.subject);
  out->set_level(static_cast<v1::CheckLevel>(result.level));
  out->set_found(result.found);
  out->set_advice(result.advice);
}

void ToProto(BrokerId broker, const BrokerClock& clock, v1::BrokerClock* out) {
  const ClockVerdict& verdict = clock.report.verdict;
  out->set_broker_id(broker.value());
  out->set_time_ms(clock.report.time.value());
  out->set_state(static_cast<v1::ClockState>(static_cast<int>(verdict.state) + 1));
  out->set_ahead_ms(verdict.ahead_ms);
  out->set_asked_count(verdict.asked);
  out->set_agreeing_count(verdict.agreeing);
  if (verdict.state == ClockState::kSettling) out->set_settles_in_ms(ToMillis(verdict.settles_in));
  if (clock.disk_full_in.has_value()) out->set_disk_full_in_ms(ToMillis(*clock.disk_full_in));
}

void ToProto(const HealthReport& report, v1::GetClusterHealthResponse* out) {
  HealthSeverity worst = HealthSeverity::kInfo;
  for (const HealthFinding& finding : report.findings) {
    if (!LeavesStatus(finding.kind)) worst = std::max(worst, finding.severity);
  }
  out->set_status(worst == HealthSeverity::kCritical  ? v1::CLUSTER_HEALTH_STATUS_UNAVAILABLE
                  : worst == HealthSeverity::kWarning ? v1::CLUSTER_HEALTH_STATUS_DEGRADED
                                                      : v1::CLUSTER_HEALTH_STATUS_HEALTHY);
  for (const HealthFinding& finding : report.findings) SetFinding(finding, out->add_findings());
  v1::ClusterCounts* counts = out->mutable_counts();
  counts->set_brokers_running(report.tally.brokers_running);
  counts->set_brokers_fenced(report.tally.brokers_fenced);
  counts->set_brokers_draining(report.tally.brokers_draining);
  counts->set_partitions(report.tally.partitions);
  counts->set_partitions_leaderless(report.tally.leaderless);
  counts->set_partitions_below_min_in_sync(report.tally.below_min_in_sync);
  counts->set_partitions_at_min_in_sync(report.tally.at_min_in_sync);
  counts->set_partitions_under_replicated(report.tally.under_replicated);
  counts->set_partitions_not_preferred(report.tally.not_preferred);
  counts->set_partitions_preferred_offline(report.tally.preferred_offline);
  out->set_broker_id(report.self.value());
  out->set_controller_id(report.controller.value());
  out->set_revision(report.revision.value());
  if (!report.cluster.uuid.is_nil()) out->set_cluster_id(report.cluster.uuid.ToString());
}

void ToProto(const RestartVerdict& verdict, v1::CheckRestartResponse* out) {
  out->set_may_go_on(verdict.obstacles.empty());
  out->set_revision(verdict.revision.value());
  for (const RestartObstacle& obstacle : verdict.obstacles) {
    v1::RestartObstacle* to = out->add_obstacles();
    to->set_kind(static_cast<v1::RestartObstacleKind>(obstacle.kind));
    to->set_message(obstacle.message);
    to->set_count(obstacle.count);
    AddExamples(obstacle.examples, to->mutable_partitions());
  }
}

void ToProto(const QuorumView& view, v1::Quorum* out) {
  const RaftNodeStatus& status = view.status;
  out->set_node_id(status.self.node.value());
  out->set_directory_id(status.self.directory.uuid.ToString());
  if (!status.cluster.uuid.is_nil()) out->set_cluster_id(status.cluster.uuid.ToString());
  out->set_state(EncodeState(status.state));
  if (status.state == NodeState::kFounding) out->set_founding(status.founding);
  if (status.state == NodeState::kFailed) {
    out->set_failure(std::string(status.failure.message()));
  }
  out->set_storage_full(status.storage_full);
  out->set_removed(status.removed);
  out->set_last_refusal(status.last_refusal);
  if (!view.has_log) return;
  out->set_term(status.term.value());
  out->set_commit_index(status.commit.value());
  out->set_applied_index(status.applied.value());
  out->set_last_index(status.last.value());
  out->set_durable_index(status.durable.value());
  out->set_snapshot_index(status.snapshot.value());
  out->set_joint(status.joint);
  AddMembers(view, out);
  if (status.state != NodeState::kRunning) return;
  out->set_role(EncodeRole(status.role));
  if (!status.leader.has_value()) return;
  v1::QuorumLeader* leader = out->mutable_leader();
  leader->set_node_id(status.leader->node.value());
  leader->set_directory_id(status.leader->directory.uuid.ToString());
  leader->set_address(view.addresses.at(status.leader->node));
  out->set_leader_age_ms_max(ToMillis(view.leader_age_max));
}

}  // namespace catamaran::broker
