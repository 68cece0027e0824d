// GroupApi: members, committed offsets and single groups, at the group's coordinator.
#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/group/group_convert.h"
#include "broker/front/api/group/group_lag.h"
#include "broker/front/api/group/group_session.h"
#include "broker/front/api/handlers.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "broker/service/access.h"
#include "broker/service/groups.h"
#include "broker/service/invalid_field.h"
#include "broker/service/rights.h"

namespace catamaran::broker {
namespace {

// Committed offsets per answer if the request names no partitions. With the longest names and
// metadata, the answer stays below 4 MiB, the default limit of gRPC clients.
constexpr size_t kOffsetsPageSizeMax = 900;

absl::Status CheckMemberId(const std::string& id) {
  if (!id.empty() && id.size() <= kMemberIdBytesMax) return absl::OkStatus();
  return InvalidField("member_id", absl::StrCat("must have 1 to ", kMemberIdBytesMax,
                                                " bytes. Generate a UUID when the member starts."));
}

// The waiting time of a call, for its deadline.
Duration WaitOf(const v1::GroupHeartbeatRequest& request) {
  return std::chrono::milliseconds(std::clamp(request.max_wait_ms(), 0, kHeartbeatWaitMsMax));
}
template <class Request>
Duration WaitOf(const Request&) {
  return Duration(0);
}

// The offsets that can be committed, and a status for each offset of the request, in order.
struct CheckedOffsets {
  PartitionOffsets offsets;
  std::vector<absl::Status> refusals;  // OK: the next of `offsets`
};

CheckedOffsets Check(const ServiceContext& context,
                     const google::protobuf::RepeatedPtrField<v1::PartitionOffset>& offsets,
                     const Caller& caller, const metadata::MetadataImage& image) {
  CheckedOffsets checked;
  for (const v1::PartitionOffset& offset : offsets) {
    const auto partition = FindPartition(context, image, caller, offset.topic(), offset.topic_id(),
                                         offset.partition());
    absl::StatusOr<StoredOffset> stored = ToStoredOffset(offset);
    if (partition.ok() && stored.ok()) {
      checked.offsets.emplace_back(*partition, *std::move(stored));
      checked.refusals.push_back(absl::OkStatus());
    } else {
      checked.refusals.push_back(partition.ok() ? stored.status() : partition.status());
    }
  }
  return checked;
}

template <class Offsets, class Response>
void AddResults(const Offsets& offsets, const std::vector<absl::Status>& outcomes, Response* out) {
  for (int i = 0; i < offsets.size(); ++i) {
    v1::PartitionOffsetResult* result = out->add_results();
    result->set_topic(offsets[i].topic());
    result->set_partition(offsets[i].partition());
    const absl::Status& outcome = outcomes[static_cast<size_t>(i)];
    if (!outcome.ok()) ToProto(outcome, result->mutable_error());
  }
}

void AddRemovals(const v1::AlterOffsetsRequest& request, v1::AlterOffsetsResponse* response) {
  for (const v1::TopicPartitions& topic : request.removals()) {
    for (int32_t partition : topic.partitions()) {
      v1::PartitionOffsetResult* result = response->add_results();
      result->set_topic(topic.topic());
      result->set_partition(partition);
    }
  }
}

// If no group was ever used (kUnknownTopic), the answer is `instead`.
template <class Response>
Reply<Response> WithoutGroups(absl::StatusOr<Response> instead, Reply<Response> reply) {
  return [instead = std::move(instead),
          reply = std::move(reply)](absl::StatusOr<Response> response) mutable {
    const bool none = ReasonOf(response.status()) == Reason::kUnknownTopic;
    reply(none ? std::move(instead) : std::move(response));
  };
}

// A page token names the partition after which the page begins: "TOPIC-ID/PARTITION".
std::string ToPageToken(const TopicPartitionId& partition) {
  return absl::StrCat(partition.topic.uuid.ToString(), "/", partition.partition.value());
}

absl::StatusOr<std::optional<TopicPartitionId>> ToPartition(const std::string& page_token) {
  if (page_token.empty()) return std::nullopt;
  const size_t slash = page_token.find('/');
  const std::optional<Uuid> topic = Uuid::FromString(page_token.substr(0, slash));
  int32_t index = -1;
  if (slash == std::string::npos || !topic.has_value() ||
      !absl::SimpleAtoi(page_token.substr(slash + 1), &index)) {
    return InvalidField("page_token",
                        "isn't valid. Pass next_page_token from the previous page, or leave it "
                        "empty for the first page.");
  }
  return TopicPartitionId{{*topic}, PartitionIndex(index)};
}

absl::Status TooManyOffsets(int count) {
  return InvalidField("offsets", absl::StrCat("has ", count, " entries. The limit of a request is ",
                                              kOffsetsPerCommitMax, "."));
}

// Calls `here` on the broker of the group's coordinator.
template <class Request, class Response>
void RouteToGroup(const ServiceContext* context, const CallContext& call, Method method,
                  bool create, Request request,
                  void (*here)(const ServiceContext*, const CallContext&, const Request&,
                               Reply<Response>),
                  Reply<Response> reply) {
  // Kafka's clients can give their groups other names, and operators must reach those groups, too.
  const bool consumes = method == Method::kGroupHeartbeat || method == Method::kCommitOffsets;
  if (consumes || !IsPrintableName(request.group())) {
    if (absl::Status status = CheckGroupName(request.group()); !status.ok()) return reply(status);
  }
  const std::string group = request.group();
  const Duration wait = WaitOf(request);
  context->groups->Locate(
      call, InfoOf(method).operation, group, create,
      context->router.AtCoordinator<Request, Response>(
          call,
          {method, kGroupSubject, std::move(request), std::bind_front(here, context, call), wait},
          std::move(reply)));
}

// ---- at the coordinator ----

void HeartbeatHere(const ServiceContext* context, const CallContext& call,
                   const v1::GroupHeartbeatRequest& request,
                   Reply<v1::GroupHeartbeatResponse> reply) {
  HeartbeatCommand command;
  command.group = request.group();
  command.member_id = request.member_id();
  command.member_epoch = request.member_epoch();
  if (request.has_subscription()) {
    absl::StatusOr<Subscription> subscription = ToSubscription(request.subscription());
    if (!subscription.ok()) return reply(subscription.status());
    command.subscription = *std::move(subscription);
  }
  if (request.has_owned())
    command.owned = ToPartitionSet(*context, call.caller, request.owned().topics());
  command.max_wait = std::chrono::milliseconds(request.max_wait_ms());
  command.reply = [context, id = request.member_id(), reply = std::move(reply)](
                      const absl::StatusOr<HeartbeatAnswer>& answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    v1::GroupHeartbeatResponse response;
    response.set_member_id(id);
    response.set_member_epoch(answer->epoch.value());
    response.set_heartbeat_interval_ms(static_cast<int32_t>(
        std::chrono::duration_cast<std::chrono::milliseconds>(answer->interval).count()));
    response.set_coordinator_broker_id(context->self.value());
    if (answer->assignment.has_value()) {
      ToProto(*answer->assignment, *context->metadata->image(),
              response.mutable_assignment()->mutable_topics());
    }
    reply(std::move(response));
  };
  context->groups->Heartbeat(call, std::move(command));
}

void CommitHere(const ServiceContext* context, const CallContext& call,
                const v1::CommitOffsetsRequest& request, Reply<v1::CommitOffsetsResponse> reply) {
  CheckedOffsets checked =
      Check(*context, request.offsets(), call.caller, *context->metadata->image());
  CommitCommand command;
  command.group = request.group();
  command.member_id = request.member_id();
  command.member_epoch = request.member_epoch();
  command.sequence = request.sequence();
  command.offsets = std::move(checked.offsets);
  command.reply = [request, outcomes = std::move(checked.refusals), reply = std::move(reply)](
                      const absl::StatusOr<std::vector<absl::Status>>& stored) mutable {
    if (!stored.ok()) return reply(stored.status());
    auto next = stored->begin();
    for (absl::Status& outcome : outcomes) {
      if (outcome.ok()) outcome = *next++;
    }
    v1::CommitOffsetsResponse response;
    AddResults(request.offsets(), outcomes, &response);
    reply(std::move(response));
  };
  context->groups->Commit(call, std::move(command));
}

void FetchOffsetsHere(const ServiceContext* context, const CallContext& call,
                      const v1::FetchOffsetsRequest& request,
                      Reply<v1::FetchOffsetsResponse> reply) {
  FetchOffsetsCommand command;
  command.group = request.group();
  command.if_pending = FetchOffsetsCommand::IfPending::kWait;
  if (request.partitions_size() > 0) {
    command.partitions = ToPartitionSet(*context, call.caller, request.partitions());
  } else {
    absl::StatusOr<std::optional<TopicPartitionId>> after = ToPartition(request.page_token());
    if (!after.ok()) return reply(after.status());
    command.after = *after;
    command.count_max = kOffsetsPageSizeMax + 1;  // one more than fits: so there's a next page
  }
  const size_t count_max = request.partitions_size() > 0 ? SIZE_MAX : kOffsetsPageSizeMax;
  command.reply = [context, count_max, caller = call.caller, reply = std::move(reply)](
                      const absl::StatusOr<PartitionOffsets>& found) mutable {
    if (!found.ok()) return reply(found.status());
    v1::FetchOffsetsResponse response;
    const metadata::ImageRef now = context->metadata->image();
    const bool has_more = found->size() > count_max;
    const size_t count = std::min(found->size(), count_max);
    for (size_t i = 0; i < count; ++i) {
      const auto& [partition, offset] = (*found)[i];
      if (!MayDescribe(*context, *now, caller, partition.topic)) continue;
      ToProto(partition, offset, *now, response.add_offsets());
    }
    // A login that has ended meanwhile sees no topic. That mustn't look like "nothing committed".
    const absl::Status admitted = CheckAdmitted(*context->authorizer, caller);
    if (!admitted.ok()) return reply(admitted);
    if (has_more) response.set_next_page_token(ToPageToken((*found)[count - 1].first));
    reply(std::move(response));
  };
  context->groups->FetchOffsets(call, std::move(command));
}

// All or nothing: if an operator mistyped one offset, none is changed.
void AlterOffsetsHere(const ServiceContext* context, const CallContext& call,
                      const v1::AlterOffsetsRequest& request,
                      Reply<v1::AlterOffsetsResponse> reply) {
  const metadata::ImageRef now = context->metadata->image();
  CheckedOffsets checked = Check(*context, request.offsets(), call.caller, *now);
  v1::AlterOffsetsResponse response;
  AddResults(request.offsets(), checked.refusals, &response);
  AlterOffsetsCommand command;
  command.group = request.group();
  command.removals = ToPartitionSet(*context, call.caller, request.removals());
  AddRemovals(request, &response);
  const bool all_fine = checked.offsets.size() == checked.refusals.size();
  command.offsets = std::move(checked.offsets);
  command.fence_members = request.fence_members();
  command.validate_only = request.validate_only() || !all_fine;
  command.reply = [response = std::move(response),
                   reply = std::move(reply)](const absl::StatusOr<bool>& done) mutable {
    if (!done.ok()) return reply(done.status());
    reply(std::move(response));
  };
  context->groups->AlterOffsets(call, std::move(command));
}

void DescribeGroupHere(const ServiceContext* context, const CallContext& call,
                       const v1::DescribeGroupRequest& request,
                       Reply<v1::DescribeGroupResponse> reply) {
  DescribeGroupCommand command;
  command.group = request.group();
  command.reply = [context, reply = std::move(reply)](
                      const absl::StatusOr<GroupDescription>& description) mutable {
    if (!description.ok()) return reply(description.status());
    auto response = std::make_shared<v1::DescribeGroupResponse>();
    ToProto(*description, *context->metadata->image(), response.get());
    response->set_coordinator_broker_id(context->self.value());
    // A group with a committed offset in the topic reads its other partitions from their start.
    std::set<std::string> begun;
    for (const auto& position : response->positions()) {
      if (position.committed().offset() >= 0) begun.insert(position.committed().topic_id());
    }
    std::vector<ReadPosition> positions;
    for (const auto& position : response->positions()) {
      const v1::PartitionOffset& read = position.committed();
      const int64_t from =
          begun.contains(read.topic_id()) ? std::max<int64_t>(read.offset(), 0) : read.offset();
      positions.push_back({read.topic(), read.topic_id(), read.partition(), from});
    }
    LagProbe::Start(context, std::move(positions),
                    [response, reply = std::move(reply)](std::vector<PartitionLag> lags) mutable {
                      for (size_t i = 0; i < lags.size(); ++i) {
                        auto* position = response->mutable_positions(static_cast<int>(i));
                        position->set_log_end_offset(lags[i].log_end);
                        position->set_lag_records(lags[i].records);
                        position->set_lag_ms(lags[i].ms);
                        const int64_t committed = position->committed().offset();
                        if (committed >= 0 && lags[i].log_start > committed)
                          position->set_missed_records(lags[i].log_start - committed);
                        if (!lags[i].open_transaction.has_value()) continue;
                        *position->mutable_open_transaction() = *lags[i].open_transaction;
                      }
                      reply(std::move(*response));
                    });
  };
  context->groups->Describe(call, std::move(command));
}

void DeleteGroupHere(const ServiceContext* context, const CallContext& call,
                     const v1::DeleteGroupRequest& request, Reply<v1::DeleteGroupResponse> reply) {
  DeleteGroupCommand command;
  command.group = request.group();
  command.validate_only = request.validate_only();
  command.reply = [reply = std::move(reply)](const absl::StatusOr<bool>& done) mutable {
    if (!done.ok()) return reply(done.status());
    reply(v1::DeleteGroupResponse());
  };
  context->groups->Delete(call, std::move(command));
}

}  // namespace

// ---- members ----

void GroupApi::GroupHeartbeat(const CallContext& call, v1::GroupHeartbeatRequest request,
                              Reply<v1::GroupHeartbeatResponse> reply) {
  if (absl::Status status = CheckMemberId(request.member_id()); !status.ok()) return reply(status);
  if (request.member_epoch() < kLeaveForNowEpoch) {
    return reply(InvalidField("member_epoch", "must be at least -2."));
  }
  if (request.max_wait_ms() < 0 || request.max_wait_ms() > kHeartbeatWaitMsMax) {
    return reply(
        InvalidField("max_wait_ms", absl::StrCat("must be 0 to ", kHeartbeatWaitMsMax, ".")));
  }
  const bool joins = request.member_epoch() == kJoinEpoch;
  if (!joins) reply = WithoutGroups({UnknownMember(request.member_id())}, std::move(reply));
  RouteToGroup(context_, call, Method::kGroupHeartbeat, joins, std::move(request), HeartbeatHere,
               std::move(reply));
}

std::shared_ptr<StreamSession<v1::GroupSessionRequest>> GroupApi::GroupSession(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::GroupSessionResponse>> writer) {
  return std::make_shared<broker::GroupSession>(context_, this, call, std::move(writer));
}

// ---- committed offsets ----

void GroupApi::CommitOffsets(const CallContext& call, v1::CommitOffsetsRequest request,
                             Reply<v1::CommitOffsetsResponse> reply) {
  if (request.offsets_size() > static_cast<int>(kOffsetsPerCommitMax)) {
    return reply(TooManyOffsets(request.offsets_size()));
  }
  const bool is_member = !request.member_id().empty();
  if (is_member) reply = WithoutGroups({UnknownMember(request.member_id())}, std::move(reply));
  RouteToGroup(context_, call, Method::kCommitOffsets, !is_member, std::move(request), CommitHere,
               std::move(reply));
}

void GroupApi::FetchOffsets(const CallContext& call, v1::FetchOffsetsRequest request,
                            Reply<v1::FetchOffsetsResponse> reply) {
  reply = WithoutGroups({v1::FetchOffsetsResponse()}, std::move(reply));
  RouteToGroup(context_, call, Method::kFetchOffsets, /*create=*/false, std::move(request),
               FetchOffsetsHere, std::move(reply));
}

void GroupApi::AlterOffsets(const CallContext& call, v1::AlterOffsetsRequest request,
                            Reply<v1::AlterOffsetsResponse> reply) {
  if (request.offsets_size() > static_cast<int>(kOffsetsPerCommitMax)) {
    return reply(TooManyOffsets(request.offsets_size()));
  }
  const bool create = !request.validate_only() && request.offsets_size() > 0;
  if (request.validate_only()) {
    v1::AlterOffsetsResponse fine;
    AddResults(
        request.offsets(),
        Check(*context_, request.offsets(), call.caller, *context_->metadata->image()).refusals,
        &fine);
    AddRemovals(request, &fine);
    reply = WithoutGroups<v1::AlterOffsetsResponse>(std::move(fine), std::move(reply));
  }
  RouteToGroup(context_, call, Method::kAlterOffsets, create, std::move(request), AlterOffsetsHere,
               std::move(reply));
}

// ---- groups ----

void GroupApi::DescribeGroup(const CallContext& call, v1::DescribeGroupRequest request,
                             Reply<v1::DescribeGroupResponse> reply) {
  reply = WithoutGroups({UnknownGroup(request.group())}, std::move(reply));
  RouteToGroup(context_, call, Method::kDescribeGroup, /*create=*/false, std::move(request),
               DescribeGroupHere, std::move(reply));
}

void GroupApi::DeleteGroup(const CallContext& call, v1::DeleteGroupRequest request,
                           Reply<v1::DeleteGroupResponse> reply) {
  reply = WithoutGroups({UnknownGroup(request.group())}, std::move(reply));
  RouteToGroup(context_, call, Method::kDeleteGroup, /*create=*/false, std::move(request),
               DeleteGroupHere, std::move(reply));
}

}  // namespace catamaran::broker
