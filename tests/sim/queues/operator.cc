#include "tests/sim/queues/operator.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/queue/state.h"
#include "catamaran/v1/config_service.pb.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/topic_service.pb.h"

namespace catamaran::sim::queues {
namespace {

constexpr Duration kOperatorTimeout = std::chrono::seconds(2);
constexpr Duration kInspectionTimeout = std::chrono::seconds(8);
constexpr int kReplicasMax = 3;
constexpr int32_t kPartitionsMax = 3;
constexpr size_t kResetsMax = 2;  // of a partition

TopicId IdOf(const v1::Topic& topic) { return TopicId{*Uuid::FromBytes(topic.topic_id())}; }

}  // namespace

Operator::Operator(Chronicle* chronicle)
    : SimClient(chronicle->world, "operator", {}), chronicle_(*chronicle), plan_(chronicle->plan) {
  executor_->Post([this] { CreateTopics(0); });
}

template <class Response, class Request>
void Operator::Insist(Method method, const Request& request,
                      std::function<void(const Response&)> done) {
  carrier_->Call<Response>(
      AnyBroker(), method, request, kOperatorTimeout,
      [this, method, request, done](absl::StatusOr<Response> response) {
        if (response.ok()) return done(*response);
        After(300, [this, method, request, done] { Insist<Response>(method, request, done); });
      });
}

void Operator::After(int64_t ms_max, Then what) {
  executor_->PostAt(Now() + Duration(random_.Between(0, ms_max * 1'000'000)), std::move(what));
}

// ---- the beginning ----

void Operator::CreateTopics(size_t created) {
  const bool is_for_letters = created == plan_.topics.size();
  if (created == plan_.topics.size() + plan_.has_dead_letters) {
    Produce();
    return CreateQueue();
  }
  const TopicPlan* const topic = is_for_letters ? &plan_.dead_letter_topic : &plan_.topics[created];
  v1::CreateTopicRequest request;
  request.set_name(topic->name);
  request.set_partition_count(topic->partitions);
  request.set_replication_factor(std::min(world_.plan->brokers, kReplicasMax));
  request.mutable_configs()->insert(topic->configs.begin(), topic->configs.end());
  request.set_request_id(random_.NextUuid().ToString());
  Insist<v1::CreateTopicResponse>(
      Method::kCreateTopic, request, [this, topic, created, is_for_letters](const auto& response) {
        if (!is_for_letters) chronicle_.OnTopic(*topic, IdOf(response.topic()), topic->partitions);
        CreateTopics(created + 1);
      });
}

void Operator::CreateQueue() {
  v1::CreateQueueRequest request;
  request.set_queue(kQueue);
  for (const TopicPlan& topic : plan_.topics) request.add_topics(topic.name);
  for (const auto& [name, value] : plan_.Configs()) (*request.mutable_configs())[name] = value;
  carrier_->Call<v1::CreateQueueResponse>(AnyBroker(), Method::kCreateQueue, request,
                                          kOperatorTimeout, [this](const auto& response) {
                                            const Reason reason = ReasonOf(response.status());
                                            if (response.ok() || reason == Reason::kQueueExists) {
                                              chronicle_.has_queue = true;
                                              return Act();
                                            }
                                            // Brokers that the coordinators' topic needs are down.
                                            if (reason != Reason::kReplicationUnavailable) {
                                              chronicle_.OnError("CreateQueue", response.status());
                                            }
                                            After(300, [this] { CreateQueue(); });
                                          });
}

// ---- while the faults last ----

// Without a retry, so that each record is stored at most once.
void Operator::Produce() {
  if (chronicle_.is_calm && Now() >= produces_until_) return;
  After(chronicle_.has_queue ? 700 : 3'000, [this] { Produce(); });
  Partition* const partition = chronicle_.AnyPartition(random_);
  v1::Compression compression = {};
  if (random_.OneIn(3)) {
    compression =
        static_cast<v1::Compression>(random_.Between(v1::COMPRESSION_GZIP, v1::COMPRESSION_ZSTD));
  }
  std::vector<Job*> jobs(static_cast<size_t>(random_.Between(1, plan_.burst_max)));
  for (Job*& job : jobs) job = chronicle_.NewJob(partition, random_, node_.clock().WallNow());
  Send(jobs, compression);
}

void Operator::Write(Job* job) {
  executor_->Post([this, job] { Send({job}, {}); });
}

void Operator::Send(const std::vector<Job*>& jobs, v1::Compression compression) {
  Partition* const partition = jobs.front()->partition;
  v1::ProduceRequest request;
  request.set_topic(partition->topic->name);
  request.set_partition(partition->index);
  request.set_compression(compression);
  for (Job* job : jobs) {
    job->commit_sent_at = job->sent_at;
    v1::Record* record = request.add_records();
    if (job->key.has_value()) record->set_key(*job->key);
    record->set_value(job->value);
    if (job->label.timestamp != 0) record->set_timestamp_ms(job->label.timestamp);
    for (const auto& [name, value] : job->label.headers) {
      v1::RecordHeader* const header = record->add_headers();
      header->set_key(name);
      header->set_value(value);
    }
  }
  carrier_->Call<v1::ProduceResponse>(
      AnyBroker(), Method::kProduce, request, kOperatorTimeout,
      [partition, jobs](const absl::StatusOr<v1::ProduceResponse>& response) {
        if (!response.ok() || !response->results(0).has_receipt()) return;
        int64_t offset = response->results(0).receipt().base_offset();
        for (Job* job : jobs) {
          job->offset = offset++;
          job->is_stored = true;
        }
        partition->known_end = std::max(partition->known_end, offset);
      });
}

void Operator::ProduceFor(Duration time) {
  executor_->Post([this, time] {
    produces_until_ = Now() + time;
    Produce();
  });
}

void Operator::Act() {
  if (chronicle_.is_calm) return;
  After(2'000, [this] { Act(); });
  Partition* const partition = chronicle_.AnyPartition(random_);
  Random& job_random = chronicle_.job_random;
  if (plan_.jobs.changes_rules && job_random.OneIn(4)) ChangeRules();
  // An async topic can give the offsets of a position to other records.
  if (plan_.jobs.resets_to_positions && partition->topic->sync && job_random.OneIn(2)) {
    return ResetToPosition(partition);
  }
  if (partition->topic->delete_records && random_.OneIn(3)) return DeleteRecords(partition);
  if (partition->topic->grow && random_.OneIn(8)) return Grow(*partition->topic);
  if (plan_.redrives && random_.OneIn(3)) return Redrive(partition);
  if (plan_.resets && random_.OneIn(6)) return Reset(partition);
  if (random_.OneIn(2)) Describe([] {});
}

void Operator::DeleteRecords(Partition* partition) {
  v1::DeleteRecordsRequest request;
  request.set_topic(partition->topic->name);
  request.set_partition(partition->index);
  request.set_before_offset(random_.Between(partition->known_end * 3 / 4, partition->known_end));
  partition->deletions.emplace_back(chronicle_.Now(), request.before_offset());
  carrier_->Call<v1::DeleteRecordsResponse>(AnyBroker(), Method::kDeleteRecords, request,
                                            kOperatorTimeout, [](const auto&) {});
}

void Operator::Grow(const TopicPlan& topic) {
  int32_t index = 0;
  MonotonicTime has_start_at = kNever;
  for (; const Partition* each = chronicle_.FindPartition(topic.name, index); ++index) {
    has_start_at = std::min(has_start_at, each->has_state_at);
  }
  if (index == kPartitionsMax || std::exchange(is_growing_, true)) return;
  v1::CreatePartitionsRequest request;
  request.set_name(topic.name);
  request.set_partition_count(index + 1);
  request.set_request_id(random_.NextUuid().ToString());
  Insist<v1::CreatePartitionsResponse>(
      Method::kCreatePartitions, request,
      [this, &topic, index, has_start_at](const auto& response) {
        is_growing_ = false;
        chronicle_.Count("partition added");
        chronicle_.OnTopic(topic, IdOf(response.topic()), index + 1);
        // If the queue has read the topic before, it reads the new partition from its beginning.
        chronicle_.FindPartition(topic.name, index)->has_start_at = has_start_at;
      });
}

void Operator::Redrive(Partition* partition) {
  v1::RedriveQueueRequest request;
  request.set_queue(kQueue);
  request.set_topic(partition->topic->name);
  request.set_partition(partition->index);
  Revival* const revival = &partition->revivals.emplace_back(Revival{.span = {chronicle_.Now()}});
  std::vector<int64_t> dead;
  for (const Job* job : partition->jobs) {
    if (job->is_poisoned && !job->deliveries.empty()) dead.push_back(job->offset);
  }
  if (!dead.empty() && random_.OneIn(2)) {
    request.set_offset(dead[random_.Below(dead.size())]);
    revival->first = request.offset();
    revival->end = request.offset() + 1;
  }
  carrier_->Call<v1::RedriveQueueResponse>(
      AnyBroker(), Method::kRedriveQueue, request, kInspectionTimeout,
      [this, revival](const absl::StatusOr<v1::RedriveQueueResponse>& response) {
        if (!response.ok()) chronicle_.OnError("RedriveQueue", response.status());
        if (response.ok() && !response->failed().empty()) return;
        EndRevival(revival, response.status());
        if (!response.ok() || response->records() == 0) return;
        chronicle_.Count("redrive");
        revival->is_sure = revival->end == revival->first + 1;
      });
}

void Operator::Reset(Partition* partition) {
  const auto resets = absl::c_count_if(partition->revivals, std::mem_fn(&Revival::is_reset));
  if (static_cast<size_t>(resets) >= kResetsMax) return;
  v1::ResetQueueRequest request;
  request.set_queue(kQueue);
  v1::QueueStart* start = request.add_starts();
  start->set_topic(partition->topic->name);
  start->set_partition(partition->index);
  start->set_offset(random_.Between(partition->known_end / 2, partition->known_end));
  Revival* const revival = &partition->revivals.emplace_back(
      Revival{.is_reset = true, .first = start->offset(), .span = {chronicle_.Now()}});
  carrier_->Call<v1::ResetQueueResponse>(AnyBroker(), Method::kResetQueue, request,
                                         kInspectionTimeout, [this, revival](const auto& response) {
                                           EndRevival(revival, response.status());
                                           revival->is_sure = response.ok();
                                           if (response.ok()) return chronicle_.Count("reset");
                                           chronicle_.OnError("ResetQueue", response.status());
                                         });
}

void Operator::ResetToPosition(Partition* partition) {
  Describe([this, partition, since = chronicle_.Now()] {
    const v1::QueuePartition& report = partition->report;
    if (report.topic().empty() || report.has_error() || chronicle_.is_calm) return;
    v1::ResetQueueRequest request;
    request.set_queue(kQueue);
    v1::QueueStart* start = request.add_starts();
    start->set_topic(report.topic());
    start->set_partition(report.partition());
    start->set_offset(report.start_offset());
    const bool has_jobs = report.has_finished_jobs();
    if (has_jobs) *start->mutable_finished_jobs() = report.finished_jobs();
    world_.world->Trace("! reset to " + start->ShortDebugString());
    Revival* const revival = &partition->revivals.emplace_back(
        Revival{.is_reset = true, .span = {since}, .is_to_position = true});
    carrier_->Call<v1::ResetQueueResponse>(
        AnyBroker(), Method::kResetQueue, request, kInspectionTimeout,
        [this, revival, has_jobs](const auto& response) {
          EndRevival(revival, response.status());
          if (!response.ok()) return chronicle_.OnError("ResetQueue", response.status());
          if (has_jobs) chronicle_.Count("reset to a position with finished jobs");
        });
  });
}

// The checker goes by what each leader knows, so the outcome doesn't matter.
void Operator::ChangeRules() {
  const Rules rules = AnyRules(chronicle_.job_random);
  v1::UpdateGroupConfigRequest request;
  request.set_group_id(kQueue);
  for (const auto& [name, value] : rules.Configs()) {
    (*request.mutable_set_configs())[name] = value;
    world_.world->Trace("! " + name + "=" + value);
  }
  carrier_->Call<v1::UpdateGroupConfigResponse>(AnyBroker(), Method::kUpdateGroupConfig, request,
                                                kOperatorTimeout, [this](const auto& response) {
                                                  if (response.ok()) {
                                                    chronicle_.Count("rules changed");
                                                  } else {
                                                    chronicle_.OnError("UpdateGroupConfig",
                                                                       response.status());
                                                  }
                                                });
}

// One with an unknown outcome can take effect at any later time.
void Operator::EndRevival(Revival* revival, const absl::Status& status) {
  if (status.ok()) {
    // A leader that can't be told of a reset continues until its lease ends.
    revival->span.to =
        chronicle_.Now() + (revival->is_reset ? broker::kQueueLeaseAtMost : Duration(0));
  } else if (OutcomeOf(status) == Outcome::kRejected) {
    *revival = {.end = 0};
  }
}

void Operator::Describe(Then then) {
  v1::DescribeQueueRequest request;
  request.set_queue(kQueue);
  carrier_->Call<v1::DescribeQueueResponse>(
      AnyBroker(), Method::kDescribeQueue, request, kInspectionTimeout,
      [this, then](const absl::StatusOr<v1::DescribeQueueResponse>& response) {
        for (Partition& partition : chronicle_.partitions) partition.report.Clear();
        if (!response.ok()) {
          chronicle_.OnError("DescribeQueue", response.status());
          return then();
        }
        for (const v1::QueuePartition& report : response->partitions()) {
          Partition* const partition = chronicle_.FindPartition(report.topic(), report.partition());
          if (partition == nullptr) continue;
          partition->report = report;
          if (report.counts().locked() > plan_.locks) {
            chronicle_.Violate("more records are locked than the queue allows: " +
                               report.ShortDebugString());
          }
        }
        then();
      });
}

// ---- the end ----

void Operator::Inspect(Then then) {
  executor_->Post([this, then] {
    if (chronicle_.has_queue && !is_growing_) return Describe(then);
    After(1'000, [this, then] { Inspect(then); });
  });
}

std::string Operator::Unfinished() const {
  if (is_growing_) return "a partition isn't added";
  for (const Partition& partition : chronicle_.partitions) {
    const v1::QueuePartition& report = partition.report;
    const v1::QueueCounts& counts = report.counts();
    const bool is_empty = counts.waiting() == 0 && counts.locked() == 0 && counts.delayed() == 0 &&
                          counts.dying() == 0 && counts.scheduled() == 0 &&
                          counts.oldest_age_ms() == 0 &&
                          report.start_offset() >= report.end_offset();
    // An open transaction can hold the end back.
    const bool has_all = !partition.topic->sync || report.end_offset() >= partition.known_end;
    if (!report.topic().empty() && !report.has_error() && is_empty && has_all) continue;
    return absl::StrCat(partition.name(), " ends at ", partition.known_end,
                        ", and is described as {", report.ShortDebugString(), "}");
  }
  return "";
}

void Operator::Conclude() {
  if (!chronicle_.has_queue) return After(1'000, [this] { Conclude(); });
  Describe([this] {
    awaited_ = Unfinished();
    if (!awaited_.empty()) return After(1'500, [this] { Conclude(); });
    awaited_ = "the logs can't be read";
    ReadLogs(0);
  });
}

void Operator::Read(const std::string& topic, int32_t partition, int64_t offset,
                    OnFetched on_fetched, Then then) {
  v1::FetchRequest request;
  request.set_topic(topic);
  request.set_partition(partition);
  request.set_offset(offset);
  request.set_isolation_level(plan_.read_committed ? v1::ISOLATION_LEVEL_READ_COMMITTED
                                                   : v1::ISOLATION_LEVEL_READ_UNCOMMITTED);
  carrier_->Call<v1::FetchResponse>(
      AnyBroker(), Method::kFetch, request, kOperatorTimeout,
      [=, this](const absl::StatusOr<v1::FetchResponse>& response) {
        int64_t next = std::max(offset, NumberIn(response.status(), "log_start"));
        if (response.ok()) {
          on_fetched(*response);
          next = response->next_offset();
          if (next >= response->high_watermark()) return then();
        }
        After(next > offset ? 0 : 500,
              [=, this] { Read(topic, partition, next, on_fetched, then); });
      });
}

void Operator::ReadLogs(size_t read) {
  if (read == chronicle_.partitions.size()) return ReadLetters(0);
  Partition* const partition = &chronicle_.partitions[read];
  const auto note = [this, partition](const v1::FetchResponse& response) {
    partition->log_start = response.log_start_offset();
    for (const v1::StoredRecord& record : response.records()) {
      Job* const job = chronicle_.OnSeen(partition, record);
      // The network can have held a request until after the description.
      if (job != nullptr) job->is_in_log = job->offset < partition->report.end_offset();
    }
  };
  Read(partition->topic->name, partition->index, 0, note, [this, read] { ReadLogs(read + 1); });
}

void Operator::ReadLetters(int32_t partition) {
  if (!plan_.has_dead_letters || partition == plan_.dead_letter_topic.partitions) {
    return awaited_.clear();
  }
  const auto note = [this, partition](const v1::FetchResponse& response) {
    for (const v1::StoredRecord& record : response.records())
      letters_.push_back({partition, record});
  };
  Read(kDeadLetterTopic, partition, 0, note, [this, partition] { ReadLetters(partition + 1); });
}

}  // namespace catamaran::sim::queues
