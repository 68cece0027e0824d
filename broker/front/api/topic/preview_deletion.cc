// TopicApi::PreviewDeletion. It asks the leaders and the coordinators with the calls that a client
// would use.
#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <utility>

#include "base/error.h"
#include "base/mutex.h"
#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/topic/replica_sizes.h"
#include "broker/service/access.h"
#include "broker/service/admin/deletion_count.h"
#include "broker/service/rights.h"

namespace catamaran::broker {
namespace {

constexpr int kPreviewedTopicsMax = 10'000;
// A person waits for the answer, and must also get one while leaders or coordinators are down.
constexpr Duration kPreviewTime = std::chrono::seconds(3);
constexpr Duration kPreviewTimePerTopic = std::chrono::milliseconds(1);
constexpr int32_t kPreviewedReadersAtOnce = 50;
constexpr int kQueuesWithJobsNamedMax = 10;  // of a topic

// Gathers the facts about the topics that would lose records, and answers when it has all, or when
// its time is over. Owned by its open calls. Thread-safe.
class DeletionPreview : public std::enable_shared_from_this<DeletionPreview> {
 public:
  DeletionPreview(const ServiceContext* context, const CallContext& call,
                  std::vector<PlannedDeletion> plans, Reply<v1::PreviewDeletionResponse> reply)
      : context_(context), call_{.caller = call.caller}, reply_(std::move(reply)) {
    for (PlannedDeletion& plan : plans) {
      const metadata::TopicRef topic = plan.topic;
      if (topic->deletion ||
          !context->authorizer->May(call.caller, Operation::kDescribe, TopicNamed(topic->name))) {
        ++unlisted_;
        continue;
      }
      facts_[topic->name].partitions.resize(topic->partitions.size());
      plans_.emplace(topic->name, std::move(plan));
    }
    const MonotonicTime now = context->clock->Now();
    call_.deadline =
        now + std::min<Duration>(
                  kPreviewTime + kPreviewTimePerTopic * std::ssize(plans_),
                  call.deadline == kNever ? Duration::max() : (call.deadline - now) * 3 / 4);
  }

  void Start() {
    if (!plans_.empty()) {
      context_->executor->PostAt(call_.deadline, [weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->Finish();
      });
      AskLeaders();
      AskForGroups("");
      AskForQueues("");
    }
    End();
  }

 private:
  // A group's or a queue's progress in one topic.
  struct Progress {
    int32_t members = 0;
    std::map<int32_t, Offset> next;         // by partition: where it continues, if it's stored
    std::map<int32_t, int64_t> unfinished;  // of a queue
    std::map<int32_t, PartitionJobs> jobs;  // likewise
    bool is_known = true;
  };
  struct TopicFacts {
    std::vector<PartitionFacts> partitions;
    std::map<std::string, Progress> queues, groups;
    std::vector<std::string> dead_letters_of;
  };
  // Where the answer to a query for an offset goes.
  struct Slot {
    const std::string* topic;
    size_t partition;
    std::optional<Offset> PartitionFacts::*fact;
  };
  using Queries = std::pair<v1::ListOffsetsRequest, std::vector<Slot>>;

  // The reply for one call. The preview isn't complete until `take` has returned.
  template <class Response, class Take>
  Reply<Response> Awaiting(Take take) {
    MutexLock lock(&mu_);
    ++open_;
    return [self = shared_from_this(), take = std::move(take)](absl::StatusOr<Response> answer) {
      take(answer);
      self->End();
    };
  }
  void End() {
    {
      MutexLock lock(&mu_);
      if (--open_ > 0) return;
    }
    Finish();
  }

