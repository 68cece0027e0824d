// DescribeCluster, DescribeQuorum, and the APIs of log directories.
#include <map>
#include <set>

#include "broker/config/config.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/service/admin/partitions.h"
#include "broker/service/admin/quorum.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int8_t kBrokerEndpoints = 1;
constexpr int8_t kControllerEndpoints = 2;

DescribeQuorumResponse::ReplicaState DescribeQuorumMember(const raft::MemberView& view, bool leads,
                                                          int64_t now_ms) {
  DescribeQuorumResponse::ReplicaState out{
      .replica_id = view.member.id.node.value(),
      .replica_directory_id = view.member.id.directory.uuid,
      // Raft counts from 1, so the index of the last entry is the offset after it.
      .log_end_offset = view.match.value()};
  if (!leads && !view.silent_for.has_value()) return out;
  const Duration silence = view.silent_for.value_or(Duration(0));
  out.last_fetch_timestamp = now_ms - ToMillis(silence);
  out.last_caught_up_timestamp = now_ms - ToMillis(std::max(view.lag_time, silence));
  return out;
}

DescribeQuorumResponse ToKafkaQuorum(const absl::StatusOr<QuorumView>& answer, int64_t now_ms) {
  DescribeQuorumResponse response;
  response.topics.push_back({kQuorumTopic});
  DescribeQuorumResponse::Partition& out = response.topics[0].partitions.emplace_back();
  out.error_code = CodeOf(answer.status());
  out.error_message = MessageOf(answer.status());
  if (!answer.ok()) return response;
  const raft::RaftNodeStatus& quorum = answer->status;
  out.leader_id = quorum.self.node.value();
  out.leader_epoch = static_cast<int32_t>(quorum.term.value());
  out.high_watermark = quorum.commit.value();
  for (const raft::MemberView& view : quorum.members) {
    (view.voter ? out.current_voters : out.observers)
        .push_back(DescribeQuorumMember(view, view.member.id == quorum.self, now_ms));
    // A node can be a member with two directories.
    const int32_t node = view.member.id.node.value();
    const bool listed = !response.nodes.empty() && response.nodes.back().node_id == node;
    if (!view.voter || listed || view.member.endpoints.empty()) continue;
    const absl::StatusOr<HostPort> peer = ParseHostPort(view.member.endpoints[0]);
    if (!peer.ok()) continue;
    response.nodes.push_back({node, {{"PEER", peer->host, static_cast<uint16_t>(peer->port)}}});
  }
  return response;
}

DescribeLogDirsResponse::Result DescribeDataDirectory(const Call& call,
                                                      const DescribeLogDirsRequest& request,
                                                      const ReplicaSizes& replicas) {
  using Key = std::pair<std::string_view, int32_t>;
  const Context& context = *call.context;
  std::map<Key, int64_t> sizes;
  for (const ReplicaSize& one : replicas) sizes[{one.topic, one.partition.value()}] = one.bytes;
  std::set<Key> asked;
  if (request.topics.has_value()) {
    for (const auto& topic : *request.topics) {
      for (int32_t index : topic.partitions) asked.emplace(topic.topic, index);
    }
  }
  const FreeSpace space = context.service->replicas->free_space();
  DescribeLogDirsResponse::Result result{.log_dir = context.config->data_directory,
                                         .total_bytes = static_cast<int64_t>(space.total_bytes),
                                         .usable_bytes = static_cast<int64_t>(space.free_bytes)};
  for (const auto& topic :
       TopicsFor(*context.service, *context.metadata->image(), BrokerItself())) {
    DescribeLogDirsResponse::Topic out{topic->name};
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      const Key key{topic->name, static_cast<int32_t>(i)};
      if (!metadata::Holds(topic->partitions[i].replicas, context.self)) continue;
      if (request.topics.has_value() && !asked.contains(key)) continue;
      out.partitions.push_back({key.second, sizes[key]});
    }
    if (!out.partitions.empty()) result.topics.push_back(std::move(out));
  }
  return result;
}

}  // namespace

