// DeleteRecords, ElectLeaders, AlterPartitionReassignments and ListPartitionReassignments.
#include <set>

#include "base/text.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/service/offsets.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int64_t kUpToHighWatermark = -1;
constexpr int8_t kPreferredElection = 0;
constexpr int8_t kUncleanElection = 1;

using ElectionResult = ElectLeadersResponse::ReplicaElectionResult;

// Null: there is no such partition.
const metadata::PartitionState* StateAt(const absl::StatusOr<metadata::TopicRef>& topic,
                                        int32_t index) {
  const auto place = static_cast<size_t>(index);
  return topic.ok() && place < (*topic)->partitions.size() ? &(*topic)->partitions[place] : nullptr;
}

bool NeedsElection(const metadata::PartitionState& state, bool unclean) {
  return unclean ? state.leader == kNoBroker : state.leader != *state.replicas.begin();
}

std::vector<ElectLeadersRequest::TopicPartition> AllNeedingElection(
    const std::vector<metadata::TopicRef>& topics, bool unclean) {
  std::vector<ElectLeadersRequest::TopicPartition> all;
  for (const metadata::TopicRef& topic : topics) {
    std::vector<int32_t> indexes;
    for (size_t i = 0; i < topic->partitions.size(); ++i) {
      if (NeedsElection(topic->partitions[i], unclean)) indexes.push_back(static_cast<int32_t>(i));
    }
    if (!indexes.empty()) all.push_back({topic->name, std::move(indexes)});
  }
  return all;
}

// The controller only counts the new leaders. The image shows which partitions have one.
void ReportElection(const Call& call, const absl::Status& status, bool unclean,
                    ElectionResult* result) {
  const auto topic = FindTopicOfCluster(call, result->topic);
  for (ElectLeadersResponse::PartitionResult& out : result->partition_result) {
    if (out.error_code != kUnanswered) continue;
    SetOutcome(status, &out);
    const metadata::PartitionState* state = StateAt(topic, out.partition_id);
    if (!status.ok() || state == nullptr || !NeedsElection(*state, unclean)) continue;
    if (unclean) {
      RejectEntry(ErrorCode::kEligibleLeadersNotAvailable,
                  "No running broker has a replica that can lead.", &out);
    } else {
      RejectEntry(ErrorCode::kPreferredLeaderNotAvailable,
                  "The preferred leader is down, draining, slow or not in sync.", &out);
    }
  }
}

// While a partition moves, it has the replicas of both its origin and its target.
size_t ReplicationFactorOf(const metadata::PartitionState& state) {
  return state.move ? state.move->target.size() : state.replicas.size();
}

ListPartitionReassignmentsResponse::Partition DescribeMove(int32_t index,
                                                           const metadata::PartitionState& state) {
  const metadata::PartitionMove& move = *state.move;
  // As in Kafka, the replicas include the target's, also while the move waits for its turn.
  ListPartitionReassignmentsResponse::Partition out{index, ToBrokerNumbers(move.target)};
  for (BrokerId id : move.target) {
    if (!metadata::Holds(move.origin, id)) out.adding_replicas.push_back(id.value());
  }
  for (BrokerId id : state.replicas) {
    if (metadata::Holds(move.target, id)) continue;
    out.replicas.push_back(id.value());
    out.removing_replicas.push_back(id.value());
  }
  return out;
}

}  // namespace

void ServeDeleteRecords(const Call& call, DeleteRecordsRequest request,
                        Respond<DeleteRecordsResponse> respond) {
  const auto response = Gather(std::move(respond));
  const MonotonicTime deadline = AdminDeadline(call, request.timeout_ms);
  std::set<std::pair<std::string_view, int32_t>> seen;
  response->topics.reserve(request.topics.size());
  for (const DeleteRecordsRequest::Topic& topic : request.topics) {
    response->topics.push_back({topic.name});
    auto& results = response->topics.back().partitions;
    results.reserve(topic.partitions.size());
    // As in Kafka: such a topic is a table, and would lose the only records of some keys.
    const auto found =
        FindTopic(*call.context->service, call.caller, Operation::kDelete, topic.name);
    const bool only_compacts = found.ok() && !(*found)->topic->internal &&
                               (*found)->config.compact && !(*found)->config.delete_old_segments;
    for (const DeleteRecordsRequest::Partition& asked : topic.partitions) {
      results.push_back({asked.partition_index, -1, kUnanswered});
      auto* out = &results.back();
      if (only_compacts) out->error_code = ErrorCode::kPolicyViolation;
      if (asked.offset < kUpToHighWatermark) out->error_code = ErrorCode::kOffsetOutOfRange;
      if (!seen.emplace(topic.name, asked.partition_index).second)
        out->error_code = ErrorCode::kInvalidRequest;
      if (out->error_code != kUnanswered) continue;
      broker::DeleteRecordsRequest deletion{.topic = topic.name,
                                            .partition = PartitionIndex(asked.partition_index),
                                            .deadline = deadline};
      if (asked.offset != kUpToHighWatermark) deletion.before = Offset(asked.offset);
      DeleteRecords(*call.context->service, call.caller, deletion,
                    [response, out](const absl::StatusOr<Offset>& start) {
                      out->error_code = CodeOf(start.status());
                      if (start.ok()) out->low_watermark = start->value();
                    });
    }
  }
}

