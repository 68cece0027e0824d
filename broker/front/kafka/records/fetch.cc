// Fetch.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/translate.h"
#include "broker/replica/driver/read_window.h"
#include "broker/security/quotas.h"
#include "broker/service/read.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kFetchByTopicIdFrom = 13;
constexpr int16_t kFetchStorageErrorFrom = 6;
// A session with more partitions that don't exist isn't kept, so that it takes no more memory than
// the cluster's partitions justify.
constexpr size_t kUnknownPartitionsKeptMax = 100;

constexpr Duration kFetchAgainAfter = std::chrono::milliseconds(100);

using Entries = std::vector<FetchSession::Entry*>;
using Reads = absl::StatusOr<std::vector<PartitionRead>>;

// At most what the quota allows in a second, so that the client's pauses stay short.
int64_t FetchedBytesMax(const Call& call, int32_t asked) {
  Quotas* const quotas = call.context->service->guards.quotas;
  const std::optional<double> rate =
      quotas == nullptr ? std::nullopt : quotas->LimitOf(call.caller, QuotaKind::kConsumedBytes);
  return std::max<int64_t>(rate && *rate < asked ? static_cast<int64_t>(*rate) : asked, 1);
}

// A consumer must not be sent to a broker that its listener doesn't know.
bool CanReachRack(const Call& call, const std::string& rack) {
  const metadata::ImageRef image = call.context->metadata->image();
  const std::string endpoint = EndpointOf(call.caller.listener);
  return std::none_of(image->brokers().begin(), image->brokers().end(), [&](const auto& each) {
    return each.second.rack == rack && !each.second.endpoints.contains(endpoint);
  });
}

ReadRequest ToRead(const Call& call, const FetchRequest& request, const Entries& entries) {
  ReadRequest read;
  read.partitions_max = kPartitionsMax;
  read.needs_records = true;
  read.follows_redirects = true;
  read.bytes_min = std::max(request.min_bytes, 0);
  read.bytes_max = FetchedBytesMax(call, request.max_bytes);
  read.wait_max = std::chrono::milliseconds(std::clamp(request.max_wait_ms, 0, kFetchWaitMsMax));
  read.read_committed = request.isolation_level == 1;
  if (!request.rack_id.empty() && CanReachRack(call, request.rack_id)) read.rack = request.rack_id;
  read.partitions.reserve(entries.size());
  for (const FetchSession::Entry* entry : entries) {
    const FetchRequest::Partition& asked = entry->second.asked;
    const absl::StatusOr<TopicId> topic =
        call.version >= kFetchByTopicIdFrom ? TopicId{entry->first.topic_id}
                                            : IdOfTopic(call, Operation::kRead, entry->first.topic);
    read.partitions.push_back(
        {{topic, PartitionIndex(asked.partition), LeaderEpoch(asked.current_leader_epoch)},
         Offset(asked.fetch_offset),
         std::max(asked.partition_max_bytes, 1),
         LeaderEpoch(asked.last_fetched_epoch)});
  }
  return read;
}

ErrorCode CodeOfFetch(const absl::Status& status, int16_t version) {
  if (version >= kFetchByTopicIdFrom && ReasonOf(status) == Reason::kUnknownTopic) {
    return ErrorCode::kUnknownTopicId;
  }
  const ErrorCode code = CodeForReader(status);
  const bool unknown = code == ErrorCode::kKafkaStorageError && version < kFetchStorageErrorFrom;
  return unknown ? ErrorCode::kNotLeaderOrFollower : code;
}

FetchResponse::Partition ToFetched(int32_t index, PartitionRead read, int16_t version) {
  FetchResponse::Partition out{.partition_index = index, .high_watermark = -1};
  out.aborted_transactions.emplace();
  out.records = Records();
  if (!read.status.ok()) {
    out.diverging_epoch = {static_cast<int32_t>(NumberIn(read.status, "diverged_epoch")),
                           NumberIn(read.status, "diverged_at")};
    if (out.diverging_epoch.epoch < 0) {
      out.error_code = CodeOfFetch(read.status, version);
      return out;
    }
  }
  const PartitionView& view = read.outcome.view;
  out.high_watermark = view.high_watermark.value();
  out.last_stable_offset = view.last_stable.value();
  out.log_start_offset = view.log_start.value();
  out.preferred_read_replica = read.preferred.value();
  if (read.preferred != kNoBroker) return out;
  out.records->parts = ReadWindow::TakeRuns(&read.outcome.data);
  for (const storage::AbortedTransaction& aborted : read.outcome.data.aborted) {
    out.aborted_transactions->push_back({aborted.producer.value(), aborted.first_offset.value()});
  }
  return out;
}

FetchResponse ToFetchResponse(const Call& call, const Entries& entries, Reads reads) {
  FetchSession& session = call.conversation->fetch_session;
  FetchResponse response;
  size_t unknown = 0;
  for (size_t i = 0; i < entries.size(); ++i) {
    const FetchSession::Key& key = entries[i]->first;
    PartitionRead read = reads.ok() ? std::move((*reads)[i]) : PartitionRead{reads.status()};
    if (!reads.ok() || absl::IsNotFound(read.status) || absl::IsPermissionDenied(read.status))
      ++unknown;
    FetchResponse::Partition result = ToFetched(key.partition, std::move(read), call.version);
    if (!session.Tell(entries[i], result)) continue;
    auto& topics = response.responses;
    if (topics.empty() || topics.back().topic != key.topic ||
        topics.back().topic_id != key.topic_id) {
      topics.push_back({key.topic, key.topic_id});
    }
    topics.back().partitions.push_back(std::move(result));
  }
  if (session.id() == 0 || unknown > kUnknownPartitionsKeptMax) session.Close();
  response.session_id = session.id();
  return response;
}

// Without memory for the records, the consumer gets none after a pause, and asks again.
void AnswerFetch(const Call& call, const Entries& entries, Reads reads,
                 Respond<FetchResponse> respond) {
  size_t bytes = 0;
  for (size_t i = 0; reads.ok() && i < reads->size(); ++i) bytes += (*reads)[i].outcome.data.bytes;
  if (call.turn->Reserve(bytes)) {
    Charge(call, QuotaKind::kConsumedBytes, bytes);
    return respond(ToFetchResponse(call, entries, std::move(reads)));
  }
  for (PartitionRead& read : *reads) read.outcome.data = {};
  call.executor->PostAt(call.context->service->clock->Now() + kFetchAgainAfter,
                        [response = ToFetchResponse(call, entries, std::move(reads)),
                         respond = std::move(respond)]() mutable { respond(std::move(response)); });
}

}  // namespace

void ServeFetch(const Call& call, FetchRequest request, Respond<FetchResponse> respond) {
  FetchSession& session = call.conversation->fetch_session;
  const ErrorCode error = session.Update(request, call.version >= kFetchByTopicIdFrom);
  Entries entries = session.InTurn();
  if (entries.empty()) return respond({.error_code = error, .session_id = session.id()});
  ReadRequest read = ToRead(call, request, entries);
  Read(*call.context->service, call, std::move(read),
       OnShard<Reads>(call, [call, entries = std::move(entries),
                             respond = std::move(respond)](Reads reads) mutable {
         AnswerFetch(call, entries, std::move(reads), std::move(respond));
       }));
}

}  // namespace catamaran::broker::kafka
