#include "client/cli/command/topic/readers.h"

#include <algorithm>

#include "base/error.h"
#include "catamaran/v1/consumer_service.pb.h"
#include "catamaran/v1/group_service.pb.h"
#include "client/cli/report/group_report.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

std::optional<int64_t> UnfinishedIn(const client::QueueDescription& queue,
                                    const std::string& topic) {
  int64_t unfinished = 0;
  for (const client::QueuePartition& each : queue.partitions) {
    if (each.partition.topic != topic) continue;
    if (!each.status.ok()) return std::nullopt;
    unfinished +=
        each.counts.waiting + each.counts.locked + each.counts.delayed + each.counts.scheduled;
  }
  return unfinished;
}

}  // namespace

absl::StatusOr<ReaderSearch> ReaderSearch::Open(const GlobalOptions& global, Console* console) {
  GlobalOptions impatient = global;
  impatient.timeout = std::min<Duration>(global.timeout, std::chrono::seconds(2));
  ReaderSearch search;
  search.console_ = console;
  CATAMARAN_ASSIGN_OR_RETURN(search.admin_, OpenImpatientAdmin(global, impatient.timeout));
  CATAMARAN_ASSIGN_OR_RETURN(search.queues_,
                             client::QueueAdmin::Create(MakeClientOptions(impatient)));
  search.deadline_ = SystemClock().Now() + std::chrono::seconds(3);
  return search;
}

TopicReaders ReaderSearch::ReadersOf(const std::string& topic) {
  deadline_ = deadline_ + std::chrono::milliseconds(100);
  TopicReaders readers;
  absl::Status status = AddQueues(topic, &readers);
  status.Update(AddGroups(topic, &readers));
  readers.is_complete = status.ok();
  WarnIfFailed(status);
  return readers;
}

absl::Status ReaderSearch::AddQueues(const std::string& topic, TopicReaders* readers) {
  if (!all_queues_.has_value()) all_queues_.emplace(queues_->ListQueues());
  const absl::StatusOr<std::vector<client::QueueSummary>>& all = *all_queues_;
  if (!all.ok()) return all.status();
  for (const client::QueueSummary& queue : *all) {
    if (queue.dead_letter_topic == topic) readers->dead_letters_of.push_back(queue.name);
    if (std::count(queue.topics.begin(), queue.topics.end(), topic) == 0) continue;
    TopicReader reader = {.name = queue.name, .is_queue = true};
    if (queue.worker_count.has_value())
      reader.members = int64_t{*queue.worker_count} + queue.member_count;
    if (CheckTime().ok()) {
      const auto described = queues_->DescribeQueue(queue.name);
      if (described.ok()) reader.unfinished = UnfinishedIn(*described, topic);
    }
    readers->all.push_back(std::move(reader));
  }
  return absl::OkStatus();
}

absl::Status ReaderSearch::AddGroups(const std::string& topic, TopicReaders* readers) {
  absl::Status incomplete;
  v1::ListGroupsRequest request;
  request.set_topic(topic);
  do {
    CATAMARAN_RETURN_IF_ERROR(CheckTime());
    CATAMARAN_ASSIGN_OR_RETURN(const auto page, admin_->Call<v1::ListGroupsResponse>(request));
    if (page.has_incomplete())
      incomplete.Update(absl::UnavailableError(page.incomplete().message()));
    for (const v1::ListGroupsResponse::Summary& summary : page.groups()) {
      CATAMARAN_RETURN_IF_ERROR(CheckTime());
      auto group = admin_->DescribeGroup(summary.group());
      if (ReasonOf(group.status()) != Reason::kUnknownGroup) incomplete.Update(group.status());
      if (!group.ok()) continue;
      std::erase_if(group->positions,
                    [&](const auto& each) { return each.partition.topic != topic; });
      if (group->positions.empty()) continue;  // it has left the topic since the list
      readers->all.push_back(
          {summary.group(), /*is_queue=*/false, summary.member_count(), TotalLag(*group)});
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return incomplete;
}

std::map<PartitionIndex, client::OpenTransaction> ReaderSearch::OpenTransactionsOf(
    const TopicWithOffsets& topic) {
  std::vector<client::OffsetQuery> queries;
  for (const client::PartitionDescription& each : topic.topic.partitions) {
    const auto& bounds = topic.bounds.at(static_cast<size_t>(each.partition.value()));
    if (bounds.has_value() && bounds->end > bounds->start)
      queries.push_back({{topic.topic.name, each.partition}, client::StartPosition::Latest()});
  }
  if (queries.empty()) return {};
  const auto stable = admin_->ListOffsets(queries, client::IsolationLevel::kReadCommitted);
  WarnIfFailed(stable.status());
  if (!stable.ok()) return {};
  std::map<PartitionIndex, client::OpenTransaction> open;
  bool reads = true;
  for (const client::OffsetAnswer& answer : *stable) {
    const PartitionIndex index = answer.partition.partition;
    WarnIfFailed(answer.status);
    if (!answer.status.ok() ||
        answer.offset >= topic.bounds.at(static_cast<size_t>(index.value()))->end)
      continue;
    open[index] = {kNoProducerId, answer.offset};
    if (!reads || !CheckTime().ok()) continue;
    v1::FetchRequest request;
    request.set_topic(topic.topic.name);
    request.set_partition(index.value());
    request.set_offset(answer.offset.value());
    request.set_max_records(1);
    const auto fetched = admin_->Call<v1::FetchResponse>(request);
    reads = !absl::IsPermissionDenied(fetched.status());
    if (!fetched.ok()) continue;
    if (fetched->last_stable_offset() > answer.offset.value()) {
      open.erase(index);  // it has ended meanwhile
    } else if (fetched->has_open_transaction()) {
      open[index].producer_id = ProducerId(fetched->open_transaction().producer_id());
    }
  }
  return open;
}

absl::Status ReaderSearch::CheckTime() const {
  if (SystemClock().Now() < deadline_) return absl::OkStatus();
  return absl::DeadlineExceededError("The search took too long.");
}

void ReaderSearch::WarnIfFailed(const absl::Status& status) {
  if (status.ok() || std::exchange(warned_, true)) return;
  console_->Warn(Printable(Cat("Some groups, queues or open transactions might be missing: ",
                               std::string(status.message()))));
}

}  // namespace catamaran::cli
