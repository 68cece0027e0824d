// Writes single records to a topic, whichever brokers lead its partitions.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "broker/service/produce/encode.h"

namespace catamaran::broker {

struct ProduceRequest {
  std::string topic;
  std::string topic_id;  // can be empty
  // If absent, each record's key chooses. Records without a key go to a partition that this broker
  // leads.
  std::optional<PartitionIndex> partition;
  std::unique_ptr<const NewRecords> records;
  // An error means that the front found no valid value. It's the answer, unless the caller is
  // denied.
  absl::StatusOr<AckPolicy> policy;
  absl::StatusOr<EncodeOptions> options;
  // As in StageRequest. It needs `partition`, so all records are one batch.
  std::optional<Offset> expected_offset = std::nullopt;
};

struct ProduceAnswer {
  TopicId topic;
  PartitionResults results;
};

// Needs the right to write to the topic. `context` must outlive the call.
void Produce(const ServiceContext& context, const CallContext& call, ProduceRequest request,
             Reply<ProduceAnswer> reply);

}  // namespace catamaran::broker
