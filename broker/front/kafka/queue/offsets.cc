// Where a queue starts: DescribeShareGroupOffsets, AlterShareGroupOffsets, DeleteShareGroupOffsets.
#include <algorithm>
#include <map>
#include <set>

#include "base/error.h"
#include "base/text.h"
#include "broker/front/kafka/groups/parts.h"
#include "broker/front/kafka/named_partition.h"
#include "broker/front/kafka/queue/shares.h"
#include "broker/kafka_wire/shares.h"
#include "broker/queue/service/admin.h"

namespace catamaran::broker::kafka {
namespace {

template <class Entry>
void SetShareError(ErrorCode code, const absl::Status& status, Entry* out) {
  out->error_code = code;
  out->error_message = MessageOf(status);
}

// ---- describing ----

using AskedOffsets = std::optional<std::vector<DescribeShareGroupOffsetsRequest::Topic>>;
using QueueOffsets = DescribeShareGroupOffsetsResponse;

QueueOffsets::Partition ToStart(const InspectedPartition& partition) {
  QueueOffsets::Partition out{partition.id.partition.value()};
  const absl::StatusOr<QueueReport>& report = partition.report;
  SetShareError(CodeOf(report.status()), report.status(), &out);
  if (!report.ok()) return out;
  out.start_offset = report->start.value();
  out.leader_epoch = report->leader_epoch.value();
  out.lag = report->counts.waiting + report->counts.locked + report->counts.delayed;
  out.finished_jobs = {report->finished_jobs.below.value(), report->finished_jobs.before.value()};
  return out;
}

void ListAllStarts(const std::vector<InspectedPartition>& partitions, QueueOffsets::Group* out) {
  for (const InspectedPartition& each : partitions) {
    if (out->topics.empty() || out->topics.back().topic_name != each.topic) {
      out->topics.push_back({each.topic, each.id.topic.uuid});
    }
    out->topics.back().partitions.push_back(ToStart(each));
  }
}

// A partition that doesn't exist, or that the queue doesn't read, has no start and no error.
void ListAskedStarts(const Context& context, const Caller& caller, const AskedOffsets& asked,
                     const std::vector<InspectedPartition>& partitions, QueueOffsets::Group* out) {
  std::map<TopicPartitionId, const InspectedPartition*> inspected;
  for (const InspectedPartition& each : partitions) inspected[each.id] = &each;
  const metadata::ImageRef image = context.metadata->image();
  for (const auto& named : *asked) {
    const absl::StatusOr<metadata::TopicRef> topic =
        FindTopic(*context.service, *image, caller, Operation::kDescribe, named.topic_name);
    const TopicId id = topic.ok() ? (*topic)->id : TopicId();
    const ErrorCode code = absl::IsNotFound(topic.status()) ? ErrorCode::kNone  //
                                                            : CodeOf(topic.status());
    out->topics.push_back({named.topic_name, id.uuid});
    for (int32_t index : named.partitions) {
      const auto found = inspected.find({id, PartitionIndex(index)});
      out->topics.back().partitions.push_back(
          found != inspected.end()
              ? ToStart(*found->second)
              : QueueOffsets::Partition{.partition_index = index, .error_code = code});
    }
  }
}

void ServeDescribeShareGroupOffsets(const Call& call, DescribeShareGroupOffsetsRequest request,
                                    Respond<QueueOffsets> respond) {
  const auto response = Gather(std::move(respond));
  const auto caller = std::make_shared<const Caller>(call.caller);
  std::vector<std::string> names;
  std::map<std::string, AskedOffsets> asked;
  for (auto& group : request.groups) {
    names.push_back(group.group_id);
    asked.try_emplace(std::move(group.group_id), std::move(group.topics));
  }
  for (QueueOffsets::Group* out : EntriesFor(names, &response->groups)) {
    const auto topics = std::make_shared<const AskedOffsets>(std::move(asked[out->group_id]));
    auto describe = [response, out, caller, topics,
                     context = call.context](absl::StatusOr<InspectedQueue> queue) {
      // As in Kafka, a group that doesn't exist has no offsets.
      if (ReasonOf(queue.status()) == Reason::kUnknownQueue) queue = InspectedQueue();
      SetShareError(GroupCodeOf(queue.status()), queue.status(), out);
      if (!queue.ok()) return;
      if (!topics->has_value()) return ListAllStarts(queue->partitions, out);
      ListAskedStarts(*context, *caller, *topics, queue->partitions, out);
    };
    call.context->service->queue_admin->Inspect(call, out->group_id, std::move(describe));
  }
}

// ---- changing ----

// False: `response` has the refusal. It comes before any answer about a topic.
template <class Response>
bool MayChangeQueue(const Call& call, Operation operation, const std::string& queue,
                    Response* response) {
  absl::Status status = call.context->groups->Authorize(call, operation, queue);
  status.Update(CheckShareId("group", queue));
  SetShareError(GroupCodeOf(status), status, response);
  return status.ok();
}

// `entries`: those of `response` that the command is about. They get its error, too.
template <class Response, class Entry>
void ResetQueue(const Call& call, ResetQueueCommand command, std::shared_ptr<Response> response,
                std::vector<Entry*> entries) {
  if (entries.empty()) return;
  response->error_code = kAskAgain;
  command.reply = [response = std::move(response),
                   entries = std::move(entries)](const absl::StatusOr<QueueOutline>& queue) {
    SetShareError(GroupCodeOf(queue.status()), queue.status(), response.get());
    for (Entry* entry : entries) entry->error_code = response->error_code;
  };
  call.context->service->queue_admin->Reset(call, std::move(command));
}

void AlterStarts(const Call& call, const AlterShareGroupOffsetsRequest& request,
                 Respond<AlterShareGroupOffsetsResponse> respond) {
  const auto response = Gather(std::move(respond));
  if (!MayChangeQueue(call, Operation::kRead, request.group_id, response.get())) return;
  const metadata::ImageRef image = call.context->metadata->image();
  std::map<TopicPartitionId, Offset> starts;
  std::vector<AlterShareGroupOffsetsResponse::Partition*> entries;
  response->responses.reserve(request.topics.size());
  for (const auto& topic : request.topics) {
    response->responses.push_back({topic.topic_name});
    auto& out = response->responses.back();
    out.partitions.reserve(topic.partitions.size());
    for (const auto& [index, start] : topic.partitions) {
      const absl::StatusOr<TopicPartitionId> id =
          PartitionNamed(call, *image, Operation::kRead, topic.topic_name, index);
      out.partitions.push_back({index, CodeOf(id.status())});
      if (!id.ok()) continue;
      out.topic_id = id->topic.uuid;
      if (start < 0) {
        out.partitions.back() = {index, ErrorCode::kInvalidRequest,
                                 "An offset must be at least 0."};
        continue;
      }
      starts.insert_or_assign(*id, Offset(start));
      entries.push_back(&out.partitions.back());
    }
  }
  ResetQueue(call,
             {.group = request.group_id, .starts = {starts.begin(), starts.end()}, .creates = true},
             response, std::move(entries));
}

void ServeAlterShareGroupOffsets(const Call& call, AlterShareGroupOffsetsRequest request,
                                 Respond<AlterShareGroupOffsetsResponse> respond) {
  const bool is_ahead = std::any_of(request.topics.begin(), request.topics.end(), [&](auto& topic) {
    return IsAheadOfMetadata(call, Operation::kRead, topic.topic_name, topic.partitions,
                             &AlterShareGroupOffsetsRequest::Partition::partition_index);
  });
  ServeOnceCurrent(is_ahead, AlterStarts, call, std::move(request), std::move(respond));
}

void ServeDeleteShareGroupOffsets(const Call& call, DeleteShareGroupOffsetsRequest request,
                                  Respond<DeleteShareGroupOffsetsResponse> respond) {
  const auto response = Gather(std::move(respond));
  if (!MayChangeQueue(call, Operation::kDelete, request.group_id, response.get())) return;
  const metadata::ImageRef image = call.context->metadata->image();
  std::set<TopicId> forgotten;
  std::vector<DeleteShareGroupOffsetsResponse::Topic*> entries;
  response->responses.reserve(request.topics.size());
  for (const auto& named : request.topics) {
    const absl::StatusOr<metadata::TopicRef> topic =
        FindTopic(*call.context->service, *image, call.caller, Operation::kRead, named.topic_name);
    response->responses.push_back({named.topic_name, {}, CodeOf(topic.status())});
    if (!topic.ok()) continue;
    response->responses.back().topic_id = (*topic)->id.uuid;
    forgotten.insert((*topic)->id);
    entries.push_back(&response->responses.back());
  }
  ResetQueue(call, {.group = request.group_id, .forgotten = {forgotten.begin(), forgotten.end()}},
             response, std::move(entries));
}

}  // namespace

void AddShareOffsetHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeDescribeShareGroupOffsets, Operation::kDescribe, Resource::kGroup));
  handlers->push_back(Row(ServeAlterShareGroupOffsets, Operation::kRead, Resource::kGroup));
  handlers->push_back(Row(ServeDeleteShareGroupOffsets, Operation::kDelete, Resource::kGroup));
}

}  // namespace catamaran::broker::kafka
