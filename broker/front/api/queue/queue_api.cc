// QueueApi: the calls of workers.
#include <utility>
#include <variant>

#include "base/text.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/translated_stream.h"
#include "broker/queue/service/peer_calls.h"
#include "broker/queue/service/pull.h"
#include "broker/queue/service/receive_session.h"
#include "broker/service/invalid_field.h"

namespace catamaran::broker {
namespace {

// The API's outcomes have the numbers of their verdicts.
static_assert(static_cast<int>(Verdict::kAccept) == v1::Settlement::OUTCOME_ACCEPT &&
              static_cast<int>(Verdict::kRelease) == v1::Settlement::OUTCOME_RELEASE &&
              static_cast<int>(Verdict::kReject) == v1::Settlement::OUTCOME_REJECT &&
              static_cast<int>(Verdict::kRenew) == v1::Settlement::OUTCOME_EXTEND &&
              static_cast<int>(Verdict::kReturn) == v1::Settlement::Outcome_MAX);

worker::Settlements ToSettlements(google::protobuf::RepeatedPtrField<v1::Settlement>* messages) {
  if (messages->empty() || messages->size() > kSettlementsPerRequestMax) {
    return InvalidField("settlements",
                        Cat("has ", messages->size(), " entries. Send 1 to 10,000."));
  }
  std::vector<worker::Settlement> settlements;
  settlements.reserve(static_cast<size_t>(messages->size()));
  for (v1::Settlement& message : *messages) {
    worker::Settlement& settlement = settlements.emplace_back();
    settlement.receipt = std::move(*message.mutable_receipt());
    if (message.outcome() != 0 && v1::Settlement::Outcome_IsValid(message.outcome())) {
      settlement.verdict = static_cast<Verdict>(message.outcome());
    }
    if (message.has_duration_ms()) settlement.duration_ms = message.duration_ms();
    settlement.reason = message.reason();
  }
  return settlements;
}

worker::Request ToWorkerRequest(v1::ReceiveRequest message) {
  if (message.has_credit()) return worker::Credit{message.credit().records()};
  if (message.has_settle()) {
    const auto bytes = static_cast<int64_t>(message.settle().ByteSizeLong());
    return worker::Settle{message.settle().settle_id(),
                          ToSettlements(message.mutable_settle()->mutable_settlements()), bytes};
  }
  if (!message.has_open()) return std::monostate();
  const v1::ReceiveRequest::Open& open = message.open();
  worker::Open plain = {open.queue(), {open.topics().begin(), open.topics().end()}};
  if (open.has_credit()) plain.credit = {open.credit().records()};
  plain.processing_timeout_ms = open.processing_timeout_ms();
  plain.resumes = open.resumes();
  if (open.held_size() > kDeliveriesMax) {
    plain.held =
        InvalidField("held", Cat("has ", open.held_size(), " entries. Send at most 10,000."));
    return plain;
  }
  for (const auto& held : open.held()) plain.held->push_back({held.receipt(), held.held_ms()});
  return plain;
}

void AddFailures(const std::vector<absl::Status>& statuses,
                 google::protobuf::RepeatedPtrField<v1::SettleFailure>* failures) {
  for (size_t i = 0; i < statuses.size(); ++i) {
    if (statuses[i].ok()) continue;
    v1::SettleFailure* const failure = failures->Add();
    failure->set_index(static_cast<int32_t>(i));
    v1::Error* const error = failure->mutable_error();
    ToProto(statuses[i], error);
    if (failures->size() > worker::kExplainedFailuresMax) {
      error->set_message(error->reason());
      error->clear_metadata();
    }
  }
}

void MapDelivery(FieldMap<v1::Delivery> map, worker::Delivery& delivery) {
  map(delivery.receipt, CATAMARAN_FIELD(receipt));
  map(delivery.topic, CATAMARAN_FIELD(topic));
  map(delivery.partition, CATAMARAN_FIELD(partition));
  map(delivery.record, CATAMARAN_FIELD(record), MapQueueRecord);
  map(delivery.record.delivery_count, CATAMARAN_FIELD(delivery_count));
}

void MapDeleted(FieldMap<v1::DeletedRecords> map, worker::DeletedRecords& deleted) {
  map(deleted.topic, CATAMARAN_FIELD(topic));
  map(deleted.partition, CATAMARAN_FIELD(partition));
  map(deleted.before, CATAMARAN_FIELD(before_offset));
  map(deleted.records, CATAMARAN_FIELD(records));
}

void FillPulled(worker::PullAnswer& answer, v1::PullResponse* out) {
  const FieldMap map(out);
  map(answer.deliveries, CATAMARAN_FIELD(deliveries), MapDelivery);
  map(answer.deleted, CATAMARAN_FIELD(deleted), MapDeleted);
  map(answer.lock_duration, CATAMARAN_FIELD(lock_duration_ms));
}

v1::ReceiveResponse ToReceiveResponse(worker::Event event) {
  v1::ReceiveResponse response;
  if (auto* deliveries = std::get_if<std::vector<worker::Delivery>>(&event)) {
    const FieldMap map(response.mutable_deliveries());
    map(*deliveries, CATAMARAN_FIELD(deliveries), MapDelivery);
  } else if (const auto* settled = std::get_if<worker::Settled>(&event)) {
    response.mutable_settled()->set_settle_id(settled->settle_id);
    AddFailures(settled->outcomes, response.mutable_settled()->mutable_failures());
  } else if (const auto* alive = std::get_if<worker::Alive>(&event)) {
    response.mutable_alive()->set_interval_ms(static_cast<int32_t>(ToMillis(alive->interval)));
    if (!alive->delay.ok()) ToProto(alive->delay, response.mutable_alive()->mutable_delay());
  } else if (auto* lost = std::get_if<worker::Lost>(&event)) {
    const FieldMap map(response.mutable_lost());
    map(lost->receipts, CATAMARAN_FIELD(receipts));
  } else {
    MapDeleted(FieldMap(response.mutable_deleted()), std::get<worker::DeletedRecords>(event));
  }
  return response;
}

}  // namespace

std::shared_ptr<StreamSession<v1::ReceiveRequest>> QueueApi::Receive(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::ReceiveResponse>> writer) {
  return Translated<ReceiveSession>(ToWorkerRequest, ToReceiveResponse, std::move(writer), context_,
                                    call.caller);
}

void QueueApi::Pull(const CallContext& call, v1::PullRequest request,
                    Reply<v1::PullResponse> reply) {
  PullRecords(context_, call,
              {request.queue(),
               {request.topics().begin(), request.topics().end()},
               request.max_records(),
               request.max_wait_ms()},
              Translating<worker::PullAnswer>(std::move(reply), FillPulled));
}

void QueueApi::Settle(const CallContext& call, v1::SettleRequest request,
                      Reply<v1::SettleResponse> reply) {
  const auto fill = [](const std::vector<absl::Status>& outcomes, v1::SettleResponse* out) {
    AddFailures(outcomes, out->mutable_failures());
  };
  SettleForCaller(context_, call.caller, request.queue(),
                  ToSettlements(request.mutable_settlements()),
                  Translating<std::vector<absl::Status>>(std::move(reply), fill));
}

}  // namespace catamaran::broker
