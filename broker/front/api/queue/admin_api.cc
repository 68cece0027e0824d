// QueueApi: checks the requests of operators, and takes them to the queue's coordinator.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/group/group_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/pages.h"
#include "broker/queue/page_codec.h"
#include "broker/queue/service/admin.h"
#include "broker/queue/service/peer_calls.h"
#include "broker/queue/service/queues.h"
#include "broker/routing/router.h"
#include "broker/routing/wire_error.h"
#include "broker/service/groups.h"
#include "broker/service/invalid_field.h"
#include "broker/service/rights.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

// Leaves room for a prefix in the name of its topic for dead letters.
constexpr size_t kNewQueueNameBytesMax = 200;
constexpr int kNewQueueTopicsMax = 100;
constexpr int32_t kQueuePageSizeDefault = 100;
constexpr int32_t kQueuePageSizeMax = 1'000;
// A coordinator asks the leaders of all partitions on its page.
constexpr Duration kQueueListWait = std::chrono::seconds(10);

// ---- requests ----

// Kafka's clients can give their queues more names than CreateQueue can.
template <class Request>
absl::Status CheckQueueField(const Request& request) {
  if (IsPrintableName(request.queue())) return absl::OkStatus();
  return InvalidField("queue", Cat("is \"", Shown(request.queue().substr(0, 100)),
                                   "\", which isn't a valid queue name. Use 1 to ",
                                   kGroupNameBytesMax, " bytes without control characters."));
}

template <class Request>
absl::Status CheckAdminRequest(const Request& request) {
  return CheckQueueField(request);
}

absl::Status CheckAdminRequest(const v1::CreateQueueRequest& request) {
  if (request.queue().size() > kNewQueueNameBytesMax || !CheckGroupName(request.queue()).ok()) {
    return InvalidField("queue", Cat("is \"", Shown(request.queue().substr(0, 100)),
                                     "\", which isn't a valid queue name. Use 1 to ",
                                     kNewQueueNameBytesMax, " letters, digits, '.', '_' and '-'."));
  }
  if (request.topics_size() < 1 || request.topics_size() > kNewQueueTopicsMax) {
    return InvalidField("topics", Cat("must have 1 to ", kNewQueueTopicsMax, " topics."));
  }
  for (const std::string& topic : request.topics()) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(topic, /*internal=*/true));
  }
  return absl::OkStatus();
}

absl::Status CheckAdminRequest(const v1::ResetQueueRequest& request) {
  if (request.starts().empty() || request.starts_size() > int{kPartitionsPerQueueMax}) {
    return InvalidField("starts", Cat("must have 1 to ", kPartitionsPerQueueMax, " entries."));
  }
  std::set<std::pair<std::string_view, int32_t>> named;
  for (const v1::QueueStart& start : request.starts()) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(start.topic(), /*internal=*/true));
    if (!ParseJobs(start.finished_jobs()).has_value())
      return InvalidField("starts", "has finished_jobs with a negative offset or time.");
    if (named.emplace(start.topic(), start.partition()).second) continue;
    return InvalidField("starts",
                        Cat("has ", PartitionName(start.topic(), PartitionIndex(start.partition())),
                            " twice. Give each partition one start."));
  }
  return CheckQueueField(request);
}

template <class Request>
absl::Status CheckChoiceOfDeadRecords(const Request& request) {
  if (!request.topic().empty()) {
    CATAMARAN_RETURN_IF_ERROR(metadata::ValidateTopicName(request.topic(), /*internal=*/true));
  } else if (request.has_partition()) {
    return InvalidField("partition", "needs `topic`.");
  }
  if (request.has_offset() && !request.has_partition()) {
    return InvalidField("offset", "needs `topic` and `partition`.");
  }
  if (request.offset() < 0 || request.offset() == INT64_MAX) {
    return InvalidField("offset", Cat("must be 0 to ", INT64_MAX - 1, "."));
  }
  return CheckQueueField(request);
}

absl::Status CheckAdminRequest(const v1::RedriveQueueRequest& request) {
  return CheckChoiceOfDeadRecords(request);
}

absl::Status CheckAdminRequest(const v1::DiscardDeadRecordsRequest& request) {
  return CheckChoiceOfDeadRecords(request);
}

// Calls `here` on the coordinator's broker.
template <class Request, class Response>
void RouteToQueue(const ServiceContext& context, const CallContext& call, Method method,
                  Request request, Reply<Response> reply,
                  void (*here)(const ServiceContext&, const CallContext&, const Request&,
                               Reply<Response>)) {
  if (absl::Status valid = CheckAdminRequest(request); !valid.ok()) return reply(valid);
  const std::string queue = request.queue();
  bool creates = false;
  if constexpr (std::is_same_v<Request, v1::CreateQueueRequest>) creates = !request.validate_only();
  const auto serve = std::bind_front(here, std::cref(context), call);
  context.queue_admin->Locate(
      call, InfoOf(method).operation, queue, creates,
      context.router.AtCoordinator<Request, Response>(
          call, {method, kGroupSubject, std::move(request), serve, kInspectTimeMax},
          std::move(reply)));
}