void ServeElectLeaders(const Call& call, ElectLeadersRequest request,
                       Respond<ElectLeadersResponse> respond) {
  const auto allowed = ImageFor(*call.context->service, call.caller, Operation::kAlter);
  if (!allowed.ok()) return respond({.error_code = CodeOf(allowed.status())});
  const bool unclean = request.election_type == kUncleanElection;
  if (!unclean && request.election_type != kPreferredElection) {
    return respond({.error_code = ErrorCode::kInvalidRequest});
  }
  if (!request.topic_partitions.has_value()) {
    request.topic_partitions =
        AllNeedingElection(TopicsFor(*call.context->service, **allowed, BrokerItself()), unclean);
  }
  const auto response = Gather(std::move(respond));
  response->replica_election_results.reserve(request.topic_partitions->size());
  std::vector<MetadataChange> changes;
  for (const ElectLeadersRequest::TopicPartition& asked : *request.topic_partitions) {
    ElectionResult* result = &response->replica_election_results.emplace_back();
    result->topic = asked.topic;
    const auto topic = FindTopicOfCluster(call, asked.topic);
    metadata::ElectLeadersCommand command{.topic = asked.topic, .unclean = unclean};
    for (int32_t index : asked.partitions) {
      const metadata::PartitionState* state = StateAt(topic, index);
      const ErrorCode code = state == nullptr                 ? ErrorCode::kUnknownTopicOrPartition
                             : NeedsElection(*state, unclean) ? kUnanswered
                                                              : ErrorCode::kElectionNotNeeded;
      result->partition_result.push_back({index, code});
      if (code == kUnanswered) command.partitions.emplace_back(index);
    }
    if (command.partitions.empty()) continue;  // the command would mean all partitions
    auto done = [call, response, result, unclean](const ChangeOutcome& outcome) {
      ReportElection(call, outcome.status(), unclean, result);
    };
    changes.push_back({[command] { return command; }, std::move(done)});
  }
  SubmitChanges(call, std::move(changes), request.timeout_ms);
}

void ServeAlterPartitionReassignments(const Call& call, AlterPartitionReassignmentsRequest request,
                                      Respond<AlterPartitionReassignmentsResponse> respond) {
  const auto allowed = ImageFor(*call.context->service, call.caller, Operation::kAlter);
  if (!allowed.ok()) return respond({.error_code = CodeOf(allowed.status())});
  const auto response = Gather(std::move(respond));
  response->allow_replication_factor_change = request.allow_replication_factor_change;
  response->responses.reserve(request.topics.size());
  std::vector<MetadataChange> changes;
  for (const AlterPartitionReassignmentsRequest::Topic& topic : request.topics) {
    response->responses.push_back({topic.name});
    auto& results = response->responses.back().partitions;
    results.reserve(topic.partitions.size());
    const auto found = FindTopicOfCluster(call, topic.name);
    for (const AlterPartitionReassignmentsRequest::Partition& asked : topic.partitions) {
      results.push_back({asked.partition_index, kUnanswered});
      auto* out = &results.back();
      const bool cancels = !asked.replicas.has_value();
      const metadata::PartitionState* state = StateAt(found, asked.partition_index);
      if (state == nullptr) {
        out->error_code = ErrorCode::kUnknownTopicOrPartition;
      } else if (!cancels && asked.replicas->empty()) {
        RejectEntry(ErrorCode::kInvalidReplicaAssignment, "The list of replicas is empty.", out);
      } else if (!cancels && !request.allow_replication_factor_change &&
                 asked.replicas->size() != ReplicationFactorOf(*state)) {
        RejectEntry(ErrorCode::kInvalidReplicationFactor,
                    Cat("The replication factor would change from ", ReplicationFactorOf(*state),
                        " to ", asked.replicas->size(), ", which the request doesn't allow."),
                    out);
      }
      if (out->error_code != kUnanswered) continue;
      auto plan = [moved = *found, index = PartitionIndex(asked.partition_index),
                   replicas = ToBrokerIds(asked.replicas.value_or(std::vector<int32_t>()))] {
        return metadata::ReassignPartitionsCommand{{{moved->name, moved->id, index, replicas}}};
      };
      auto done = [response, out, cancels](const ChangeOutcome& outcome) {
        SetOutcome(outcome.status(), out, ErrorCode::kInvalidReplicaAssignment);
        if (cancels && outcome.ok() && std::get<metadata::MovesAnswer>(*outcome).changed == 0) {
          out->error_code = ErrorCode::kNoReassignmentInProgress;
        }
      };
      changes.push_back({std::move(plan), std::move(done)});
    }
  }
  SubmitChanges(call, std::move(changes), request.timeout_ms);
}

void ServeListPartitionReassignments(const Call& call, ListPartitionReassignmentsRequest request,
                                     Respond<ListPartitionReassignmentsResponse> respond) {
  std::set<std::pair<std::string_view, int32_t>> asked;
  if (request.topics.has_value()) {
    for (const auto& topic : *request.topics) {
      for (int32_t index : topic.partition_indexes) asked.emplace(topic.name, index);
    }
  }
  const auto allowed = ImageFor(*call.context->service, call.caller, Operation::kDescribe);
  if (!allowed.ok()) return respond({.error_code = CodeOf(allowed.status())});
  const metadata::ImageRef& image = *allowed;
  ListPartitionReassignmentsResponse response;
  for (const TopicPartitionId& id : image->moving()) {
    const metadata::TopicRef topic =
        FindTopic(*call.context->service, *image, BrokerItself(), Operation::kDescribe, id.topic)
            .value_or(nullptr);
    const int32_t index = id.partition.value();
    if (topic == nullptr) continue;
    if (request.topics.has_value() && !asked.contains({topic->name, index})) continue;
    if (response.topics.empty() || response.topics.back().name != topic->name) {
      response.topics.push_back({topic->name});
    }
    response.topics.back().partitions.push_back(DescribeMove(index, *image->FindPartition(id)));
  }
  respond(std::move(response));
}

}  // namespace catamaran::broker::kafka
