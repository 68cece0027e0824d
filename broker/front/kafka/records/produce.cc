// Produce and InitProducerId.
#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "broker/front/kafka/conversation.h"
#include "broker/front/kafka/named_partition.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/transactions/transactions.h"
#include "broker/front/kafka/translate.h"
#include "broker/service/append.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kProduceZstdFrom = 7;
constexpr int16_t kProduceAbortableFrom = 11;
constexpr int16_t kProduceAddsFrom = 12;  // a batch adds its partition to the transaction
constexpr int16_t kProduceByTopicIdFrom = 13;
constexpr size_t kCheckedOnShardBytesMax = 64 << 10;

const Buffer& BatchOf(const ProduceRequest::PartitionData& data) {
  static const Buffer* const none = new Buffer();
  return data.records.has_value() ? data.records->parts.front() : *none;
}

// For a batch that went through its transaction's coordinator.
ErrorCode TransactionalCodeOf(const absl::Status& status, int16_t version) {
  switch (ReasonOf(status)) {
    case Reason::kInvalidTransactionState:
      return version >= kProduceAbortableFrom ? ErrorCode::kTransactionAbortable
                                              : ErrorCode::kInvalidTxnState;
    case Reason::kTransactionPending:  // older clients don't retry the first of these codes
      return version >= kProduceAddsFrom ? ErrorCode::kConcurrentTransactions
                                         : ErrorCode::kNotEnoughReplicas;
    default:
      return CodeOfLookup(status, version >= kProduceByTopicIdFrom);
  }
}

// One request, on its connection's shard.
class Producing : public std::enable_shared_from_this<Producing> {
 public:
  Producing(Call call, Respond<ProduceResponse> respond)
      : call_(std::move(call)), respond_(std::move(respond)) {}

  void Start(const ProduceRequest& request) {
    const ServiceContext& service = *call_.context->service;
    wants_answer_ = request.acks != 0;
    sender_ = {request.transactional_id.value_or(""), call_.version >= kProduceAddsFrom};
    // Also without an answer, a request takes its place until it's stored. That slows the client
    // down, where a full queue would drop its records.
    append_.policy.acks = request.acks == -1 ? Acks::kAll : Acks::kLeader;
    append_.policy.is_answered = wants_answer_;
    const int32_t timeout_ms = request.timeout_ms > 0 && wants_answer_
                                   ? std::min(request.timeout_ms, kProduceTimeoutMsMax)
                                   : kProduceTimeoutMsDefault;
    append_.policy.deadline = service.clock->Now() + std::chrono::milliseconds(timeout_ms);
    response_.responses.reserve(request.topic_data.size());
    for (const ProduceRequest::TopicData& topic : request.topic_data) AddTopic(request, topic);
    if (sent_.empty()) return Finish();
    if (uncopied_.empty()) return PassOn();
    service.RunOnPool([self = shared_from_this()] {
      for (const auto& [index, batch] : std::exchange(self->uncopied_, {})) {
        self->append_.batches[index].bytes = batch.view();
      }
      self->call_.executor->Post([self] { self->PassOn(); });
    });
  }

 private:
  using Result = ProduceResponse::PartitionResponse;
  struct Sent {
    Result* result;
    FirstBatches::Partition partition;
    std::optional<BatchHeader> alone;  // see FirstBatches
    bool is_in_transaction = false;
  };

  void PassOn() {
    const ServiceContext& service = *call_.context->service;
    const bool alone = std::any_of(sent_.begin(), sent_.end(),
                                   [](const Sent& sent) { return sent.alone.has_value(); });
    Task dispatched = [turn = call_.turn, alone] {
      if (!alone) turn->LetNextBegin();
    };
    auto reply = OnShard<absl::StatusOr<AppendAnswer>>(
        call_, [self = shared_from_this()](const auto& answer) { self->OnAppended(answer); });
    if (std::any_of(sent_.begin(), sent_.end(), std::mem_fn(&Sent::is_in_transaction))) {
      return service.transactions->Append(call_, sender_, std::move(append_), std::move(dispatched),
                                          std::move(reply));
    }
    Append(service, call_, std::move(append_), std::move(dispatched), std::move(reply));
  }

  bool by_id() const { return call_.version >= kProduceByTopicIdFrom; }

