// Elections: PreVote, the voters' part of CheckQuorum, and votes (§5.2, §5.4.1, diss. 4.2.3, 9.6).
#include <algorithm>

#include "base/check.h"
#include "raft/core/raft.h"

namespace catamaran::raft {

const char* ToString(RoleName name) {
  switch (name) {
    case RoleName::kFollower:
      return "follower";
    case RoleName::kPreCandidate:
      return "pre-candidate";
    case RoleName::kCandidate:
      return "candidate";
    case RoleName::kLeader:
      return "leader";
  }
  return "?";
}

MonotonicTime Raft::RandomElectionDeadline() {
  const int64_t least = config_.election_timeout_min.count();
  return now_ + Duration(random_.Between(least, 2 * least - 1));
}

// The next try after a lost election: soon, since a pre-vote doesn't disturb other nodes, but later
// each time, so that slow disks and networks get enough time.
MonotonicTime Raft::RandomRetryDeadline() {
  constexpr int kDoublingsMax = 16;
  const int64_t least = std::min(config_.election_timeout_min.count(),
                                 2 * config_.heartbeat_interval.count()
                                     << std::min(failed_elections_, kDoublingsMax));
  return now_ + Duration(random_.Between(least, 2 * least - 1));
}

void Raft::BecomeFollower(Term term, std::optional<ReplicaId> leader) {
  CATAMARAN_CHECK(term >= this->term(), "a node doesn't follow a leader of an older term");
  if (term > this->term()) SetHardState(term, std::nullopt);
  if (auto* follower = std::get_if<Follower>(&role_)) {
    follower->leader = leader;
    return;
  }
  if (auto* was_leader = std::get_if<Leader>(&role_)) {
    RefuseReads(was_leader);
    if (was_leader->change) RejectProposal(was_leader->change->id, RejectReason::kNotLeader);
    for (PendingProposal& proposal : proposals_) {
      if (!proposal.give_up) proposal.give_up = now_ + config_.election_timeout_min;
    }
  }
  role_ = Follower{leader, RandomElectionDeadline()};
}

void Raft::BecomePreCandidate() {
  CATAMARAN_CHECK(role() != RoleName::kLeader, "a leader doesn't campaign");
  PreCandidate role;
  role.votes[config_.self] = true;
  role.election_deadline = RandomRetryDeadline();
  role_ = std::move(role);
  for (const ReplicaId& id : AllIds(membership())) {
    if (id != config_.self && IsVoter(membership(), id)) {
      Send(id, Term(term().value() + 1), PreVoteRequest{log_.end()});
    }
  }
  CountPreVotes();
}

void Raft::BecomeCandidate(bool transfer) {
  CATAMARAN_CHECK(role() == RoleName::kPreCandidate || role() == RoleName::kFollower,
                  "candidates come from pre-candidates, or were told to campaign");
  SetHardState(Term(term().value() + 1), config_.self);
  vote_handle_ = last_handle_ + 1;
  Candidate role;
  role.transfer = transfer;
  role.election_deadline = RandomRetryDeadline();
  role_ = std::move(role);
  for (const ReplicaId& id : AllIds(membership())) {
    if (id != config_.self && IsVoter(membership(), id)) {
      SendTo(id, VoteRequest{log_.end(), transfer});
    }
  }
}

void Raft::BecomeLeader() {
  CATAMARAN_CHECK(role() == RoleName::kCandidate, "only an elected candidate leads");
  failed_elections_ = 0;
  incoming_.reset();
  leader_heard_at_.reset();
  Leader role;
  role.since = now_;
  role.quorum_check_due = now_ + config_.heartbeat_interval;
  role.term_start = log_.last() + 1;
  role_ = std::move(role);
  auto& leader = std::get<Leader>(role_);
  AdoptPeers(&leader);  // before the no-op, so that followers with a complete log get it first
  AppendToLog(Entry{log_.last() + 1, term(), EntryKind::kNoOp, Buffer()});
  BeginRound(&leader);
  MaybeCommit();
}

bool Raft::HearsLeader() const {
  if (role() == RoleName::kLeader) return true;
  return leader_heard_at_ && now_ - *leader_heard_at_ < config_.election_timeout_min;
}

void Raft::HearLeader(const ReplicaId& leader) {
  BecomeFollower(term(), leader);
  leader_heard_at_ = now_;
  failed_elections_ = 0;
  std::get<Follower>(role_).election_deadline = RandomElectionDeadline();
}

// A configuration is appended only after the one before it was committed (R13 in invariants.md). So
// only the last one of a log can be uncommitted, even though a restart forgets the commit index.
const Membership& Raft::CommittedMembership() const {
  return memberships_.At(std::max(commit_, membership_index() - 1));
}

// Diss. 4.2.2: a replica that loses its vote by a configuration that might not be committed still
// campaigns. It might be the only one with that entry, and then no other replica can be elected.
bool Raft::IsVoterNowOrBefore() const {
  return IsVoter(membership(), config_.self) || IsVoter(CommittedMembership(), config_.self);
}

void Raft::TickElection() {
  if (auto* follower = std::get_if<Follower>(&role_)) {
    if (now_ < follower->election_deadline) return;
    if (!MayCampaign()) {
      follower->leader.reset();
      follower->election_deadline = RandomElectionDeadline();
      return;
    }
    Campaign();
    return;
  }
  const MonotonicTime deadline = role() == RoleName::kPreCandidate
                                     ? std::get<PreCandidate>(role_).election_deadline
                                     : std::get<Candidate>(role_).election_deadline;
  if (now_ < deadline) return;
  ++failed_elections_;
  if (MayCampaign()) {
    Campaign();
  } else {
    BecomeFollower(term(), std::nullopt);
  }
}

void Raft::Campaign() {
  const Membership& group = membership();
  const bool alone =
      group.voters.size() == 1 && !group.is_joint() && IsIncomingVoter(group, config_.self);
  if (!alone) {
    BecomePreCandidate();
    return;
  }
  // A sole voter whose own vote isn't durable yet waits for it. A new term wouldn't help.
  if (auto* candidate = std::get_if<Candidate>(&role_)) {
    candidate->election_deadline = RandomElectionDeadline();
    return;
  }
  BecomeCandidate(false);
}

void Raft::CountPreVotes() {
  const auto& votes = std::get<PreCandidate>(role_).votes;
  const bool won = HasQuorum(membership(), [&](const ReplicaId& id) {
    auto it = votes.find(id);
    return it != votes.end() && it->second;
  });
  if (won) BecomeCandidate(false);
}

void Raft::CountVotes() {
  const auto& votes = std::get<Candidate>(role_).votes;
  const bool won = HasQuorum(membership(), [&](const ReplicaId& id) {
    auto it = votes.find(id);
    return it != votes.end() && it->second;
  });
  if (won) BecomeLeader();
}

void Raft::OnOwnVoteDurable() {
  std::get<Candidate>(role_).votes[config_.self] = true;
  CountVotes();
}

StepResult Raft::Handle(const ReplicaId& from, Term term, const PreVoteRequest& request) {
  if (HearsLeader()) return StepResult::kTaken;
  if (term > this->term() && LogIsAtLeast(request.last)) {
    Send(from, term, PreVoteReply{true});
  } else {
    SendTo(from, PreVoteReply{false});
  }
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId& from, Term term, const PreVoteReply& reply) {
  auto* role = std::get_if<PreCandidate>(&role_);
  if (role == nullptr) return StepResult::kTaken;
  if (reply.granted && term.value() != this->term().value() + 1) return StepResult::kTaken;
  role->votes[from] = reply.granted;
  CountPreVotes();
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId& from, Term term, const VoteRequest& request) {
  const bool free = !hard_state_.vote || *hard_state_.vote == from;
  const bool granted = free && LogIsAtLeast(request.last);
  if (granted) {
    if (hard_state_.vote != from) SetHardState(term, from);
    if (auto* follower = std::get_if<Follower>(&role_)) {
      follower->election_deadline = RandomElectionDeadline();
    }
  }
  SendTo(from, VoteReply{granted});
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId& from, Term, const VoteReply& reply) {
  auto* role = std::get_if<Candidate>(&role_);
  if (role == nullptr) return StepResult::kTaken;
  role->votes[from] = reply.granted;
  CountVotes();
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId& from, Term, const TimeoutNow&) {
  auto* follower = std::get_if<Follower>(&role_);
  if (follower == nullptr || follower->leader != from || !MayCampaign()) return StepResult::kTaken;
  BecomeCandidate(true);
  return StepResult::kTaken;
}

StepResult Raft::Handle(const ReplicaId&, Term, const NotMember& notice) {
  // A membership after `committed` might be newer than the sender's. One before it is either
  // committed or never will be.
  if (notice.committed < membership_index()) return StepResult::kTaken;
  removed_ = true;
  output_.removed = true;
  if (role() != RoleName::kLeader) BecomeFollower(term(), std::nullopt);
  return StepResult::kTaken;
}

}  // namespace catamaran::raft
