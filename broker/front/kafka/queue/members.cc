// The members of a queue: ShareGroupHeartbeat and ShareGroupDescribe.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/front/kafka/queue/shares.h"
#include "broker/kafka_wire/shares.h"
#include "broker/queue/service/admin.h"

namespace catamaran::broker::kafka {
namespace {

absl::Status ValidateShareBeat(const ShareGroupHeartbeatRequest& request) {
  CATAMARAN_RETURN_IF_ERROR(CheckShareId("group", request.group_id));
  CATAMARAN_RETURN_IF_ERROR(CheckShareId("member", request.member_id));
  if (request.member_epoch < kLeaveEpoch) {
    return MakeError(Reason::kInvalidArgument, "The member epoch must be at least -1.");
  }
  if (request.member_epoch == kJoinEpoch &&
      (!request.subscribed_topic_names.has_value() || request.subscribed_topic_names->empty())) {
    return MakeError(Reason::kInvalidArgument,
                     "A member that joins (epoch 0) must subscribe to topics.");
  }
  if (request.subscribed_topic_names.has_value() &&
      request.subscribed_topic_names->size() > kSubscribedTopicsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("A member can subscribe to at most ", kSubscribedTopicsMax, " topics."));
  }
  return absl::OkStatus();
}

void ServeShareGroupHeartbeat(const Call& call, ShareGroupHeartbeatRequest request,
                              Respond<ShareGroupHeartbeatResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->error_code = kAskAgain;
  QueueHeartbeatCommand command{request.group_id, request.member_id, request.member_epoch};
  command.reply = [response, id = request.member_id, leaves = request.member_epoch == kLeaveEpoch](
                      const absl::StatusOr<QueueHeartbeatAnswer>& answer) {
    response->error_code = GroupCodeOf(answer.status());
    response->error_message = MessageOf(answer.status());
    if (!answer.ok()) return;
    response->member_id = id;
    response->member_epoch = leaves ? kLeaveEpoch : answer->epoch.value();
    response->heartbeat_interval_ms =
        static_cast<int32_t>(answer->interval / std::chrono::milliseconds(1));
    if (!answer->assignment.has_value()) return;
    response->assignment = ShareGroupHeartbeatResponse::Assignment();
    ListByTopic(*answer->assignment, &response->assignment->topic_partitions);
  };
  if (absl::Status valid = ValidateShareBeat(request); !valid.ok()) return command.reply(valid);
  command.client_id = AsLabel(call.caller.client_id);
  if (request.rack_id.has_value()) command.rack = AsLabel(*request.rack_id);
  command.topics = std::move(request.subscribed_topic_names);
  if (auto& topics = command.topics) {
    // The client learns from Metadata that no topic can have such a name.
    std::erase_if(*topics, [](const std::string& name) {
      return !metadata::ValidateTopicName(name, /*internal=*/true).ok();
    });
    std::sort(topics->begin(), topics->end());
    topics->erase(std::unique(topics->begin(), topics->end()), topics->end());
  }
  call.context->service->queue_admin->Heartbeat(call, std::move(command));
}

void SetQueueDescription(const Context& context, const Caller& caller, QueueDescription queue,
                         ShareGroupDescribeResponse::Group* out) {
  const metadata::ImageRef image = context.metadata->image();
  out->group_state = StateOfQueue(queue.outline);
  out->group_epoch = out->assignment_epoch = queue.epoch.value();
  out->assignor_name = "simple";
  for (QueueMember& member : queue.members) {
    out->members.push_back({.member_id = std::move(member.id),
                            .rack_id = NullIfEmpty(member.rack),
                            .member_epoch = member.epoch.value(),
                            .client_id = std::move(member.client_id),
                            .client_host = Cat("/", member.client_host),
                            .subscribed_topic_names = std::move(member.topics)});
    auto& topics = out->members.back().assignment.topic_partitions;
    ListByTopic(member.assignment, &topics);
    for (auto& each : topics) {
      const absl::StatusOr<metadata::TopicRef> topic =
          FindTopic(*context.service, *image, caller, Operation::kDescribe, TopicId{each.topic_id});
      if (topic.ok()) each.topic_name = (*topic)->name;
    }
    std::erase_if(topics, [](const auto& each) { return each.topic_name.empty(); });
  }
}

void ServeShareGroupDescribe(const Call& call, ShareGroupDescribeRequest request,
                             Respond<ShareGroupDescribeResponse> respond) {
  const auto response = Gather(std::move(respond));
  const auto caller = std::make_shared<const Caller>(call.caller);
  for (auto* out : EntriesFor(request.group_ids, &response->groups)) {
    if (request.include_authorized_operations) {
      out->authorized_operations = AuthorizedOperations(*call.context->service->authorizer,
                                                        call.caller, GroupNamed(out->group_id));
    }
    DescribeQueueCommand command{out->group_id};
    command.reply = [response, out, caller,
                     context = call.context](absl::StatusOr<QueueDescription> queue) {
      out->error_code = GroupCodeOf(queue.status());
      out->error_message = MessageOf(queue.status());
      if (queue.ok()) SetQueueDescription(*context, *caller, *std::move(queue), out);
    };
    call.context->service->queue_admin->Describe(call, std::move(command));
  }
}

}  // namespace

void AddShareMemberHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeShareGroupHeartbeat, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeShareGroupDescribe, Operation::kDescribe, Resource::kGroup));
}

absl::Status CheckShareId(const char* of_what, const std::string& id) {
  if (IsPrintableName(id)) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument,
                   Cat("The id of a ", of_what, " must have 1 to ", kGroupNameBytesMax,
                       " bytes, without control characters."));
}

}  // namespace catamaran::broker::kafka
