// Sends the batches that this broker has encoded to the leaders of their partitions.
#pragma once

#include <string>
#include <vector>

#include "broker/methods/call.h"
#include "broker/replica/core/commands.h"
#include "broker/service/append.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

struct OutgoingBatch {
  PartitionIndex partition{0};
  std::string batch;                                     // exactly one, validated for the topic
  ProduceReply reply;                                    // exactly once, on any thread
  std::optional<Offset> expected_offset = std::nullopt;  // as in StageRequest
};

// Sends each batch to its partition's leader, which can be this broker. Batches of one partition
// arrive in order if together they fit into one request (kPartitionsPerRequestMax and the message
// size limit). A batch that went to the wrong broker is retried once, then fails with
// kLeaderUnknown.
void AppendAtLeaders(const ServiceContext& context, const CallContext& call, CatalogTopicRef topic,
                     AckPolicy policy, std::vector<OutgoingBatch> batches);

}  // namespace catamaran::broker
