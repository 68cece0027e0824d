// The records that a queue writes about its dead ones. The headers are those of KIP-1191.
#pragma once

#include <string>
#include <vector>

#include "broker/queue/commands.h"

namespace catamaran::broker {

struct DeadLetter {
  QueueRecord record;  // has only its offset and delivery count if it isn't copied
  std::string reason;
  std::string_view omitted = {};  // a literal: why it has no copy although it should
};

struct DeadLetters {
  std::string to;  // a topic
  std::string queue;
  std::string topic;
  PartitionIndex partition{0};
  std::vector<DeadLetter> letters = {};
};

// A letter that doesn't fit into a batch of `bytes_max` has no copy of its record, and says so.
absl::StatusOr<std::vector<std::string>> EncodeDeadLetters(const DeadLetters& dead,
                                                           size_t bytes_max, TimestampMs now);

}  // namespace catamaran::broker
