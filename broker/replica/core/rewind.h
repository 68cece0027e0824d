// A *rewind* removes the records that a mirror's source lacks (broker/mirror/README.md). The leader
// cuts its log, and the others follow as after an unclean election. Each sets its records aside.
#pragma once

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

// Then retention keeps its records, and no upload puts them beyond a rewind.
inline bool MightBeRewound(const ReplicaState& replica) {
  const auto& feed = replica.partition.feed;
  return replica.config.follows_mirror && feed &&
         (feed->join.step != metadata::Joining::kDone || feed->stop.cut_to >= Offset(0));
}

// Whether the log still has records that a rewind has given up.
inline bool PrecedesRewind(const ReplicaState& replica) {
  const auto& feed = replica.partition.feed;
  return feed && replica.partition.unclean_epoch >= feed->join.parted.epoch &&
         replica.log->last_epoch() < feed->join.parted.epoch &&
         replica.log->end() > feed->join.parted.end;
}

// A promotion cancels it.
inline bool HasToCut(const ReplicaState& replica) {
  return replica.config.follows_mirror && replica.leading() && PrecedesRewind(replica) &&
         replica.partition.feed->join.step == metadata::Joining::kCutting;
}

}  // namespace catamaran::broker
