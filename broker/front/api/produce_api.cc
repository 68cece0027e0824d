#include "broker/front/api/produce_api.h"

#include <algorithm>
#include <limits>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "broker/front/api/data_convert.h"
#include "broker/front/api/encode.h"
#include "broker/front/api/leader_append.h"
#include "broker/front/api/leader_call.h"
#include "broker/front/api/produce_session.h"
#include "broker/service/schemas/schema_rule.h"

namespace catamaran::broker {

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

namespace {

// How many partitions are searched for one that this broker leads. If a topic has more, this many
// are picked at random.
constexpr uint64_t kKeylessLooks = 32;

// Chooses the partition for records without a key. Prefers one that this broker leads, then any
// that has a leader.
PartitionIndex ChooseKeyless(const ApiContext& context, const metadata::TopicState& topic) {
  const uint64_t count = topic.partitions.size();
  const bool all = count <= kKeylessLooks;
  const uint64_t begin = context.random->Below(count);
  std::vector<uint64_t> led_here;
  uint64_t chosen = begin;
  for (uint64_t i = 0; i < std::min(count, kKeylessLooks); ++i) {
    const uint64_t index = all ? (begin + i) % count : context.random->Below(count);
    const BrokerId leader = topic.partitions[static_cast<size_t>(index)].leader;
    if (leader == context.catalog->self()) led_here.push_back(index);
    if (topic.partitions[static_cast<size_t>(chosen)].leader == kNoBroker) chosen = index;
    if (!all && !led_here.empty()) break;
  }
  if (!led_here.empty()) chosen = led_here[context.random->Below(led_here.size())];
  return PartitionIndex(static_cast<int32_t>(chosen));
}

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

}  // namespace

void ProduceApi::Produce(const CallContext& call, v1::ProduceRequest request,
                         Reply<v1::ProduceResponse> reply) {
  struct Prepared {
    CatalogTopicRef topic;
    AckPolicy policy;
    EncodeOptions options;
    std::vector<PartitionRecords> parts;
  };
  auto prepare = [&]() -> absl::StatusOr<Prepared> {
    Prepared prepared;
    CATAMARAN_ASSIGN_OR_RETURN(prepared.topic, FindTopic(*context_, call.caller, Operation::kWrite,
                                                         request.topic(), request.topic_id()));
    CATAMARAN_ASSIGN_OR_RETURN(prepared.policy,
                               MakeAckPolicy(call, context_->clock->Now(), request.acks(),
                                             request.durability(), request.timeout_ms()));
    CATAMARAN_ASSIGN_OR_RETURN(prepared.options, MakeEncodeOptions(request));
    const auto count = static_cast<int32_t>(prepared.topic->topic->partitions.size());
    std::optional<PartitionIndex> partition;
    if (request.has_partition()) {
      partition = PartitionIndex(request.partition());
      CATAMARAN_RETURN_IF_ERROR(FindServer(*context_, call, *prepared.topic, *partition).status());
    }
    CATAMARAN_ASSIGN_OR_RETURN(prepared.parts,
                               Partition(request.records(), partition,
                                         ChooseKeyless(*context_, *prepared.topic->topic), count));
    return prepared;
  };
  absl::StatusOr<Prepared> prepared = prepare();
  if (!prepared.ok()) {
    reply(prepared.status());
    return;
  }
  const metadata::TopicConfig& config = prepared->topic->config;
  const bool quick =
      config.codec.value_or(prepared->options.codec) == Codec::kNone && !config.parses_schemas();
  const bool knows_schemas = KnowsSchemas(*context_, *prepared->topic, request.records());
  auto encode = [context = context_, call, prepared = *std::move(prepared),
                 request = std::move(request),
                 reply = std::move(reply)](bool current = true) mutable {
    if (!current) return reply(SchemasUnconfirmed());
    auto done = [reply = std::move(reply), id = prepared.topic->topic->id.uuid.ToBytes()](
                    std::vector<v1::ProduceResponse::PartitionResult> results,
                    const std::vector<absl::Status>&) mutable {
      v1::ProduceResponse response;
      response.set_topic_id(std::move(id));
      for (auto& result : results) *response.add_results() = std::move(result);
      reply(std::move(response));
    };
    std::vector<OutgoingBatch> batches;
    EncodeParts(*context, *prepared.topic, request.records(), prepared.parts, prepared.options, {},
                std::move(done), &batches);
    AppendAtLeaders(*context, call, prepared.topic, prepared.policy, std::move(batches));
  };
  if (!knows_schemas) {
    context_->RunOnPoolWhenCurrent(std::move(encode));
  } else if (quick) {
    encode();
  } else {
    context_->RunOnPool(std::move(encode));
  }
}

std::shared_ptr<StreamSession<v1::ProduceSessionRequest>> ProduceApi::ProduceSession(
    const CallContext& call, std::shared_ptr<StreamWriter<v1::ProduceSessionResponse>> writer) {
  return std::make_shared<ProduceSessionHandler>(context_, ids_, call, std::move(writer));
}

}  // namespace catamaran::broker
