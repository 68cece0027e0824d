// CreateTopics, DeleteTopics, CreatePartitions and DescribeTopicPartitions.
#include <algorithm>
#include <set>

#include "base/text.h"
#include "broker/front/kafka/admin/changes.h"
#include "broker/front/kafka/admin/handlers.h"
#include "broker/front/kafka/admin/settings.h"
#include "broker/service/access.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int32_t kCountByDefault = -1;
constexpr int32_t kDescribedPartitionsMax = 2'000;  // in one response, as in Kafka

// Says in `out` why not.
bool HasValidCounts(const CreateTopicsRequest::Topic& topic, CreateTopicsResponse::Topic* out) {
  const bool sets_partitions = topic.num_partitions != kCountByDefault;
  const bool sets_factor = topic.replication_factor != kCountByDefault;
  if (!topic.assignments.empty() && (sets_partitions || sets_factor)) {
    RejectEntry(ErrorCode::kInvalidRequest,
                "With an assignment, the partition count and the replication factor must be -1.",
                out);
  } else if (sets_factor && topic.replication_factor < 1) {
    RejectEntry(ErrorCode::kInvalidReplicationFactor,
                "The replication factor must be 1 or more, or -1 for the default.", out);
  } else if (sets_partitions && topic.num_partitions < 1) {
    RejectEntry(ErrorCode::kInvalidPartitions,
                "The partition count must be 1 or more, or -1 for the default.", out);
  } else {
    return true;
  }
  return false;
}

absl::StatusOr<AdminCommand> PlanCreation(const CreateTopicsRequest::Topic& topic) {
  metadata::CreateTopicCommand command{
      .name = topic.name,
      .partition_count = std::max(topic.num_partitions, 0),
      .replication_factor = std::max<int32_t>(topic.replication_factor, 0)};
  // A repeated index leaves another partition without brokers, which the controller rejects.
  command.assignments.resize(topic.assignments.size());
  for (const CreateTopicsRequest::Assignment& assignment : topic.assignments) {
    const auto index = static_cast<size_t>(assignment.partition_index);
    if (index >= command.assignments.size()) {
      return MakeError(Reason::kInvalidArgument,
                       "The assigned partitions must be numbered consecutively from 0.");
    }
    command.assignments[index] = ToBrokerIds(assignment.broker_ids);
  }
  for (const CreateTopicsRequest::Config& config : topic.configs) {
    CATAMARAN_ASSIGN_OR_RETURN(command.configs[config.name], OwnValue(config.name, config.value));
  }
  CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicConfigs(command.configs));
  return command;
}

void DescribeCreated(const Call& call, const metadata::TopicState& topic,
                     CreateTopicsResponse::Topic* out) {
  const Context& context = *call.context;
  out->topic_id = topic.id.uuid;
  if (!context.service->authorizer->May(call.caller, Operation::kDescribeConfigs,
                                        TopicNamed(topic.name))) {
    out->topic_config_error_code = ErrorCode::kTopicAuthorizationFailed;
    return;
  }
  out->num_partitions = static_cast<int32_t>(topic.partitions.size());
  out->replication_factor = static_cast<int16_t>(topic.partitions[0].replicas.size());
  out->configs.emplace();
  for (ListedSetting& setting : ListTopicSettings(context, topic)) {
    out->configs->push_back({.name = std::move(setting.name),
                             .value = std::move(setting.value),
                             .config_source = setting.config_source});
  }
}

// Each result of CreateTopics lists all settings, also if the topic is only validated.
constexpr size_t kCreatedTopicsMax = 10'000;

DescribeTopicPartitionsResponse::Partition DescribeAt(const metadata::MetadataImage& image,
                                                      const metadata::TopicState& topic,
                                                      int32_t index, const std::string& listener) {
  const metadata::PartitionState& state = topic.partitions[static_cast<size_t>(index)];
  DescribeTopicPartitionsResponse::Partition out{.partition_index = index};
  DescribePartition(image, state, listener, &out);
  out.eligible_leader_replicas = ToBrokerNumbers(state.eligible_leader_replicas);
  out.last_known_elr = ToBrokerNumbers(state.last_known_eligible);
  return out;
}

}  // namespace

