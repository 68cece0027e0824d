// FetchApi: records as messages, from the leader of their partition.
#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/routing/router.h"
#include "broker/service/access.h"
#include "broker/service/read.h"
#include "broker/service/record_walk.h"

namespace catamaran::broker {
namespace {

// A fetch that has found no record yet reads this much at a time, at least.
constexpr size_t kPassedBytesAtATime = 64 << 10;
// After so many bytes without a record, it answers with the offset that it has reached.
constexpr size_t kPassedBytesMax = 16 << 20;

void FillRecord(const Record& record, LeaderEpoch epoch, v1::StoredRecord* stored) {
  stored->set_offset(record.offset.value());
  stored->set_timestamp_ms(record.timestamp.value());
  if (record.key.has_value()) stored->set_key(std::string(*record.key));
  if (record.value.has_value()) stored->set_value(std::string(*record.value));
  for (const RecordHeader& header : record.headers) {
    v1::RecordHeader* to = stored->add_headers();
    to->set_key(std::string(header.key));
    if (header.value.has_value()) to->set_value(std::string(*header.value));
  }
  stored->set_leader_epoch(epoch.value());
}

absl::StatusOr<RecordLimits> MakeLimits(const v1::FetchRequest& request, const ApiLimits& limits) {
  auto out_of_range = [](const char* field, int64_t value, int64_t limit) {
    return MakeError(Reason::kInvalidArgument,
                     absl::StrCat("`", field, "` is ", value, ". Use 0 to ", limit, "."),
                     {{"field", field}, {"limit", absl::StrCat(limit)}});
  };
  if (request.max_records() < 0 || request.max_records() > kFetchRecordsMax) {
    return out_of_range("max_records", request.max_records(), kFetchRecordsMax);
  }
  const auto bytes_max = static_cast<int64_t>(limits.request_bytes_max);
  if (request.max_bytes() < 0 || request.max_bytes() > bytes_max) {
    return out_of_range("max_bytes", request.max_bytes(), bytes_max);
  }
  if (request.max_wait_ms() < 0 || request.max_wait_ms() > kFetchWaitMsMax) {
    return out_of_range("max_wait_ms", request.max_wait_ms(), kFetchWaitMsMax);
  }
  RecordLimits result;
  result.from = Offset(request.offset());
  if (request.max_records() > 0) result.records_max = request.max_records();
  if (request.max_bytes() > 0) result.bytes_max = request.max_bytes();
  // The answer must fit into a message, whatever was asked for.
  result.bytes_max = std::min(result.bytes_max, bytes_max * 15 / 16);
  result.decompressed_bytes_max = limits.stored_decompressed_bytes_max();
  return result;
}

absl::StatusOr<v1::FetchResponse> ToFetchResponse(const CatalogTopic& topic,
                                                  const ReadOutcome& outcome,
                                                  const RecordLimits& limits) {
  const PartitionView& view = outcome.view;
  v1::FetchResponse response;
  response.set_topic_id(topic.topic->id.uuid.ToBytes());
  response.set_high_watermark(view.high_watermark.value());
  response.set_last_stable_offset(view.end_known ? view.last_stable.value() : -1);
  response.set_log_start_offset(view.log_start.value());
  if (view.tombstones_from.has_value()) response.set_tombstones_from(view.tombstones_from->value());
  if (view.end_known && view.unstable_producer != kNoProducerId) {
    response.mutable_open_transaction()->set_producer_id(view.unstable_producer.value());
    response.mutable_open_transaction()->set_first_offset(view.last_stable.value());
  }
  const auto add = [&response](const Record& record, LeaderEpoch epoch) {
    FillRecord(record, epoch, response.add_records());
  };
  CATAMARAN_ASSIGN_OR_RETURN(const WalkEnd end, WalkRecords(outcome.data, limits, add));
  response.set_next_offset(end.offset.value());
  if (end.epoch.value() >= 0) response.set_next_offset_epoch(end.epoch.value());
  return response;
}

// A Fetch of a partition that this broker leads. It reads past markers and aborted records until it
// has a record or is at the end. One step runs at a time, each on any thread.
class LedFetch : public std::enable_shared_from_this<LedFetch> {
 public:
  LedFetch(const ServiceContext* context, const CallContext& call, Reply<v1::FetchResponse> reply)
      : context_(context), call_(call), reply_(std::move(reply)) {}

  void Start(const v1::FetchRequest& request) {
    if (absl::Status status = Prepare(request); !status.ok()) return reply_(status);
    ReadCommand command;
    if (request.has_last_read_epoch()) {
      command.last_read_epoch = LeaderEpoch(request.last_read_epoch());
    }
    command.bytes_max = static_cast<size_t>(limits_.bytes_max);
    if (request.max_wait_ms() > 0) {
      command.deadline =
          std::min(call_.deadline,
                   context_->clock->Now() + std::chrono::milliseconds(request.max_wait_ms()));
    }
    const uint64_t token = command.token = context_->replicas->NextReadToken();
    Read(std::move(command));
    if (call_.cancellation == nullptr) return;
    call_.cancellation->OnCancel([replicas = context_->replicas, topic = topic_,
                                  partition = partition_,
                                  token] { replicas->CancelReads(*topic, partition, token); });
  }