  void AddTopic(const ProduceRequest& request, const ProduceRequest::TopicData& topic) {
    const absl::StatusOr<TopicId> id =
        by_id() ? TopicId{topic.topic_id} : IdOfTopic(call_, Operation::kWrite, topic.name);
    const std::string key = by_id() ? topic.topic_id.ToBytes() : topic.name;
    ErrorCode error =
        topic.name.size() > kKeptNameBytesMax ? ErrorCode::kInvalidTopic : ErrorCode::kNone;
    if (request.acks < -1 || request.acks > 1) error = ErrorCode::kInvalidRequiredAcks;
    response_.responses.push_back(EchoOfTopic<ProduceResponse::TopicProduceResponse>(topic));
    std::vector<Result>& results = response_.responses.back().partition_responses;
    results.reserve(topic.partition_data.size());
    const size_t shards = call_.context->service->replicas->shards().size();
    metadata::TopicRef known;
    if (id.ok()) {
      known = FindTopic(*call_.context->service, *call_.context->metadata->image(), BrokerItself(),
                        Operation::kDescribe, *id)
                  .value_or(nullptr);
    }
    // Append would call the id unknown, and producers would retry until their timeout.
    if (by_id() && known != nullptr &&
        !call_.context->service->authorizer
             ->Authorize(call_.caller, Operation::kWrite, TopicNamed(known->name))
             .ok()) {
      error = ErrorCode::kTopicAuthorizationFailed;
    }
    const std::string& directory = known != nullptr ? known->directory() : topic.name;
    for (const ProduceRequest::PartitionData& data : topic.partition_data) {
      results.push_back({.index = data.index, .error_code = error, .base_offset = -1});
      if (error != ErrorCode::kNone) continue;
      const PartitionIndex index(data.index);
      results.back().error_code =
          AddBatch({&results.back(), {key, data.index}}, {id, index}, BatchOf(data));
      call_.conversation->NoteBatchFor(ShardKey(directory, index) % shards);
    }
  }

  ErrorCode AddBatch(Sent sent, const PartitionAddress& address, const Buffer& batch) {
    const absl::StatusOr<BatchHeader> header = ParseBatchHeader(batch.view());
    // Clients would retry CORRUPT_MESSAGE, and an older format or a second batch would stay.
    if (!header.ok() || header->size_bytes() < batch.size()) return ErrorCode::kInvalidRecord;
    if (header->codec() == Codec::kZstd && call_.version < kProduceZstdFrom) {
      return ErrorCode::kUnsupportedCompressionType;
    }
    sent.is_in_transaction = header->is_transactional() && !sender_.id.empty();
    // A new leader could lack the batch, and the transaction would commit without it.
    if (sent.is_in_transaction && append_.policy.acks != Acks::kAll) {
      return ErrorCode::kInvalidRequiredAcks;
    }
    // The partition demands that such a producer begins each epoch with sequence 0.
    const auto verdict = sent.is_in_transaction && sender_.adds
                             ? FirstBatches::Verdict::kKnown
                             : call_.conversation->first_batches.Judge(sent.partition, *header);
    if (verdict == FirstBatches::Verdict::kBehind) return ErrorCode::kNotLeaderOrFollower;
    if (verdict == FirstBatches::Verdict::kAlone) sent.alone = *header;
    const bool is_large = std::ssize(batch) > kUsualBatchBytesMax;
    if (is_large) uncopied_.emplace_back(append_.batches.size(), batch);
    append_.batches.push_back({address, std::string(is_large ? "" : batch.view())});
    sent_.push_back(std::move(sent));
    return ErrorCode::kNone;
  }

  void OnAppended(const absl::StatusOr<AppendAnswer>& answer) {
    for (size_t i = 0; i < sent_.size(); ++i) {
      const Sent& sent = sent_[i];
      const absl::Status& status = answer.ok() ? (*answer)[i].status() : answer.status();
      sent.result->error_code = sent.is_in_transaction ? TransactionalCodeOf(status, call_.version)
                                                       : CodeOfLookup(status, by_id());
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
  TransactionalSender sender_;
  AppendRequest append_{.batches_max = kPartitionsMax,
                        .checked_here_bytes_max = kCheckedOnShardBytesMax,
                        .dialect = Dialect::kKafka};
  std::vector<Sent> sent_;  // one for each batch of append_
  // Large batches with their places in append_. To copy one would hold up the shard.
  std::vector<std::pair<size_t, Buffer>> uncopied_;
  ProduceResponse response_;
};

void StartProducing(const Call& call, const ProduceRequest& request,
                    Respond<ProduceResponse> respond) {
  std::make_shared<Producing>(call, std::move(respond))->Start(request);
}

}  // namespace

void ServeProduce(const Call& call, ProduceRequest request, Respond<ProduceResponse> respond) {
  const bool is_ahead =
      std::any_of(request.topic_data.begin(), request.topic_data.end(), [&](const auto& topic) {
        return IsAheadOfMetadata(call, Operation::kWrite,
                                 KeyOfTopic(topic, call.version >= kProduceByTopicIdFrom),
                                 topic.partition_data, &ProduceRequest::PartitionData::index);
      });
  ServeOnceCurrent(is_ahead, StartProducing, call, std::move(request), std::move(respond));
}

// As in Kafka, a producer without transactions gets a new id each time.
void ServeInitProducerId(const Call& call, InitProducerIdRequest request,
                         Respond<InitProducerIdResponse> respond) {
  if (request.transactional_id.has_value()) {
    return InitTransactionalProducer(call, std::move(request), std::move(respond));
  }
  IssueProducerId(
      *call.context->service, call.caller, std::nullopt,
      [respond = std::move(respond)](const absl::StatusOr<ProducerIdentity>& producer) mutable {
        if (producer.ok()) return respond({.producer_id = producer->id.value()});
        respond({.error_code = DeniedOr(producer.status(), ErrorCode::kCoordinatorLoadInProgress)});
      });
}

}  // namespace catamaran::broker::kafka
