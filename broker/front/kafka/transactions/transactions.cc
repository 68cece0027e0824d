// What a producer asks its coordinator: InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn,
// EndTxn.
#include "broker/front/kafka/transactions/transactions.h"

#include <algorithm>
#include <chrono>

#include "base/error.h"
#include "broker/front/kafka/named_partition.h"
#include "broker/front/kafka/transactions/late_requests.h"
#include "broker/front/kafka/translate.h"
#include "broker/kafka_wire/transactions.h"
#include "broker/service/groups.h"
#include "broker/service/transactions/targets.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kInitFencedFrom = 4;
constexpr int16_t kAddAndEndFencedFrom = 2;
constexpr int16_t kEndRaisesEpochFrom = 5;
constexpr int16_t kAddHasListFrom = 4;
// Further transactions of a request get a code that clients retry, so that one request can't fill a
// coordinator's queue.
constexpr size_t kAddedToMax = kQueuedCommandsMax / 2;

using AddedTopics = std::vector<AddPartitionsToTxnResponse::Topic>;

void SetAddedCode(ErrorCode code, AddedTopics* topics) {
  for (auto& topic : *topics) {
    for (auto& partition : topic.results_by_partition) partition.partition_error_code = code;
  }
}

absl::StatusOr<TopicPartitionId> PartitionToAdd(const Call& call,
                                                const metadata::MetadataImage& image,
                                                const std::string& name, int32_t index) {
  CATAMARAN_ASSIGN_OR_RETURN(const metadata::TopicRef topic,
                             TopicWithKey(call, image, Operation::kWrite, name));
  CATAMARAN_RETURN_IF_ERROR(CheckTakesTransactions(*topic));
  return PartitionNamed(call, image, Operation::kWrite, name, index);
}

// Adds all partitions or none. With a `refusal`, it adds none.
void AddPartitions(const Call& call, const AddPartitionsToTxnRequest::Transaction& asked,
                   ErrorCode refusal, std::shared_ptr<AddedTopics> out) {
  Transactions& transactions = *call.context->service->transactions;
  PermitCommand command{asked.transactional_id, PairOf(asked)};
  const absl::Status allowed = transactions.Authorize(call, Operation::kWrite, command.id);
  if (!allowed.ok()) refusal = TransactionCodeOf(allowed);
  const metadata::ImageRef image = call.context->metadata->image();
  bool has_all = true;
  for (const AddPartitionsToTxnRequest::Topic& topic : asked.topics) {
    auto& results = out->emplace_back();
    results.name = topic.name;
    for (const int32_t index : topic.partitions) {
      results.results_by_partition.push_back({index, refusal});
      if (refusal != ErrorCode::kNone) continue;
      const auto id = PartitionToAdd(call, *image, topic.name, index);
      results.results_by_partition.back().partition_error_code =
          id.ok() ? ErrorCode::kOperationNotAttempted : CodeOf(id.status());
      if (id.ok()) command.participants.all.insert(*id);
      has_all = has_all && id.ok();
    }
  }
  if (!has_all || command.participants.all.empty()) return;
  SetAddedCode(ErrorCode::kCoordinatorNotAvailable, out.get());  // if the reply is dropped
  command.reply = [out, version = call.version](const absl::StatusOr<TransactionNumber>& added) {
    SetAddedCode(TransactionCodeOf(added.status(), version >= kAddAndEndFencedFrom), out.get());
  };
  transactions.Add(call, std::move(command));
}

// Kafka's clients stay below the versions with a list, which its brokers use among themselves. A
// client that takes the highest version is served all the same, with the rights of a producer.
void AddToTransactions(const Call& call, const AddPartitionsToTxnRequest& request,
                       Respond<AddPartitionsToTxnResponse> respond) {
  const auto response = Gather(std::move(respond));
  if (call.version < kAddHasListFrom) {
    return AddPartitions(call, request.transactions.front(), ErrorCode::kNone,
                         {response, &response->results_by_topic_v3_and_below});
  }
  auto& results = response->results_by_transaction;
  results.reserve(request.transactions.size());  // the pointers must stay valid
  for (const AddPartitionsToTxnRequest::Transaction& asked : request.transactions) {
    results.push_back({asked.transactional_id});
    ErrorCode refusal = ErrorCode::kNone;
    if (results.size() > kAddedToMax) refusal = ErrorCode::kCoordinatorLoadInProgress;
    if (asked.verify_only) refusal = ErrorCode::kInvalidRequest;  // only Kafka's brokers ask that
    AddPartitions(call, asked, refusal, {response, &results.back().topic_results});
  }
}

void ServeAddPartitionsToTxn(const Call& call, AddPartitionsToTxnRequest request,
                             Respond<AddPartitionsToTxnResponse> respond) {
  if (call.version < kAddHasListFrom) {
    request.transactions.push_back({std::move(request.v3_and_below_transactional_id),
                                    request.v3_and_below_producer_id,
                                    request.v3_and_below_producer_epoch, /*verify_only=*/false,
                                    std::move(request.v3_and_below_topics)});
  }
  const auto is_unknown = [&](const AddPartitionsToTxnRequest::Topic& topic) {
    return IsAheadOfMetadata(call, Operation::kWrite, topic.name, topic.partitions);
  };
  const bool is_ahead =
      std::any_of(request.transactions.begin(), request.transactions.end(), [&](const auto& each) {
        return std::any_of(each.topics.begin(), each.topics.end(), is_unknown);
      });
  ServeOnceCurrent(is_ahead, AddToTransactions, call, std::move(request), std::move(respond));
}

