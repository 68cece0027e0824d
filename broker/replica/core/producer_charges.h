// Counts the producers that a leader has admitted to its log in their owners' budgets, until the
// log forgets them or the leader's role ends. The log itself knows no owners.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "base/budget.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class ProducerCharges {
 public:
  explicit ProducerCharges(ReplicaState& replica) : replica_(replica) {}
  ~ProducerCharges();
  ProducerCharges(const ProducerCharges&) = delete;
  ProducerCharges& operator=(const ProducerCharges&) = delete;

  // Call it when no write is in flight, before the batch is staged. kLimitExceeded: its producer is
  // new here, and its owner has no room.
  absl::Status Admit(const ProduceCommand& command);
  // Call it when the admitted batches are written or rejected. Releases the new producers of which
  // the log has no batch.
  void ReleaseRejected();
  // Releases the producers that the log doesn't know, now and then.
  void OnTick();

 private:
  ReplicaState& replica_;
  LedgerRef ledger_;                                                // null until the first charge
  std::map<std::string, absl::flat_hash_set<ProducerId>> charged_;  // by owner; none is empty
  // Charged since ReleaseRejected, with their owners: at most the batches of one write.
  std::vector<std::pair<std::string, ProducerId>> unconfirmed_;
  MonotonicTime look_at_;
};

}  // namespace catamaran::broker
