#include "broker/mirror/service/local_groups.h"

#include <deque>

#include "absl/algorithm/container.h"
#include "base/text.h"
#include "broker/mirror/source/survey.h"
#include "broker/queue/service/admin.h"
#include "broker/routing/wire_error.h"
#include "broker/service/groups.h"
#include "catamaran/v1/group_service.pb.h"
#include "catamaran/v1/queue_service.pb.h"

namespace catamaran::broker::mirror {
namespace {

constexpr size_t kQueuesPerListing = 100;

// One reading of the groups. It asks each broker that coordinates groups, one question at a time,
// and each answer can add questions. This broker answers through its services. Other brokers get
// the public calls, which all versions know.
//
// The pending answer owns it, so it ends with the question's lifeline. It runs on that executor.
class LocalGroupsReader : public std::enable_shared_from_this<LocalGroupsReader> {
 public:
  LocalGroupsReader(const ServiceContext* context, GroupQuestion question)
      : context_(*context), question_(std::move(question)) {}

  void Read() {
    for (const BrokerId broker : context_.groups->Coordinators()) {
      if (broker == kNoBroker)
        return question_.done(CoordinatorMoves("some groups have no coordinator"));
      const bool is_remote = context_.router.IsRemote(broker);
      for (const std::string& topic : question_.topics)
        is_remote ? ListGroupsAt(broker, topic) : ListGroupsHere(topic);
      is_remote ? ListQueuesAt(broker) : ListQueuesHere("");
    }
    Next();
  }

 private:
  // Queues the question ask(reply). take(answer) returns the error that ends the reading, if any.
  template <class Answer, class Question, class Take>
  void Ask(Question ask, Take take) {
    questions_.push_back([this, ask, take] {
      ask(question_.life->Once(
          [self = shared_from_this(), take](const absl::StatusOr<Answer>& answer) {
            const absl::Status status = answer.ok() ? take(*answer) : answer.status();
            status.ok() ? self->Next() : self->question_.done(status);
          }));
    });
  }

  void Next() {
    if (bytes_ > kMirroredOffsetBytesMax || groups_.size() > kMirroredGroupsMax)
      return question_.done(absl::OutOfRangeError(Cat("A return takes ", kMirroredGroupsMax,
                                                      " groups and ", kMirroredOffsetBytesMax >> 20,
                                                      " MiB of offsets. Name fewer topics.")));
    if (questions_.empty()) return question_.done(std::move(groups_));
    questions_.front()();
    questions_.pop_front();
  }

  // ---- what is kept ----

  // False: the group isn't selected, or was found through another topic.
  bool AddGroup(const std::string& name, int32_t members) {
    return question_.groups.Matches(name) &&
           groups_.emplace(name, LocalGroup{.has_members = members > 0}).second;
  }

  // False: the queue isn't selected, or reads none of the topics.
  bool AddQueue(const std::string& name, const auto& topics, int32_t clients) {
    const auto is_asked = [this](const std::string& topic) {
      return question_.topics.contains(topic);
    };
    if (!question_.groups.Matches(name) || absl::c_none_of(topics, is_asked)) return false;
    groups_[name] = {.is_queue = true, .has_members = clients > 0};
    return true;
  }

  void AddOffset(const std::string& group, const std::string& topic, int32_t partition,
                 Offset offset, const std::string& metadata, bool is_copied = false) {
    constexpr size_t kBytesPerEntry = 100;
    if (!question_.topics.contains(topic) || offset < Offset(0)) return;
    bytes_ += kBytesPerEntry + metadata.size();
    groups_[group].offsets[topic][partition] = {offset, metadata};
    if (is_copied) groups_[group].copied.emplace(topic, partition);
  }

  void AddJobs(const std::string& queue, const OpenJobs& more) {
    OpenJobs& jobs = groups_[queue].jobs;
    jobs.scheduled += more.scheduled;
    jobs.waiting += more.waiting;
    if (more.next_due_ms > 0 && (jobs.next_due_ms == 0 || more.next_due_ms < jobs.next_due_ms))
      jobs.next_due_ms = more.next_due_ms;
  }

  // ---- this broker ----

  void ListGroupsHere(const std::string& topic) {
    Ask<GroupListing>(
        [this, topic](auto reply) { context_.groups->List(call_, "", SIZE_MAX, reply, topic); },
        [this](const GroupListing& listing) {
          if (!listing.is_whole) return CoordinatorMoves("some groups are still being loaded");
          for (const GroupSummary& group : listing.groups) {
            if (AddGroup(group.name, group.member_count)) FetchOffsetsHere(group.name);
          }
          return absl::OkStatus();
        });
  }

  void FetchOffsetsHere(const std::string& group) {
    Ask<PartitionOffsets>(
        [this, group](auto reply) {
          context_.groups->FetchOffsets(call_,
                                        {.group = group,
                                         .reply = reply,
                                         .if_pending = FetchOffsetsCommand::IfPending::kWait});
        },
        [this, group](const PartitionOffsets& offsets) {
          const metadata::ImageRef image = context_.metadata->image();
          for (const auto& [id, stored] : offsets) {
            if (const metadata::TopicRef topic = image->FindTopic(id.topic))
              AddOffset(group, topic->name, id.partition.value(), stored.offset, stored.metadata,
                        stored.is_copied());
          }
          return absl::OkStatus();
        });
  }

