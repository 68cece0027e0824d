// Asks another broker for the next batches of partitions that it leads, in one call (FetchBatches).
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/methods/call.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// Batches as a replica has read them, and their partition's bounds.
struct FetchedBatches {
  storage::ReadResult batches;
  Offset log_start{0};
  Offset high_watermark{0};
  Offset last_stable{0};
  std::optional<Offset> tombstones_from;
};

// What one reader wants from a partition's leader.
struct LeaderQuestion {
  BrokerId leader = kNoBroker;
  TopicPartitionId partition;
  Offset offset{0};
  LeaderEpoch last_read_epoch = kNoLeaderEpoch;
  int64_t bytes_max = 0;
  MonotonicTime wait_until;                        // for new records
  std::shared_ptr<CallCancellation> cancellation;  // can be null
  Reply<FetchedBatches> reply;

  bool is_cancelled() const { return cancellation != nullptr && cancellation->cancelled(); }
};

// What the questions of a call have in common.
struct LeaderFetchTerms {
  Caller caller;
  bool read_committed = true;
  int64_t bytes_max = 0;  // of the whole answer, apart from its first batch. 0: the API's default
};

// One for each question, in their order.
using LeaderAnswers = std::vector<absl::StatusOr<FetchedBatches>>;

// `questions` are for one leader and for different partitions, 1 to kPartitionsPerRequestMax. Their
// replies aren't used. The call ends when any partition has batches or an error, or any question's
// wait is over. `done` runs once, on any thread.
Router::CancelCall FetchFromLeader(const ServiceContext& context, const LeaderFetchTerms& terms,
                                   const std::vector<LeaderQuestion>& questions,
                                   absl::AnyInvocable<void(LeaderAnswers)> done);

}  // namespace catamaran::broker
