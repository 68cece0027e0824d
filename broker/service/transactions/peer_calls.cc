#include "broker/service/transactions/peer_calls.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "broker/coordinator/transaction/records.h"

namespace catamaran::broker {
namespace {

// These two are also in stored records, whose codec checks them.
void MapProducer(FieldMap<internal::v1::ProducerPair> map, ProducerPair& producer) {
  if (!map.reads()) return ToProto(producer, &map.message());
  const std::optional<ProducerPair> parsed = ParsePair(map.message());
  map.Require(parsed.has_value());
  producer = parsed.value_or(ProducerPair());
}

void MapParticipants(FieldMap<internal::v1::Participants> map, Participants& participants) {
  if (!map.reads()) return ToProto(participants, &map.message());
  std::optional<Participants> parsed = ParseParticipants(map.message());
  map.Require(parsed.has_value() && absl::c_all_of(map.message().groups(), IsPrintableName));
  if (parsed.has_value()) participants = *std::move(parsed);
}

void MapInquiry(FieldMap<internal::v1::InquireRequest::Question> map, Inquiry& inquiry) {
  map(inquiry.producer, CATAMARAN_FIELD(producer), MapProducer);
  Participants one = {.all = {inquiry.participant}};
  map(one, CATAMARAN_FIELD(participant), MapParticipants);
  map.Require(one.all.size() == 1);
  if (!one.all.empty()) inquiry.participant = *one.all.begin();
}

void MapPartOffset(FieldMap<internal::v1::WritePartRequest::Offset> map, ProcessedRange& range) {
  map(range.partition.topic, CATAMARAN_FIELD(topic_id));
  map(range.partition.partition, CATAMARAN_FIELD(partition));
  map(range.first, CATAMARAN_FIELD(first_offset));
  map(range.next, CATAMARAN_FIELD(next), [](auto record, StoredOffset& next) {
    record(next.offset, CATAMARAN_FIELD(offset));
    record(next.leader_epoch, CATAMARAN_FIELD(leader_epoch));
    record(next.metadata, CATAMARAN_FIELD(metadata));
    record(next.tombstones_from, CATAMARAN_FIELD(tombstones_from));
  });
}

void MapPart(FieldMap<internal::v1::WritePartRequest> map, TransactionPart& part) {
  map(part.ticket.producer, CATAMARAN_FIELD(producer), MapProducer);
  map(part.ticket.number, CATAMARAN_FIELD(number));
  map.Require(part.ticket.number.value() > 0);
  map(part.batches, CATAMARAN_FIELD(batches), [](auto entry, TransactionPart::Batch& batch) {
    entry(batch.partition.topic, CATAMARAN_FIELD(topic_id));
    entry(batch.partition.partition, CATAMARAN_FIELD(partition));
    entry(batch.bytes, CATAMARAN_FIELD(data));
  });
  if (!map.reads() && part.group.empty()) return;
  map(part.owner, CATAMARAN_FIELD(owner));
  map(part, CATAMARAN_FIELD(offsets), [](auto offsets, TransactionPart& same) {
    offsets(same.group, CATAMARAN_FIELD(group));
    offsets(same.member_id, CATAMARAN_FIELD(member_id));
    offsets(same.member_epoch, CATAMARAN_FIELD(member_epoch));
    offsets(same.processed, CATAMARAN_FIELD(offsets), MapPartOffset);
    offsets.Require(same.group.empty() || IsPrintableName(same.group));
  });
}

}  // namespace

constinit const decltype(kPermitCall) kPermitCall = {
    Method::kPermit,
    [](auto map, PermitCommand& command) {
      map(command.id, CATAMARAN_FIELD(id));
      map(command.producer, CATAMARAN_FIELD(producer), MapProducer);
      map(command.participants, CATAMARAN_FIELD(participants), MapParticipants);
      map(command.adds, CATAMARAN_FIELD(adds));
    },
    [](auto map, TransactionNumber& number) { map(number, CATAMARAN_FIELD(number)); }};

constinit const decltype(kInquireCall) kInquireCall = {
    Method::kInquire,
    [](auto map, Inquiries& inquiries) {
      map(inquiries.coordinator, CATAMARAN_FIELD(coordinator));
      map(inquiries.all, CATAMARAN_FIELD(questions), MapInquiry);
      map(inquiries.asks_undecided, CATAMARAN_FIELD(asks_undecided));
    },
    [](auto map, InquiryAnswer& answer) {
      map(answer.orphans, CATAMARAN_FIELD(orphans));
      map(answer.ages, CATAMARAN_FIELD(ages_ms));
      map(answer.undecided, CATAMARAN_FIELD(undecided));
    }};

constinit const decltype(kAbortProducerCall) kAbortProducerCall = {
    Method::kAbortProducer,
    [](auto map, ProducerPair& producer) { map(producer, CATAMARAN_FIELD(producer), MapProducer); },
    [](auto, bool& aborted) { aborted = true; }};

constinit const decltype(kWritePartCall) kWritePartCall = {
    Method::kWritePart, MapPart,
    [](auto map, std::vector<Offset>& bases) { map(bases, CATAMARAN_FIELD(base_offsets)); }};

constinit const decltype(kWriteMarkersCall) kWriteMarkersCall = {
    Method::kWriteMarkers,
    [](auto map, MarkerOrder& order) {
      map(order.marker.producer, CATAMARAN_FIELD(producer), MapProducer);
      map(order.marker.number, CATAMARAN_FIELD(number));
      map(order.marker.commits, CATAMARAN_FIELD(commits));
      map(order.participants, CATAMARAN_FIELD(participants), MapParticipants);
      map.Require(order.marker.number.value() > 0);
    },
    [](auto map, Participants& marked) { map(marked, CATAMARAN_FIELD(marked), MapParticipants); }};

}  // namespace catamaran::broker
