// BatchApi: encoded batches, straight to and from partition leaders.
#include <utility>

#include "base/error.h"
#include "broker/front/api/batch/append_convert.h"
#include "broker/front/api/batch/append_session.h"
#include "broker/front/api/batch/fetch_session.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/listener_addresses.h"
#include "broker/replica/driver/read_window.h"
#include "broker/routing/wire_error.h"

namespace catamaran::broker {

absl::StatusOr<AppendRequest> ToAppend(const ServiceContext& context, const CallContext& call,
                                       v1::AppendBatchesRequest* request) {
  AppendRequest append;
  CATAMARAN_ASSIGN_OR_RETURN(append.policy,
                             MakeAckPolicy(call, context.clock->Now(), request->acks(),
                                           request->durability(), request->timeout_ms()));
  append.batches.reserve(static_cast<size_t>(request->batches_size()));
  for (auto& batch : *request->mutable_batches()) {
    append.batches.push_back({ToAddress(batch.partition()), std::move(*batch.mutable_batch())});
    if (batch.has_expected_offset()) {
      append.batches.back().expected_offset = Offset(batch.expected_offset());
    }
  }
  return append;
}

void AddResults(const AppendAnswer& answer,
                google::protobuf::RepeatedPtrField<v1::AppendResult>* results) {
  for (const absl::StatusOr<ProduceOutcome>& outcome : answer) {
    v1::AppendResult* result = results->Add();
    if (outcome.ok()) {
      ToProto(*outcome, result->mutable_receipt());
      result->set_log_start_offset(outcome->log_start.value());
    } else {
      ToProto(outcome.status(), result->mutable_error());
    }
  }
}

void BatchApi::AppendBatches(const CallContext& call, v1::AppendBatchesRequest request,
                             Reply<v1::AppendBatchesResponse> reply) {
  absl::StatusOr<AppendRequest> append = ToAppend(*context_, call, &request);
  if (!append.ok()) return reply(append.status());
  Append(
      *context_, call, *std::move(append), [] {},
      [reply = std::move(reply)](const absl::StatusOr<AppendAnswer>& answer) mutable {
        if (!answer.ok()) return reply(answer.status());
        v1::AppendBatchesResponse response;
        AddResults(*answer, response.mutable_results());
        reply(std::move(response));
      });
}

namespace {

ReadRequest ToRead(const v1::FetchBatchesRequest& request, bool read_committed) {
  ReadRequest read;
  for (const auto& asked : request.partitions()) {
    ReadRequest::Partition& partition = read.partitions.emplace_back();
    partition.partition = ToAddress(asked.partition());
    partition.offset = Offset(asked.offset());
    partition.bytes_max = asked.max_bytes();
    if (asked.has_last_read_epoch()) {
      partition.last_read_epoch = LeaderEpoch(asked.last_read_epoch());
    }
  }
  read.bytes_min = request.min_bytes();
  read.bytes_max = request.max_bytes();
  read.wait_max = std::chrono::milliseconds(request.max_wait_ms());
  read.read_committed = read_committed;
  read.rack = request.rack();
  return read;
}

}  // namespace

void BatchApi::FetchBatches(const CallContext& call, v1::FetchBatchesRequest request,
                            Reply<FetchAnswer> reply) {
  const absl::StatusOr<bool> read_committed = IsReadCommitted(request.isolation_level());
  if (!read_committed.ok()) return reply(read_committed.status());
  ReadRequest read = ToRead(request, *read_committed);
  Read(*context_, call, std::move(read),
       [this, listener = call.caller.listener, request = std::move(request),
        reply = std::move(reply)](absl::StatusOr<std::vector<PartitionRead>> answer) mutable {
         if (!answer.ok()) return reply(answer.status());
         FetchAnswer response;
         for (int i = 0; i < request.partitions_size(); ++i) {
           PartitionRead& part = (*answer)[static_cast<size_t>(i)];
           // From here on, Admission limits the answer.
           const std::vector<Buffer> runs = ReadWindow::TakeRuns(&part.outcome.data);
           v1::PartitionData data;
           data.set_topic_id(request.partitions(i).partition().topic_id());
           data.set_partition(request.partitions(i).partition().partition());
           if (!part.status.ok() &&
               !listener.empty()) {  // the interceptor can't look into a FetchAnswer
             UseAddressesOf(listener, *context_->metadata->image(), &part.status);
           }
           ToProto(part.status, part.outcome, &data);
           if (part.preferred != kNoBroker) data.set_preferred_read_replica(part.preferred.value());
           response.AddPartition(data, runs);
         }
         reply(std::move(response));
       });
}

std::shared_ptr<StreamSession<v1::AppendStreamRequest>> BatchApi::AppendStream(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::AppendStreamResponse>> writer) {
  auto session = std::make_shared<AppendSession>(context_, call, std::move(writer));
  session->Start();
  return session;
}

std::shared_ptr<StreamSession<v1::FetchStreamRequest>> BatchApi::FetchStream(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::FetchStreamResponse>> writer) {
  return std::make_shared<FetchSession>(context_, call.caller, std::move(writer));
}

}  // namespace catamaran::broker
