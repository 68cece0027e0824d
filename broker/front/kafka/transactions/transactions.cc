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
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

constexpr int16_t kInitFencedFrom = 4;
constexpr int16_t kAddAndEndFencedFrom = 2;
constexpr int16_t kEndRaisesEpochFrom = 5;

// Adds all partitions or none.
void AddPartitions(const Call& call, const AddPartitionsToTxnRequest& request,
                   Respond<AddPartitionsToTxnResponse> respond) {
  Transactions& transactions = *call.context->service->transactions;
  PermitCommand command{.id = request.v3_and_below_transactional_id,
                        .producer = {ProducerId(request.v3_and_below_producer_id),
                                     ProducerEpoch(request.v3_and_below_producer_epoch)}};
  const ErrorCode denial =
      TransactionCodeOf(transactions.Authorize(call, Operation::kWrite, command.id));
  const metadata::ImageRef image = call.context->metadata->image();
  AddPartitionsToTxnResponse response;
  bool has_all = true;
  for (const AddPartitionsToTxnRequest::Topic& topic : request.v3_and_below_topics) {
    auto& results = response.results_by_topic_v3_and_below.emplace_back();
    results.name = topic.name;
    for (const int32_t index : topic.partitions) {
      results.results_by_partition.push_back({index, denial});
      if (denial != ErrorCode::kNone) continue;
      const auto id = PartitionNamed(call, *image, Operation::kWrite, topic.name, index);
      results.results_by_partition.back().partition_error_code =
          id.ok() ? ErrorCode::kOperationNotAttempted : CodeOf(id.status());
      if (id.ok()) command.participants.all.insert(*id);
      has_all = has_all && id.ok();
    }
  }
  if (!has_all || command.participants.all.empty()) return respond(std::move(response));
  command.reply = [response = std::move(response), respond = std::move(respond),
                   version = call.version](const absl::StatusOr<TransactionNumber>& added) mutable {
    const ErrorCode code = TransactionCodeOf(added.status(), version >= kAddAndEndFencedFrom);
    for (auto& topic : response.results_by_topic_v3_and_below) {
      for (auto& partition : topic.results_by_partition) partition.partition_error_code = code;
    }
    respond(std::move(response));
  };
  transactions.Add(call, std::move(command));
}

void ServeAddPartitionsToTxn(const Call& call, AddPartitionsToTxnRequest request,
                             Respond<AddPartitionsToTxnResponse> respond) {
  const bool is_ahead =
      std::any_of(request.v3_and_below_topics.begin(), request.v3_and_below_topics.end(),
                  [&](const auto& topic) {
                    return IsAheadOfMetadata(call, Operation::kWrite, topic.name, topic.partitions);
                  });
  ServeOnceCurrent(is_ahead, AddPartitions, call, std::move(request), std::move(respond));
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
    case Reason::kUnsupportedVersion:  // the feature level; every client reports this code at once
      return ErrorCode::kTransactionalIdAuthorizationFailed;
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
