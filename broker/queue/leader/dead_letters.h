// Dead letters: the records that a queue writes for its dead records, with the headers of KIP-1191.
#pragma once

#include <string>
#include <vector>

#include "broker/queue/commands.h"

namespace catamaran::broker {

struct DeadLetter {
  QueueRecord record;  // has only its offset and delivery count if it isn't copied
  std::string reason;
  std::string_view omitted = {};  // a string literal: why the configured copy is missing
};

struct DeadLetters {
  std::string to;  // the dead-letter topic
  std::string queue;
  std::string topic;
  PartitionIndex partition{0};
  std::vector<DeadLetter> letters = {};
  // The headers with a copy's times get other names, or a queue on the letters would obey them.
  bool renames_times = false;
};

// Returns record batches. A letter that doesn't fit into a batch of `bytes_max` leaves out the copy
// of its record, and states the reason.
absl::StatusOr<std::vector<std::string>> EncodeDeadLetters(const DeadLetters& dead,
                                                           size_t bytes_max, TimestampMs now);

}  // namespace catamaran::broker