void ServeCreateTopics(const Call& call, CreateTopicsRequest request,
                       Respond<CreateTopicsResponse> respond) {
  const auto repeated =
      RemoveRepeats(&request.topics, [](const auto& topic) { return topic.name; });
  const auto response = Gather(std::move(respond));
  const auto shared_call = std::make_shared<const Call>(call);
  response->topics.resize(request.topics.size(), {.error_code = kUnanswered});
  std::vector<MetadataChange> changes;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    CreateTopicsRequest::Topic& topic = request.topics[i];
    auto* out = &response->topics[i];
    out->name = topic.name;
    if (request.topics.size() > kCreatedTopicsMax) {
      RejectEntry(ErrorCode::kPolicyViolation,
                  Cat("A request can create at most ", kCreatedTopicsMax, " topics."), out);
    } else if (repeated[i]) {
      RejectEntry(ErrorCode::kInvalidRequest, kNamedTwice, out);
    } else if (topic.name == kQuorumTopic && !FindTopicOfCluster(call, topic.name).ok()) {
      RejectEntry(ErrorCode::kInvalidRequest,
                  Cat("Topic '", topic.name, "' can't be created: Kafka reserves this name."), out);
    } else if (HasValidCounts(topic, out)) {
      const ErrorCode invalid = topic.assignments.empty() ? ErrorCode::kInvalidPartitions
                                                          : ErrorCode::kInvalidReplicaAssignment;
      auto done = [shared_call, response, out, invalid](const ChangeOutcome& outcome) {
        SetOutcome(outcome.status(), out, invalid);
        if (!outcome.ok()) return;
        DescribeCreated(*shared_call, *std::get<metadata::TopicAnswer>(*outcome).topic, out);
      };
      changes.push_back(
          {[topic = std::move(topic)] { return PlanCreation(topic); }, std::move(done)});
    }
  }
  SubmitChanges(call, std::move(changes), request.timeout_ms, request.validate_only);
}

void ServeDeleteTopics(const Call& call, DeleteTopicsRequest request,
                       Respond<DeleteTopicsResponse> respond) {
  for (std::string& name : request.topic_names) request.topics.push_back({std::move(name)});
  const auto repeated = RemoveRepeats(
      &request.topics, [](const auto& topic) { return std::pair(topic.name, topic.topic_id); });
  const metadata::ImageRef image = call.context->metadata->image();
  const auto response = Gather(std::move(respond));
  response->responses.resize(request.topics.size());
  std::vector<MetadataChange> changes;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    auto* out = &response->responses[i];
    *out = {request.topics[i].name, request.topics[i].topic_id, kUnanswered};
    const bool by_id = !out->topic_id.is_nil();
    if (repeated[i] || by_id == out->name.has_value()) {
      RejectEntry(ErrorCode::kInvalidRequest,
                  repeated[i] ? kNamedTwice : "Set either the name or the id of the topic.", out);
      continue;
    }
    metadata::DeleteTopicCommand command;
    if (by_id) {
      command.id = TopicId{out->topic_id};
      const auto topic =
          FindTopic(*call.context->service, *image, call.caller, Operation::kDelete, *command.id);
      if (!topic.ok()) {
        RejectEntry(DeniedOr(topic.status(), ErrorCode::kUnknownTopicId),
                    *MessageOf(topic.status()), out);
        continue;
      }
      out->name = (*topic)->name;
    }
    command.name = *out->name;
    auto done = [response, out](const ChangeOutcome& outcome) {
      SetOutcome(outcome.status(), out);
      if (outcome.ok()) out->topic_id = std::get<metadata::TopicDeletedAnswer>(*outcome).id.uuid;
    };
    changes.push_back({[command] { return command; }, std::move(done)});
  }
  SubmitChanges(call, std::move(changes), request.timeout_ms);
}

