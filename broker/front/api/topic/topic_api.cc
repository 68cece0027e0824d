// TopicApi: topics, and the deletion of records.
#include <algorithm>
#include <cstdlib>
#include <type_traits>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/topic/topic_convert.h"
#include "broker/security/quotas.h"
#include "broker/service/access.h"
#include "broker/service/admin/changes.h"
#include "broker/service/admin/settings.h"
#include "broker/service/offsets.h"
#include "broker/service/rights.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/retention_rules.h"

namespace catamaran::broker {
namespace {

metadata::Assignments AssignmentsOf(
    const google::protobuf::RepeatedPtrField<v1::ReplicaAssignment>& assignments) {
  metadata::Assignments result;
  for (const v1::ReplicaAssignment& assignment : assignments) {
    result.push_back(IdsFromProto(assignment.replicas()));
  }
  return result;
}

// Answers with the topic as the command has left it.
template <class Request, class Response>
void ChangeTopic(const ServiceContext& context, const CallContext& call, const Request& request,
                 AdminCommand command, Reply<Response> reply) {
  const auto fill = [&context, caller = call.caller](const metadata::Answer& answer,
                                                     Response* out) {
    ToProtoWithSettings(context, caller, *std::get<metadata::TopicAnswer>(answer).topic,
                        out->mutable_topic());
  };
  SubmitChange(context, call.caller, std::move(command), OptionsOf(call, request),
               Translating<metadata::Answer>(std::move(reply), fill));
}

// Charges the partitions that the topic gains or loses, if the change succeeds.
template <class Request, class Response>
Reply<Response> ChargingPartitions(const ServiceContext& context, const Caller& caller,
                                   const Request& request, Reply<Response> reply) {
  Quotas* const quotas = context.security.quotas;
  if (quotas == nullptr || !quotas->any() || request.validate_only()) return reply;
  const auto before = FindTopic(context, *context.metadata->image(), BrokerItself(),
                                Operation::kDescribe, request.name());
  const int had = before.ok() ? static_cast<int>((*before)->partitions.size()) : 0;
  return [quotas, caller, had, reply = std::move(reply)](absl::StatusOr<Response> answer) mutable {
    if (!answer.ok()) return reply(std::move(answer));
    int has = 0;
    if constexpr (!std::is_same_v<Response, v1::DeleteTopicResponse>) {
      has = answer->topic().partitions_size();
    }
    quotas->Charge(caller, QuotaKind::kMutations, std::abs(has - had));
    reply(std::move(answer));
  };
}

// A token is a letter, to tell tokens from names, and then the name after which the page begins.
constexpr char kTopicTokenMark = 'a';

absl::StatusOr<std::string> AfterName(const std::string& token) {
  if (token.empty()) return std::string();
  std::string name = token.substr(1);
  if (token[0] != kTopicTokenMark || !metadata::ValidateTopicName(name, /*internal=*/true).ok()) {
    return InvalidPageToken();
  }
  return name;
}

absl::StatusOr<metadata::TopicRef> FindAsked(const ServiceContext& context, const Caller& caller,
                                             const v1::GetTopicRequest& request) {
  if (request.name().empty() && request.topic_id().empty()) {
    return MakeError(Reason::kInvalidArgument,
                     "The topic is missing. Set its name or its topic_id.");
  }
  const metadata::ImageRef image = context.metadata->image();
  metadata::TopicRef topic;
  if (!request.name().empty()) {
    CATAMARAN_ASSIGN_OR_RETURN(
        topic, FindValidTopic(context, *image, caller, Operation::kDescribe, request.name()));
  }
  if (request.topic_id().empty()) return topic;
  CATAMARAN_ASSIGN_OR_RETURN(TopicId id, TopicIdFromProto(request.topic_id()));
  if (topic == nullptr) return FindTopic(context, *image, caller, Operation::kDescribe, id);
  if (topic->id != id) {
    return MakeError(Reason::kTopicIdMismatch,
                     Cat("Topic '", topic->name, "' has the id ", topic->id.uuid.ToString(),
                         ", not ", id.uuid.ToString(), "."),
                     {{"topic", topic->name}, {"topic_id", topic->id.uuid.ToString()}});
  }
  return topic;
}

}  // namespace

void ToListedProto(const ServiceContext& context, const Caller& caller,
                   const metadata::TopicState& topic, const metadata::TopicDefaults& defaults,
                   v1::Topic* out) {
  ToProto(topic, out);
  if (!context.authorizer->May(caller, Operation::kDescribeConfigs, TopicNamed(topic.name))) return;
  const metadata::Retention retention = metadata::RetentionOf(topic.configs, defaults);
  out->mutable_retention()->set_age_ms(retention.age_ms);
  out->mutable_retention()->set_partition_bytes(retention.partition_bytes);
  out->mutable_retention()->set_is_compacted(retention.compacts);
  out->mutable_retention()->set_is_protected(metadata::IsProtected(topic.configs));
}

void ToProtoWithSettings(const ServiceContext& context, const Caller& caller,
                         const metadata::TopicState& topic, v1::Topic* out) {
  ToListedProto(
      context, caller, topic,
      metadata::WithClusterDefaults(context.metadata->image()->configs(), context.topic_defaults),
      out);
  for (const metadata::DescribedConfig& config : SettingsOfTopic(context, caller, topic)) {
    v1::ConfigEntry* entry = out->add_configs();
    entry->set_name(std::string(config.name));
    entry->set_value(config.value);
    entry->set_origin(OriginToProto(config.origin));
    entry->set_note(config.note);
  }
}

void TopicApi::CreateTopic(const CallContext& call, v1::CreateTopicRequest request,
                           Reply<v1::CreateTopicResponse> reply) {
  reply = ChargingPartitions(*context_, call.caller, request, std::move(reply));
  metadata::CreateTopicCommand command;
  command.name = request.name();
  command.partition_count = request.partition_count();
  command.replication_factor = request.replication_factor();
  command.configs = {request.configs().begin(), request.configs().end()};
  command.assignments = AssignmentsOf(request.assignments());
  ChangeTopic(*context_, call, request, std::move(command), std::move(reply));
}

void TopicApi::GetTopic(const CallContext& call, v1::GetTopicRequest request,
                        Reply<v1::GetTopicResponse> reply) {
  const absl::StatusOr<metadata::TopicRef> topic = FindAsked(*context_, call.caller, request);
  if (!topic.ok()) return reply(topic.status());
  v1::GetTopicResponse response;
  ToProtoWithSettings(*context_, call.caller, **topic, response.mutable_topic());
  reply(std::move(response));
}

void TopicApi::ListTopics(const CallContext& call, v1::ListTopicsRequest request,
                          Reply<v1::ListTopicsResponse> reply) {
  const auto page_size =
      PageSizeOf(request.page_size(), kListTopicsPageSizeDefault, kListTopicsPageSizeMax);
  if (!page_size.ok()) return reply(page_size.status());
  const absl::Status admitted = CheckAdmitted(*context_->authorizer, call.caller);
  if (!admitted.ok()) return reply(admitted);
  if (request.deleted())
    return ListTrash(*context_, call, *page_size, request.page_token(), std::move(reply));
  const absl::StatusOr<std::string> after = AfterName(request.page_token());
  if (!after.ok()) return reply(after.status());
  const metadata::ImageRef image = context_->metadata->image();
  const metadata::TopicDefaults defaults =
      metadata::WithClusterDefaults(image->configs(), context_->topic_defaults);
  v1::ListTopicsResponse response;
  int64_t partitions = 0;
  for (const auto& topic : TopicsFor(*context_, *image, call.caller)) {
    if (topic->name <= *after || (topic->internal && !request.include_internal())) continue;
    partitions += static_cast<int64_t>(topic->partitions.size());
    bool is_full = response.topics_size() >= *page_size ||
                   (response.topics_size() > 0 && partitions > kListTopicsPartitionsPerPageMax);
    if (is_full) {
      const std::string& last = response.topics(response.topics_size() - 1).name();
      response.set_next_page_token(kTopicTokenMark + last);
      break;
    }
    ToListedProto(*context_, call.caller, *topic, defaults, response.add_topics());
  }
  reply(std::move(response));
}

void TopicApi::UpdateTopicConfig(const CallContext& call, v1::UpdateTopicConfigRequest request,
                                 Reply<v1::UpdateTopicConfigResponse> reply) {
  metadata::UpdateTopicConfigCommand command;
  command.name = request.name();
  SetEdits(request, &command);
  ChangeTopic(*context_, call, request, std::move(command), std::move(reply));
}

void TopicApi::CreatePartitions(const CallContext& call, v1::CreatePartitionsRequest request,
                                Reply<v1::CreatePartitionsResponse> reply) {
  reply = ChargingPartitions(*context_, call.caller, request, std::move(reply));
  metadata::CreatePartitionsCommand command{request.name(), request.partition_count(),
                                            AssignmentsOf(request.assignments())};
  ChangeTopic(*context_, call, request, std::move(command), std::move(reply));
}

void TopicApi::DeleteTopic(const CallContext& call, v1::DeleteTopicRequest request,
                           Reply<v1::DeleteTopicResponse> reply) {
  reply = ChargingPartitions(*context_, call.caller, request, std::move(reply));
  metadata::DeleteTopicCommand command;
  command.name = request.name();
  command.purge = request.purge();
  if (!request.topic_id().empty()) {
    absl::StatusOr<TopicId> id = TopicIdFromProto(request.topic_id());
    if (!id.ok()) return reply(id.status());
    command.id = *id;
  }
  const auto fill = [](const metadata::Answer& answer, v1::DeleteTopicResponse* out) {
    const auto& deleted = std::get<metadata::TopicDeletedAnswer>(answer);
    out->set_topic_id(deleted.id.uuid.ToBytes());
    out->set_trash_retention_ms(deleted.kept_ms);
    if (deleted.filling.empty()) return;
    out->set_warning(Cat("The disk of broker ", deleted.filling.front().value(),
                         " is nearly full. The trash yields there, the oldest topics first, so "
                         "this topic can be erased within seconds."));
  };
  SubmitChange(*context_, call.caller, std::move(command), OptionsOf(call, request),
               Translating<metadata::Answer>(std::move(reply), fill));
}

void TopicApi::DeleteRecords(const CallContext& call, v1::DeleteRecordsRequest request,
                             Reply<v1::DeleteRecordsResponse> reply) {
  LeaderCall<v1::DeleteRecordsRequest, v1::DeleteRecordsResponse> parts;
  parts.method = Method::kDeleteRecords;
  parts.find = [context = context_, call, request]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(
        const CatalogTopicRef topic,
        FindTopic(*context, call.caller, Operation::kDelete, request.topic()));
    return context->router.FindLeader(call, *topic, PartitionIndex(request.partition()));
  };
  parts.request = [request = std::move(request)] { return request; };
  parts.deadline = context_->router.DeadlineOf(call, kLookupWait);
  parts.here = [context = context_, call, deadline = parts.deadline](
                   const v1::DeleteRecordsRequest& now, Reply<v1::DeleteRecordsResponse> answer) {
    DeleteRecordsRequest deletion = {.topic = now.topic(),
                                     .partition = PartitionIndex(now.partition()),
                                     .before = std::nullopt,
                                     .deadline = deadline};
    if (now.before_offset() != -1) deletion.before = Offset(now.before_offset());
    broker::DeleteRecords(
        *context, call.caller, deletion,
        [answer = std::move(answer)](const absl::StatusOr<Offset>& log_start) mutable {
          if (!log_start.ok()) return answer(log_start.status());
          v1::DeleteRecordsResponse response;
          response.set_log_start_offset(log_start->value());
          answer(std::move(response));
        });
  };
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

}  // namespace catamaran::broker
