// Gets the next records of a partition for a Consume stream. Only the stream's broker decodes them:
// it reads the batches from its own replica, or asks the leader for them.
#pragma once

#include <optional>
#include <string>

#include "broker/methods/call.h"
#include "broker/service/consume/leader_fetch.h"
#include "broker/service/consume/ready_records.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

struct ConsumeFetch {
  std::string topic;
  TopicId topic_id;
  PartitionIndex partition;
  Offset offset{0};
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;  // as in ReadCommand
  bool read_committed = true;
  // Limits the batches. Their decoded records can be twice as large, so that few batches are read a
  // second time. 0: only the partition's bounds are wanted.
  int64_t bytes_max = 0;
  Duration wait_max{0};
  bool as_batches = false;   // the answer has `batches` instead of `records`
  bool only_leader = false;  // no follower answers
  PassingRule passing = {};
  // Takes the question for another broker, on any thread. It needn't answer one that is cancelled.
  // Null: the question gets a call of its own.
  absl::AnyInvocable<void(LeaderQuestion)> ask_leader = nullptr;
};

// Its `batches` are set only with `as_batches`, and don't count in the shard's window.
struct ConsumeFetched : FetchedBatches {
  ReadyRecords records = {};
};

// An in-sync follower on this broker answers only if it has records at the offset. Every other
// answer is the leader's: errors, the bounds, the wait for new records, and all answers for a
// compacted topic. Doesn't retry, and waits for this broker's disk without a limit. The reply comes
// on any thread; `context` must outlive the call.
void FetchForConsume(const ServiceContext* context, const CallContext& call, ConsumeFetch fetch,
                     Reply<ConsumeFetched> reply);

}  // namespace catamaran::broker
