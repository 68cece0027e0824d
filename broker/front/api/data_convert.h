// Records, batches and offsets between the messages of catamaran.v1 and the services' values.
#pragma once

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/service/append.h"
#include "broker/service/offsets.h"
#include "broker/service/read.h"
#include "catamaran/v1/batch_service.pb.h"
#include "catamaran/v1/common.pb.h"

namespace catamaran::broker {

// An invalid id becomes the address's error.
PartitionAddress ToAddress(const v1::PartitionRef& ref);

// kInvalidArgument for enum values that don't exist and a timeout out of range.
absl::StatusOr<AckPolicy> MakeAckPolicy(const CallContext& call, MonotonicTime now, int acks,
                                        int durability, int32_t timeout_ms);

// kUnsupportedCompression for an unknown number.
absl::StatusOr<Codec> ToCodec(int compression);

// Default: read committed. kInvalidArgument for an unknown number.
absl::StatusOr<bool> IsReadCommitted(int isolation_level);

void ToProto(const ProduceOutcome& outcome, v1::Receipt* receipt);
// Everything except the topic and the partition. Copies the batches once, into the message.
void ToProto(const absl::Status& status, const ReadOutcome& outcome, v1::PartitionData* data);

}  // namespace catamaran::broker
