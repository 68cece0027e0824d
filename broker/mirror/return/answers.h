// What a source's answers mean for a return. Pure.
//
// Unavailable: a retry can help. OutOfRange: a smaller batch can. Other errors need a person.
#pragma once

#include "broker/kafka_wire/admin.h"
#include "broker/kafka_wire/groups.h"
#include "broker/kafka_wire/records.h"
#include "broker/kafka_wire/shares.h"
#include "broker/mirror/rules/source_limits.h"
#include "broker/mirror/source/client.h"

namespace catamaran::broker::mirror {

// Of the record that follows so many returned ones.
inline Sequence SequenceAfter(int64_t records) {
  return Sequence(static_cast<int32_t>(records & INT32_MAX));
}

absl::Status ForeignRecords(Offset from);

// Of the one topic that was asked for.
absl::StatusOr<SourceLimits> LimitsIn(const kafka::DescribeConfigsResponse& response);
// That the one batch was stored at `expected`.
absl::Status CheckProduced(const kafka::ProduceResponse& response, Offset expected);
// That all from `first` to `end` is the producer's, by the batch before `end`. Any other record
// would have moved its offset away from its sequence.
absl::Status CheckOwnEnd(const kafka::FetchResponse& response, ProducerId producer, Offset first,
                         Offset end);
absl::Status CheckProducer(const kafka::InitProducerIdResponse& response);
// That `count` offsets were stored.
absl::Status CheckCommitted(const kafka::OffsetCommitResponse& response, size_t count);
absl::Status CheckCommitted(const kafka::AlterShareGroupOffsetsResponse& response, size_t count);

}  // namespace catamaran::broker::mirror
