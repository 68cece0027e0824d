// For operators: DescribeTransactions, ListTransactions, DescribeProducers, WriteTxnMarkers.
#include <re2/re2.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <set>

#include "base/error.h"
#include "broker/front/kafka/records/records.h"
#include "broker/front/kafka/transactions/transactions.h"
#include "broker/front/kafka/translate.h"
#include "broker/kafka_wire/transactions.h"
#include "broker/service/groups.h"
#include "broker/service/transactions/transactions.h"

namespace catamaran::broker::kafka {
namespace {

using std::chrono::milliseconds;

// Further ids of a request get a code that clients retry, so that one request can't fill a
// coordinator's queue.
constexpr size_t kIdsPerRequestMax = kQueuedCommandsMax / 2;

// Kafka's states: those of TransactionPhase in its order, then two that no id is ever in here.
constexpr std::string_view kTransactionStates[] = {
    "Empty",          "Ongoing",       "PrepareCommit", "PrepareAbort",
    "CompleteCommit", "CompleteAbort", "Dead",          "PrepareEpochFence"};

std::string NameOfPhase(TransactionPhase phase) {
  return std::string(kTransactionStates[static_cast<size_t>(phase)]);
}

// ---- DescribeTransactions ----

// Groups are left out: Kafka lists their partitions of __consumer_offsets, which get no markers
// here.
void SetTransactionState(const Context& context, const TransactionDescription& transaction,
                         DescribeTransactionsResponse::TransactionState* out) {
  out->transaction_state = NameOfPhase(transaction.phase);
  out->transaction_timeout_ms = static_cast<int32_t>(transaction.timeout / milliseconds(1));
  const int64_t now_ms = context.service->clock->WallNow().value();
  out->transaction_start_time_ms =
      transaction.age ? now_ms - *transaction.age / milliseconds(1) : -1;
  out->producer_id = transaction.producer.id.value();
  out->producer_epoch = transaction.producer.epoch.value();
  const metadata::ImageRef image = context.metadata->image();
  for (const Participant& participant : transaction.participants) {
    const auto* partition = std::get_if<TopicPartitionId>(&participant);
    if (partition == nullptr) continue;
    // The service has left out what the caller can't describe.
    const auto topic =
        FindTopic(*context.service, *image, BrokerItself(), Operation::kDescribe, partition->topic);
    if (!topic.ok()) continue;
    if (out->topics.empty() || out->topics.back().topic != (*topic)->name) {
      out->topics.push_back({(*topic)->name});
    }
    out->topics.back().partitions.push_back(partition->partition.value());
  }
}

void ServeDescribeTransactions(const Call& call, DescribeTransactionsRequest request,
                               Respond<DescribeTransactionsResponse> respond) {
  const auto response = Gather(std::move(respond));
  response->transaction_states.reserve(request.transactional_ids.size());  // pointers stay valid
  std::set<std::string_view> seen;
  for (const std::string& id : request.transactional_ids) {
    if (!seen.insert(id).second) continue;
    response->transaction_states.push_back({ErrorCode::kCoordinatorLoadInProgress, id});
    if (seen.size() > kIdsPerRequestMax) continue;
    DescribeTransactionCommand command{id};
    command.reply = [response, out = &response->transaction_states.back(),
                     context = call.context](const absl::StatusOr<TransactionDescription>& found) {
      out->error_code = absl::IsNotFound(found.status()) ? ErrorCode::kTransactionalIdNotFound
                                                         : TransactionCodeOf(found.status());
      if (found.ok()) SetTransactionState(*context, *found, out);
    };
    call.context->service->transactions->Describe(call, std::move(command));
  }
}

// ---- ListTransactions ----

ListTransactionsResponse ListMatching(const ListTransactionsRequest& request,
                                      const TransactionListing& listing) {
  if (!listing.is_whole) return {.error_code = ErrorCode::kCoordinatorLoadInProgress};
  ListTransactionsResponse response;
  const std::set<std::string> states(request.state_filters.begin(), request.state_filters.end());
  for (const std::string& state : states) {
    if (std::count(std::begin(kTransactionStates), std::end(kTransactionStates), state) == 0) {
      response.unknown_state_filters.push_back(state);
    }
  }
  const re2::RE2 pattern(request.transactional_id_pattern.value_or(""), re2::RE2::Quiet);
  for (const TransactionDescription& each : listing.transactions) {
    const int64_t age_ms = each.age ? *each.age / milliseconds(1) : -1;
    if (request.duration_filter >= 0 && age_ms <= request.duration_filter) continue;
    if (!states.empty() && !states.contains(NameOfPhase(each.phase))) continue;
    if (!pattern.pattern().empty() && !re2::RE2::FullMatch(each.id, pattern)) continue;
    response.transaction_states.push_back(
        {each.id, each.producer.id.value(), NameOfPhase(each.phase)});
  }
  return response;
}

// Only the ids that this broker coordinates: clients ask every broker.
void ServeListTransactions(const Call& call, ListTransactionsRequest request,
                           Respond<ListTransactionsResponse> respond) {
  if (!CheckTopicPattern(request.transactional_id_pattern.value_or("")).ok()) {
    return respond({.error_code = ErrorCode::kInvalidRegularExpression});
  }
  TransactionFilter filter;
  for (const int64_t id : request.producer_id_filters) filter.producers.emplace(id);
  const ServiceContext* const service = call.context->service;
  service->transactions->List(
      call, std::move(filter),
      [service, request = std::move(request),
       respond = std::move(respond)](TransactionListing listing) mutable {
        // Matching many ids must not hold up the coordinators.
        service->RunOnPool(
            [request = std::move(request), respond = std::move(respond),
             listing = std::move(listing)]() mutable { respond(ListMatching(request, listing)); });
      });
}

// ---- DescribeProducers ----

void SetProducers(const absl::StatusOr<std::vector<storage::ProducerDescription>>& producers,
                  DescribeProducersResponse::Partition* out) {
  out->error_code = CodeForReader(producers.status());
  out->error_message = MessageOf(producers.status());
  if (!producers.ok()) return;
  for (const storage::ProducerDescription& each : *producers) {
    // Markers have a transaction number in the place of a coordinator's epoch.
    out->active_producers.push_back(
        {.producer_id = each.producer.id.value(),
         .producer_epoch = each.producer.epoch.value(),
         .last_sequence = each.last_sequence.value(),
         .last_timestamp = each.last_seen.value(),
         .coordinator_epoch = -1,
         .current_txn_start_offset = each.open_from.value_or(Offset(-1)).value()});
  }
}

void ServeDescribeProducers(const Call& call, DescribeProducersRequest request,
                            Respond<DescribeProducersResponse> respond) {
  // A partition that is asked for twice is answered once, since its list can be long.
  std::map<std::string, std::set<int32_t>> asked;
  for (const DescribeProducersRequest::Topic& topic : request.topics) {
    asked[topic.name].insert(topic.partition_indexes.begin(), topic.partition_indexes.end());
  }
  const auto response = Gather(std::move(respond));
  response->topics.reserve(asked.size());  // the pointers must stay valid
  for (const auto& [name, indexes] : asked) {
    const absl::StatusOr<TopicId> topic = IdOfTopic(call, Operation::kRead, name);
    response->topics.push_back({name});
    auto& entries = response->topics.back().partitions;
    entries.reserve(indexes.size());
    for (const int32_t index : indexes) {
      entries.push_back({index, ErrorCode::kNotLeaderOrFollower});
      call.context->service->transactions->DescribeProducers(
          call, {topic, PartitionIndex(index)},
          [response, out = &entries.back()](const auto& producers) {
            SetProducers(producers, out);
          });
    }
  }
}

// ---- WriteTxnMarkers ----

void SetMarkerCode(ErrorCode code, WriteTxnMarkersResponse::Marker* out) {
  for (WriteTxnMarkersResponse::Topic& topic : out->topics) {
    for (WriteTxnMarkersResponse::Partition& partition : topic.partitions) {
      partition.error_code = code;
    }
  }
}

// The client has asked a partition's leader, so it retries only that one's codes.
ErrorCode MarkerCodeOf(const absl::Status& status) {
  const ErrorCode code = TransactionCodeOf(status);
  const bool can_pass = code == ErrorCode::kNotCoordinator ||
                        code == ErrorCode::kCoordinatorNotAvailable ||
                        code == ErrorCode::kConcurrentTransactions;
  return can_pass ? ErrorCode::kNotLeaderOrFollower : code;
}

// A marker in single partitions would tear its transaction. So an abort is the abort of the whole
// transaction by its coordinator, and only the producer can commit.
void ServeWriteTxnMarkers(const Call& call, WriteTxnMarkersRequest request,
                          Respond<WriteTxnMarkersResponse> respond) {
  const ServiceContext& service = *call.context->service;
  const absl::Status allowed =
      service.authorizer->Authorize(call.caller, Operation::kAlter, kTheCluster);
  const auto response = Gather(std::move(respond));
  response->markers.reserve(request.markers.size());  // the pointers must stay valid
  for (const WriteTxnMarkersRequest::Marker& marker : request.markers) {
    ErrorCode code =
        marker.transaction_result ? ErrorCode::kInvalidRequest : ErrorCode::kNotLeaderOrFollower;
    if (!allowed.ok()) code = MarkerCodeOf(allowed);
    WriteTxnMarkersResponse::Marker* const out = &response->markers.emplace_back();
    out->producer_id = marker.producer_id;
    bool has_partition = false;  // otherwise the outcome would have no place in the response
    for (const WriteTxnMarkersRequest::Topic& topic : marker.topics) {
      out->topics.push_back({topic.name});
      for (const int32_t index : topic.partition_indexes) {
        out->topics.back().partitions.push_back({index, code});
      }
      has_partition = has_partition || !topic.partition_indexes.empty();
    }
    if (!allowed.ok() || marker.transaction_result || !has_partition) continue;
    if (response->markers.size() > kIdsPerRequestMax) continue;
    service.transactions->AbortProducer(call, PairOf(marker),
                                        [response, out](const absl::StatusOr<bool>& aborted) {
                                          SetMarkerCode(MarkerCodeOf(aborted.status()), out);
                                        });
  }
}

}  // namespace

void AddTransactionAdminHandlers(std::vector<Handler>* handlers) {
  handlers->push_back(
      Row(ServeDescribeTransactions, Operation::kDescribe, Resource::kTransactionalId));
  handlers->push_back(Row(ServeListTransactions, Operation::kDescribe, Resource::kTransactionalId));
  handlers->push_back(Row(ServeDescribeProducers, Operation::kRead, Resource::kTopic));
  handlers->push_back(Row(ServeWriteTxnMarkers, Operation::kAlter, Resource::kCluster));
}

}  // namespace catamaran::broker::kafka