// ---- answers ----

void SetQueueCounts(QueueCounts counts, v1::QueueCounts* out) {
  MapQueueCounts(FieldMap(out), counts);
}

void SetQueuePartition(const InspectedPartition& partition, v1::QueuePartition* out) {
  out->set_topic(partition.topic);
  out->set_partition(partition.id.partition.value());
  if (!partition.report.ok()) return ToProto(partition.report.status(), out->mutable_error());
  const QueueReport& report = *partition.report;
  out->set_start_offset(report.start.value());
  out->set_end_offset(report.end.value());
  SetQueueCounts(report.counts, out->mutable_counts());
  if (report.finished_jobs != FinishedJobs())
    EncodeJobs(report.finished_jobs, out->mutable_finished_jobs());
  if (report.counts.behind_transactions > 0) {
    out->mutable_open_transaction()->set_producer_id(report.unstable_producer.value());
    out->mutable_open_transaction()->set_first_offset(report.end.value());
  }
  if (!report.dead_letter_error.ok()) {
    ToProto(report.dead_letter_error, out->mutable_dead_letter_error());
  }
}

void SetQueueSummary(const ServiceContext& context, const Caller& caller,
                     const InspectedQueue& queue, v1::QueueSummary* out) {
  const QueueOutline& outline = queue.description.outline;
  out->set_name(outline.name);
  out->set_member_count(outline.member_count);
  out->set_owner(Shown(outline.owner));
  const QueueTotals totals = TotalsOf(queue);
  SetQueueCounts(totals.counts, out->mutable_counts());
  if (totals.workers.has_value()) out->set_worker_count(*totals.workers);
  out->set_held_up(totals.held_up);
  out->set_jobs_at_risk(totals.jobs_at_risk);
  if (!totals.error.ok()) ToProto(totals.error, out->mutable_error());
  const metadata::QueueConfig config = metadata::EffectiveQueueConfig(
      context.metadata->image()->configs().OfGroup(outline.name).values);
  // The name isn't hidden like those of other topics: its absence says that records are dropped.
  out->set_dead_letter_topic(config.dead_letter_topic);
  std::set<std::string> inspected;
  for (const InspectedPartition& partition : queue.partitions) inspected.insert(partition.topic);
  std::set<std::string> topics = inspected;
  topics.insert(config.topics.begin(), config.topics.end());
  for (const std::string& topic : topics) {
    if (!context.authorizer->May(caller, Operation::kDescribe, TopicNamed(topic))) continue;
    out->add_topics(topic);
    if (out->has_error() || inspected.contains(topic)) continue;
    const metadata::ImageRef image = context.metadata->image();
    const bool is_in_trash =
        std::any_of(image->trash().begin(), image->trash().end(),
                    [&topic](const auto& entry) { return entry.second->name == topic; });
    ToProto(MakeError(Reason::kUnknownTopic,
                      Cat("Its topic '", topic, "' ",
                          is_in_trash ? "is in the trash. Undelete it" : "doesn't exist. Create it",
                          ", or remove it from share.topics."),
                      {{"topic", topic}}),
            out->mutable_error());
  }
}

// A coordinator's page can be short. Then the whole page ends with it, or the next one would skip
// some of its queues.
absl::StatusOr<v1::ListQueuesResponse> MergeQueuePages(
    const std::vector<absl::StatusOr<v1::ListQueuesResponse>>& parts, int32_t size) {
  std::map<std::string, const v1::QueueSummary*> queues;
  std::set<std::string> tokens;
  for (const absl::StatusOr<v1::ListQueuesResponse>& part : parts) {
    CATAMARAN_RETURN_IF_ERROR(part.status());
    for (const v1::QueueSummary& queue : part->queues()) queues[queue.name()] = &queue;
    if (!part->next_page_token().empty()) tokens.insert(part->next_page_token());
  }
  v1::ListQueuesResponse page;
  for (const auto& [name, queue] : queues) {
    *page.add_queues() = *queue;
    const bool is_last = name == queues.rbegin()->first;
    if (tokens.contains(PageTokenAfter(name)) || (page.queues_size() == size && !is_last)) {
      page.set_next_page_token(PageTokenAfter(name));
      break;
    }
  }
  return page;
}

