// A leader whose log has lost the producer state of deleted batches gets it from a follower. Until
// then it stages no batch, which might be a retry of one of them (X1 in docs/invariants.md).
#pragma once

#include <map>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class ProducerSearch {
 public:
  explicit ProducerSearch(ReplicaState& replica);

  // The follower has truncated its log, so it knows of no other batches. It might lack some state
  // itself, for example because it has truncated below its checkpoint.
  void Ask(BrokerId follower, uint64_t session, bool knows_all);
  // False: the answer is malformed.
  bool OnAnswer(BrokerId from, const ProducersAnswer& answer);
  // Returns true if the search has ended now. Once a produce or a follower waits, the other
  // replicas have kAbsentAfter to answer.
  bool Advance(bool produces_wait);

 private:
  struct Asked {
    bool knows_all = false;
    ProducerId after = kNoProducerId;
    bool has_told_all = false;
  };

  ReplicaState& replica_;
  std::map<BrokerId, Asked> asked_;
  MonotonicTime ends_;
};

}  // namespace catamaran::broker
