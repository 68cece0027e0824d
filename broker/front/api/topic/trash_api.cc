// TopicApi: the trash (metadata/controller/trash.h).
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/join.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/topic/replica_sizes.h"
#include "broker/front/api/topic/topic_convert.h"
#include "broker/service/admin/changes.h"
#include "broker/service/groups.h"
#include "metadata/image/dynamic_config.h"

namespace catamaran::broker {
namespace {

// A list doesn't wait long for its extras.
constexpr Duration kTrashSizesTime = std::chrono::milliseconds(500);

// The order of the list. A token is "d", the revision, ":" and the name of a page's last topic.
using PlaceInTrash = std::pair<std::string, int64_t>;

PlaceInTrash PlaceOf(const metadata::TopicRef& topic) {
  return {topic->name, topic->deletion->revision.value()};
}

absl::StatusOr<PlaceInTrash> PlaceBeforePage(std::string_view token) {
  if (token.empty()) return PlaceInTrash();
  const size_t colon = token.find(':');
  if (token[0] != 'd' || colon == token.npos) return InvalidPageToken();
  const std::optional<int64_t> revision = ParseNumber<int64_t>(token.substr(1, colon - 1));
  if (!revision.has_value()) return InvalidPageToken();
  return PlaceInTrash(token.substr(colon + 1), *revision);
}

// A topic gets the sum of its leaders' sizes, if all of them have answered.
void SetSizes(const std::vector<v1::ListReplicaSizesResponse>& answers,
              v1::ListTopicsResponse* page) {
  std::set<int32_t> answered;
  std::map<std::tuple<std::string, int32_t, int32_t>, int64_t> sizes;
  for (const v1::ListReplicaSizesResponse& answer : answers) {
    answered.insert(answer.broker_id());
    for (const v1::ReplicaSize& replica : answer.replicas())
      sizes[{replica.topic_id(), replica.partition(), answer.broker_id()}] = replica.size_bytes();
  }
  for (v1::Topic& topic : *page->mutable_topics()) {
    int64_t bytes = 0;
    bool is_known = true;
    for (const v1::Partition& partition : topic.partitions()) {
      is_known &= answered.contains(partition.leader());
      bytes += sizes[{topic.topic_id(), partition.partition(), partition.leader()}];
    }
    if (is_known) topic.mutable_deletion()->set_size_bytes(bytes);
  }
}

void AnswerWithSizes(const ServiceContext& context, v1::ListTopicsResponse page,
                     Reply<v1::ListTopicsResponse> reply) {
  std::set<BrokerId> leaders;
  for (const v1::Topic& topic : page.topics()) {
    for (const v1::Partition& partition : topic.partitions()) leaders.emplace(partition.leader());
  }
  leaders.erase(kNoBroker);
  using Answers = std::vector<v1::ListReplicaSizesResponse>;
  const auto join = Join<Answers>::Of(
      leaders.size(), {}, [page = std::move(page), reply = std::move(reply)](Answers all) mutable {
        SetSizes(all, &page);
        reply(std::move(page));
      });
  for (const BrokerId leader : leaders) {
    AskForReplicaSizes(context, leader, /*of_trash=*/true, context.clock->Now() + kTrashSizesTime,
                       [join](absl::StatusOr<v1::ListReplicaSizesResponse> answer) {
                         join->Add([&](Answers& all) {
                           if (answer.ok()) all.push_back(*std::move(answer));
                         });
                       });
  }
}

// Kafka's consumers know a topic by its name. After a swap they would keep their positions from the
// newer topic, and skip records of the one that comes back. So no group with members may read it,
// also none that the caller can't describe. Looks at the groups from `page_token` on.
void CheckNoGroupRuns(const ServiceContext* context, const CallContext& call,
                      const std::string& topic, const std::string& page_token,
                      absl::AnyInvocable<void(absl::Status)> done) {
  v1::ListGroupsRequest request;
  request.set_topic(topic);
  request.set_page_token(page_token);
  auto on_page = [context, call, topic, done = std::move(done)](
                     const absl::StatusOr<v1::ListGroupsResponse>& page) mutable {
    const auto refuse = [&](const std::string& readers) {
      done(MakeError(Reason::kGroupNotEmpty,
                     Cat(readers, " still read the newer topic ", topic,
                         ". Kafka's consumers would keep their positions, and skip records of the "
                         "topic that comes back. Nothing was changed. Stop the consumers first."),
                     {{"topic", topic}}));
    };
    if (!page.ok()) return done(page.status());
    for (const v1::ListGroupsResponse::Summary& group : page->groups()) {
      if (group.member_count() == 0) continue;
      const bool is_named =
          context->groups->Authorize(call, Operation::kDescribe, group.group()).ok();
      return refuse(is_named ? Cat("Consumers of group ", Shown(group.group())) : "Consumers");
    }
    if (page->has_incomplete()) return refuse("Not all groups have answered, so consumers might");
    if (page->next_page_token().empty()) return done(absl::OkStatus());
    CheckNoGroupRuns(context, call, topic, page->next_page_token(), std::move(done));
  };
  CallContext own;
  own.caller = BrokerItself();
  own.deadline = call.deadline;
  GroupApi(context).ListGroups(own, std::move(request), std::move(on_page));
}

}  // namespace

void ListTrash(const ServiceContext& context, const CallContext& call, int32_t page_size,
               const std::string& page_token, Reply<v1::ListTopicsResponse> reply) {
  const absl::StatusOr<PlaceInTrash> after = PlaceBeforePage(page_token);
  if (!after.ok()) return reply(after.status());
  const metadata::ImageRef image = context.metadata->image();
  std::map<PlaceInTrash, metadata::TopicRef> listed;
  for (const auto& [directory, topic] : image->trash()) {
    if (PlaceOf(topic) > *after &&
        context.authorizer->May(call.caller, Operation::kDescribe, TopicNamed(topic->name))) {
      listed.emplace(PlaceOf(topic), topic);
    }
  }
  const metadata::TopicDefaults defaults =
      metadata::WithClusterDefaults(image->configs(), context.topic_defaults);
  v1::ListTopicsResponse page;
  int64_t partitions = 0;
  const PlaceInTrash* last = nullptr;
  for (const auto& [place, topic] : listed) {
    partitions += std::ssize(topic->partitions);
    if (last != nullptr &&
        (page.topics_size() >= page_size || partitions > kListTopicsPartitionsPerPageMax)) {
      page.set_next_page_token(Cat("d", last->second, ":", last->first));
      break;
    }
    last = &place;
    v1::Topic* const out = page.add_topics();
    ToListedProto(context, call.caller, *topic, defaults, out);
    out->mutable_deletion()->set_time_ms(topic->deletion->time.value());
    out->mutable_deletion()->set_principal(topic->deletion->principal);
    out->mutable_deletion()->set_revision(topic->deletion->revision.value());
    out->mutable_deletion()->set_purge_time_ms(topic->deletion->purge_time.value());
  }
  AnswerWithSizes(context, std::move(page), std::move(reply));
}

void TopicApi::UndeleteTopic(const CallContext& call, v1::UndeleteTopicRequest request,
                             Reply<v1::UndeleteTopicResponse> reply) {
  metadata::UndeleteTopicCommand command{
      .name = request.name(), .new_name = request.new_name(), .swap = request.swap()};
  if (!request.topic_id().empty()) {
    const absl::StatusOr<TopicId> id = TopicIdFromProto(request.topic_id());
    if (!id.ok()) return reply(id.status());
    command.id = *id;
  }
  const auto fill = [context = context_, caller = call.caller](const metadata::Answer& answer,
                                                               v1::UndeleteTopicResponse* out) {
    ToProtoWithSettings(*context, caller, *std::get<metadata::TopicAnswer>(answer).topic,
                        out->mutable_topic());
  };
  const std::string name = request.new_name().empty() ? request.name() : request.new_name();
  auto submit = [context = context_, caller = call.caller, command, fill,
                 options = OptionsOf(call, request),
                 reply = std::move(reply)](const absl::Status& checked) mutable {
    if (!checked.ok()) return reply(checked);
    SubmitChange(*context, caller, std::move(command), std::move(options),
                 Translating<metadata::Answer>(std::move(reply), fill));
  };
  // A repeated request has swapped already. The controller refuses a caller without the right, who
  // mustn't learn who reads the topic.
  const bool checks =
      request.swap() && !request.force() &&
      context_->metadata->image()->FindRequestResult(request.request_id()) == nullptr &&
      context_->authorizer->May(call.caller, Operation::kDelete, TopicNamed(name));
  if (!checks) return submit(absl::OkStatus());
  CheckNoGroupRuns(context_, call, name, "", std::move(submit));
}

void TopicApi::PurgeTopic(const CallContext& call, v1::PurgeTopicRequest request,
                          Reply<v1::PurgeTopicResponse> reply) {
  const absl::StatusOr<TopicId> id = TopicIdFromProto(request.topic_id());
  if (!id.ok()) return reply(id.status());
  metadata::PurgeTopicCommand command{request.name(), *id};
  if (request.deletion_revision() != 0)
    command.deletion = MetadataRevision(request.deletion_revision());
  SubmitChange(*context_, call.caller, std::move(command), OptionsOf(call, request),
               Translating<metadata::Answer>(std::move(reply), [](const auto&, auto*) {}));
}

}  // namespace catamaran::broker
