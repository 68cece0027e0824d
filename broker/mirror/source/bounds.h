// Where partitions of a source begin and end, as their leaders say.
#pragma once

#include "broker/mirror/source/client.h"

namespace catamaran::broker::mirror {

// Far above any real one, and far below an overflow.
inline constexpr Offset kSourceOffsetMax{int64_t{1} << 53};

struct Bounds {
  // The question. The answer clears `end_of` or `time` if the topic's format has no such thing.
  std::string topic;
  int32_t partition = 0;
  int32_t leader = -1;
  LeaderEpoch epoch = kNoLeaderEpoch;   // the leader's
  LeaderEpoch end_of = kNoLeaderEpoch;  // asks for `epoch_end`
  TimestampMs time = kNoTimestamp;      // asks for `at_time`
  bool wants_start = false;
  bool wants_stable = false;
  // Brokers that must know of no later leader after this one has answered. See WitnessesOf.
  std::vector<int32_t> witnesses;

  // The answer.
  absl::Status status;
  Offset start{-1};
  Offset stable{-1};
  Offset end{-1};                            // the high watermark
  Offset at_time{-1};                        // -1: no record below `end` is that young
  LeaderEpoch ended_epoch = kNoLeaderEpoch;  // the last one up to `end_of`
  Offset epoch_end{-1};
};

// A former leader that is cut off from its cluster still names its old end. Its successor is one of
// the other replicas, and knows that it leads. So these are all that are in sync or running.
std::vector<int32_t> WitnessesOf(const kafka::MetadataResponse::Partition& partition,
                                 const kafka::MetadataResponse& listing);

// Passes the answers to `each` in portions, as they come. Returns the number of portions.
size_t ReadBounds(SourceClient& client, const Lifeline& life, const std::vector<Bounds>& all,
                  const std::function<void(std::vector<Bounds>)>& each);

}  // namespace catamaran::broker::mirror
