// Membership changes (§6, diss. 4): their preconditions, and how a joint configuration is entered
// and left.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "raft/core/encoding.h"
#include "raft/core/raft.h"

namespace catamaran::raft {
namespace {

// A voter that needs more election timeouts to store an entry counts as unable to store it.
constexpr int kStoreTimeoutsMax = 3;

}  // namespace

const Membership& Raft::ProposedMembership() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && leader->change ? leader->change->to : membership();
}

bool Raft::changing() const {
  return ProposedMembership().is_joint() || membership_index() > commit_;
}

// R13, R18 (invariants.md): one change at a time, and none before an entry of the leader's own term
// is committed. (This is the erratum of the single-server change: otherwise two leaders could each
// have a change that the other lacks.)
RejectReason Raft::CheckChange(const Leader& leader) const {
  if (leader.transfer) return RejectReason::kTransferring;
  if (commit_ < leader.term_start) return RejectReason::kNoCommitInTerm;
  return changing() ? RejectReason::kChangeInProgress : RejectReason::kNone;
}

// Whether a member is reachable, as far as its leader can know. Every member answers each
// heartbeat, however high the latency is. So a member that has missed several might have failed
// permanently. The same applies after its stream was closed, until it's heard from again. A
// member whose disk is full or hangs answers only heartbeats.
bool Raft::Answers(const Leader& leader, const ReplicaId& id) const {
  if (id == config_.self) return true;
  const auto it = leader.peers.find(id);
  if (it == leader.peers.end() || !it->second.heard_at) return false;
  if (it->second.BehindFor(now_) >= kStoreTimeoutsMax * config_.election_timeout_min) return false;
  const MonotonicTime heard_at = *it->second.heard_at;
  const bool closed = it->second.closed_at && heard_at <= *it->second.closed_at;
  return !closed && now_ - heard_at < config_.election_timeout_min / 2;
}

// R15: a new voter must have caught up, and a majority of the new voters must answer. Otherwise the
// change would only stop the group.
RejectReason Raft::CheckNewVoters(const Leader& leader, const Membership& to) const {
  if (!to.is_joint()) return RejectReason::kNone;
  for (const Member& voter : to.voters) {
    if (IsVoter(membership(), voter.id)) continue;
    auto it = leader.peers.find(voter.id);
    if (it == leader.peers.end() || !it->second.IsCaughtUp(config_, now_)) {
      return RejectReason::kNotCaughtUp;
    }
  }
  Membership incoming;
  incoming.voters = to.voters;
  const bool reachable =
      HasQuorum(incoming, [&](const ReplicaId& id) { return Answers(leader, id); });
  return reachable ? RejectReason::kNone : RejectReason::kUnreachable;
}

void Raft::ProposeMembership(MonotonicTime now, RequestId id, const MembershipChange& change) {
  Advance(now);
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return RejectProposal(id, RejectReason::kNotLeader);
  if (const RejectReason reason = CheckChange(*leader); reason != RejectReason::kNone) {
    return RejectProposal(id, reason);
  }
  absl::StatusOr<Membership> to = ApplyChange(membership(), change);
  if (!to.ok()) return RejectProposal(id, RejectReason::kInvalidChange);
  if (const RejectReason reason = CheckNewVoters(*leader, *to); reason != RejectReason::kNone) {
    return RejectProposal(id, reason);
  }
  if (to->is_joint()) {
    AppendToLog(Entry{log_.last() + 1, term(), EntryKind::kNoOp, Buffer()});
    leader->change = WaitingChange{id, *std::move(to), log_.last(),
                                   now_ + kStoreTimeoutsMax * config_.election_timeout_min};
    return;
  }
  AppendMembership(leader, *to);
  proposals_.push_back({id, log_.end(), std::nullopt});
}

// R15: a joint configuration is in force once it's appended, and nothing is committed without the
// new voters from then on. Earlier answers don't prove that these voters still have their disks,
// and answers to heartbeats don't prove that the disks accept writes. Storing the probe proves
// both.
void Raft::MaybeEndWaitingChange() {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr || !leader->change) return;
  const LogIndex stored =
      QuorumIndex(leader->change->to, [&](const ReplicaId& id) { return MatchOf(*leader, id); });
  const bool proved = stored >= leader->change->probe;
  if (!proved && now_ < leader->change->deadline) return;
  const WaitingChange change = *std::exchange(leader->change, std::nullopt);
  RejectReason reason = proved ? CheckChange(*leader) : RejectReason::kUnreachable;
  if (reason == RejectReason::kNone) reason = CheckNewVoters(*leader, change.to);
  if (reason != RejectReason::kNone) return RejectProposal(change.id, reason);
  AppendMembership(leader, change.to);
  proposals_.push_back({change.id, log_.end(), std::nullopt});
}

void Raft::TellIfRemoved(const ReplicaId& id) {
  if (role() != RoleName::kLeader || membership_index() > commit_) return;
  if (WasRemoved(membership(), id)) SendTo(id, NotMember{commit_});
}

void Raft::AppendMembership(Leader* leader, const Membership& membership) {
  AppendToLog(Entry{log_.last() + 1, term(), EntryKind::kMembership,
                    Buffer::FromString(EncodeMembership(membership))});
  AdoptPeers(leader);
}

// The leader replicates to the members of the latest membership.
void Raft::AdoptPeers(Leader* leader) {
  std::erase_if(leader->peers,
                [&](const auto& peer) { return FindMember(membership(), peer.first) == nullptr; });
  for (const ReplicaId& id : AllIds(membership())) {
    if (id != config_.self) leader->peers.try_emplace(id, log_.last() + 1, now_);
  }
  if (leader->transfer && !leader->peers.contains(leader->transfer->target)) {
    leader->transfer.reset();
  }
}

// Also called when later entries are committed: a leader that inherits a joint configuration leaves
// it only after an entry of its own term (R14 in invariants.md).
void Raft::OnMembershipCommitted() {
  auto* leader = std::get_if<Leader>(&role_);
  const bool is_member = FindMember(membership(), config_.self) != nullptr;
  if (was_member_ && !is_member) output_.removed = true;
  was_member_ = was_member_ || is_member;
  if (leader == nullptr || commit_ < leader->term_start) return;
  if (membership().is_joint()) {
    if (membership_index() <= commit_) AppendMembership(leader, LeaveJoint(membership()));
    return;
  }
  if (IsVoter(membership(), config_.self)) return;
  // Diss. 4.2.2: this leader has led until the configuration without itself was committed. A voter
  // with the complete log can take over without waiting for a timeout.
  for (const Member& voter : membership().voters) {
    if (MatchOf(*leader, voter.id) == log_.last()) {
      SendTo(voter.id, TimeoutNow{});
      break;
    }
  }
  BecomeFollower(term(), std::nullopt);
}

}  // namespace catamaran::raft
