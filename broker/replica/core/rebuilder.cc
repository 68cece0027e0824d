#include "broker/replica/core/rebuilder.h"

#include "base/error.h"
#include "broker/replica/core/in_sync.h"
#include "broker/replica/core/replica_limits.h"

namespace catamaran::broker {

void Consent::Ask(ReplicaState& replica) {
  last_asked_ = ++replica.last_session;
  if (first_asked_ == 0) first_asked_ = last_asked_;
  replica.SendToLeader(replica.partition.leader, RebuildRequest{last_asked_, replica.epoch()});
}

// Any answer in this epoch is valid: this replica hasn't followed since its first request.
void Consent::Take(const ReplicaState& replica, BrokerId from, const RebuildAnswer& answer) {
  if (!replica.following() || from != replica.partition.leader || last_asked_ == 0) return;
  granted_ |= answer.session >= first_asked_ && answer.session <= last_asked_;
}

// Whether opening the log failed with a disk error. Such a log can't be repaired in place.
bool Rebuilder::IsUnreadable() const {
  return replica_.phase == ReplicaPhase::kFailed &&
         ReasonOf(replica_.refusal) == Reason::kStorageFailed;
}

// If other replicas have the log, opening is tried a few times, and once more before the log is
// deleted: the whole disk might have had a temporary problem.
bool Rebuilder::MayOpenAgain() const {
  if (!IsUnreadable()) return false;
  if (replica_.leading() && OthersMayLead(replica_.partition) && !nobody_takes_over_) return false;
  return !replica_.following() || failed_openings_ < kFailedOpeningsMax ||
         (consent_.granted() && failed_openings_ == kFailedOpeningsMax);
}

bool Rebuilder::IsDamaged() const {
  const bool settled = replica_.phase == ReplicaPhase::kFailed || replica_.serving();
  if (!settled) return false;
  if (IsUnreadable()) return failed_openings_ >= kFailedOpeningsMax;
  const absl::Status& health = replica_.log == nullptr ? replica_.refusal : replica_.log->health();
  return !health.ok() && ReasonOf(health) == Reason::kCorruptLog;
}

// The leader might be about to add this replica to the in-sync set, based on its earlier reports.
// So the leader must discard those reports before the log is deleted.
void Rebuilder::MaybeAskForRebuild() {
  if (IsDamaged() && !consent_.granted()) consent_.Ask(replica_);
}

bool Rebuilder::needs_rebuild() const {
  return consent_.granted() && IsDamaged() && !MayOpenAgain() && is_dispensable();
}

bool Rebuilder::is_dispensable() const {
  return replica_.following() &&
         !metadata::Holds(replica_.partition.in_sync_replicas, replica_.self) &&
         !metadata::Holds(replica_.partition.eligible_leader_replicas, replica_.self) &&
         !metadata::Holds(replica_.partition.last_known_eligible, replica_.self);
}

}  // namespace catamaran::broker
