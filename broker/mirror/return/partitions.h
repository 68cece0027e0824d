// Returns the records of partitions that this broker leads.
#pragma once

#include "base/polled.h"
#include "broker/mirror/feed/feeds.h"
#include "broker/mirror/return/pace.h"
#include "broker/mirror/service/returns.h"

namespace catamaran::broker::mirror {

class PartitionReturns {
 public:
  // It shares the throttle of `feeds`, and their commands to the controller.
  explicit PartitionReturns(Feeds* feeds) : feeds_(*feeds) {}

  void Ask(const PartitionOrder& order, Reply<PartitionOutcome> reply);
  // Answers the callers. The destructor doesn't.
  void EndAll();

 private:
  class One;

  Feeds& feeds_;
  int64_t attempt_ = 0;
  // Of that attempt. One listing serves all partitions of a topic.
  std::optional<SourceClient> client_;
  std::map<TopicPartitionId, std::pair<int32_t, LeaderEpoch>> source_leaders_;
  Polled<PartitionOrder, PartitionOutcome> runs_{feeds_.life,
                                                 {"returns of a mirror", kReturnedAtOnce}};
};

}  // namespace catamaran::broker::mirror
