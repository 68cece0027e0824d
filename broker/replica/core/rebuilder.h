// Decides what becomes of a log that can't be opened or repaired: it is opened again, or deleted
// and copied again with the leader's consent. Such a log might not be open, so this needs no role.
#pragma once

#include <cstdint>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

// A follower's request to give up batches, and whether this epoch's leader has granted it.
class Consent {
 public:
  void Ask(ReplicaState& replica);
  void Take(const ReplicaState& replica, BrokerId from, const RebuildAnswer& answer);
  bool granted() const { return granted_; }
  bool Awaits(uint64_t request) const { return !granted_ && request == last_asked_; }

 private:
  uint64_t first_asked_ = 0;  // the numbers of the first and the last RebuildRequest; 0: none
  uint64_t last_asked_ = 0;
  bool granted_ = false;
};

class Rebuilder {
 public:
  explicit Rebuilder(ReplicaState& replica) : replica_(replica) {}

  void OnOpened() {
    failed_openings_ = 0;
    consent_ = {};  // it could be read after all
  }
  void OnDiskErrorAtOpening() { ++failed_openings_; }
  void OnOpeningAgain() { nobody_takes_over_ = false; }
  void OnProposalRefused() { nobody_takes_over_ = IsUnreadable(); }
  void OnNewEpoch() { consent_ = {}; }
  void MaybeAskForRebuild();  // while another replica leads
  void OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer) {
    consent_.Take(replica_, from, answer);
  }
  bool Awaits(uint64_t request) const { return consent_.Awaits(request); }
  void OnLogKept() { consent_ = {}; }

  bool MayOpenAgain() const;
  bool needs_rebuild() const;   // see ReplicaCore
  bool is_dispensable() const;  // the same

 private:
  bool IsUnreadable() const;
  bool IsDamaged() const;

  ReplicaState& replica_;
  Consent consent_;
  int failed_openings_ = 0;         // consecutive, caused by disk errors
  bool nobody_takes_over_ = false;  // no other replica can replace this leader: retry opening
};

}  // namespace catamaran::broker
