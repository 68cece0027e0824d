// The rules for configurations (diss. 4; types.h explains the citations): voters, majorities, and
// the effects of a change.
#pragma once

#include <deque>
#include <functional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "raft/core/types.h"

namespace catamaran::raft {

// One step of a change. All steps of a change take effect together.
struct AddLearner {
  Member member;
};
struct PromoteLearner {
  ReplicaId id;
};
struct DemoteVoter {
  ReplicaId id;
};
struct RemoveMember {
  ReplicaId id;
};
struct SetEndpoints {  // of an existing member
  Member member;
};
using MembershipStep =
    std::variant<AddLearner, PromoteLearner, DemoteVoter, RemoveMember, SetEndpoints>;
using MembershipChange = std::vector<MembershipStep>;

bool IsVoter(const Membership& membership, const ReplicaId& id);  // of either set
bool IsIncomingVoter(const Membership& membership, const ReplicaId& id);
bool IsLearner(const Membership& membership, const ReplicaId& id);
const Member* FindMember(const Membership& membership, const ReplicaId& id);  // null: none
bool WasRemoved(const Membership& membership, const ReplicaId& id);
std::vector<ReplicaId> AllIds(const Membership& membership);  // sorted, once each

// OK if it is sorted without duplicates, within the limits of config.h, and no replica is in two
// lists, except for voters of both sets. An empty membership is valid: that of a replica that
// hasn't joined.
absl::Status Validate(const Membership& membership);

// Applies `change` to `from`, which must not be joint. The result is joint if the voters differ.
// Fails if a step names an unknown member, adds an existing or a removed one, if two voters would
// have the same node id, or if a limit is exceeded.
absl::StatusOr<Membership> ApplyChange(const Membership& from, const MembershipChange& change);
Membership LeaveJoint(const Membership& joint);

// Whether a majority agrees, of both sets when joint. An empty membership never agrees.
bool HasQuorum(const Membership& membership, absl::FunctionRef<bool(const ReplicaId&)> agrees);
// The highest index that a majority has reached, of both sets when joint.
LogIndex QuorumIndex(const Membership& membership,
                     absl::FunctionRef<LogIndex(const ReplicaId&)> match);

// All memberships in the log, with their indexes. Owner: one Raft.
class MembershipHistory {
 public:
  MembershipHistory(LogIndex index, Membership membership) {
    items_.emplace_back(index, std::move(membership));
  }

  // In force: the last one, committed or not (§6).
  const Membership& latest() const { return items_.back().second; }
  LogIndex latest_index() const { return items_.back().first; }
  // In force at `index`, which isn't before the oldest.
  const Membership& At(LogIndex index) const { return ItemAt(index).second; }

  void Append(LogIndex index, Membership membership);
  void TruncateFrom(LogIndex index);  // removes those at or after it
  void ForgetBefore(LogIndex index);  // keeps what is in force at `index`, and all after
  void Reset(LogIndex index, Membership membership);

 private:
  const std::pair<LogIndex, Membership>& ItemAt(LogIndex index) const;
  std::deque<std::pair<LogIndex, Membership>> items_;  // Invariant: not empty, indexes rise
};

}  // namespace catamaran::raft
