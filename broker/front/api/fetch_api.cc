#include "broker/front/api/fetch_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/leader_call.h"
#include "broker/front/api/record_walk.h"
#include "broker/service/access.h"
#include "broker/service/read.h"

namespace catamaran::broker {
namespace {

// The time that another broker has to read and answer, in addition to the client's wait time.
constexpr Duration kRemoteFetchTime = std::chrono::seconds(10);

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
  result.decompressed_bytes_max = limits.decompressed_bytes_max;
  return result;
}

absl::Status DecodeRecords(const storage::ReadResult& data, const RecordLimits& limits,
                           v1::FetchResponse* response) {
  const auto add = [response](const Record& record, LeaderEpoch epoch) {
    FillRecord(record, epoch, response->add_records());
  };
  CATAMARAN_ASSIGN_OR_RETURN(const WalkEnd end,
                             WalkRecords(data.batches_runs, data.next_offset, limits, add));
  response->set_next_offset(end.offset.value());
  if (end.epoch.value() >= 0) response->set_next_offset_epoch(end.epoch.value());
  return absl::OkStatus();
}

// A partition that this broker leads.
void FetchHere(const ApiContext* context, const CallContext& call, const v1::FetchRequest& request,
               Reply<v1::FetchResponse> reply) {
  CatalogTopicRef topic;
  ReadCommand command;
  RecordLimits limits;
  auto prepare = [&]() -> absl::Status {
    CATAMARAN_ASSIGN_OR_RETURN(topic, FindTopic(*context, call.caller, Operation::kRead,
                                                request.topic(), request.topic_id()));
    CATAMARAN_RETURN_IF_ERROR(
        context->catalog->CheckLeader(*topic, PartitionIndex(request.partition())));
    CATAMARAN_ASSIGN_OR_RETURN(limits, MakeLimits(request, context->limits));
    CATAMARAN_ASSIGN_OR_RETURN(command.read_committed, IsReadCommitted(request.isolation_level()));
    return absl::OkStatus();
  };
  if (absl::Status status = prepare(); !status.ok()) {
    reply(status);
    return;
  }
  command.offset = Offset(request.offset());
  if (request.has_last_read_epoch()) {
    command.last_read_epoch = LeaderEpoch(request.last_read_epoch());
  }
  command.bytes_max = static_cast<size_t>(limits.bytes_max);
  command.deadline = std::min(
      call.deadline, context->clock->Now() + std::chrono::milliseconds(request.max_wait_ms()));
  if (request.max_wait_ms() == 0) command.deadline = MonotonicTime{};
  command.token = context->replicas->NextReadToken();
  const uint64_t token = command.token;
  // A broker asks for the bounds and a timestamp (group_lag.h). It doesn't consume.
  const bool counts = !call.caller.is_broker;
  command.reply = [context, topic, limits, counts, cancellation = call.cancellation,
                   reply = std::move(reply)](absl::Status status, ReadOutcome outcome) mutable {
    if (counts) CountRead(*context->counters, status, outcome.data.bytes);
    if (!status.ok()) {
      reply(status);
      return;
    }
    const bool pool = NeedsPool(outcome.data.batches_runs);
    auto answer = [topic, limits, cancellation = std::move(cancellation),
                   outcome = std::move(outcome), reply = std::move(reply)]() mutable {
      // A few bytes can decompress to many, so skip the work if the client is gone.
      if (cancellation != nullptr && cancellation->cancelled()) {
        return reply(MakeError(Reason::kCancelled, "The client canceled the request."));
      }
      v1::FetchResponse response;
      response.set_topic_id(topic->topic->id.uuid.ToBytes());
      response.set_high_watermark(outcome.view.high_watermark.value());
      response.set_last_stable_offset(outcome.view.end_known ? outcome.view.last_stable.value()
                                                             : -1);
      response.set_log_start_offset(outcome.view.log_start.value());
      if (outcome.view.tombstones_from.has_value()) {
        response.set_tombstones_from(outcome.view.tombstones_from->value());
      }
      absl::Status decoded = DecodeRecords(outcome.data, limits, &response);
      if (decoded.ok()) {
        reply(std::move(response));
      } else {
        reply(decoded);
      }
    };
    if (pool) {
      context->RunOnPool(std::move(answer));
    } else {
      answer();
    }
  };
  PartitionIndex partition(request.partition());
  ReadPartition(*context, std::make_shared<const Caller>(call.caller), topic, partition,
                std::move(command));
  if (call.cancellation != nullptr) {
    call.cancellation->OnCancel([replicas = context->replicas, topic, partition, token] {
      replicas->CancelReads(*topic, partition, token);
    });
  }
}

}  // namespace

void FetchApi::Fetch(const CallContext& call, v1::FetchRequest request,
                     Reply<v1::FetchResponse> reply) {
  const MonotonicTime until =
      context_->clock->Now() + std::chrono::milliseconds(std::max(request.max_wait_ms(), 0));
  LeaderCall<v1::FetchRequest, v1::FetchResponse>::Parts parts;
  parts.method = Method::kFetch;
  parts.find = [context = context_, call, request]() -> absl::StatusOr<BrokerId> {
    CATAMARAN_ASSIGN_OR_RETURN(
        const CatalogTopicRef topic,
        FindTopic(*context, call.caller, Operation::kRead, request.topic(), request.topic_id()));
    return FindServer(*context, call, *topic, PartitionIndex(request.partition()));
  };
  parts.request = [context = context_, request, until] {
    v1::FetchRequest now = request;
    if (request.max_wait_ms() > 0) {
      const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - context->clock->Now());
      now.set_max_wait_ms(static_cast<int32_t>(std::max<int64_t>(left.count(), 0)));
    }
    return now;
  };
  parts.here = [context = context_](const CallContext& here, const v1::FetchRequest& now,
                                    Reply<v1::FetchResponse> answer) {
    FetchHere(context, here, now, std::move(answer));
  };
  parts.deadline = std::min(call.deadline, until + kRemoteFetchTime);
  parts.repeatable = true;
  LeaderCall<v1::FetchRequest, v1::FetchResponse>::Start(context_, call, std::move(parts),
                                                         std::move(reply));
}

}  // namespace catamaran::broker