void ServeAddOffsetsToTxn(const Call& call, AddOffsetsToTxnRequest request,
                          Respond<AddOffsetsToTxnResponse> respond) {
  Transactions& transactions = *call.context->service->transactions;
  absl::Status allowed = transactions.Authorize(call, Operation::kWrite, request.transactional_id);
  if (allowed.ok()) {
    allowed = call.context->groups->Authorize(call, Operation::kRead, request.group_id);
  }
  if (!allowed.ok()) return respond({.error_code = TransactionCodeOf(allowed)});
  if (!IsPrintableName(request.group_id)) {
    return respond({.error_code = ErrorCode::kInvalidGroupId});
  }
  PermitCommand command{request.transactional_id, PairOf(request)};
  command.participants.all.insert(request.group_id);
  command.reply = [respond = std::move(respond),
                   version = call.version](const absl::StatusOr<TransactionNumber>& added) mutable {
    respond({.error_code = TransactionCodeOf(added.status(), version >= kAddAndEndFencedFrom)});
  };
  transactions.Add(call, std::move(command));
}

void ServeEndTxn(const Call& call, EndTxnRequest request, Respond<EndTxnResponse> respond) {
  SubmitUnlessLate<ProducerPair>(
      call,
      [call, request](MonotonicTime connected_at, Reply<ProducerPair> reply) {
        call.context->service->transactions->End(
            call, {.id = request.transactional_id,
                   .producer = PairOf(request),
                   .commits = request.committed,
                   .raises_epoch = call.version >= kEndRaisesEpochFrom,
                   .connected_at = connected_at,
                   .reply = std::move(reply)});
      },
      [respond = std::move(respond),
       version = call.version](const absl::StatusOr<ProducerPair>& next) mutable {
        const ProducerPair pair = next.value_or(ProducerPair());
        respond({.error_code = TransactionCodeOf(next.status(), version >= kAddAndEndFencedFrom),
                 .producer_id = pair.id.value(),
                 .producer_epoch = pair.epoch.value()});
      });
}

}  // namespace

void AddTransactionHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(Row(ServeAddPartitionsToTxn, Operation::kWrite, Resource::kTransactionalId));
  handlers->push_back(Row(ServeAddOffsetsToTxn, Operation::kWrite, Resource::kTransactionalId));
  handlers->push_back(Row(ServeEndTxn, Operation::kWrite, Resource::kTransactionalId));
  AddTransactionAdminHandlers(handlers);
}

void InitTransactionalProducer(const Call& call, InitProducerIdRequest request,
                               Respond<InitProducerIdResponse> respond) {
  const ProducerPair current = PairOf(request);
  if ((current.id == kNoProducerId) != (current.epoch == kNoProducerEpoch)) {
    return respond({.error_code = ErrorCode::kInvalidRequest, .producer_epoch = -1});
  }
  InitProducerCommand command{.id = *std::move(request.transactional_id),
                              .timeout = std::chrono::milliseconds(request.transaction_timeout_ms)};
  if (current.id != kNoProducerId) command.current = current;
  command.reply = [respond = std::move(respond),
                   version = call.version](const absl::StatusOr<ProducerPair>& next) mutable {
    const ProducerPair pair = next.value_or(ProducerPair());
    respond({.error_code = TransactionCodeOf(next.status(), version >= kInitFencedFrom),
             .producer_id = pair.id.value(),
             .producer_epoch = pair.epoch.value()});
  };
  call.context->service->transactions->Init(call, std::move(command));
}

ErrorCode TransactionCodeOf(const absl::Status& status, bool knows_fenced) {
  if (status.ok() || absl::IsPermissionDenied(status)) return CodeOf(status);
  switch (ReasonOf(status)) {
    case Reason::kInvalidArgument:
      return NumberIn(status, "timeout_ms_max") >= 0 ? ErrorCode::kInvalidTransactionTimeout
                                                     : ErrorCode::kInvalidRequest;
    case Reason::kProducerFenced:
      return knows_fenced ? ErrorCode::kProducerFenced : ErrorCode::kInvalidProducerEpoch;
    case Reason::kUnknownTransaction:
    case Reason::kInvalidTransactionState:
    case Reason::kLimitExceeded:
      return CodeOf(status);
    case Reason::kTransactionPending:
      return ErrorCode::kConcurrentTransactions;
    case Reason::kLeaderUnknown:
    case Reason::kShuttingDown:
      return ErrorCode::kNotCoordinator;
    default:  // sarama and librdkafka don't retry REQUEST_TIMED_OUT in all of these APIs.
      return ErrorCode::kCoordinatorNotAvailable;
  }
}

}  // namespace catamaran::broker::kafka
