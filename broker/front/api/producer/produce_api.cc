// ProduceApi: records as messages, alone or in a session.
#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/field_map.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/handlers.h"
#include "broker/front/api/message_records.h"
#include "broker/front/api/proto_convert.h"
#include "broker/front/api/translated_stream.h"
#include "broker/routing/wire_error.h"
#include "broker/service/produce/produce.h"
#include "broker/service/produce/produce_session.h"

namespace catamaran::broker {

namespace {

absl::StatusOr<EncodeOptions> MakeEncodeOptions(const v1::ProduceRequest& request) {
  EncodeOptions options;
  CATAMARAN_ASSIGN_OR_RETURN(options.codec, ToCodec(request.compression()));
  if (!request.has_producer()) {
    if (request.base_sequence() != 0) {
      return MakeError(Reason::kInvalidArgument,
                       "`base_sequence` is set without `producer`. Set both, or neither.",
                       {{"field", "base_sequence"}});
    }
    return options;
  }
  const v1::ProducerIdentity& producer = request.producer();
  if (!request.has_partition()) {
    return MakeError(Reason::kInvalidArgument,
                     "A request with `producer` needs `partition`, because each partition counts "
                     "its own sequence numbers. A ProduceSession sets both for you.",
                     {{"field", "partition"}});
  }
  if (producer.producer_id() < 0 || producer.producer_epoch() < 0 ||
      producer.producer_epoch() > std::numeric_limits<int16_t>::max() ||
      request.base_sequence() < 0) {
    return MakeError(Reason::kInvalidArgument,
                     "`producer` and `base_sequence` can't be negative, and the epoch can be at "
                     "most 32767. Use the values that InitProducerId returned.",
                     {{"field", "producer"}});
  }
  options.producer_id = ProducerId(producer.producer_id());
  options.producer_epoch = ProducerEpoch(static_cast<int16_t>(producer.producer_epoch()));
  options.base_sequence = Sequence(request.base_sequence());
  return options;
}

template <class Message>
std::optional<PartitionIndex> NamedPartitionIn(const Message& message) {
  return message.has_partition() ? std::optional(PartitionIndex(message.partition()))
                                 : std::nullopt;
}

template <class Response>
void AddPartitionResults(const PartitionResults& results, Response* out) {
  for (const auto& [part, outcome] : results) {
    v1::ProduceResponse::PartitionResult* const result = out->add_results();
    result->set_partition(part.partition.value());
    result->mutable_record_indexes()->Add(part.indexes.begin(), part.indexes.end());
    outcome.ok() ? ToProto(*outcome, result->mutable_receipt())
                 : ToProto(outcome.status(), result->mutable_error());
  }
}

void MapResume(FieldMap<v1::ProduceSessionResume> map, produce::Resume& resume) {
  map(resume, CATAMARAN_FIELD(producer), [](auto producer, produce::Resume& same) {
    producer(same.producer_id, CATAMARAN_FIELD(producer_id));
    producer(same.producer_epoch, CATAMARAN_FIELD(producer_epoch));
  });
  map(resume.topic_id, CATAMARAN_FIELD(topic_id));
  map(resume.partition_count, CATAMARAN_FIELD(partition_count));
  map(resume.next_message_id, CATAMARAN_FIELD(next_message_id));
  map(resume.next_sequences, CATAMARAN_FIELD(next_sequences), [](auto entry, auto& next) {
    entry(next.first, CATAMARAN_FIELD(partition));
    entry(next.second, CATAMARAN_FIELD(next_sequence));
  });
}

produce::Request ToProduceRequest(ProduceMessage received) {
  auto& [message, records] = received;
  if (message.has_send()) {
    v1::ProduceSessionRequest::Send& send = *message.mutable_send();
    if (records == nullptr) {
      records = std::make_unique<MessageRecords<>>(std::move(*send.mutable_records()));
    }
    return produce::Send{send.message_id(), NamedPartitionIn(send), send.partition_count(),
                         std::move(records)};
  }
  if (!message.has_open()) return std::monostate();
  const v1::ProduceSessionRequest::Open& open = message.open();
  // The session rejects a Resume with default values, which stands for a malformed one.
  return produce::Open{
      open.topic(),
      MakeAckPolicy({}, MonotonicTime(), open.acks(), open.durability(), open.timeout_ms()),
      ToCodec(open.compression()),
      open.notices(),
      open.has_resume()
          ? std::optional(FromMessage(MapResume, open.resume()).value_or(produce::Resume()))
          : std::nullopt,
      open.unordered(),
      open.report_layout()};
}

void FillLayout(const produce::Layout& layout, v1::ProduceSessionResponse::Layout* out) {
  out->set_revision(layout.revision);
  out->set_batch_bytes_max(layout.batch_bytes_max);
  for (const auto& [id, address, partitions] : layout.leaders) {
    v1::ProduceSessionResponse::Leader* const leader = out->add_leaders();
    leader->set_broker_id(id.value());
    leader->set_address(address);
    leader->mutable_partitions()->Add(partitions.begin(), partitions.end());
  }
}

v1::ProduceSessionResponse ToProduceResponse(produce::Event event) {
  v1::ProduceSessionResponse response;
  response.set_message_id(event.message_id);
  response.set_partition_count(event.partition_count);
  AddPartitionResults(event.results, &response);
  if (event.resume.has_value()) MapResume(FieldMap(response.mutable_resume()), *event.resume);
  if (event.layout.has_value()) FillLayout(*event.layout, response.mutable_layout());
  if (const auto* opened = std::get_if<produce::Opened>(&event.news)) {
    response.set_cluster_id(opened->cluster.uuid.ToString());
    response.set_broker_id(opened->broker.value());
    response.set_window_bytes(opened->window_bytes);
    response.set_message_bytes_max(opened->message_bytes_max);
    response.set_alive_interval_ms(static_cast<int32_t>(ToMillis(opened->alive_interval)));
  } else if (const auto* end = std::get_if<produce::End>(&event.news)) {
    response.mutable_end()->mutable_maybe_stored()->Add(end->maybe_stored.begin(),
                                                        end->maybe_stored.end());
    response.mutable_end()->set_use_another_broker(end->use_another_broker);
  } else if (std::holds_alternative<produce::Alive>(event.news)) {
    response.mutable_alive();
  }
  return response;
}

}  // namespace

void ProduceApi::InitProducerId(const CallContext& call, v1::InitProducerIdRequest request,
                                Reply<v1::InitProducerIdResponse> reply) {
  std::optional<ProducerIdentity> current;
  if (request.has_current()) {
    current = {ProducerId(request.current().producer_id()), request.current().producer_epoch()};
  }
  IssueProducerId(*context_, call.caller, current,
                  [reply = std::move(reply)](absl::StatusOr<ProducerIdentity> identity) mutable {
                    if (!identity.ok()) return reply(identity.status());
                    v1::InitProducerIdResponse response;
                    response.mutable_producer()->set_producer_id(identity->id.value());
                    response.mutable_producer()->set_producer_epoch(identity->epoch);
                    reply(std::move(response));
                  });
}

void ProduceApi::Produce(const CallContext& call, v1::ProduceRequest request,
                         Reply<v1::ProduceResponse> reply) {
  ProduceRequest plain = {request.topic(),
                          request.topic_id(),
                          NamedPartitionIn(request),
                          std::make_unique<MessageRecords<>>(std::move(*request.mutable_records())),
                          MakeAckPolicy(call, context_->clock->Now(), request.acks(),
                                        request.durability(), request.timeout_ms()),
                          MakeEncodeOptions(request)};
  if (request.has_expected_offset()) plain.expected_offset = Offset(request.expected_offset());
  const auto fill = [](const ProduceAnswer& answer, v1::ProduceResponse* out) {
    out->set_topic_id(answer.topic.uuid.ToBytes());
    AddPartitionResults(answer.results, out);
  };
  broker::Produce(*context_, call, std::move(plain),
                  Translating<ProduceAnswer>(std::move(reply), fill));
}

std::shared_ptr<StreamSession<ProduceMessage>> ProduceApi::ProduceSession(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::ProduceSessionResponse>> writer) {
  return Translated<ProduceSessionHandler>(ToProduceRequest, ToProduceResponse, std::move(writer),
                                           context_, call);
}

}  // namespace catamaran::broker