// For a call whose answer is empty.
template <class Response>
QueueReply<QueueOutline> WithoutOutline(Reply<Response> reply) {
  return [reply = std::move(reply)](const absl::StatusOr<QueueOutline>& done) mutable {
    if (!done.ok()) return reply(done.status());
    reply(Response());
  };
}

// ---- at the coordinator ----

void CreateQueueHere(const ServiceContext& context, const CallContext& call,
                     const v1::CreateQueueRequest& request, Reply<v1::CreateQueueResponse> reply) {
  const std::set<std::string> topics(request.topics().begin(), request.topics().end());
  NewQueue queue{request.queue(), {topics.begin(), topics.end()}, {}, request.validate_only()};
  for (const auto& [name, value] : request.configs()) queue.configs[name] = value;
  context.queue_admin->Create(
      call, std::move(queue),
      [reply = std::move(reply)](const absl::StatusOr<metadata::ConfigValues>& settings) mutable {
        if (!settings.ok()) return reply(settings.status());
        v1::CreateQueueResponse response;
        for (const auto& [name, value] : *settings) (*response.mutable_configs())[name] = value;
        reply(std::move(response));
      });
}

void ListQueuesHere(const ServiceContext& context, const CallContext& call,
                    const std::string& after, int32_t size, Reply<v1::ListQueuesResponse> reply) {
  context.queue_admin->List(
      call, after, static_cast<size_t>(size), /*inspects=*/true,
      [&context, caller = call.caller, reply = std::move(reply)](const QueueListing& list) mutable {
        if (!list.is_whole) return reply(CoordinatorMoves("some queues are still being loaded"));
        v1::ListQueuesResponse page;
        for (const InspectedQueue& queue : list.queues) {
          SetQueueSummary(context, caller, queue, page.add_queues());
        }
        if (list.has_more) {
          page.set_next_page_token(PageTokenAfter(list.queues.back().description.outline.name));
        }
        reply(std::move(page));
      });
}

v1::DescribeQueueResponse QueueDescriptionOf(const ServiceContext& context, const Caller& caller,
                                             InspectedQueue queue) {
  v1::DescribeQueueResponse response;
  SetQueueSummary(context, caller, queue, response.mutable_queue());
  for (const InspectedPartition& partition : queue.partitions) {
    SetQueuePartition(partition, response.add_partitions());
  }
  for (const QueueMember& member : queue.description.members) {
    v1::QueueMember* const out = response.add_members();
    out->set_member_id(member.id);
    out->set_client_id(member.client_id);
    out->set_client_host(member.client_host);
    for (const std::string& topic : member.topics) out->add_topics(topic);
  }
  if (queue.workers.has_value()) {
    const FieldMap map(&response);
    map(queue.workers->listed, CATAMARAN_FIELD(workers), MapQueueWorker);
  }
  return response;
}

void DescribeQueueHere(const ServiceContext& context, const CallContext& call,
                       const v1::DescribeQueueRequest& request,
                       Reply<v1::DescribeQueueResponse> reply) {
  context.queue_admin->Inspect(call, request.queue(),
                               [&context, caller = call.caller, reply = std::move(reply)](
                                   absl::StatusOr<InspectedQueue> queue) mutable {
                                 if (!queue.ok()) return reply(queue.status());
                                 reply(QueueDescriptionOf(context, caller, *std::move(queue)));
                               });
}

void DeleteQueueHere(const ServiceContext& context, const CallContext& call,
                     const v1::DeleteQueueRequest& request, Reply<v1::DeleteQueueResponse> reply) {
  context.queue_admin->DeleteWithSettings(
      call, {request.queue(), request.validate_only(), WithoutOutline(std::move(reply))});
}

void ResetQueueHere(const ServiceContext& context, const CallContext& call,
                    const v1::ResetQueueRequest& request, Reply<v1::ResetQueueResponse> reply) {
  ResetQueueCommand command{.group = request.queue(), .validate_only = request.validate_only()};
  const metadata::ImageRef image = context.metadata->image();
  const std::vector<std::string> listed =
      metadata::EffectiveQueueConfig(image->configs().OfGroup(request.queue()).values).topics;
  for (const v1::QueueStart& start : request.starts()) {
    const bool forgets = start.partition() == -1;
    const absl::StatusOr<TopicPartitionId> partition = FindPartition(
        context, *image, call.caller, start.topic(), "", forgets ? 0 : start.partition());
    if (!partition.ok()) return reply(partition.status());
    if (!forgets) {
      command.starts.emplace_back(*partition, Offset(std::max<int64_t>(start.offset(), 0)));
      if (start.has_finished_jobs())
        command.finished[*partition] = *ParseJobs(start.finished_jobs());
    } else if (std::find(listed.begin(), listed.end(), start.topic()) == listed.end()) {
      command.forgotten.push_back(partition->topic);
    } else {
      return reply(InvalidField(
          "starts", Cat("forgets topic '", start.topic(),
                        "', which the queue would begin again. "
                        "Remove it from share.topics first ('catamaran queue alter --topic').")));
    }
  }
  command.reply = WithoutOutline(std::move(reply));
  context.queue_admin->Reset(call, std::move(command));
}

