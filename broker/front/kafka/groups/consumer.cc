// Members of Kafka's consumer protocol (KIP-848): ConsumerGroupHeartbeat.
#include <algorithm>
#include <chrono>

#include "base/text.h"
#include "broker/front/kafka/groups/parts.h"

namespace catamaran::broker::kafka {
namespace {

using Beat = ConsumerGroupHeartbeatRequest;
using BeatResponse = ConsumerGroupHeartbeatResponse;

BeatResponse Refused(ErrorCode code, std::optional<std::string> message) {
  return {.error_code = code, .error_message = std::move(message)};
}

std::optional<BeatResponse> ValidateBeat(const Beat& request) {
  const std::string instance = request.instance_id.value_or("");
  if (!IsPrintableName(request.group_id) || !IsPrintableName(request.member_id) ||
      !(instance.empty() || IsPrintableName(instance))) {
    return Refused(ErrorCode::kInvalidRequest,
                   Cat("The ids of a group, a member and an instance must have 1 to ",
                       kGroupNameBytesMax, " bytes, without control characters."));
  }
  if (request.member_epoch < kLeaveForNowEpoch) {
    return Refused(ErrorCode::kInvalidRequest, "The member epoch must be at least -2.");
  }
  if (request.subscribed_topic_names.has_value() &&
      request.subscribed_topic_names->size() > kSubscribedTopicsMax) {
    return Refused(ErrorCode::kInvalidRequest,
                   Cat("A member can subscribe to at most ", kSubscribedTopicsMax,
                       " topics by name. Use a pattern instead."));
  }
  const std::string assignor = request.server_assignor.value_or("uniform");
  if (assignor != "uniform" && assignor != "range") {
    return Refused(
        ErrorCode::kUnsupportedAssignor,
        Cat("\"", AsLabel(assignor), "\" isn't a valid assignor. Use \"uniform\" or \"range\"."));
  }
  if (const std::optional<std::string>& pattern = request.subscribed_topic_regex) {
    const absl::Status valid = CheckTopicPattern(*pattern);
    if (!valid.ok()) {
      return Refused(ErrorCode::kInvalidRegularExpression, MessageOf(valid));
    }
  }
  return std::nullopt;
}

void SetSubscription(const Beat& request, HeartbeatCommand* command) {
  HeartbeatCommand::Unchanged& same = command->unchanged;
  same = {.topics = !request.subscribed_topic_names.has_value(),
          .topic_pattern = !request.subscribed_topic_regex.has_value(),
          .rack = !request.rack_id.has_value(),
          .assignor = !request.server_assignor.has_value(),
          .rebalance_timeout = request.rebalance_timeout_ms < 0};
  if (same.topics && same.topic_pattern && same.rack && same.assignor && same.rebalance_timeout) {
    return;
  }
  Subscription& wanted = command->subscription.emplace();
  if (!same.topics) wanted.topics = *request.subscribed_topic_names;
  // The client learns from Metadata that no topic can have such a name.
  std::erase_if(wanted.topics, [](const std::string& name) {
    return !metadata::ValidateTopicName(name, /*internal=*/true).ok();
  });
  wanted.topic_pattern = request.subscribed_topic_regex.value_or("");
  wanted.instance_id = request.instance_id.value_or("");
  wanted.rack = AsLabel(request.rack_id.value_or(""));
  if (request.server_assignor == "range") wanted.assignor = AssignorKind::kRange;
  if (!same.rebalance_timeout) {
    wanted.rebalance_timeout = std::min<Duration>(
        std::chrono::milliseconds(request.rebalance_timeout_ms), kKafkaRebalanceTimeoutMax);
  }
}

PartitionSet OwnedOf(const std::vector<Beat::TopicPartition>& topics) {
  PartitionSet owned;
  for (const Beat::TopicPartition& topic : topics) {
    for (int32_t index : topic.partitions)
      owned.push_back({TopicId{topic.topic_id}, PartitionIndex(index)});
  }
  return AsPartitionSet(std::move(owned));
}

void ServeConsumerGroupHeartbeat(const Call& call, Beat request, Respond<BeatResponse> respond) {
  if (request.member_id.empty() && request.member_epoch == kJoinEpoch) {
    request.member_id = NewMemberId(*call.context);
  }
  if (std::optional<BeatResponse> refused = ValidateBeat(request)) {
    return respond(*std::move(refused));
  }
  HeartbeatCommand command{.group = request.group_id,
                           .member_id = request.member_id,
                           .member_epoch = request.member_epoch,
                           .protocol = GroupProtocol::kKafkaConsumer,
                           .client_id = AsLabel(call.caller.client_id)};
  command.instance_id = request.instance_id.value_or("");
  SetSubscription(request, &command);
  if (request.topic_partitions.has_value()) command.owned = OwnedOf(*request.topic_partitions);
  // A client sends all fields after an error, and then expects its assignment.
  const bool is_full = command.owned.has_value() && !command.unchanged.rebalance_timeout;
  command.reply = [id = request.member_id, epoch = request.member_epoch, is_full,
                   send =
                       std::move(respond)](const absl::StatusOr<HeartbeatAnswer>& answer) mutable {
    if (!answer.ok()) {
      return send(Refused(GroupCodeOf(answer.status()), MessageOf(answer.status())));
    }
    BeatResponse response{.member_id = id};
    response.member_epoch = epoch < kJoinEpoch ? epoch : answer->epoch.value();
    response.heartbeat_interval_ms =
        static_cast<int32_t>(answer->interval / std::chrono::milliseconds(1));
    if (answer->assignment.has_value() && (is_full || response.member_epoch != epoch)) {
      response.assignment = BeatResponse::Assignment();
      ListByTopic(*answer->assignment, &response.assignment->topic_partitions);
    }
    send(std::move(response));
  };
  call.context->groups->Heartbeat(call, std::move(command));
}

}  // namespace

void AddConsumerHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeConsumerGroupHeartbeat, Operation::kRead, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
