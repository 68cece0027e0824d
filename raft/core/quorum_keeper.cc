#include "raft/core/quorum_keeper.h"

#include <algorithm>

#include "base/check.h"
#include "raft/core/config.h"

namespace catamaran::raft {
namespace {

// Dead voters, and learners that can replace them, ordered by id.
struct Candidates {
  std::vector<ReplicaId> dead_voters;
  std::vector<ReplicaId> live_voters;  // without the leader
  std::vector<ReplicaId> ready_learners;
};

Candidates Sort(const QuorumKeeperConfig& config, const Membership& membership, Duration led_for,
                const std::vector<MemberStatus>& members) {
  Candidates sorted;
  for (const MemberStatus& member : members) {
    if (member.voter) {
      // A member whose disk is full or hangs still answers heartbeats, but stores nothing.
      const Duration gone = std::max(member.silent_for.value_or(led_for), member.behind_for);
      (gone >= config.dead_after ? sorted.dead_voters : sorted.live_voters).push_back(member.id);
      continue;
    }
    // If a node already votes with another directory, this one can't add a vote.
    const bool node_votes =
        std::any_of(membership.voters.begin(), membership.voters.end(),
                    [&](const Member& voter) { return voter.id.node == member.id.node; });
    if (member.caught_up && !node_votes) sorted.ready_learners.push_back(member.id);
  }
  return sorted;
}

// Replaces a dead voter. It stays as a learner, and can become a voter again.
MembershipChange Replace(const Candidates& candidates) {
  MembershipChange change;
  const size_t count = std::min(candidates.dead_voters.size(), candidates.ready_learners.size());
  for (size_t i = 0; i < count; ++i) {
    change.push_back(PromoteLearner{candidates.ready_learners[i]});
    change.push_back(DemoteVoter{candidates.dead_voters[i]});
  }
  return change;
}

}  // namespace

QuorumKeeper::QuorumKeeper(const QuorumKeeperConfig& config) : config_(config) {
  CATAMARAN_CHECK(config.target == 0 || (config.target >= 1 && config.target % 2 == 1 &&
                                         config.target <= static_cast<int>(kVotersMax)),
                  "the target is 0, 1, 3, 5 or 7");
}

std::optional<MembershipChange> QuorumKeeper::Advise(MonotonicTime now, const ReplicaId& self,
                                                     const Membership& membership, bool busy,
                                                     MonotonicTime since,
                                                     const std::vector<MemberStatus>& members) {
  const bool too_soon = advised_at_ && now - *advised_at_ < config_.pause;
  if (busy || too_soon || membership.is_joint() || !IsVoter(membership, self)) return std::nullopt;
  const Candidates candidates = Sort(config_, membership, now - since, members);
  const auto voters = static_cast<int>(membership.voters.size());
  const int target = config_.target != 0 ? config_.target : std::max(kVotersDefault, voters | 1);
  MembershipChange change;
  if (voters > target || (voters == target && voters % 2 == 0)) {
    // Dead voters first; among the living ones any but the leader.
    const auto& leaving =
        candidates.dead_voters.empty() ? candidates.live_voters : candidates.dead_voters;
    if (!leaving.empty()) change.push_back(DemoteVoter{leaving.back()});
  } else if (!candidates.dead_voters.empty() && !candidates.ready_learners.empty()) {
    change = Replace(candidates);
  } else if (voters < target) {
    // Aims for an odd number of voters: adds one to an even number, two to an odd one.
    const size_t missing = voters % 2 == 0 ? 1 : 2;
    for (size_t i = 0; i < missing && candidates.ready_learners.size() >= missing; ++i) {
      change.push_back(PromoteLearner{candidates.ready_learners[i]});
    }
  }
  if (change.empty()) return std::nullopt;
  advised_at_ = now;
  return change;
}

std::optional<MembershipChange> QuorumKeeper::Advise(MonotonicTime now, const Raft& raft) {
  const std::optional<MonotonicTime> since = raft.leader_since();
  if (!since) return std::nullopt;
  const bool busy = raft.transferring() || raft.changing();
  return Advise(now, raft.config().self, raft.membership(), busy, *since, raft.MemberStatuses());
}

}  // namespace catamaran::raft