// For RedriveQueue and DiscardDeadRecords, whose messages have the same fields.
template <class Request, class Response>
void ChangeDeadRecordsHere(const ServiceContext& context, const CallContext& call,
                           const Request& request, Reply<Response> reply) {
  RedriveRequest redrive{.queue = request.queue(),
                         .topic = request.topic(),
                         .validate_only = request.validate_only(),
                         .discards = std::is_same_v<Request, v1::DiscardDeadRecordsRequest>};
  if (request.has_partition()) redrive.partition = PartitionIndex(request.partition());
  if (request.has_offset()) redrive.offset = Offset(request.offset());
  context.queue_admin->Redrive(
      call, std::move(redrive),
      [reply = std::move(reply)](
          const absl::StatusOr<std::vector<InspectedPartition>>& partitions) mutable {
        if (!partitions.ok()) return reply(partitions.status());
        Response response;
        for (const InspectedPartition& partition : *partitions) {
          if (partition.report.ok()) {
            response.set_records(response.records() + partition.report->redriven);
          } else {
            SetQueuePartition(partition, response.add_failed());
          }
        }
        reply(std::move(response));
      });
}

}  // namespace

void QueueApi::CreateQueue(const CallContext& call, v1::CreateQueueRequest request,
                           Reply<v1::CreateQueueResponse> reply) {
  RouteToQueue(*context_, call, Method::kCreateQueue, std::move(request), std::move(reply),
               CreateQueueHere);
}

void QueueApi::ListQueues(const CallContext& call, v1::ListQueuesRequest request,
                          Reply<v1::ListQueuesResponse> reply) {
  using Page = v1::ListQueuesResponse;
  const absl::StatusOr<int32_t> size =
      PageSizeOf(request.page_size(), kQueuePageSizeDefault, kQueuePageSizeMax);
  const absl::StatusOr<std::string> after = GroupBeforePage(request.page_token());
  absl::Status status = CheckAdmitted(*context_->authorizer, call.caller);
  status.Update(size.status());
  status.Update(after.status());
  if (!status.ok()) return reply(status);
  const auto here = [&](const auto&, Reply<Page> add) {
    ListQueuesHere(*context_, call, *after, *size, std::move(add));
  };
  context_->router.AtAllCoordinators<v1::ListQueuesRequest, Page>(
      call, context_->groups->Coordinators(),
      {Method::kListQueues, kGroupSubject, request, here, kQueueListWait},
      [count = *size, reply = std::move(reply)](const auto& parts) mutable {
        reply(MergeQueuePages(parts, count));
      });
}

void QueueApi::DescribeQueue(const CallContext& call, v1::DescribeQueueRequest request,
                             Reply<v1::DescribeQueueResponse> reply) {
  RouteToQueue(*context_, call, Method::kDescribeQueue, std::move(request), std::move(reply),
               DescribeQueueHere);
}

void QueueApi::DeleteQueue(const CallContext& call, v1::DeleteQueueRequest request,
                           Reply<v1::DeleteQueueResponse> reply) {
  RouteToQueue(*context_, call, Method::kDeleteQueue, std::move(request), std::move(reply),
               DeleteQueueHere);
}

void QueueApi::ResetQueue(const CallContext& call, v1::ResetQueueRequest request,
                          Reply<v1::ResetQueueResponse> reply) {
  RouteToQueue(*context_, call, Method::kResetQueue, std::move(request), std::move(reply),
               ResetQueueHere);
}

void QueueApi::RedriveQueue(const CallContext& call, v1::RedriveQueueRequest request,
                            Reply<v1::RedriveQueueResponse> reply) {
  RouteToQueue(*context_, call, Method::kRedriveQueue, std::move(request), std::move(reply),
               ChangeDeadRecordsHere<v1::RedriveQueueRequest, v1::RedriveQueueResponse>);
}

void QueueApi::DiscardDeadRecords(const CallContext& call, v1::DiscardDeadRecordsRequest request,
                                  Reply<v1::DiscardDeadRecordsResponse> reply) {
  RouteToQueue(
      *context_, call, Method::kDiscardDeadRecords, std::move(request), std::move(reply),
      ChangeDeadRecordsHere<v1::DiscardDeadRecordsRequest, v1::DiscardDeadRecordsResponse>);
}

}  // namespace catamaran::broker
