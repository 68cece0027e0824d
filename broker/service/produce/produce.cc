#include "broker/service/produce/produce.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/error.h"
#include "broker/service/expected_offset.h"
#include "broker/service/schemas/schema_rule.h"

namespace catamaran::broker {
namespace {

// How many partitions are searched for one that this broker leads. If a topic has more, this many
// are picked at random.
constexpr uint64_t kKeylessLooks = 32;

// Chooses the partition for records without a key. Prefers one that this broker leads, then any
// that has a leader.
PartitionIndex ChooseKeyless(const ServiceContext& context, const metadata::TopicState& topic) {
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

absl::StatusOr<std::vector<PartitionRecords>> PartsOf(const ServiceContext& context,
                                                      const CallContext& call,
                                                      const CatalogTopic& topic,
                                                      const ProduceRequest& request) {
  CATAMARAN_RETURN_IF_ERROR(request.policy.status());
  CATAMARAN_RETURN_IF_ERROR(request.options.status());
  if (request.expected_offset.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(CheckExpectedOffset(*request.expected_offset, request.policy->acks));
    if (!request.partition.has_value()) {
      return MakeError(Reason::kInvalidArgument,
                       "A request with `expected_offset` needs `partition`, because each partition "
                       "counts its own offsets.",
                       {{"field", "partition"}});
    }
  }
  if (request.partition.has_value()) {
    CATAMARAN_RETURN_IF_ERROR(context.router.FindLeader(call, topic, *request.partition).status());
  }
  return Partition(*request.records, request.partition, ChooseKeyless(context, *topic.topic),
                   static_cast<int32_t>(topic.topic->partitions.size()));
}

}  // namespace

void Produce(const ServiceContext& context, const CallContext& call, ProduceRequest request,
             Reply<ProduceAnswer> reply) {
  const absl::StatusOr<CatalogTopicRef> found =
      FindTopic(context, call.caller, Operation::kWrite, request.topic, request.topic_id);
  if (!found.ok()) return reply(found.status());
  const CatalogTopicRef& topic = *found;
  absl::StatusOr<std::vector<PartitionRecords>> parts = PartsOf(context, call, *topic, request);
  if (!parts.ok()) return reply(parts.status());
  const bool is_quick = topic->config.codec.value_or(request.options->codec) == Codec::kNone &&
                        !topic->config.parses_schemas();
  const bool knows_schemas = KnowsSchemas(context, *topic, *request.records);
  auto encode = [&context, call, topic, parts = *std::move(parts), request = std::move(request),
                 reply = std::move(reply)](bool current = true) mutable {
    if (!current) return reply(SchemasUnconfirmed());
    auto done = [id = topic->topic->id, reply = std::move(reply)](PartitionResults all) mutable {
      reply(ProduceAnswer{id, std::move(all)});
    };
    std::vector<OutgoingBatch> batches;
    EncodeParts(context, *topic, *request.records, parts, *request.options, {}, std::move(done),
                &batches);
    for (OutgoingBatch& batch : batches) batch.expected_offset = request.expected_offset;
    AppendAtLeaders(context, call, topic, *request.policy, std::move(batches));
  };
  if (!knows_schemas) {
    context.RunOnPoolWhenCurrent(std::move(encode));
  } else if (is_quick) {
    encode();
  } else {
    context.RunOnPool(std::move(encode));
  }
}

}  // namespace catamaran::broker
