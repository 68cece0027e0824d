// Logs and counts changes of the metadata quorum's leader, as seen by this broker.
#pragma once

#include "base/clock.h"
#include "broker/metrics/metrics.h"
#include "raft/driver/raft_node.h"

namespace catamaran::broker {

// On the metadata executor only. Both pointers must outlive it.
class LeadershipLog {
 public:
  LeadershipLog(Clock* clock, Counters* counters) : clock_(clock), counters_(counters) {}

  // Call it at each change. A broker that is `stopping` expects to lose the leader.
  void OnLeadership(const raft::Leadership& now, bool stopping);

 private:
  Clock* const clock_;
  Counters* const counters_;
  raft::Leadership told_;
  MonotonicTime lost_at_;  // when the last leader was lost; counts only after the first one
};

}  // namespace catamaran::broker
