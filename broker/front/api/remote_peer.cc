#include "broker/front/api/remote_peer.h"

#include <utility>

#include "broker/coordinator/transaction/coordinator.h"
#include "broker/coordinator/transaction/records.h"
#include "broker/front/api/leader_call.h"
#include "catamaran/internal/v1/transactions.pb.h"

namespace catamaran::broker {
namespace {

internal::v1::WritePartRequest ToPartRequest(TransactionPart part) {
  internal::v1::WritePartRequest request;
  ToProto(part.ticket.producer, request.mutable_producer());
  request.set_number(part.ticket.number.value());
  for (TransactionPart::Batch& batch : part.batches) {
    auto* const out = request.add_batches();
    out->set_topic_id(batch.partition.topic.uuid.ToBytes());
    out->set_partition(batch.partition.partition.value());
    out->set_data(std::move(batch.bytes));
  }
  if (part.group.empty()) return request;
  request.set_owner(part.owner);
  auto* const offsets = request.mutable_offsets();
  offsets->set_group(part.group);
  offsets->set_member_id(part.member_id);
  offsets->set_member_epoch(part.member_epoch);
  for (size_t i = 0; i < part.offsets.size(); ++i) {
    const auto& [partition, next] = part.offsets[i];
    auto* const out = offsets->add_offsets();
    out->set_topic_id(partition.topic.uuid.ToBytes());
    out->set_partition(partition.partition.value());
    out->set_first_offset(part.first_offsets[i].value());
    internal::v1::OffsetRecord* const record = out->mutable_next();
    record->set_offset(next.offset.value());
    record->set_leader_epoch(next.leader_epoch.value());
    record->set_metadata(next.metadata);
    if (next.tombstones_from) record->set_tombstones_from(next.tombstones_from->value());
  }
  return request;
}

class RemotePeer final : public TransactionPeer {
 public:
  RemotePeer(RemoteCalls* calls, Clock* clock, BrokerId broker)
      : calls_(calls), clock_(clock), broker_(broker) {}

  void Permit(PermitCommand command) override {
    internal::v1::PermitRequest request;
    request.set_id(command.id);
    ToProto(command.producer, request.mutable_producer());
    ToProto(command.participants, request.mutable_participants());
    request.set_adds(command.adds);
    Call<internal::v1::PermitResponse>(
        Method::kPermit, request, kTransactionWaitMax, std::move(command.reply),
        [](const auto& response) { return std::optional(TransactionNumber(response.number())); });
  }

  void Inquire(PartitionIndex coordinator, InquireCommand command) override {
    internal::v1::InquireRequest request;
    request.set_coordinator(coordinator.value());
    for (const Inquiry& inquiry : command.inquiries) {
      auto* const question = request.add_questions();
      ToProto(inquiry.producer, question->mutable_producer());
      ToProto(Participants{.all = {inquiry.participant}}, question->mutable_participant());
    }
    Call<internal::v1::InquireResponse>(
        Method::kInquire, request, kTransactionWaitMax, std::move(command.reply),
        [count = command.inquiries.size()](const auto& response) {
          std::optional orphans =
              std::vector<size_t>(response.orphans().begin(), response.orphans().end());
          for (const size_t index : response.orphans()) {
            if (index >= count) orphans.reset();
          }
          return orphans;
        });
  }

  void AbortProducer(ProducerPair producer, Reply<bool> reply) override {
    internal::v1::AbortProducerRequest request;
    ToProto(producer, request.mutable_producer());
    Call<internal::v1::AbortProducerResponse>(Method::kAbortProducer, request, kTransactionWaitMax,
                                              std::move(reply),
                                              [](const auto&) { return std::optional(true); });
  }

  void WritePart(TransactionPart part, Reply<std::vector<Offset>> reply) override {
    const size_t count = part.batches.size();
    Call<internal::v1::WritePartResponse>(
        Method::kWritePart, ToPartRequest(std::move(part)), kWritePartTimeMax, std::move(reply),
        [count](const auto& response) {
          std::optional offsets =
              std::vector<Offset>(response.base_offsets().begin(), response.base_offsets().end());
          return offsets->size() == count ? offsets : std::nullopt;
        });
  }

  void WriteMarkers(MarkerOrder order, Reply<std::set<Participant>> reply) override {
    internal::v1::WriteMarkersRequest request;
    ToProto(order.marker.producer, request.mutable_producer());
    request.set_number(order.marker.number.value());
    request.set_commits(order.marker.commits);
    ToProto(order.participants, request.mutable_participants());
    Call<internal::v1::WriteMarkersResponse>(
        Method::kWriteMarkers, request, kMarkerAttemptMax - kRemoteAnswerGrace, std::move(reply),
        [](const auto& response) {
          const std::optional<Participants> marked = ParseParticipants(response.marked());
          return marked.has_value() ? std::optional(marked->all) : std::nullopt;
        });
  }

 private:
  // `parse` returns nullopt for a response that doesn't fit the request.
  template <class Response, class Request, class Answer, class Parse>
  void Call(Method method, const Request& request, Duration wait, Reply<Answer> reply,
            Parse parse) {
    CallRemote<Response>(
        *calls_, broker_, method, BrokerItself(), request,
        clock_->Now() + wait + kRemoteAnswerGrace,
        [parse, reply = std::move(reply)](const absl::StatusOr<Response>& response) mutable {
          if (!response.ok()) return reply(response.status());
          std::optional<Answer> answer = parse(*response);
          if (answer.has_value()) return reply(*std::move(answer));
          reply(MakeError(Reason::kOutcomeUnknown, "The answer of another broker is malformed."));
        });
  }

  RemoteCalls* const calls_;
  Clock* const clock_;
  const BrokerId broker_;
};

}  // namespace

std::shared_ptr<TransactionPeer> MakeRemotePeer(RemoteCalls* calls, Clock* clock, BrokerId broker) {
  return std::make_shared<RemotePeer>(calls, clock, broker);
}

}  // namespace catamaran::broker
