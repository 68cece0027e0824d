// Produce and InitProducerId.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/append.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kProduceZstdFrom = 7;
constexpr size_t kCheckedOnShardBytesMax = 64 << 10;

std::string_view BatchOf(const ProduceRequest::PartitionData& data) {
  return data.records.has_value() ? data.records->parts.front().view() : "";
}

// Whether the request names a partition that this broker doesn't know, or not yet.
bool IsAheadOfMetadata(const Call& call, const ProduceRequest& request) {
  const metadata::ImageRef image = call.context->metadata->image();
  for (const ProduceRequest::TopicData& topic : request.topic_data) {
    const auto known =
        FindTopic(*call.context->service, *image, call.caller, Operation::kWrite, topic.name);
    if (absl::IsNotFound(known.status())) return true;
    if (!known.ok()) continue;
    for (const ProduceRequest::PartitionData& data : topic.partition_data) {
      if (data.index >= std::ssize((*known)->partitions)) return true;
    }
  }
  return false;
}

// One request, on its connection's shard.
class Producing : public std::enable_shared_from_this<Producing> {
 public:
  Producing(Call call, Respond<ProduceResponse> respond)
      : call_(std::move(call)), respond_(std::move(respond)) {}

  void Start(const ProduceRequest& request) {
    const ServiceContext& service = *call_.context->service;
    wants_answer_ = request.acks != 0;
    // Also without an answer, a request takes its place until it's stored. That slows the client
    // down, where a full queue would drop its records.
    append_.policy.acks = request.acks == -1 ? Acks::kAll : Acks::kLeader;
    const int32_t timeout_ms = request.timeout_ms > 0 && request.acks == -1
                                   ? std::min(request.timeout_ms, kProduceTimeoutMsMax)
                                   : kProduceTimeoutMsDefault;
    append_.policy.deadline = service.clock->Now() + std::chrono::milliseconds(timeout_ms);
    response_.responses.reserve(request.topic_data.size());
    for (const ProduceRequest::TopicData& topic : request.topic_data) AddTopic(request, topic);
    if (sent_.empty()) return Finish();
    const bool alone = std::any_of(sent_.begin(), sent_.end(),
                                   [](const Sent& sent) { return sent.alone.has_value(); });
    Append(
        service, call_, std::move(append_),
        [turn = call_.turn, alone] {
          if (!alone) turn->LetNextBegin();
        },
        OnShard<absl::StatusOr<AppendAnswer>>(
            call_, [self = shared_from_this()](const auto& answer) { self->OnAppended(answer); }));
  }

 private:
  using Result = ProduceResponse::PartitionResponse;
  struct Sent {
    Result* result;
    FirstBatches::Partition partition;
    std::optional<BatchHeader> alone;  // see FirstBatches
  };

  void AddTopic(const ProduceRequest& request, const ProduceRequest::TopicData& topic) {
    const absl::StatusOr<TopicId> id = IdOfTopic(call_, Operation::kWrite, topic.name);
    ErrorCode error =
        topic.name.size() > kKeptNameBytesMax ? ErrorCode::kInvalidTopic : ErrorCode::kNone;
    if (request.acks < -1 || request.acks > 1) error = ErrorCode::kInvalidRequiredAcks;
    if (!request.transactional_id.value_or("").empty()) {
      error = ErrorCode::kTransactionalIdAuthorizationFailed;
    }
    response_.responses.push_back({topic.name});
    std::vector<Result>& results = response_.responses.back().partition_responses;
    results.reserve(topic.partition_data.size());
    const size_t shards = call_.context->service->replicas->shards().size();
    for (const ProduceRequest::PartitionData& data : topic.partition_data) {
      results.push_back({.index = data.index, .error_code = error, .base_offset = -1});
      if (error != ErrorCode::kNone) continue;
      const PartitionIndex index(data.index);
      results.back().error_code =
          AddBatch({&results.back(), {topic.name, data.index}}, {id, index}, BatchOf(data));
      call_.conversation->NoteBatchFor(ShardKey(topic.name, index) % shards);
    }
  }