void ServeCreatePartitions(const Call& call, CreatePartitionsRequest request,
                           Respond<CreatePartitionsResponse> respond) {
  const auto repeated =
      RemoveRepeats(&request.topics, [](const auto& topic) { return topic.name; });
  const auto response = Gather(std::move(respond));
  response->results.resize(request.topics.size());
  std::vector<MetadataChange> changes;
  for (size_t i = 0; i < request.topics.size(); ++i) {
    const CreatePartitionsRequest::Topic& topic = request.topics[i];
    auto* out = &response->results[i];
    *out = {topic.name, kUnanswered};
    if (repeated[i]) {
      RejectEntry(ErrorCode::kInvalidRequest, kNamedTwice, out);
      continue;
    }
    metadata::CreatePartitionsCommand command{topic.name, topic.count};
    for (size_t k = 0; topic.assignments.has_value() && k < topic.assignments->size(); ++k) {
      command.assignments.push_back(ToBrokerIds((*topic.assignments)[k].broker_ids));
    }
    auto done = [response, out,
                 assigns = !command.assignments.empty()](const ChangeOutcome& outcome) {
      const bool of_count = !assigns || NumberIn(outcome.status(), "present") >= 0;
      SetOutcome(outcome.status(), out,
                 of_count ? ErrorCode::kInvalidPartitions : ErrorCode::kInvalidReplicaAssignment);
    };
    changes.push_back({[command] { return command; }, std::move(done)});
  }
  SubmitChanges(call, std::move(changes), request.timeout_ms, request.validate_only);
}

void ServeDescribeTopicPartitions(const Call& call, DescribeTopicPartitionsRequest request,
                                  Respond<DescribeTopicPartitionsResponse> respond) {
  const metadata::ImageRef image = call.context->metadata->image();
  const auto cursor = request.cursor.value_or(DescribeTopicPartitionsRequest::Cursor());
  std::set<std::string> names;
  for (const auto& topic : request.topics) names.insert(topic.name);
  DescribeTopicPartitionsResponse response;
  if (cursor.partition_index < 0 ||
      (request.cursor.has_value() && !names.empty() && !names.contains(cursor.topic_name))) {
    for (const std::string& name : names)
      response.topics.push_back({ErrorCode::kInvalidRequest, name});
    return respond(std::move(response));
  }
  if (names.empty()) {
    if (DisconnectIfUndecided(call)) return;
    for (const auto& topic : TopicsFor(*call.context->service, *image, call.caller)) {
      names.insert(topic->name);
    }
  }
  int32_t room = std::clamp(request.response_partition_limit, 1, kDescribedPartitionsMax);
  for (auto name = names.lower_bound(cursor.topic_name);
       name != names.end() && !response.next_cursor.has_value(); ++name) {
    if (room == 0) {
      response.next_cursor = {*name, 0};
      break;
    }
    const auto found = FindNamedTopic(call, Operation::kDescribe, *name);
    response.topics.push_back({CodeOf(found.status()), *name});
    if (!found.ok()) continue;
    const metadata::TopicState& topic = **found;
    DescribeTopicPartitionsResponse::Topic& out = response.topics.back();
    out.topic_id = topic.id.uuid;
    out.is_internal = topic.internal;
    out.topic_authorized_operations = AuthorizedOperations(*call.context->service->authorizer,
                                                           call.caller, TopicNamed(topic.name));
    const auto count = static_cast<int32_t>(topic.partitions.size());
    int32_t index = *name == cursor.topic_name ? cursor.partition_index : 0;
    for (; index < count && room > 0; ++index, --room) {
      out.partitions.push_back(DescribeAt(*image, topic, index, call.caller.listener));
    }
    if (index < count) response.next_cursor = {*name, index};
  }
  respond(std::move(response));
}

}  // namespace catamaran::broker::kafka
