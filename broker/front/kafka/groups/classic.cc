// Members of classic groups: JoinGroup, SyncGroup, Heartbeat, LeaveGroup.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/groups/parts.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int32_t kClassicSessionMsMin = 1'000;
constexpr int32_t kClassicSessionMsMax = 1'800'000;

// A join or sync can wait for minutes. It ends early when its connection closes, so that it no
// longer counts against the broker's limits. The member stays in the group.
template <class Response>
Respond<Response> UntilCanceled(const Call& call, Respond<Response> respond) {
  const auto first =
      [pending = std::make_shared<Respond<Response>>(std::move(respond))](Response response) {
        if (*pending != nullptr) std::exchange(*pending, nullptr)(std::move(response));
      };
  if (call.cancellation != nullptr) {
    call.cancellation->OnCancel([end = OnShard<Response>(call, first)]() mutable {
      end({.error_code = ErrorCode::kNotCoordinator});
    });
  }
  return OnShard<Response>(call, first);
}

template <class Request>
ClassicSender SenderOf(const Request& request) {
  return {request.member_id, request.group_instance_id.value_or(""), request.generation_id};
}

ErrorCode ValidateJoin(const JoinGroupRequest& request) {
  if (!IsPrintableName(request.group_id)) return ErrorCode::kInvalidGroupId;
  if (request.session_timeout_ms < kClassicSessionMsMin ||
      request.session_timeout_ms > kClassicSessionMsMax) {
    return ErrorCode::kInvalidSessionTimeout;
  }
  const auto has_name = [](const auto& protocol) { return IsPrintableName(protocol.name); };
  if (!IsPrintableName(request.protocol_type) || request.protocols.size() > kClassicProtocolsMax ||
      !std::all_of(request.protocols.begin(), request.protocols.end(), has_name)) {
    return ErrorCode::kInconsistentGroupProtocol;
  }
  const std::string instance = request.group_instance_id.value_or("");
  return instance.empty() || IsPrintableName(instance) ? ErrorCode::kNone
                                                       : ErrorCode::kInvalidRequest;
}

JoinGroupResponse ToJoinResponse(ClassicJoinAnswer answer, const std::string& protocol_type) {
  if (answer.must_confirm_id) {
    return {.error_code = ErrorCode::kMemberIdRequired, .member_id = answer.member_id};
  }
  JoinGroupResponse response{.generation_id = answer.generation,
                             .protocol_type = protocol_type,
                             .protocol_name = answer.protocol,
                             .leader = answer.leader,
                             .skip_assignment = answer.skip_assignment,
                             .member_id = answer.member_id};
  for (ClassicJoinAnswer::Member& member : answer.members) {
    response.members.push_back(
        {member.id, NullIfEmpty(member.instance_id), {std::move(member.metadata)}});
  }
  return response;
}

void ServeJoinGroup(const Call& call, JoinGroupRequest request,
                    Respond<JoinGroupResponse> respond) {
  if (const ErrorCode error = ValidateJoin(request); error != ErrorCode::kNone) {
    return respond({.error_code = error, .member_id = request.member_id});
  }
  ClassicJoinCommand command{.group = request.group_id,
                             .member_id = request.member_id,
                             .confirms_id = call.version >= 4,
                             .can_skip_assignment = call.version >= 9,
                             .protocol_type = request.protocol_type};
  if (request.member_id.empty()) {
    // As in Kafka. Assignors sort members by id, so users influence the order with these names.
    command.fresh_id = Cat(AsLabel(request.group_instance_id.value_or(call.caller.client_id)), "-",
                           NewMemberId(*call.context));
  }
  ClassicProfile& profile = command.profile;
  profile.instance_id = request.group_instance_id.value_or("");
  profile.client_id = AsLabel(call.caller.client_id);
  profile.session_timeout = std::chrono::milliseconds(request.session_timeout_ms);
  profile.rebalance_timeout = std::chrono::milliseconds(
      request.rebalance_timeout_ms > 0 ? request.rebalance_timeout_ms : request.session_timeout_ms);
  for (JoinGroupRequest::Protocol& protocol : request.protocols) {
    profile.protocols.push_back({std::move(protocol.name), std::move(protocol.metadata.value)});
  }
  command.reply = [id = request.member_id, type = request.protocol_type,
                   send = UntilCanceled(call, std::move(respond))](
                      absl::StatusOr<ClassicJoinAnswer> answer) mutable {
    if (!answer.ok()) {
      const bool is_queue = ReasonOf(answer.status()) == Reason::kWrongGroupType;
      const ErrorCode code =
          is_queue ? ErrorCode::kInconsistentGroupProtocol : GroupCodeOf(answer.status());
      return send({.error_code = code, .member_id = id});
    }
    send(ToJoinResponse(*std::move(answer), type));
  };
  call.context->groups->Join(call, std::move(command));
}

void ServeSyncGroup(const Call& call, SyncGroupRequest request,
                    Respond<SyncGroupResponse> respond) {
  ClassicSyncCommand command{request.group_id, SenderOf(request), request.protocol_type,
                             request.protocol_name};
  for (SyncGroupRequest::Assignment& each : request.assignments) {
    command.assignments[std::move(each.member_id)] = std::move(each.assignment.value);
  }
  command.reply = [send = UntilCanceled(call, std::move(respond))](
                      absl::StatusOr<ClassicSyncAnswer> answer) mutable {
    if (!answer.ok()) return send({.error_code = GroupCodeOf(answer.status())});
    send({.protocol_type = answer->protocol_type,
          .protocol_name = answer->protocol,
          .assignment = {std::move(answer->assignment)}});
  };
  call.context->groups->Sync(call, std::move(command));
}

void ServeHeartbeat(const Call& call, HeartbeatRequest request,
                    Respond<HeartbeatResponse> respond) {
  ClassicHeartbeatCommand command{request.group_id, SenderOf(request)};
  command.reply = [send = std::move(respond)](const absl::StatusOr<bool>& heard) mutable {
    send({.error_code = GroupCodeOf(heard.status())});
  };
  call.context->groups->Heartbeat(call, std::move(command));
}

void ServeLeaveGroup(const Call& call, LeaveGroupRequest request,
                     Respond<LeaveGroupResponse> respond) {
  const bool is_single = call.version < 3;
  if (is_single) request.members.push_back({.member_id = request.member_id});
  if (request.members.size() > kMembersPerGroupMax)
    return respond({.error_code = ErrorCode::kInvalidRequest});
  const auto response = Gather(std::move(respond));
  response->error_code = kAskAgain;
  ClassicLeaveCommand command{request.group_id};
  for (const LeaveGroupRequest::Member& member : request.members) {
    command.members.push_back({member.member_id, member.group_instance_id.value_or("")});
    response->members.push_back({member.member_id, member.group_instance_id});
  }
  command.reply = [response, is_single](const absl::StatusOr<std::vector<absl::Status>>& left) {
    response->error_code = GroupCodeOf(left.ok() && is_single ? left->front() : left.status());
    if (!left.ok()) return response->members.clear();
    for (size_t i = 0; i < left->size(); ++i) {
      response->members[i].error_code = GroupCodeOf((*left)[i]);
    }
  };
  call.context->groups->Leave(call, std::move(command));
}

}  // namespace

void AddClassicHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeJoinGroup, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeSyncGroup, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeHeartbeat, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeLeaveGroup, Operation::kRead, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
