// QueueAdminApi: checks requests, and takes them to the queue's coordinator.
#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/api/api_error.h"
#include "broker/front/api/coordinator_calls.h"
#include "broker/front/api/group_convert.h"
#include "broker/front/api/queues/queue_api.h"
#include "broker/service/queues/admin.h"
#include "broker/service/queues/queues.h"
#include "broker/service/rights.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {
namespace {

// Leaves room for a prefix in the name of its topic for dead letters.
constexpr size_t kNewQueueNameBytesMax = 200;
constexpr int kNewQueueTopicsMax = 100;
constexpr int32_t kQueuePageSizeDefault = 100;
constexpr int32_t kQueuePageSizeMax = 1'000;

// ---- requests ----

// Kafka's clients can give their queues more names than CreateQueue can.
template <class Request>
absl::Status CheckQueueField(const Request& request) {
  if (IsPrintableName(request.queue())) return absl::OkStatus();
  return InvalidField("queue", Cat("isn't a valid queue name. Use 1 to ", kGroupNameBytesMax,
                                   " bytes without control characters."));
}

template <class Request>
absl::Status CheckAdminRequest(const Request& request) {
  return CheckQueueField(request);
}

absl::Status CheckAdminRequest(const v1::CreateQueueRequest& request) {
  if (request.queue().size() > kNewQueueNameBytesMax || !CheckGroupName(request.queue()).ok()) {
    return InvalidField("queue", Cat("isn't a valid queue name. Use 1 to ", kNewQueueNameBytesMax,
                                     " letters, digits, '.', '_' and '-'."));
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
    if (named.emplace(start.topic(), start.partition()).second) continue;
    return InvalidField("starts",
                        Cat("has ", PartitionName(start.topic(), PartitionIndex(start.partition())),
                            " twice. Give each partition one start."));
  }
  return CheckQueueField(request);
}

absl::Status CheckAdminRequest(const v1::RedriveQueueRequest& request) {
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

// Calls `here` on the coordinator's broker. While no group was ever used, there is none, and any
// broker can answer.
template <class Request, class Response>
void RouteToQueue(const ApiContext& context, Groups& groups, const CallContext& call, Method method,
                  Request request, Reply<Response> reply,
                  void (*here)(const ApiContext&, const CallContext&, const Request&,
                               Reply<Response>)) {
  const Operation operation = InfoOf(method).operation;
  const std::string queue = request.queue();
  absl::Status status = CheckAdminRequest(request);
  if (status.ok()) status = groups.Authorize(call, operation, queue);
  if (status.ok()) status = CheckQueuesAvailable(context);  // an older broker lacks the method
  if (!status.ok()) return reply(status);
  bool creates = false;
  if constexpr (std::is_same_v<Request, v1::CreateQueueRequest>) creates = !request.validate_only();
  groups.Locate(call, operation, queue, creates,
                [&context, call, method, creates, here, request = std::move(request),
                 reply = std::move(reply)](const absl::StatusOr<BrokerId>& found) mutable {
                  const bool is_unused =
                      !creates && ReasonOf(found.status()) == Reason::kUnknownTopic;
                  if (!found.ok() && !is_unused) return reply(found.status());
                  if (is_unused || *found == context.self) {
                    return here(context, call, request, std::move(reply));
                  }
                  ForwardToCoordinator(context, call, *found, method, request, kInspectTimeMax,
                                       std::move(reply));
                });
}

// ---- answers ----

void SetQueueCounts(const QueueCounts& counts, v1::QueueCounts* out) {
  out->set_waiting(counts.waiting);
  out->set_locked(counts.locked);
  out->set_delayed(counts.delayed);
  out->set_dying(counts.dying);
  out->set_dead(counts.dead);
  out->set_deleted(counts.deleted);
  out->set_oldest_age_ms(counts.oldest_age_ms);
}

void SetQueuePartition(const InspectedPartition& partition, v1::QueuePartition* out) {
  out->set_topic(partition.topic);
  out->set_partition(partition.id.partition.value());
  if (!partition.report.ok()) return ToProto(partition.report.status(), out->mutable_error());
  const QueueReport& report = *partition.report;
  out->set_start_offset(report.start.value());
  out->set_end_offset(report.end.value());
  SetQueueCounts(report.counts, out->mutable_counts());
  if (!report.dead_letter_error.ok()) {
    ToProto(report.dead_letter_error, out->mutable_dead_letter_error());
  }
}

void SetQueueSummary(const ApiContext& context, const Caller& caller, const InspectedQueue& queue,
                     v1::QueueSummary* out) {
  const QueueOutline& outline = queue.description.outline;
  out->set_name(outline.name);
  out->set_member_count(outline.member_count);
  out->set_owner(Shown(outline.owner));
  const QueueTotals totals = TotalsOf(queue);
  SetQueueCounts(totals.counts, out->mutable_counts());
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
    ToProto(MakeError(Reason::kUnknownTopic,
                      Cat("Its topic '", topic,
                          "' doesn't exist. Create it, or remove it from share.topics."),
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

void CreateQueueHere(const ApiContext& context, const CallContext& call,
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

void ListQueuesHere(const ApiContext& context, const CallContext& call, const std::string& after,
                    int32_t size, Reply<v1::ListQueuesResponse> reply) {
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

void DescribeQueueHere(const ApiContext& context, const CallContext& call,
                       const v1::DescribeQueueRequest& request,
                       Reply<v1::DescribeQueueResponse> reply) {
  context.queue_admin->Inspect(call, request.queue(),
                               [&context, caller = call.caller, reply = std::move(reply)](
                                   const absl::StatusOr<InspectedQueue>& queue) mutable {
                                 if (!queue.ok()) return reply(queue.status());
                                 v1::DescribeQueueResponse response;
                                 SetQueueSummary(context, caller, *queue, response.mutable_queue());
                                 for (const InspectedPartition& partition : queue->partitions) {
                                   SetQueuePartition(partition, response.add_partitions());
                                 }
                                 for (const QueueMember& member : queue->description.members) {
                                   v1::QueueMember* out = response.add_members();
                                   out->set_member_id(member.id);
                                   out->set_client_id(member.client_id);
                                   out->set_client_host(member.client_host);
                                   for (const std::string& topic : member.topics)
                                     out->add_topics(topic);
                                 }
                                 reply(std::move(response));
                               });
}

void DeleteQueueHere(const ApiContext& context, const CallContext& call,
                     const v1::DeleteQueueRequest& request, Reply<v1::DeleteQueueResponse> reply) {
  context.queue_admin->DeleteWithSettings(
      call, {request.queue(), request.validate_only(), WithoutOutline(std::move(reply))});
}

void ResetQueueHere(const ApiContext& context, const CallContext& call,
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

void RedriveQueueHere(const ApiContext& context, const CallContext& call,
                      const v1::RedriveQueueRequest& request,
                      Reply<v1::RedriveQueueResponse> reply) {
  RedriveRequest redrive{
      .queue = request.queue(), .topic = request.topic(), .validate_only = request.validate_only()};
  if (request.has_partition()) redrive.partition = PartitionIndex(request.partition());
  if (request.has_offset()) redrive.offset = Offset(request.offset());
  context.queue_admin->Redrive(
      call, std::move(redrive),
      [reply = std::move(reply)](
          const absl::StatusOr<std::vector<InspectedPartition>>& partitions) mutable {
        if (!partitions.ok()) return reply(partitions.status());
        v1::RedriveQueueResponse response;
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

void QueueAdminApi::CreateQueue(const CallContext& call, v1::CreateQueueRequest request,
                                Reply<v1::CreateQueueResponse> reply) {
  RouteToQueue(*context_, *groups_, call, Method::kCreateQueue, std::move(request),
               std::move(reply), CreateQueueHere);
}

void QueueAdminApi::ListQueues(const CallContext& call, v1::ListQueuesRequest request,
                               Reply<v1::ListQueuesResponse> reply) {
  using Page = v1::ListQueuesResponse;
  const absl::StatusOr<int32_t> size =
      PageSizeOf(request.page_size(), kQueuePageSizeDefault, kQueuePageSizeMax);
  const absl::StatusOr<std::string> after = GroupBeforePage(request.page_token());
  absl::Status status = CheckAdmitted(*context_->authorizer, call.caller);
  status.Update(CheckQueuesAvailable(*context_));
  status.Update(size.status());
  status.Update(after.status());
  if (!status.ok()) return reply(status);
  AskAllCoordinators<Page>(
      *context_, *groups_, call, Method::kListQueues, request, kCoordinatorCallTime,
      [&](Reply<Page> add) { ListQueuesHere(*context_, call, *after, *size, std::move(add)); },
      [count = *size, reply = std::move(reply)](const auto& parts) mutable {
        reply(MergeQueuePages(parts, count));
      });
}

void QueueAdminApi::DescribeQueue(const CallContext& call, v1::DescribeQueueRequest request,
                                  Reply<v1::DescribeQueueResponse> reply) {
  RouteToQueue(*context_, *groups_, call, Method::kDescribeQueue, std::move(request),
               std::move(reply), DescribeQueueHere);
}

void QueueAdminApi::DeleteQueue(const CallContext& call, v1::DeleteQueueRequest request,
                                Reply<v1::DeleteQueueResponse> reply) {
  RouteToQueue(*context_, *groups_, call, Method::kDeleteQueue, std::move(request),
               std::move(reply), DeleteQueueHere);
}

void QueueAdminApi::ResetQueue(const CallContext& call, v1::ResetQueueRequest request,
                               Reply<v1::ResetQueueResponse> reply) {
  RouteToQueue(*context_, *groups_, call, Method::kResetQueue, std::move(request), std::move(reply),
               ResetQueueHere);
}

void QueueAdminApi::RedriveQueue(const CallContext& call, v1::RedriveQueueRequest request,
                                 Reply<v1::RedriveQueueResponse> reply) {
  RouteToQueue(*context_, *groups_, call, Method::kRedriveQueue, std::move(request),
               std::move(reply), RedriveQueueHere);
}

}  // namespace catamaran::broker
