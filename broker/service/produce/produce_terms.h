// The terms of a ProduceSession: what its `open` asks for, checked against this broker's metadata.
#pragma once

#include <cstdint>
#include <map>

#include "absl/status/statusor.h"
#include "broker/service/produce/messages.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// Where a session stands after some message: the checked content of produce::Resume.
struct SessionPosition {
  int64_t next_message_id = 0;
  int32_t partition_count = 0;
  std::map<PartitionIndex, Sequence> next_sequences;
};

struct ProduceTerms {
  CatalogTopicRef topic;
  EncodeOptions encode;  // a new session has no producer id yet
  Acks acks = Acks::kAll;
  bool raise_to_sync = false;
  Duration timeout{0};  // of each append
  bool notices = false;
  bool unordered = false;
  bool report_layout = false;
  ClusterId cluster;
  bool resumed = false;
  SessionPosition position;
};

absl::StatusOr<ProduceTerms> CheckOpen(const ServiceContext& context, const Caller& caller,
                                       const produce::Open& open);

// Whether a broker with newer metadata might accept the `open` that CheckOpen rejected.
bool MightBeOutdated(const absl::Status& rejection);

// A session's sequences are consecutive. So a sequence below the expected one belongs to a batch
// that was stored, but too long ago for the partition to remember its offsets. A batch that reaches
// past the expected sequence is another one.
bool WasStoredBefore(const absl::Status& status, int64_t records);

}  // namespace catamaran::broker