 private:
  absl::Status Prepare(const v1::FetchRequest& request) {
    partition_ = PartitionIndex(request.partition());
    CATAMARAN_ASSIGN_OR_RETURN(topic_, FindTopic(*context_, call_.caller, Operation::kRead,
                                                 request.topic(), request.topic_id()));
    CATAMARAN_RETURN_IF_ERROR(context_->catalog->CheckLeader(*topic_, partition_));
    CATAMARAN_ASSIGN_OR_RETURN(limits_, MakeLimits(request, context_->limits));
    if (wants_only_time()) limits_.headers = WalkedHeaders::kNone;
    CATAMARAN_ASSIGN_OR_RETURN(read_committed_, IsReadCommitted(request.isolation_level()));
    return absl::OkStatus();
  }

  bool wants_only_time() const {
    return call_.caller.is_broker && limits_.bytes_max == 1;
  }  // group_lag.h

  void Read(ReadCommand command) {
    command.offset = limits_.from;
    command.read_committed = read_committed_;
    command.wants_only_time = wants_only_time();
    command.reply = [self = shared_from_this()](absl::Status status, ReadOutcome outcome) {
      self->OnRead(status, std::move(outcome));
    };
    ReadPartition(*context_, {shared_from_this(), &call_.caller}, topic_, partition_,
                  std::move(command));
  }

  void OnRead(const absl::Status& status, ReadOutcome outcome) {
    // A broker asks for the bounds and a timestamp (group_lag.h). It doesn't consume.
    if (!call_.caller.is_broker) CountRead(*context_->counters, status, outcome.data.bytes);
    if (!status.ok()) return Fail(status);
    const absl::Status loss = CheckNotGivenUp(outcome.data, limits_.from);
    if (!loss.ok() && !wants_only_time()) return Fail(loss);
    if (!NeedsPool(outcome.data.batches_runs)) return Decode(std::move(outcome));
    context_->RunOnPool([self = shared_from_this(), outcome = std::move(outcome)]() mutable {
      self->Decode(std::move(outcome));
    });
  }

  void Decode(ReadOutcome outcome) {
    // A few bytes can decompress to many, so skip the work if the client is gone.
    if (call_.cancellation != nullptr && call_.cancellation->cancelled()) {
      return reply_(MakeError(Reason::kCancelled, "The client canceled the request."));
    }
    absl::StatusOr<v1::FetchResponse> response = ToFetchResponse(*topic_, outcome, limits_);
    if (!response.ok()) return Fail(response.status());
    if (wants_only_time() && response->records_size() > 0)
      response->mutable_records(0)->clear_value();
    const Offset next(response->next_offset());
    if (passed_.has_value() && next == limits_.from) return reply_(*std::move(passed_));
    const Offset end = read_committed_ ? outcome.view.last_stable : outcome.view.high_watermark;
    passed_bytes_ += outcome.data.bytes;
    if (response->records_size() > 0 || next == limits_.from || next >= end ||
        passed_bytes_ >= kPassedBytesMax) {
      return reply_(std::move(response));
    }
    outcome.data = {};  // it counts in the shard's window
    ReadCommand command;
    if (response->has_next_offset_epoch()) {
      command.last_read_epoch = LeaderEpoch(response->next_offset_epoch());
    }
    command.bytes_max = std::max(static_cast<size_t>(limits_.bytes_max), kPassedBytesAtATime);
    limits_.from = next;
    passed_ = *std::move(response);
    Read(std::move(command));
  }

  // An error belongs to the offset at which it occurs: the client gets it when it asks for that.
  void Fail(const absl::Status& status) {
    if (passed_.has_value()) return reply_(*std::move(passed_));
    reply_(status);
  }

  const ServiceContext* const context_;
  const CallContext call_;
  Reply<v1::FetchResponse> reply_;
  CatalogTopicRef topic_;
  PartitionIndex partition_;
  bool read_committed_ = true;
  RecordLimits limits_;                      // `from` is the offset of the current read
  std::optional<v1::FetchResponse> passed_;  // of the previous read, which had no record
  size_t passed_bytes_ = 0;
};

}  // namespace

void FetchApi::Fetch(const CallContext& call, v1::FetchRequest request,
                     Reply<v1::FetchResponse> reply) {
  const Duration wait = std::chrono::milliseconds(std::max(request.max_wait_ms(), 0));
  const MonotonicTime until = context_->clock->Now() + wait;
  LeaderCall<v1::FetchRequest, v1::FetchResponse> parts;
  parts.method = Method::kFetch;
  parts.find = [context = context_, call, request]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(
        const CatalogTopicRef topic,
        FindTopic(*context, call.caller, Operation::kRead, request.topic(), request.topic_id()));
    return context->router.FindLeader(call, *topic, PartitionIndex(request.partition()));
  };
  parts.request = [context = context_, request, until] {
    v1::FetchRequest now = request;
    if (request.max_wait_ms() > 0) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - context->clock->Now());
      now.set_max_wait_ms(static_cast<int32_t>(std::max<int64_t>(left.count(), 0)));
    }
    return now;
  };
  parts.here = [context = context_, call](const v1::FetchRequest& now,
                                          Reply<v1::FetchResponse> answer) {
    std::make_shared<LedFetch>(context, call, std::move(answer))->Start(now);
  };
  parts.deadline = context_->router.DeadlineOf(call, wait);
  parts.repeatable = true;
  context_->router.AtLeader(call, std::move(parts), std::move(reply));
}

}  // namespace catamaran::broker