  void ListQueuesHere(const std::string& after) {
    Ask<QueueListing>(
        [this, after](auto reply) {
          context_.queue_admin->List(call_, after, kQueuesPerListing, /*inspects=*/true, reply);
        },
        [this](const QueueListing& listing) { return TakeQueues(listing); });
  }

  absl::Status TakeQueues(const QueueListing& listing) {
    if (!listing.is_whole) return CoordinatorMoves("some queues are still being loaded");
    for (const InspectedQueue& queue : listing.queues) {
      const QueueOutline& outline = queue.description.outline;
      std::set<std::string> topics;
      for (const InspectedPartition& one : queue.partitions) topics.insert(one.topic);
      const int32_t workers = TotalsOf(queue).workers.value_or(0);
      if (!AddQueue(outline.name, topics, outline.member_count + workers)) continue;
      for (const InspectedPartition& one : queue.partitions) {
        if (!question_.topics.contains(one.topic)) continue;
        CATAMARAN_RETURN_IF_ERROR(one.report.status());
        AddOffset(outline.name, one.topic, one.id.partition.value(), one.report->start, "");
        const QueueCounts& counts = one.report->counts;
        AddJobs(outline.name, {counts.scheduled, counts.next_due_ms, counts.waiting});
      }
    }
    if (listing.has_more) ListQueuesHere(listing.queues.back().description.outline.name);
    return absl::OkStatus();
  }

  // ---- other brokers ----

  // Makes the call, and repeats it for each further page.
  template <class Response, class Request, class Take>
  void AskAt(BrokerId broker, Method method, const Request& request, Take take) {
    Ask<Response>(
        [this, broker, method, request](auto reply) {
          const Router& router = context_.router;
          router.Call<Response>(broker, method, call_.caller, request,
                                router.DeadlineOf(call_, kCoordinatorWaitMax + kInspectTimeMax),
                                reply);
        },
        [=, this](const Response& page) {
          this->AskAfter(page, broker, method, request, take);
          return take(page);
        });
  }

  template <class Response, class Request, class Take>
  void AskAfter([[maybe_unused]] const Response& page, [[maybe_unused]] BrokerId broker,
                [[maybe_unused]] Method method, Request request, [[maybe_unused]] Take take) {
    if constexpr (requires { request.page_token(); }) {
      request.set_page_token(page.next_page_token());
      if (!request.page_token().empty()) AskAt<Response>(broker, method, request, take);
    }
  }

  void ListGroupsAt(BrokerId broker, const std::string& topic) {
    v1::ListGroupsRequest request;
    request.set_topic(topic);
    const auto take = [this, broker](const v1::ListGroupsResponse& page) {
      if (page.has_incomplete()) return FromProto(page.incomplete());
      for (const auto& group : page.groups()) {
        if (AddGroup(group.group(), group.member_count())) FetchOffsetsAt(broker, group.group());
      }
      return absl::OkStatus();
    };
    AskAt<v1::ListGroupsResponse>(broker, Method::kListGroups, request, take);
  }

  void FetchOffsetsAt(BrokerId broker, const std::string& group) {
    v1::FetchOffsetsRequest request;
    request.set_group(group);
    const auto take = [this, group](const v1::FetchOffsetsResponse& page) {
      for (const v1::PartitionOffset& one : page.offsets())
        AddOffset(group, one.topic(), one.partition(), Offset(one.offset()), one.metadata(),
                  one.copied());
      return absl::OkStatus();
    };
    AskAt<v1::FetchOffsetsResponse>(broker, Method::kFetchOffsets, request, take);
  }

  void ListQueuesAt(BrokerId broker) {
    const auto take = [this, broker](const v1::ListQueuesResponse& page) {
      for (const v1::QueueSummary& queue : page.queues()) {
        if (AddQueue(queue.name(), queue.topics(), queue.member_count() + queue.worker_count()))
          DescribeQueueAt(broker, queue.name());
      }
      return absl::OkStatus();
    };
    AskAt<v1::ListQueuesResponse>(broker, Method::kListQueues, v1::ListQueuesRequest(), take);
  }

  void DescribeQueueAt(BrokerId broker, const std::string& name) {
    v1::DescribeQueueRequest request;
    request.set_queue(name);
    const auto take = [this, name](const v1::DescribeQueueResponse& queue) {
      for (const v1::QueuePartition& one : queue.partitions()) {
        if (!question_.topics.contains(one.topic())) continue;
        if (one.has_error()) return FromProto(one.error());
        AddOffset(name, one.topic(), one.partition(), Offset(one.start_offset()), "");
        const v1::QueueCounts& counts = one.counts();
        AddJobs(name, {counts.scheduled(), counts.next_due_ms(), counts.waiting()});
      }
      return absl::OkStatus();
    };
    AskAt<v1::DescribeQueueResponse>(broker, Method::kDescribeQueue, request, take);
  }

  const ServiceContext& context_;
  const CallContext call_{.caller = BrokerItself()};
  const GroupQuestion question_;
  std::deque<std::function<void()>> questions_;
  LocalGroups groups_;
  size_t bytes_ = 0;  // of the offsets in groups_
};

}  // namespace

void ReadLocalGroups(const ServiceContext* context, GroupQuestion question) {
  std::make_shared<LocalGroupsReader>(context, std::move(question))->Read();
}

}  // namespace catamaran::broker::mirror
