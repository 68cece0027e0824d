// Asks the other replicas for the batches at one damaged place, and keeps their refusals. A leader
// asks all of them, in sync or not. A follower is connected only to its leader, which asks the
// others in its turn. Owned by a Repair.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "broker/replica/core/replica_state.h"
#include "broker/replica/core/ruling.h"

namespace catamaran::broker {

class Inquiry {
 public:
  using Verdict = BatchAnswer::Verdict;

  explicit Inquiry(ReplicaState& replica) : replica_(replica) {}

  // For the next place. Its first request goes only to the replica that has helped last.
  void Begin();
  // Asks those that haven't refused, and those that might have repaired their own damage since.
  void Ask(BatchRequest request);
  // nullopt: the answer is for another request, or was damaged on its way. Empty: a refusal.
  std::optional<storage::BoundBatches> Take(BrokerId from, BatchAnswer answer);
  // The batches of the last answer don't fit into this log.
  void OnMisfit();
  // Those batches are of an epoch that nothing names, so the damaged bytes must prove them.
  bool needs_proof() const;

  // Before a batch is given up: lets those answer once more that might have it after all. False:
  // there are none, or they have had that chance.
  bool Reopen();
  bool is_reopened() const;  // one of them hasn't answered yet

  metadata::BrokerList Awaited() const;
  // Whether a large message of a replica that still has to answer was on its way after `since`.
  bool IsArriving(MonotonicTime since) const;
  bool HasRefusal(Verdict verdict) const;
  // The first later offset that a replica with the same damage can read, as far as they have said.
  Offset damaged_to() const;
  std::vector<Witness> Witnesses() const;

 private:
  struct Refusal {
    Verdict verdict = Verdict::kCompacted;
    LogMark end;  // of its log
    bool is_clean = false;
    Offset damaged_to{0};
    // The epoch of its batch at that offset, if this log doesn't know the right one.
    LeaderEpoch offers = kNoLeaderEpoch;
    bool is_declined = false;  // nothing has proven that batch
    bool is_reopened = false;
  };

  bool IsAsked(BrokerId id) const;
  bool IsAwaited(BrokerId id) const;
  void Refuse(BrokerId from, const Refusal& refusal);

  ReplicaState& replica_;
  BatchRequest request_;  // the last one. Its session is 0 if no answer counts now
  std::map<BrokerId, Refusal> refusals_;
  BrokerId helper_ = kNoBroker;  // has given the last batches
  Refusal if_misfit_;            // what that answer amounts to otherwise
  bool asks_only_helper_ = false;
  bool has_reopened_ = false;  // for this place
};

}  // namespace catamaran::broker
