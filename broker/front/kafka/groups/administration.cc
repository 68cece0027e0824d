// Whole groups of any protocol: ListGroups, DescribeGroups, ConsumerGroupDescribe, DeleteGroups.
#include <algorithm>
#include <set>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "broker/coordinator/group/consumer_protocol.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/queue/service/admin.h"

namespace catamaran::broker::kafka {
namespace {

const char* StateOf(const GroupSummary& group) {
  if (group.phase == GroupPhase::kEmpty) return "Empty";
  if (group.phase == GroupPhase::kStable) return "Stable";
  if (!group.classic_phase.has_value()) return "Reconciling";
  return group.classic_phase == ClassicPhase::kJoining ? "PreparingRebalance"
                                                       : "CompletingRebalance";
}

// ---- listing ----

// Ignores case. Without names, it lets everything pass.
class NameFilter {
 public:
  explicit NameFilter(const std::vector<std::string>& names) {
    for (const std::string& name : names) names_.insert(absl::AsciiStrToLower(name));
  }
  bool Passes(const std::string& name) const {
    return names_.empty() || names_.contains(absl::AsciiStrToLower(name));
  }

 private:
  std::set<std::string> names_;
};

// Only the groups that this broker coordinates: clients ask every broker.
void ServeListGroups(const Call& call, ListGroupsRequest request,
                     Respond<ListGroupsResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->error_code = kAskAgain;
  const NameFilter types(request.types_filter);
  const auto add = [response, types,
                    states = NameFilter(request.states_filter)](ListGroupsResponse::Group group) {
    if (!states.Passes(group.group_state) || !types.Passes(group.group_type)) return;
    response->groups.push_back(std::move(group));
  };
  const auto add_queues = [response, add](const QueueListing& listing) {
    if (listing.is_whole) response->error_code = ErrorCode::kNone;
    for (const InspectedQueue& queue : listing.queues) {
      const QueueOutline& outline = queue.description.outline;
      add({outline.name, "share", StateOfQueue(outline), "share"});
    }
  };
  const ServiceContext* service = call.context->service;
  const bool with_queues = types.Passes("share");
  call.context->groups->List(
      call, "", SIZE_MAX, [=, asker = CallContext(call)](const GroupListing& listing) {
        if (!listing.is_whole) return;
        for (const GroupSummary& group : listing.groups) {
          add({group.name, group.protocol_type, StateOf(group),
               group.classic_phase.has_value() ? "classic" : "consumer"});
        }
        if (!with_queues) return add_queues({});
        service->queue_admin->List(asker, "", SIZE_MAX, /*inspects=*/false, add_queues);
      });
}

// ---- describing ----

// A group that isn't classic is shown as if it were, since older tools know only this API.
void SetDescription(GroupDescription group, const metadata::MetadataImage& image,
                    DescribeGroupsResponse::Group* out) {
  const bool is_classic = group.summary.classic_phase.has_value();
  if (!is_classic) group.summary.classic_phase = ClassicPhase::kSyncing;
  out->group_state = StateOf(group.summary);
  out->protocol_type = group.summary.protocol_type;
  if (group.summary.phase == GroupPhase::kStable) out->protocol_data = group.assignor;
  for (MemberDescription& member : group.members) {
    if (!is_classic) {
      member.classic_metadata = EncodeConsumerTopics(member.subscription.topics);
      member.classic_assignment = EncodeConsumerAssignment(member.owned, image);
    }
    out->members.push_back({.member_id = member.id,
                            .group_instance_id = NullIfEmpty(member.subscription.instance_id),
                            .client_id = member.client_id,
                            .client_host = Cat("/", member.client_host),
                            .member_metadata = {std::move(member.classic_metadata)},
                            .member_assignment = {std::move(member.classic_assignment)}});
  }
}

ConsumerGroupDescribeResponse::Assignment ToAssignment(const PartitionSet& partitions,
                                                       const metadata::MetadataImage& image) {
  ConsumerGroupDescribeResponse::Assignment out;
  ListByTopic(partitions, &out.topic_partitions);
  for (auto& each : out.topic_partitions) {
    if (const metadata::TopicRef topic = image.FindNamedTopic(TopicId{each.topic_id})) {
      each.topic_name = topic->name;
    }
  }
  std::erase_if(out.topic_partitions, [](const auto& each) { return each.topic_name.empty(); });
  return out;
}

void SetDescription(const GroupDescription& group, const metadata::MetadataImage& image,
                    ConsumerGroupDescribeResponse::Group* out) {
  constexpr int8_t kClassicMemberType = 0;
  constexpr int8_t kConsumerMemberType = 1;
  if (group.summary.classic_phase.has_value()) {
    out->error_code = ErrorCode::kGroupIdNotFound;  // the client then sends DescribeGroups
    out->error_message = Cat("Group '", out->group_id, "' is a classic group.");
    return;
  }
  out->group_state = StateOf(group.summary);
  out->group_epoch = out->assignment_epoch = group.epoch.value();
  out->assignor_name = group.assignor;
  for (const MemberDescription& member : group.members) {
    const Subscription& wanted = member.subscription;
    out->members.push_back(
        {.member_id = member.id,
         .instance_id = NullIfEmpty(wanted.instance_id),
         .rack_id = NullIfEmpty(wanted.rack),
         .member_epoch = member.epoch.value(),
         .client_id = member.client_id,
         .client_host = Cat("/", member.client_host),
         .subscribed_topic_names = wanted.topics,
         .subscribed_topic_regex = NullIfEmpty(wanted.topic_pattern),
         .assignment = ToAssignment(member.owned, image),
         .target_assignment = ToAssignment(member.target, image),
         .member_type = member.is_classic ? kClassicMemberType : kConsumerMemberType});
  }
}

// `if_unknown`: the code for a group that doesn't exist.
template <class Response>
void DescribeEachGroup(const Call& call, const std::vector<std::string>& names,
                       bool with_operations, ErrorCode if_unknown, Respond<Response> respond) {
  const auto response = Gather(std::move(respond));
  for (auto* out : EntriesFor(names, &response->groups)) {
    if (with_operations) {
      out->authorized_operations = AuthorizedOperations(*call.context->service->authorizer,
                                                        call.caller, GroupNamed(out->group_id));
    }
    DescribeGroupCommand command{out->group_id};
    command.reply = [response, out, if_unknown,
                     context = call.context](absl::StatusOr<GroupDescription> group) {
      out->error_code = GroupCodeOf(group.status());
      out->error_message = MessageOf(group.status());
      if (group.ok()) return SetDescription(*std::move(group), *context->metadata->image(), out);
      if (out->error_code != ErrorCode::kGroupIdNotFound) return;
      out->error_code = if_unknown;
      out->group_state = "Dead";
    };
    call.context->groups->Describe(call, std::move(command));
  }
}

void ServeDescribeGroups(const Call& call, DescribeGroupsRequest request,
                         Respond<DescribeGroupsResponse> respond) {
  DescribeEachGroup(call, request.groups, request.include_authorized_operations,
                    call.version >= 6 ? ErrorCode::kGroupIdNotFound : ErrorCode::kNone,
                    std::move(respond));
}

void ServeConsumerGroupDescribe(const Call& call, ConsumerGroupDescribeRequest request,
                                Respond<ConsumerGroupDescribeResponse> respond) {
  DescribeEachGroup(call, request.group_ids, request.include_authorized_operations,
                    ErrorCode::kGroupIdNotFound, std::move(respond));
}

// ---- deleting ----

bool SaysItIsAQueue(const absl::Status& status) {
  const ErrorMetadata metadata = GetErrorDetail(status).value_or(ErrorDetail()).metadata;
  return std::count(metadata.begin(), metadata.end(),
                    ErrorMetadata::value_type("group_type", "queue")) > 0;
}

void ServeDeleteGroups(const Call& call, DeleteGroupsRequest request,
                       Respond<DeleteGroupsResponse> respond) {
  const auto response = Gather(std::move(respond));
  const auto asker = std::make_shared<const CallContext>(call);
  for (DeleteGroupsResponse::Result* out : EntriesFor(request.groups_names, &response->results)) {
    const auto finish = [response, out](const auto& deleted) {
      out->error_code = GroupCodeOf(deleted.status());
      out->error_message = MessageOf(deleted.status());
    };
    DeleteGroupCommand command{out->group_id};
    command.reply = [finish, out, asker,
                     queues = call.context->service->queue_admin](absl::StatusOr<bool> deleted) {
      if (!SaysItIsAQueue(deleted.status())) return finish(deleted);
      queues->Delete(*asker, {.group = out->group_id, .reply = finish});
    };
    call.context->groups->Delete(call, std::move(command));
  }
}

}  // namespace

void AddGroupAdminHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeListGroups, Operation::kDescribe, Resource::kGroup));
  handlers->push_back(Row(ServeDescribeGroups, Operation::kDescribe, Resource::kGroup));
  handlers->push_back(Row(ServeConsumerGroupDescribe, Operation::kDescribe, Resource::kGroup));
  handlers->push_back(Row(ServeDeleteGroups, Operation::kDelete, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
