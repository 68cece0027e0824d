// The roles of a replica. Each role is a type with its own fields and events. Only
// ReplicaParts::BeginRole() and EndRole() change the role, and always by way of Idle:
//
//   Idle -> Leader, Follower   the metadata says so, the log is open, and no truncation is running
//   Leader, Follower -> Idle   another leader or leader epoch; the replica is removed or added
//   Follower -> Idle           the replica closes. A leader still acknowledges what it has written
#pragma once

#include <variant>

#include "broker/replica/core/follower.h"
#include "broker/replica/core/idle.h"
#include "broker/replica/core/leader.h"
#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

inline Leader* AsLeader(Role& role) { return std::get_if<Leader>(&role); }
inline const Leader* AsLeader(const Role& role) { return std::get_if<Leader>(&role); }
inline Follower* AsFollower(Role& role) { return std::get_if<Follower>(&role); }
inline const Follower* AsFollower(const Role& role) { return std::get_if<Follower>(&role); }

// A follower's is empty.
inline const InSync& InSyncOf(const Role& role) {
  if (const Leader* leader = AsLeader(role)) return leader->in_sync();
  if (const Idle* idle = std::get_if<Idle>(&role)) return idle->in_sync();
  static const InSync* const kEmpty = new InSync(kNoBroker);
  return *kEmpty;
}

}  // namespace catamaran::broker
