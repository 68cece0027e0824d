// A leader's part in tiering: it reports its log, and deletes what the metadata has released.
#pragma once

#include <utility>
#include <vector>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Scrubber;
class Syncer;

class TierLink {
 public:
  TierLink(ReplicaState& replica, Role& role, const Scrubber& scrubber, Syncer& syncer)
      : replica_(replica), role_(role), scrubber_(scrubber), syncer_(syncer) {}

  // For a replica that is about to lead. If an election has lost records that the bucket has, the
  // log starts over after them. Returns false until the role can begin.
  bool JoinTier();
  void Report();
  void Advance() {
    if (replica_.partition.tier) FollowTier();
  }

 private:
  void FollowTier();
  bool Joins() const;
  void Describe(const Leader& leader, LedLog* report);
  std::optional<Offset> BeginsAt(const Leader& leader) const;
  Duration MeasureLag();

  ReplicaState& replica_;
  Role& role_;
  const Scrubber& scrubber_;
  Syncer& syncer_;
  // The next report is due when one of these changes, or the sync has ended.
  int64_t reported_revision_ = 0;
  Offset reported_deleted_{0};
  std::optional<Offset> awaited_sync_;
  // When the records below each offset were first seen to be stable.
  std::vector<std::pair<Offset, MonotonicTime>> seen_;
};

}  // namespace catamaran::broker