  void AskLeaders() {
    const TimestampMs now = context_->clock->WallNow();
    std::map<BrokerId, Queries> by_leader;
    for (const auto& entry : plans_) {
      const PlannedDeletion& plan = entry.second;
      for (size_t i = 0; i < plan.topic->partitions.size(); ++i) {
        const BrokerId leader = plan.topic->partitions[i].leader;
        if (leader == kNoBroker) continue;
        Queries& queries = by_leader[leader];
        const auto add = [&](std::optional<Offset> PartitionFacts::*fact) {
          queries.second.push_back({&entry.first, i, fact});
          auto* const query = queries.first.add_queries();
          query->mutable_partition()->set_topic_id(plan.topic->id.uuid.ToBytes());
          query->mutable_partition()->set_partition(static_cast<int32_t>(i));
          return query;
        };
        add(&PartitionFacts::start)->set_position(v1::OFFSET_POSITION_EARLIEST);
        add(&PartitionFacts::end)->set_position(v1::OFFSET_POSITION_LATEST);
        if (plan.cut.age_ms != metadata::kNoRetentionLimit) {
          add(&PartitionFacts::young_from)
              ->set_timestamp_ms(std::max<int64_t>(0, now.value() - plan.cut.age_ms));
        }
        if (queries.first.queries_size() + 3 > kPartitionsPerRequestMax)
          AskForOffsets(leader, std::exchange(queries, {}));
      }
    }
    for (auto& [leader, queries] : by_leader) {
      if (!queries.second.empty()) AskForOffsets(leader, std::move(queries));
      AskForReplicaSizes(*context_, leader, /*of_trash=*/false, call_.deadline,
                         Awaiting<v1::ListReplicaSizesResponse>([this](const auto& sizes) {
                           if (sizes.ok()) TakeSizes(*sizes);
                         }));
    }
  }