  ErrorCode AddBatch(Sent sent, const PartitionAddress& address, std::string_view batch) {
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(batch);
    // Clients would retry CORRUPT_MESSAGE, and an older format or a second batch would stay.
    if (!header.ok() || header->size_bytes() < batch.size()) return ErrorCode::kInvalidRecord;
    if (header->codec() == Codec::kZstd && call_.version < kProduceZstdFrom) {
      return ErrorCode::kUnsupportedCompressionType;
    }
    const auto verdict = call_.conversation->first_batches.Judge(sent.partition, *header);
    if (verdict == FirstBatches::Verdict::kBehind) return ErrorCode::kNotLeaderOrFollower;
    if (verdict == FirstBatches::Verdict::kAlone) sent.alone = *header;
    append_.batches.push_back({address, std::string(batch)});
    sent_.push_back(std::move(sent));
    return ErrorCode::kNone;
  }

  void OnAppended(const absl::StatusOr<AppendAnswer>& answer) {
    for (size_t i = 0; i < sent_.size(); ++i) {
      const Sent& sent = sent_[i];
      const absl::Status& status = answer.ok() ? (*answer)[i].status() : answer.status();
      sent.result->error_code = CodeOf(status);
      sent.result->error_message = MessageOf(status);
      if (status.ok()) {
        const ProduceOutcome& outcome = *(*answer)[i];
        sent.result->base_offset = outcome.appended.base_offset.value();
        sent.result->log_append_time_ms = outcome.appended.append_time.value();
        sent.result->log_start_offset = outcome.log_start.value();
      }
      for (int32_t record : InvalidRecordsOf(status))
        sent.result->record_errors.push_back({record});
      if (!sent.result->record_errors.empty()) {
        sent.result->record_errors.front().batch_index_error_message = MessageOf(status);
      }
      if (sent.alone.has_value()) {
        call_.conversation->first_batches.OnOutcome(sent.partition, *sent.alone, status.ok());
      }
    }
    Finish();
  }

  void Finish() {
    if (wants_answer_) return respond_(std::move(response_));
    for (const auto& topic : response_.responses) {
      for (const Result& result : topic.partition_responses) {
        // As Kafka does. The client then looks for the leader again.
        if (result.error_code == ErrorCode::kNone) continue;
        return call_.turn->Disconnect("A produce request with acks=0 failed. " +
                                      result.error_message.value_or("Use acks=1 to see why."));
      }
    }
    call_.turn->EndWithoutResponse();
  }

  const Call call_;
  Respond<ProduceResponse> respond_;
  bool wants_answer_ = true;
  AppendRequest append_{.batches_max = kPartitionsMax,
                        .checked_here_bytes_max = kCheckedOnShardBytesMax,
                        .dialect = Dialect::kKafka};
  std::vector<Sent> sent_;  // one for each batch of append_
  ProduceResponse response_;
};

}  // namespace

void ServeProduce(const Call& call, ProduceRequest request, Respond<ProduceResponse> respond) {
  const auto producing = std::make_shared<Producing>(call, std::move(respond));
  if (!IsAheadOfMetadata(call, request)) return producing->Start(request);
  call.context->metadata->Refresh(OnShard<bool>(
      call, [producing, request = std::move(request)](bool) { producing->Start(request); }));
}

// As in Kafka, a producer without transactions gets a new id each time.
void ServeInitProducerId(const Call& call, InitProducerIdRequest request,
                         Respond<InitProducerIdResponse> respond) {
  if (!request.transactional_id.value_or("").empty()) {
    return respond({.error_code = ErrorCode::kTransactionalIdAuthorizationFailed});
  }
  IssueProducerId(
      *call.context->service, call.caller, std::nullopt,
      [respond = std::move(respond)](const absl::StatusOr<ProducerIdentity>& producer) mutable {
        if (producer.ok()) return respond({.producer_id = producer->id.value()});
        respond({.error_code = DeniedOr(producer.status(), ErrorCode::kCoordinatorLoadInProgress)});
      });
}

}  // namespace catamaran::broker::kafka
