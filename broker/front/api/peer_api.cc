#include "broker/front/api/peer_api.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "base/error.h"
#include "broker/coordinator/transaction/records.h"
#include "broker/front/api/peer_call.h"
#include "broker/service/transactions/peer.h"

namespace catamaran::broker {
namespace {

// A reply that lets `fill` make the response.
template <class Answer, class Response, class Fill>
Reply<Answer> FillingResponse(Reply<Response> reply, Fill fill) {
  return [fill, reply = std::move(reply)](const absl::StatusOr<Answer>& answer) mutable {
    if (!answer.ok()) return reply(answer.status());
    Response response;
    fill(*answer, &response);
    reply(std::move(response));
  };
}

std::optional<Participants> ParseAndCheck(const internal::v1::Participants& participants) {
  if (!absl::c_all_of(participants.groups(), IsPrintableName)) return std::nullopt;
  return ParseParticipants(participants);
}

std::optional<TransactionPart> ParsePart(internal::v1::WritePartRequest& request) {
  const std::optional<ProducerPair> producer = ParsePair(request.producer());
  if (!producer.has_value() || request.number() < 1) return std::nullopt;
  const auto& offsets = request.offsets();
  if (!offsets.group().empty() && !IsPrintableName(offsets.group())) return std::nullopt;
  TransactionPart part = {.ticket = {*producer, TransactionNumber(request.number())},
                          .group = offsets.group(),
                          .member_id = offsets.member_id(),
                          .member_epoch = offsets.member_epoch(),
                          .owner = request.owner()};
  for (auto& batch : *request.mutable_batches()) {
    const std::optional<Uuid> topic = Uuid::FromBytes(batch.topic_id());
    if (!topic.has_value()) return std::nullopt;
    part.batches.push_back(
        {{{*topic}, PartitionIndex(batch.partition())}, std::move(*batch.mutable_data())});
  }
  for (const auto& offset : offsets.offsets()) {
    const std::optional<Uuid> topic = Uuid::FromBytes(offset.topic_id());
    if (!topic.has_value()) return std::nullopt;
    StoredOffset next = {.offset = Offset(offset.next().offset()),
                         .leader_epoch = LeaderEpoch(offset.next().leader_epoch()),
                         .metadata = offset.next().metadata()};
    if (offset.next().has_tombstones_from())
      next.tombstones_from = Offset(offset.next().tombstones_from());
    part.offsets.emplace_back(TopicPartitionId{{*topic}, PartitionIndex(offset.partition())},
                              std::move(next));
    part.first_offsets.emplace_back(offset.first_offset());
  }
  return part;
}

}  // namespace

void PeerApi::Permit(const CallContext& call, internal::v1::PermitRequest request,
                     Reply<internal::v1::PermitResponse> reply) {
  const std::optional<ProducerPair> producer = ParsePair(request.producer());
  std::optional<Participants> participants = ParseAndCheck(request.participants());
  if (absl::Status status = CheckPeerCall(call, producer && participants); !status.ok())
    return reply(status);
  here_->Permit({request.id(), *producer, *std::move(participants), request.adds(),
                 FillingResponse<TransactionNumber>(std::move(reply),
                                                    [](TransactionNumber number, auto* out) {
                                                      out->set_number(number.value());
                                                    })});
}

void PeerApi::WritePart(const CallContext& call, internal::v1::WritePartRequest request,
                        Reply<internal::v1::WritePartResponse> reply) {
  std::optional<TransactionPart> part = ParsePart(request);
  if (absl::Status status = CheckPeerCall(call, part.has_value()); !status.ok())
    return reply(status);
  here_->WritePart(*std::move(part), FillingResponse<std::vector<Offset>>(
                                         std::move(reply), [](const auto& offsets, auto* out) {
                                           for (const Offset offset : offsets)
                                             out->add_base_offsets(offset.value());
                                         }));
}

void PeerApi::WriteMarkers(const CallContext& call, internal::v1::WriteMarkersRequest request,
                           Reply<internal::v1::WriteMarkersResponse> reply) {
  const std::optional<ProducerPair> producer = ParsePair(request.producer());
  std::optional<Participants> participants = ParseAndCheck(request.participants());
  const absl::Status status = CheckPeerCall(call, producer && participants && request.number() > 0);
  if (!status.ok()) return reply(status);
  here_->WriteMarkers(
      {{*producer, TransactionNumber(request.number()), request.commits()},
       *std::move(participants)},
      FillingResponse<std::set<Participant>>(std::move(reply), [](const auto& marked, auto* out) {
        ToProto(Participants{.all = marked}, out->mutable_marked());
      }));
}

void PeerApi::Inquire(const CallContext& call, internal::v1::InquireRequest request,
                      Reply<internal::v1::InquireResponse> reply) {
  InquireCommand command;
  for (const auto& question : request.questions()) {
    const std::optional<ProducerPair> producer = ParsePair(question.producer());
    const std::optional<Participants> one = ParseAndCheck(question.participant());
    if (producer && one && one->all.size() == 1)
      command.inquiries.push_back({*producer, *one->all.begin()});
  }
  const absl::Status status =
      CheckPeerCall(call, std::ssize(command.inquiries) == request.questions_size());
  if (!status.ok()) return reply(status);
  command.reply =
      FillingResponse<std::vector<size_t>>(std::move(reply), [](const auto& orphans, auto* out) {
        for (const size_t index : orphans) out->add_orphans(static_cast<uint32_t>(index));
      });
  here_->Inquire(PartitionIndex(request.coordinator()), std::move(command));
}

void PeerApi::AbortProducer(const CallContext& call, internal::v1::AbortProducerRequest request,
                            Reply<internal::v1::AbortProducerResponse> reply) {
  const std::optional<ProducerPair> producer = ParsePair(request.producer());
  if (absl::Status status = CheckPeerCall(call, producer.has_value()); !status.ok())
    return reply(status);
  here_->AbortProducer(*producer, FillingResponse<bool>(std::move(reply), [](bool, auto*) {}));
}

}  // namespace catamaran::broker
