// Decides what becomes of a log that can't be opened or repaired: it is opened again, or deleted
// and copied again with the leader's consent. Such a log might not be open, so this needs no role.
#pragma once

#include <cstdint>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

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
  void OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer);
  bool Awaits(uint64_t request) const {
    return !consent_.granted && request == consent_.last_asked;
  }
  void OnLogKept() { consent_ = {}; }

  bool MayOpenAgain() const;
  bool needs_rebuild() const;   // see ReplicaCore
  bool is_dispensable() const;  // the same

 private:
  // Of this epoch's leader.
  struct Consent {
    uint64_t first_asked = 0;  // the numbers of the first and the last RebuildRequest; 0: none
    uint64_t last_asked = 0;
    bool granted = false;
  };

  bool IsUnreadable() const;
  bool IsDamaged() const;

  ReplicaState& replica_;
  Consent consent_;
  int failed_openings_ = 0;         // consecutive, caused by disk errors
  bool nobody_takes_over_ = false;  // no other replica can replace this leader: retry opening
};

}  // namespace catamaran::broker