  void AskForOffsets(BrokerId leader, Queries queries) {
    queries.first.set_isolation_level(v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
    auto reply = Awaiting<v1::ListOffsetsResponse>(
        [this, slots = std::move(queries.second)](const auto& answer) {
          if (answer.ok()) TakeOffsets(slots, *answer);
        });
    if (context_->router.IsRemote(leader)) {
      context_->router.Call<v1::ListOffsetsResponse>(leader, Method::kListOffsets, BrokerItself(),
                                                     queries.first, call_.deadline,
                                                     std::move(reply));
    } else {
      // It's answered here or not at all, so nothing refers to the handler afterwards.
      BatchApi(context_).ListOffsets({.caller = BrokerItself(), .forwarded = true},
                                     std::move(queries.first), std::move(reply));
    }
  }

  void TakeOffsets(const std::vector<Slot>& slots, const v1::ListOffsetsResponse& answer) {
    if (answer.results_size() != std::ssize(slots)) return;
    MutexLock lock(&mu_);
    auto slot = slots.begin();
    for (const auto& result : answer.results()) {
      if (!result.has_error())
        facts_.at(*slot->topic).partitions[slot->partition].*slot->fact = Offset(result.offset());
      ++slot;
    }
  }

  // The list leaves out empty replicas.
  void TakeSizes(const v1::ListReplicaSizesResponse& sizes) {
    std::map<std::pair<std::string_view, size_t>, int64_t> listed;
    for (const v1::ReplicaSize& replica : sizes.replicas())
      listed[{replica.topic(), static_cast<size_t>(replica.partition())}] = replica.size_bytes();
    MutexLock lock(&mu_);
    for (const auto& [name, plan] : plans_) {
      std::vector<PartitionFacts>& partitions = facts_.at(name).partitions;
      for (size_t i = 0; i < partitions.size(); ++i) {
        if (plan.topic->partitions[i].leader.value() == sizes.broker_id())
          partitions[i].disk_bytes = listed[{name, i}];
      }
    }
  }

  // Notes a failure. True: there is an answer, and it's still awaited.
  bool IsUsable(const absl::Status& status) {
    MutexLock lock(&mu_);
    // No group has ever been used, or one has just been deleted.
    const Reason reason = ReasonOf(status);
    lacks_readers_ |= !status.ok() && reason != Reason::kUnknownGroup &&
                      reason != Reason::kUnknownQueue && reason != Reason::kUnknownTopic &&
                      reason != Reason::kPermissionDenied;
    return status.ok() && reply_ != nullptr;
  }

  // Each page is described before the next one is listed.
  template <class Page, class Ask>
  std::shared_ptr<Join<bool>> ThenNextPage(const Page& page, size_t calls, Ask ask) {
    Reply<bool> then = Awaiting<bool>([this, ask, token = page.next_page_token()](const auto&) {
      if (!token.empty()) (this->*ask)(token);
    });
    return Join<bool>::Of(calls, true, [then = std::move(then)](bool) mutable { then(true); });
  }

  void AskForGroups(const std::string& token) {
    v1::ListGroupsRequest request;
    request.set_page_size(kPreviewedReadersAtOnce);
    request.set_page_token(token);
    if (plans_.size() == 1) request.set_topic(plans_.begin()->first);
    GroupApi(context_).ListGroups(call_, std::move(request),
                                  Awaiting<v1::ListGroupsResponse>([this](const auto& page) {
                                    if (IsUsable(page.status())) DescribeGroups(*page);
                                  }));
  }

  void DescribeGroups(const v1::ListGroupsResponse& page) {
    if (page.has_incomplete()) IsUsable(absl::UnavailableError(""));
    const auto described = ThenNextPage(page, page.groups().size(), &DeletionPreview::AskForGroups);
    for (const v1::ListGroupsResponse::Summary& summary : page.groups()) {
      v1::DescribeGroupRequest request;
      request.set_group(summary.group());
      GroupApi(context_).DescribeGroup(
          call_, std::move(request),
          Awaiting<v1::DescribeGroupResponse>([this, described](const auto& group) {
            if (IsUsable(group.status())) TakeGroup(*group);
            described->Add([](bool&) {});
          }));
    }
  }

  void TakeGroup(const v1::DescribeGroupResponse& group) {
    MutexLock lock(&mu_);
    for (const v1::DescribeGroupResponse::Position& position : group.positions()) {
      const auto topic = facts_.find(position.committed().topic());
      if (topic == facts_.end()) continue;
      Progress& progress = topic->second.groups[group.group()];
      progress.members = group.members_size();
      progress.next[position.committed().partition()] = Offset(position.committed().offset());
    }
  }

  void AskForQueues(const std::string& token) {
    v1::ListQueuesRequest request;
    request.set_page_size(kPreviewedReadersAtOnce);
    request.set_page_token(token);
    QueueApi(context_).ListQueues(call_, std::move(request),
                                  Awaiting<v1::ListQueuesResponse>([this](const auto& page) {
                                    if (IsUsable(page.status())) DescribeQueues(*page);
                                  }));
  }

  void DescribeQueues(const v1::ListQueuesResponse& page) {
    std::vector<std::string> reading;
    {
      MutexLock lock(&mu_);
      for (const v1::QueueSummary& queue : page.queues()) {
        if (const auto topic = facts_.find(queue.dead_letter_topic()); topic != facts_.end())
          topic->second.dead_letters_of.push_back(queue.name());
        for (const std::string& name : queue.topics()) {
          if (!facts_.contains(name)) continue;
          facts_.at(name).queues[queue.name()] = {
              .members = queue.member_count() + queue.worker_count(), .is_known = false};
          if (reading.empty() || reading.back() != queue.name()) reading.push_back(queue.name());
        }
      }
    }
    const auto described = ThenNextPage(page, reading.size(), &DeletionPreview::AskForQueues);
    for (const std::string& name : reading) {
      v1::DescribeQueueRequest request;
      request.set_queue(name);
      QueueApi(context_).DescribeQueue(
          call_, std::move(request),
          Awaiting<v1::DescribeQueueResponse>([this, described](const auto& queue) {
            if (IsUsable(queue.status())) TakeQueue(*queue);
            described->Add([](bool&) {});
          }));
    }
  }

  void TakeQueue(const v1::DescribeQueueResponse& queue) {
    MutexLock lock(&mu_);
    std::set<std::string_view> failed;
    for (const v1::QueuePartition& partition : queue.partitions()) {
      const auto topic = facts_.find(partition.topic());
      if (topic == facts_.end()) continue;
      if (partition.has_error()) failed.insert(partition.topic());
      Progress& progress = topic->second.queues[queue.queue().name()];
      progress.is_known = !failed.contains(partition.topic());
      progress.next[partition.partition()] = Offset(partition.start_offset());
      const v1::QueueCounts& counts = partition.counts();
      progress.unfinished[partition.partition()] =
          counts.waiting() + counts.locked() + counts.delayed() + counts.scheduled();
      progress.jobs[partition.partition()] = {Offset(partition.start_offset()), counts.scheduled(),
                                              counts.longest_wait_ms()};
    }
  }

  static int64_t UnreadOf(const Progress& progress,
                          const std::map<int32_t, PartitionDeletion>& deletions) {
    int64_t unread = 0;
    for (const auto& [partition, deletion] : deletions) {
      const auto next = progress.next.find(partition);
      const Offset from = next == progress.next.end() ? deletion.start : next->second;
      const int64_t behind = deletion.cut - std::clamp(from, deletion.start, deletion.cut);
      const auto unfinished = progress.unfinished.find(partition);
      unread +=
          unfinished == progress.unfinished.end() ? behind : std::min(behind, unfinished->second);
    }
    return unread;
  }

  static void Describe(const PlannedDeletion& plan, const TopicFacts& facts, bool lacks_readers,
                       v1::TopicDeletionPreview* out) {
    out->set_topic(plan.topic->name);
    out->set_is_protected(metadata::IsProtected(plan.topic->configs));
    for (const std::string& reason : plan.cut.reasons) out->add_reasons(reason);
    std::map<int32_t, PartitionDeletion> deletions;
    for (int32_t i = 0; i < std::ssize(facts.partitions); ++i) {
      const auto found =
          CountDeletion(plan, PartitionIndex(i), facts.partitions[static_cast<size_t>(i)]);
      if (!found.has_value()) continue;
      deletions[i] = *found;
      out->set_records(out->records() + found->records());
      out->set_bytes(out->bytes() + found->bytes);
      out->set_bucket_records(out->bucket_records() + found->bucket_records);
      out->set_bucket_bytes(out->bucket_bytes() + found->bucket_bytes);
      out->set_total_records(out->total_records() + (found->end - found->start));
      if (found->is_upper_limit) out->set_is_upper_limit(true);
    }
    for (const auto& [name, progress] : facts.queues) {
      const std::string risk = RiskOfJobs(plan, deletions, name, progress.jobs);
      if (!risk.empty() && out->jobs_at_risk_size() < kQueuesWithJobsNamedMax)
        out->add_jobs_at_risk(risk);
    }
    const size_t uncounted = facts.partitions.size() - deletions.size();
    for (const auto* readers : {&facts.queues, &facts.groups}) {
      for (const auto& [name, progress] : *readers) {
        v1::TopicDeletionPreview::Reader* const reader = out->add_readers();
        reader->set_name(name);
        reader->set_is_queue(readers == &facts.queues);
        reader->set_member_count(progress.members);
        if (progress.is_known && uncounted == 0)
          reader->set_unread_records(UnreadOf(progress, deletions));
      }
    }
    for (const std::string& queue : facts.dead_letters_of) out->add_dead_letters_of(queue);
    std::string incomplete;
    if (uncounted > 0) {
      incomplete = Cat("The records of ", uncounted, " of ", facts.partitions.size(),
                       " partitions aren't counted, since no leader has answered for them.");
    }
    if (lacks_readers) {
      incomplete +=
          Cat(incomplete.empty() ? "" : " ",
              "Some groups or queues might be missing, since not all coordinators have answered.");
    }
    out->set_incomplete(incomplete);
  }

  void Finish() {
    v1::PreviewDeletionResponse response;
    response.set_unlisted_topic_count(unlisted_);
    Reply<v1::PreviewDeletionResponse> reply;
    {
      MutexLock lock(&mu_);
      reply = std::exchange(reply_, nullptr);
      if (reply == nullptr) return;
      for (const auto& [name, plan] : plans_)
        Describe(plan, facts_.at(name), lacks_readers_ || open_ > 0, response.add_topics());
    }
    reply(std::move(response));
  }

  // Constant after the constructor.
  const ServiceContext* const context_;
  CallContext call_;
  std::map<std::string, PlannedDeletion> plans_;  // of the listed topics, by name
  int32_t unlisted_ = 0;

  Mutex mu_;
  Reply<v1::PreviewDeletionResponse> reply_ ABSL_GUARDED_BY(mu_);  // null: it has answered
  size_t open_ ABSL_GUARDED_BY(mu_) = 1;                           // calls, and Start()
  std::map<std::string, TopicFacts> facts_ ABSL_GUARDED_BY(mu_);   // Invariant: the keys of plans_
  bool lacks_readers_ ABSL_GUARDED_BY(mu_) = false;
};

absl::StatusOr<std::vector<PlannedDeletion>> PlanPreview(
    const ServiceContext& context, const Caller& caller,
    const v1::PreviewDeletionRequest& request) {
  CATAMARAN_RETURN_IF_ERROR(CheckAdmitted(*context.authorizer, caller));
  if (request.topics_size() > kPreviewedTopicsMax) {
    return MakeError(Reason::kInvalidArgument,
                     Cat("The request has ", request.topics_size(), " topics. The limit is ",
                         kPreviewedTopicsMax, "."),
                     {{"field", "topics"}, {"limit", Cat(kPreviewedTopicsMax)}});
  }
  const auto edits = [](const auto& set, const auto& remove) {
    return SettingEdits{{set.begin(), set.end()}, {remove.begin(), remove.end()}};
  };
  const SettingEdits of_cluster =
      edits(request.set_cluster_configs(), request.remove_cluster_configs());
  if (!of_cluster.empty()) {
    CATAMARAN_RETURN_IF_ERROR(
        context.authorizer->Authorize(caller, Operation::kDescribeConfigs, kTheCluster));
  }
  const metadata::ImageRef image = context.metadata->image();
  std::map<TopicId, TopicChange> of_topics;
  for (const v1::PreviewDeletionRequest::TopicChange& asked : request.topics()) {
    TopicChange change{edits(asked.set_configs(), asked.remove_configs()),
                       asked.delete_topic(),
                       {asked.before_offsets().begin(), asked.before_offsets().end()}};
    // The reasons tell the present values.
    const Operation right =
        change.settings.empty() ? Operation::kDescribe : Operation::kDescribeConfigs;
    CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic,
                               FindValidTopic(context, *image, caller, right, asked.topic()));
    if (!of_topics.emplace(topic->id, std::move(change)).second) {
      return MakeError(Reason::kInvalidArgument,
                       Cat("The request names topic '", topic->name, "' twice."),
                       {{"field", "topics"}});
    }
  }
  return PlanDeletions(*image, context.topic_defaults, of_cluster, of_topics);
}

}  // namespace

void TopicApi::PreviewDeletion(const CallContext& call, v1::PreviewDeletionRequest request,
                               Reply<v1::PreviewDeletionResponse> reply) {
  // The request can follow a change that another broker has answered.
  context_->RunOnPoolWhenCurrent([context = context_, call, request = std::move(request),
                                  reply = std::move(reply)](bool is_current) mutable {
    auto plans = PlanPreview(*context, call.caller, request);
    if (!plans.ok()) return reply(plans.status());
    if (!is_current) {
      return reply(MakeError(Reason::kLeaderUnknown,
                             "This broker can't reach the controller, so it might not know the "
                             "present settings. Retry after a short pause."));
    }
    std::make_shared<DeletionPreview>(context, call, *std::move(plans), std::move(reply))->Start();
  });
}

}  // namespace catamaran::broker
