#include "client/queue_admin.h"

#include "base/error.h"
#include "catamaran/v1/queue_service.pb.h"
#include "client/admin.h"
#include "client/rpc/rpc_status.h"

namespace catamaran::client {
namespace {

template <class Response, class Request>
absl::StatusOr<Response> ChangeQueue(Admin& admin, Request request, const std::string& queue,
                                     bool validate_only) {
  request.set_queue(queue);
  request.set_validate_only(validate_only);
  return admin.Call<Response>(request);
}

QueueCounts QueueCountsOf(const v1::QueueCounts& counts) {
  // A record's timestamp can be any number.
  constexpr int64_t kAgeMsMax = kForever / std::chrono::milliseconds(1);
  return {
      counts.waiting(),
      counts.locked(),
      counts.delayed(),
      counts.dying(),
      counts.dead(),
      counts.deleted(),
      std::chrono::milliseconds(std::clamp<int64_t>(counts.oldest_age_ms(), 0, kAgeMsMax)),
      counts.behind_transactions(),
      counts.accepted_last_minute(),
      counts.failed_last_minute(),
      counts.died_last_minute(),
      counts.scheduled(),
      counts.next_due_ms() > 0 ? std::optional(TimestampMs(counts.next_due_ms())) : std::nullopt,
      std::chrono::milliseconds(std::clamp<int64_t>(counts.longest_wait_ms(), 0, kAgeMsMax)),
      counts.dropped_expired(),
      counts.dropped_invalid()};
}

QueueSummary QueueSummaryOf(const v1::QueueSummary& queue) {
  return {queue.name(),
          {queue.topics().begin(), queue.topics().end()},
          queue.member_count(),
          QueueCountsOf(queue.counts()),
          queue.has_error() ? rpc::FromProtoError(queue.error()) : absl::OkStatus(),
          queue.dead_letter_topic(),
          queue.owner(),
          queue.has_worker_count() ? std::optional(queue.worker_count()) : std::nullopt,
          queue.held_up(),
          queue.jobs_at_risk()};
}

QueuePartition QueuePartitionOf(const v1::QueuePartition& each) {
  const OpenTransaction open = {ProducerId(each.open_transaction().producer_id()),
                                Offset(each.open_transaction().first_offset())};
  const FinishedJobs finished = {Offset(each.finished_jobs().below_offset()),
                                 TimestampMs(each.finished_jobs().before_ms())};
  return {{each.topic(), PartitionIndex(each.partition())},
          Offset(each.start_offset()),
          Offset(each.end_offset()),
          QueueCountsOf(each.counts()),
          each.has_error() ? rpc::FromProtoError(each.error()) : absl::OkStatus(),
          each.has_dead_letter_error() ? rpc::FromProtoError(each.dead_letter_error())
                                       : absl::OkStatus(),
          each.has_open_transaction() ? std::optional(open) : std::nullopt,
          each.has_finished_jobs() ? std::optional(finished) : std::nullopt};
}

}  // namespace

absl::StatusOr<std::unique_ptr<QueueAdmin>> QueueAdmin::Create(const ClientOptions& options) {
  CATAMARAN_ASSIGN_OR_RETURN(std::unique_ptr<Admin> admin, Admin::Create(options));
  return std::unique_ptr<QueueAdmin>(new QueueAdmin(std::move(admin)));
}

absl::StatusOr<std::map<std::string, std::string>> QueueAdmin::CreateQueue(const NewQueue& queue,
                                                                           bool validate_only) {
  v1::CreateQueueRequest request;
  for (const std::string& topic : queue.topics) request.add_topics(topic);
  request.mutable_configs()->insert(queue.configs.begin(), queue.configs.end());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, ChangeQueue<v1::CreateQueueResponse>(
                                                      *admin_, request, queue.name, validate_only));
  return std::map<std::string, std::string>(response.configs().begin(), response.configs().end());
}

absl::StatusOr<std::vector<QueueSummary>> QueueAdmin::ListQueues() {
  std::vector<QueueSummary> queues;
  v1::ListQueuesRequest request;
  do {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::ListQueuesResponse>(request));
    for (const v1::QueueSummary& queue : response.queues()) queues.push_back(QueueSummaryOf(queue));
    request.set_page_token(response.next_page_token());
  } while (!request.page_token().empty());
  return queues;
}

absl::StatusOr<QueueDescription> QueueAdmin::DescribeQueue(const std::string& queue) {
  v1::DescribeQueueRequest request;
  request.set_queue(queue);
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::DescribeQueueResponse>(request));
  QueueDescription description{QueueSummaryOf(response.queue())};
  for (const v1::QueuePartition& partition : response.partitions()) {
    description.partitions.push_back(QueuePartitionOf(partition));
  }
  for (const v1::QueueMember& member : response.members()) {
    description.members.push_back({member.member_id(),
                                   member.client_id(),
                                   member.client_host(),
                                   {member.topics().begin(), member.topics().end()}});
  }
  for (const v1::QueueWorker& worker : response.workers()) {
    description.workers.push_back({worker.client_id(), worker.client_host(),
                                   BrokerId(worker.broker_id()), worker.pulls(),
                                   worker.unsettled()});
  }
  return description;
}

absl::Status QueueAdmin::DeleteQueue(const std::string& queue, bool validate_only) {
  return ChangeQueue<v1::DeleteQueueResponse>(*admin_, v1::DeleteQueueRequest(), queue,
                                              validate_only)
      .status();
}

absl::Status QueueAdmin::ResetQueue(const std::string& queue,
                                    const std::map<TopicPartition, Offset>& starts,
                                    bool validate_only) {
  return ResetQueueToPositions(queue, starts, {}, validate_only);
}

absl::Status QueueAdmin::ResetQueueToPositions(
    const std::string& queue, const std::map<TopicPartition, Offset>& starts,
    const std::map<TopicPartition, FinishedJobs>& finished, bool validate_only) {
  v1::ResetQueueRequest request;
  for (const auto& [partition, offset] : starts) {
    v1::QueueStart* start = request.add_starts();
    start->set_topic(partition.topic);
    start->set_partition(partition.partition.value());
    start->set_offset(offset.value());
    if (const auto jobs = finished.find(partition); jobs != finished.end()) {
      start->mutable_finished_jobs()->set_below_offset(jobs->second.below.value());
      start->mutable_finished_jobs()->set_before_ms(jobs->second.before.value());
    }
  }
  return ChangeQueue<v1::ResetQueueResponse>(*admin_, request, queue, validate_only).status();
}

absl::StatusOr<RedriveResult> QueueAdmin::RedriveQueue(const std::string& queue,
                                                       const DeadRecords& which,
                                                       bool validate_only) {
  v1::RedriveQueueRequest request;
  request.set_topic(which.topic);
  if (which.partition.has_value()) request.set_partition(which.partition->value());
  if (which.offset.has_value()) request.set_offset(which.offset->value());
  CATAMARAN_ASSIGN_OR_RETURN(const auto response, ChangeQueue<v1::RedriveQueueResponse>(
                                                      *admin_, request, queue, validate_only));
  RedriveResult result{response.records()};
  for (const v1::QueuePartition& each : response.failed()) {
    result.failed.push_back(QueuePartitionOf(each));
  }
  return result;
}

}  // namespace catamaran::client