void ServeDescribeCluster(const Call& call, DescribeClusterRequest request,
                          Respond<DescribeClusterResponse> respond) {
  DescribeClusterResponse response;
  if (request.endpoint_type != kBrokerEndpoints) {
    RejectEntry(request.endpoint_type == kControllerEndpoints ? ErrorCode::kMismatchedEndpointType
                                                              : ErrorCode::kUnsupportedEndpointType,
                "This is the address of a broker. Use it as a bootstrap server.", &response);
    return respond(std::move(response));
  }
  const metadata::ImageRef image = call.context->metadata->image();
  response.cluster_id = ClusterIdOf(*image);
  response.controller_id = ControllerFor(*image, call.context->self, call.caller.listener).value();
  if (request.include_cluster_authorized_operations) {
    response.cluster_authorized_operations =
        AuthorizedOperations(*call.context->service->authorizer, call.caller, kTheCluster);
  }
  for (const auto& [id, broker] : image->brokers()) {
    const auto endpoint = broker.endpoints.find(EndpointOf(call.caller.listener));
    if (endpoint == broker.endpoints.end()) continue;
    const absl::StatusOr<HostPort> address = ParseHostPort(endpoint->second);
    if (!address.ok() || (broker.fenced && !request.include_fenced_brokers)) continue;
    response.brokers.push_back({id.value(), address->host, address->port, {}, broker.fenced});
    if (!broker.rack.empty()) response.brokers.back().rack = broker.rack;
  }
  respond(std::move(response));
}

void ServeDescribeQuorum(const Call& call, DescribeQuorumRequest request,
                         Respond<DescribeQuorumResponse> respond) {
  const auto& topics = request.topics;
  if (topics.size() != 1 || topics[0].topic_name != kQuorumTopic ||
      topics[0].partitions.size() != 1 || topics[0].partitions[0].partition_index != 0) {
    return respond({.error_code = ErrorCode::kUnknownTopicOrPartition});
  }
  const ServiceContext& service = *call.context->service;
  DescribeQuorumAtLeader(
      service, call, AdminDeadline(call, kAdminTimeoutMsMin),
      [clock = service.clock, respond = std::move(respond)](const auto& answer) mutable {
        respond(ToKafkaQuorum(answer, clock->WallNow().value()));
      });
}

// A broker has one directory, so a replica is where it's asked to be, or can't get there.
void ServeAlterReplicaLogDirs(const Call& call, AlterReplicaLogDirsRequest request,
                              Respond<AlterReplicaLogDirsResponse> respond) {
  const auto allowed = ImageFor(*call.context->service, call.caller, Operation::kAlter);
  AlterReplicaLogDirsResponse response;
  for (const AlterReplicaLogDirsRequest::Dir& dir : request.dirs) {
    const bool is_ours = dir.path == call.context->config->data_directory;
    for (const AlterReplicaLogDirsRequest::Topic& asked : dir.topics) {
      const auto topic = allowed.ok() ? FindTopicOfCluster(call, asked.name) : allowed.status();
      response.results.push_back({asked.name});
      for (int32_t index : asked.partitions) {
        const bool is_here =
            topic.ok() && index >= 0 && index < std::ssize((*topic)->partitions) &&
            metadata::Holds((*topic)->partitions[static_cast<size_t>(index)].replicas,
                            call.context->self);
        const ErrorCode code = is_here ? ErrorCode::kNone : ErrorCode::kReplicaNotAvailable;
        response.results.back().partitions.push_back(
            {index, DeniedOr(topic.status(), is_ours ? code : ErrorCode::kLogDirNotFound)});
      }
    }
  }
  respond(std::move(response));
}

void ServeDescribeLogDirs(const Call& call, DescribeLogDirsRequest request,
                          Respond<DescribeLogDirsResponse> respond) {
  MeasureReplicas(*call.context->service, call.caller,
                  [call, request = std::move(request),
                   respond = std::move(respond)](const auto& sizes) mutable {
                    DescribeLogDirsResponse response{.error_code = CodeOf(sizes.status())};
                    if (sizes.ok())
                      response.results.push_back(DescribeDataDirectory(call, request, *sizes));
                    respond(std::move(response));
                  });
}

}  // namespace catamaran::broker::kafka
