// A leader whose log has lost the producer state of deleted batches gets it from a follower. Until
// then it stages no batch, which might be a retry of one of them (X1 in docs/invariants.md).
#pragma once

#include <map>
#include <set>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class ProducerSearch {
 public:
  explicit ProducerSearch(ReplicaState& replica);

  // A follower has reported its first position, so it has the state, and no other batches.
  void Ask(BrokerId follower, uint64_t session);
  // False: the answer is malformed.
  bool OnAnswer(BrokerId from, const ProducersAnswer& answer);
  void OnFollowerLacksIt(BrokerId follower) { lacking_.insert(follower); }
  // Ends the search if nobody is left to wait for. Once a produce or a follower waits, absent
  // replicas have kAbsentAfter to return.
  void Advance(bool produces_wait);

 private:
  ReplicaState& replica_;
  std::map<BrokerId, ProducerId> asked_after_;
  std::set<BrokerId> lacking_;
  MonotonicTime ends_;
};

}  // namespace catamaran::broker
