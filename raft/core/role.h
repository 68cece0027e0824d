// The roles of a replica. Roles are values. Raft changes them only in its Become...() functions,
// which CHECK this table:
//
// clang-format off
//   from \ to       Follower       PreCandidate   Candidate        Leader
//   Follower        any time       timed out      told to (3.10)   no
//   PreCandidate    any time       timed out      pre-vote won     no
//   Candidate       any time       timed out      no               election won
//   Leader          any time       no             no               no
// clang-format on
//
// "3.10" is section 3.10 of the dissertation (types.h): a transfer of the leadership. A sole voter
// changes from Follower to Candidate directly, since it needs no other votes.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "base/clock.h"
#include "raft/core/output.h"
#include "raft/core/progress.h"
#include "raft/core/types.h"

namespace catamaran::raft {

// Also learners, and replicas that belong to no group yet.
struct Follower {
  std::optional<ReplicaId> leader;  // of the current term, if known
  MonotonicTime election_deadline;
};

struct PreCandidate {
  std::map<ReplicaId, bool> votes;  // granted or not
  MonotonicTime election_deadline;
};

struct Candidate {
  std::map<ReplicaId, bool> votes;  // includes its own vote when that is durable
  bool transfer = false;
  MonotonicTime election_deadline;
};

// A linearizable read that waits for proof that this is still the leader (diss. 6.4).
struct WaitingRead {
  RequestId id = 0;
  std::optional<ReplicaId> asked_by;  // a follower; nullopt: this node's driver
  uint64_t nonce = 0;                 // of the follower
  LogIndex index;
  uint64_t round = 0;  // the heartbeat round that must be answered; 0: not begun
};

// A change of the voters that isn't in the log yet. It waits for proof that the new voters can
// store entries (R15 in docs/invariants.md).
struct WaitingChange {
  RequestId id = 0;
  Membership to;
  LogIndex probe;          // of a no-op that was appended when the change was proposed
  MonotonicTime deadline;  // then the change is rejected
};

struct Transfer {
  ReplicaId target;
  MonotonicTime deadline;  // then the transfer is cancelled, and proposals are accepted again
  bool told = false;       // TimeoutNow was sent
};

struct Leader {
  std::map<ReplicaId, Progress> peers;  // all other members
  LogIndex term_start;  // index of its no-op; when it's committed, so is an entry of its own term
  MonotonicTime since;
  MonotonicTime heartbeat_due;     // moves with each round, also of those for reads
  MonotonicTime quorum_check_due;  // doesn't move with rounds
  uint64_t round = 0;              // the last heartbeat round that was begun
  std::vector<WaitingRead> reads;
  std::optional<WaitingChange> change;
  std::optional<Transfer> transfer;
  std::optional<ReplicaId> transferred_to;  // tried last
  size_t uncommitted_bytes = 0;             // of entries appended in this term
};

using Role = std::variant<Follower, PreCandidate, Candidate, Leader>;
enum class RoleName : uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };
const char* ToString(RoleName name);

}  // namespace catamaran::raft
