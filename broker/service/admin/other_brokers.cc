#include "broker/service/admin/other_brokers.h"

#include <chrono>
#include <utility>

#include "broker/service/admin/quorum.h"
#include "catamaran/v1/broker_service.pb.h"
#include "catamaran/v1/cluster_service.pb.h"
#include "catamaran/v1/partition_service.pb.h"
#include "catamaran/v1/quorum.pb.h"

namespace catamaran::broker {
namespace {

using std::chrono::milliseconds;

BrokerClock ClockFromProto(const v1::BrokerClock& clock) {
  const ClockVerdict verdict = {static_cast<ClockState>(clock.state() - 1),
                                milliseconds(clock.settles_in_ms()), clock.asked_count(),
                                clock.agreeing_count(), clock.ahead_ms()};
  BrokerClock plain = {{verdict, TimestampMs(clock.time_ms())}};
  if (clock.has_disk_full_in_ms()) plain.disk_full_in = milliseconds(clock.disk_full_in_ms());
  return plain;
}

template <class Message>
raft::ReplicaId ReplicaFromProto(const Message& message) {
  return {BrokerId(message.node_id()),
          DirectoryId{Uuid::FromString(message.directory_id()).value_or(Uuid())}};
}

}  // namespace

std::vector<HealthFinding> FindingsFromProto(const v1::GetClusterHealthResponse& health) {
  std::vector<HealthFinding> findings;
  for (const v1::HealthFinding& each : health.findings()) {
    if (!v1::HealthFindingKind_IsValid(each.kind())) continue;  // of a newer version
    findings.push_back({static_cast<HealthKind>(each.kind()),
                        static_cast<HealthSeverity>(each.severity()), each.message(), each.action(),
                        each.count(),
                        std::vector<BrokerId>(each.broker_ids().begin(), each.broker_ids().end())});
    for (const v1::BrokerClock& clock : each.clocks())
      findings.back().clocks[BrokerId(clock.broker_id())] = ClockFromProto(clock);
    for (const v1::BrokerDisk& disk : each.disks())
      findings.back().sync_times[BrokerId(disk.broker_id())] = milliseconds(disk.sync_ms());
  }
  return findings;
}

QuorumView LeaderViewFromProto(const v1::Quorum& quorum) {
  QuorumView view{.has_log = true, .leads = true};
  raft::RaftNodeStatus& status = view.status;
  status.self = ReplicaFromProto(quorum);
  status.term = raft::Term(quorum.term());
  status.commit = raft::LogIndex(quorum.commit_index());
  status.joint = quorum.joint();
  for (const v1::QuorumMember& each : quorum.members()) {
    raft::MemberView& member = status.members.emplace_back();
    member.member.id = ReplicaFromProto(each);
    member.member.endpoints = {each.endpoints().begin(), each.endpoints().end()};
    member.voter = each.membership() == v1::QUORUM_MEMBERSHIP_VOTER;
    member.connected = each.connected();
    member.match = raft::LogIndex(each.match_index());
    member.lag_time = milliseconds(each.lag_ms());
    if (each.has_silent_ms()) member.silent_for = milliseconds(each.silent_ms());
  }
  return view;
}

void AskForHealth(const Router& router, BrokerId broker, MonotonicTime deadline,
                  Reply<std::vector<HealthFinding>> reply) {
  router.Call<v1::GetClusterHealthResponse>(
      broker, Method::kGetClusterHealth, BrokerItself(), v1::GetClusterHealthRequest(), deadline,
      [reply = std::move(reply)](const auto& response) mutable {
        response.ok() ? reply(FindingsFromProto(*response)) : reply(response.status());
      });
}

void AskForQuorum(const Router& router, BrokerId leader, const Caller& caller,
                  MonotonicTime deadline, Reply<QuorumView> reply) {
  router.Call<v1::DescribeQuorumResponse>(
      leader, Method::kDescribeQuorum, caller, v1::DescribeQuorumRequest(), deadline,
      [reply = std::move(reply)](const auto& response) mutable {
        response.ok() ? reply(LeaderViewFromProto(response->quorum())) : reply(response.status());
      });
}

void AskForTime(const Router& router, BrokerId broker, MonotonicTime deadline,
                Reply<TimestampMs> reply) {
  router.Call<v1::DescribeClockResponse>(
      broker, Method::kDescribeClock, BrokerItself(), v1::DescribeClockRequest(), deadline,
      [reply = std::move(reply)](const auto& response) mutable {
        response.ok() ? reply(TimestampMs(response->clock().time_ms())) : reply(response.status());
      });
}

void AskForSizes(const ServiceContext& context, BrokerId broker, bool of_trash,
                 MonotonicTime deadline, Reply<BrokerSizes> reply) {
  if (broker == context.self) {
    const FreeSpace space = context.replicas->free_space();
    auto measured = [space, reply = std::move(reply)](absl::StatusOr<ReplicaSizes> own) mutable {
      if (!own.ok()) return reply(own.status());
      reply(BrokerSizes{*std::move(own), static_cast<int64_t>(space.total_bytes),
                        static_cast<int64_t>(space.free_bytes)});
    };
    return MeasureReplicas(context, BrokerItself(), std::move(measured), of_trash);
  }
  v1::ListReplicaSizesRequest request;
  request.set_deleted(of_trash);
  context.router.Call<v1::ListReplicaSizesResponse>(
      broker, Method::kListReplicaSizes, BrokerItself(), request, deadline,
      [reply = std::move(reply)](const auto& response) mutable {
        if (!response.ok()) return reply(response.status());
        BrokerSizes sizes{{}, response->disk_total_bytes(), response->disk_free_bytes()};
        for (const v1::ReplicaSize& each : response->replicas()) {
          sizes.replicas.push_back(
              {.topic = each.topic(),
               .partition = PartitionIndex(each.partition()),
               .bytes = each.size_bytes(),
               .topic_id = TopicId{Uuid::FromBytes(each.topic_id()).value_or(Uuid())}});
        }
        reply(std::move(sizes));
      });
}

}  // namespace catamaran::broker
