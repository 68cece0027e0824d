#include "broker/observe/leadership_log.h"

#include "base/text.h"
#include "broker/runtime/logging.h"

namespace catamaran::broker {

void LeadershipLog::OnLeadership(const raft::Leadership& now, bool stopping) {
  const raft::Leadership before = told_;
  told_ = now;
  if (!now.leader) {
    if (!before.leader) return;
    lost_at_ = clock_->Now();
    Log(stopping ? LogLevel::kInfo : LogLevel::kWarning, "quorum_without_leader",
        "The metadata quorum has no leader. Changes of topics and settings wait until it has one.",
        {{"term", Cat(now.term.value())}});
    return;
  }
  if (before.leader == now.leader && before.term == now.term) return;
  counters_->Add(Counter::kQuorumLeaderChanges);
  if (!before.leader && lost_at_ != MonotonicTime()) {
    counters_->Observe(Histogram::kQuorumLeaderless, clock_->Now() - lost_at_);
  }
  Log(LogLevel::kInfo, "quorum_leader", "The metadata quorum has a new leader.",
      {{"leader", Cat(now.leader->node.value())}, {"term", Cat(now.term.value())}});
}

}  // namespace catamaran::broker
