// Encodes records that arrive as protobuf messages into batches, for the simple produce API.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/batch/batch.h"
#include "base/ids.h"
#include "broker/front/api/api_context.h"
#include "broker/front/api/leader_append.h"
#include "catamaran/v1/producer_service.pb.h"
#include "catamaran/v1/records.pb.h"

namespace catamaran::broker {

using Records = google::protobuf::RepeatedPtrField<v1::Record>;

// One partition's part of a request.
struct PartitionRecords {
  PartitionIndex partition{0};
  std::vector<int32_t> indexes;  // into the request's records
};

// Groups the records by partition: `explicit_partition` if it is set, otherwise by key, and
// `keyless` for records without a key. kInvalidArgument for no records or too many.
absl::StatusOr<std::vector<PartitionRecords>> Partition(
    const Records& records, std::optional<PartitionIndex> explicit_partition,
    PartitionIndex keyless, int32_t partition_count);

// The bytes of keys, values and headers.
int64_t RecordBytes(const Records& records);

// False if the topic checks schemas, and a record names one that this broker doesn't know. That
// might be new, so refresh the metadata before Encode.
bool KnowsSchemas(const ApiContext& context, const CatalogTopic& topic,
                  absl::FunctionRef<const v1::Record*()> next_record);
bool KnowsSchemas(const ApiContext& context, const CatalogTopic& topic, const Records& records);

struct EncodeOptions {
  Codec codec = Codec::kNone;
  ProducerId producer_id = kNoProducerId;
  ProducerEpoch producer_epoch = kNoProducerEpoch;
  Sequence base_sequence = kNoSequence;
  bool transactional = false;
};

// One validated batch for the topic. Errors as ValidateProducedBatch, with `record_index` counting
// within the part, and those of SchemaRule.
absl::StatusOr<std::string> Encode(const Records& records, const PartitionRecords& part,
                                   const CatalogTopic& topic, const EncodeOptions& options,
                                   const ApiContext& context);

// Collects the results of one message's partitions.
class ProduceGather {
 public:
  using Done = absl::AnyInvocable<void(std::vector<v1::ProduceResponse::PartitionResult>,
                                       std::vector<absl::Status>)>;
  ProduceGather(const std::vector<PartitionRecords>& parts, Done done);
  // Each index once, on any thread; the last one calls `done`.
  void Set(size_t index, const absl::StatusOr<ProduceOutcome>& outcome);

 private:
  std::atomic<size_t> waiting_;
  std::vector<v1::ProduceResponse::PartitionResult> results_;
  std::vector<absl::Status> statuses_;
  Done done_;
};

// Encodes every part for its partition; `options.base_sequence` of part i is `sequences[i]` when
// there are any. What can't be encoded is refused at once; the rest is appended to `batches`.
// `done` is called when all parts have their answer.
void EncodeParts(const ApiContext& context, const CatalogTopic& topic, const Records& records,
                 const std::vector<PartitionRecords>& parts, EncodeOptions options,
                 const std::vector<Sequence>& sequences, ProduceGather::Done done,
                 std::vector<OutgoingBatch>* batches);

}  // namespace catamaran::broker
