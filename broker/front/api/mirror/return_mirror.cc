// ReturnMirror, and the groups of this cluster that it takes along.
#include "base/text.h"
#include "broker/front/api/mirror/mirror_api.h"
#include "broker/mirror/service/mirrors.h"
#include "broker/mirror/source/survey.h"
#include "metadata/image/mirror_records.h"

namespace catamaran::broker {
namespace {

// Makes one call at a time. Each answer can add more calls.
class LocalGroupsReader : public std::enable_shared_from_this<LocalGroupsReader> {
 public:
  LocalGroupsReader(const ServiceContext* context, mirror::GroupQuestion question)
      : context_(context), question_(std::move(question)) {}

  void Read() {
    for (const std::string& topic : question_.topics) {
      v1::ListGroupsRequest request;
      request.set_topic(topic);
      Ask(&GroupApi::ListGroups, request);
    }
    Ask(&QueueApi::ListQueues, v1::ListQueuesRequest());
    Next();
  }

 private:
  template <class Api, class Request, class Response>
  void Ask(void (Api::*method)(const CallContext&, Request, Reply<Response>), Request request) {
    calls_.push_back([=, this] {
      const auto answered = [=, this,
                             self = shared_from_this()](const absl::StatusOr<Response>& response) {
        const absl::Status status = response.ok() ? Take(request, *response) : response.status();
        if (!status.ok()) return question_.done(status);
        if constexpr (requires(Request paged) { paged.page_token(); }) {
          Request next = request;
          next.set_page_token(response->next_page_token());
          if (!next.page_token().empty()) Ask(method, next);
        }
        Next();
      };
      (Api(context_).*method)({.caller = BrokerItself()}, request, question_.life->Bind(answered));
    });
  }

  void Next() {
    if (bytes_ > mirror::kMirroredOffsetBytesMax || groups_.size() > mirror::kMirroredGroupsMax)
      return question_.done(absl::OutOfRangeError(
          Cat("A return takes ", mirror::kMirroredGroupsMax, " groups and ",
              mirror::kMirroredOffsetBytesMax >> 20, " MiB of offsets. Name fewer topics.")));
    if (calls_.empty()) return question_.done(std::move(groups_));
    calls_.front()();
    calls_.pop_front();
  }

  absl::Status Take(const v1::ListGroupsRequest&, const v1::ListGroupsResponse& page) {
    if (page.has_incomplete()) return FromProto(page.incomplete());
    for (const auto& group : page.groups()) {
      if (!question_.groups.Matches(group.group()) || groups_.contains(group.group())) continue;
      groups_[group.group()].has_members = group.member_count() > 0;
      v1::FetchOffsetsRequest request;
      request.set_group(group.group());
      Ask(&GroupApi::FetchOffsets, request);
    }
    return absl::OkStatus();
  }

  absl::Status Take(const v1::FetchOffsetsRequest& request, const v1::FetchOffsetsResponse& page) {
    for (const v1::PartitionOffset& one : page.offsets()) {
      if (question_.topics.contains(one.topic()))
        Add(request.group(), one, one.offset(), one.metadata());
    }
    return absl::OkStatus();
  }

  absl::Status Take(const v1::ListQueuesRequest&, const v1::ListQueuesResponse& page) {
    const auto is_asked = [this](const std::string& topic) {
      return question_.topics.contains(topic);
    };
    for (const v1::QueueSummary& queue : page.queues()) {
      if (!question_.groups.Matches(queue.name()) || absl::c_none_of(queue.topics(), is_asked))
        continue;
      groups_[queue.name()] = {.is_queue = true,
                               .has_members = queue.member_count() + queue.worker_count() > 0};
      v1::DescribeQueueRequest request;
      request.set_queue(queue.name());
      Ask(&QueueApi::DescribeQueue, request);
    }
    return absl::OkStatus();
  }

  absl::Status Take(const v1::DescribeQueueRequest& request,
                    const v1::DescribeQueueResponse& queue) {
    for (const v1::QueuePartition& one : queue.partitions()) {
      if (!question_.topics.contains(one.topic())) continue;
      if (one.has_error()) return FromProto(one.error());
      Add(request.queue(), one, one.start_offset(), "");
    }
    return absl::OkStatus();
  }

  void Add(const std::string& group, const auto& where, int64_t offset,
           const std::string& metadata) {
    constexpr size_t kBytesPerEntry = 100;
    bytes_ += kBytesPerEntry + metadata.size();
    if (offset >= 0)
      groups_[group].offsets[where.topic()][where.partition()] = {Offset(offset), metadata};
  }

  const ServiceContext* const context_;
  const mirror::GroupQuestion question_;
  std::deque<std::function<void()>> calls_;
  mirror::LocalGroups groups_;
  size_t bytes_ = 0;
};

v1::ReturnMirrorResponse ReturnedOf(const mirror::ReturnResult& result) {
  v1::ReturnMirrorResponse response;
  response.set_finished(result.is_finished);
  response.mutable_obstacles()->Assign(result.obstacles.all().begin(),
                                       result.obstacles.all().end());
  response.mutable_notes()->Assign(result.notes.all().begin(), result.notes.all().end());
  response.set_record_count(result.records);
  response.set_group_count(result.groups);
  response.set_topic_count(result.topics);
  return response;
}

}  // namespace

absl::Status ReturnAtController(const CallContext& call, const ServiceContext& context,
                                const metadata::MetadataImage& image,
                                const v1::ReturnMirrorRequest& request,
                                Reply<v1::ReturnMirrorResponse>& reply) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::Mirror state, FindMirror(image, request.source()));
  for (const std::string& name : request.topics())
    CATAMARAN_RETURN_IF_ERROR(FindMirrored(image, state, name).status());
  mirror::ReturnRequest asked{{request.topics().begin(), request.topics().end()},
                              {request.groups().begin(), request.groups().end()},
                              request.validate_only()};
  if (asked.groups.empty()) asked.groups = {"*"};
  CATAMARAN_RETURN_IF_ERROR(
      mirror::NameChoice::Of(mirror::SourceResource::kGroup, asked.groups).status());
  const Router& router = context.router;
  if (router.Forwards(call) && router.IsRemote(image.controller())) {
    router.Call<v1::ReturnMirrorResponse>(image.controller(), Method::kReturnMirror, call.caller,
                                          request, router.DeadlineOf(call, Duration(0)),
                                          std::move(reply));
    return absl::OkStatus();
  }
  const auto read = [&context](mirror::GroupQuestion question) {
    std::make_shared<LocalGroupsReader>(&context, std::move(question))->Read();
  };
  context.mirrors->Return(
      state.name, std::move(asked), read,
      [then = std::move(reply)](const absl::StatusOr<mirror::ReturnResult>& result) mutable {
        result.ok() ? then(ReturnedOf(*result)) : then(result.status());
      });
  return absl::OkStatus();
}

void PeerApi::ReturnRecords(const CallContext& call, internal::v1::ReturnRecordsRequest request,
                            Reply<internal::v1::ReturnRecordsResponse> reply) {
  mirror::kReturnRecordsCall.Receive(call, std::move(request), std::move(reply),
                                     std::bind_front(&Mirrors::ReturnRecords, mirrors_, self_));
}

}  // namespace catamaran::broker
