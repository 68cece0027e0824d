#include "broker/front/api/quorum_api.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/error.h"

namespace catamaran::broker {
namespace {

using raft::MemberView;
using raft::NodeState;
using raft::RaftNodeStatus;
using raft::ReplicaId;
using raft::RoleName;

// A transfer takes up to one election timeout, and the election that it starts takes another.
constexpr int kTransferTimeouts = 3;

int64_t ToMilliseconds(Duration duration) { return duration / std::chrono::milliseconds(1); }

v1::QuorumNodeState EncodeState(NodeState state) {
  switch (state) {
    case NodeState::kOpening:
      return v1::QUORUM_NODE_STATE_OPENING;
    case NodeState::kFounding:
      return v1::QUORUM_NODE_STATE_FOUNDING;
    case NodeState::kRunning:
      return v1::QUORUM_NODE_STATE_RUNNING;
    case NodeState::kFailed:
      return v1::QUORUM_NODE_STATE_FAILED;
    case NodeState::kStopped:
      return v1::QUORUM_NODE_STATE_STOPPED;
  }
  return v1::QUORUM_NODE_STATE_UNSPECIFIED;
}

v1::QuorumRole EncodeRole(RoleName role) {
  switch (role) {
    case RoleName::kFollower:
      return v1::QUORUM_ROLE_FOLLOWER;
    case RoleName::kPreCandidate:
      return v1::QUORUM_ROLE_PRE_CANDIDATE;
    case RoleName::kCandidate:
      return v1::QUORUM_ROLE_CANDIDATE;
    case RoleName::kLeader:
      return v1::QUORUM_ROLE_LEADER;
  }
  return v1::QUORUM_ROLE_UNSPECIFIED;
}

bool Leads(const RaftNodeStatus& status) {
  return status.state == NodeState::kRunning && status.role == RoleName::kLeader;
}

// A change is under way: the voters are joint, or the last step isn't committed yet.
bool Changes(const raft::Raft& core) {
  return core.membership().is_joint() || core.membership_index() > core.commit();
}

absl::Status Invalid(const std::string& sentence, ErrorMetadata metadata) {
  return MakeError(Reason::kInvalidArgument, sentence, std::move(metadata));
}

absl::Status NoSuchMember(BrokerId node, const std::vector<MemberView>& members) {
  const std::string ids = absl::StrJoin(members, ", ", [](std::string* out, const MemberView& m) {
    absl::StrAppend(out, m.member.id.node.value());
  });
  return Invalid(absl::StrCat("No member of the metadata quorum matches broker id ", node.value(),
                              ". The members are ", ids, ". A broker becomes a learner when it is ",
                              "started with cluster.seeds."),
                 {{"node_id", absl::StrCat(node.value())}, {"members", ids}});
}

absl::Status Ambiguous(BrokerId node, const std::vector<const MemberView*>& found) {
  const std::string directories =
      absl::StrJoin(found, ", ", [](std::string* out, const MemberView* m) {
        absl::StrAppend(out, m->member.id.directory.uuid.ToString());
      });
  return Invalid(absl::StrCat(found.size(), " members have the broker id ", node.value(),
                              ", with the directories ", directories, ". Set `directory_id`, too."),
                 {{"node_id", absl::StrCat(node.value())}, {"directories", directories}});
}

// The time since the last contact with a majority of the voters; nullopt: no such contact yet.
std::optional<Duration> MajorityHeard(const RaftNodeStatus& status) {
  std::vector<Duration> silences;
  size_t voters = 0;
  for (const MemberView& view : status.members) {
    if (!view.voter) continue;
    ++voters;
    if (view.member.id == status.self) {
      silences.push_back(Duration(0));
    } else if (view.silent_for.has_value()) {
      silences.push_back(*view.silent_for);
    }
  }
  const size_t majority = voters / 2 + 1;
  if (status.joint || silences.size() < majority) return std::nullopt;
  std::sort(silences.begin(), silences.end());
  return silences[majority - 1];
}

absl::Status NodeIsGone(Reason reason) {
  return MakeError(reason, "This broker is shutting down. Ask another broker.");
}

}  // namespace

// ---- requests ----

void QuorumApi::DescribeQuorum(const CallContext&, v1::DescribeQuorumRequest request,
                               Reply<v1::DescribeQuorumResponse> reply) {
  // A timer and not a task, so that the node's due timers run first. Otherwise a process that was
  // paused could report a leader that it is about to give up.
  executor_->PostAt(
      clock_->Now(), [this, stale = request.stale(), reply = std::move(reply)]() mutable {
        if (node_ == nullptr) return reply(NodeIsGone(Reason::kShuttingDown));
        auto answer = [this](Reply<v1::DescribeQuorumResponse>* to) {
          v1::DescribeQuorumResponse response;
          *response.mutable_quorum() = View(node_->status());
          (*to)(std::move(response));
        };
        if (stale) return answer(&reply);
        if (absl::Status leads = CheckLeads(node_->status()); !leads.ok()) return reply(leads);
        // Confirms that this node is still the leader.
        node_->ReadIndex([this, answer,
                          reply = std::move(reply)](absl::StatusOr<raft::LogIndex> proof) mutable {
          absl::Status leads = proof.ok() ? CheckLeads(node_->status()) : Explain(proof.status());
          if (!leads.ok()) return reply(leads);
          answer(&reply);
        });
      });
}

template <class Request, class Response>
void QuorumApi::Serve(const CallContext& call, Verb verb, const Request& request,
                      Reply<Response> reply) {
  Ask ask{.verb = verb, .validate_only = request.validate_only(), .deadline = call.deadline};
  if (request.has_node_id()) ask.node = BrokerId(request.node_id());
  if (!request.directory_id().empty()) {
    const std::optional<Uuid> uuid = Uuid::FromString(request.directory_id());
    if (!uuid.has_value()) {
      return reply(Invalid(
          "directory_id isn't a valid UUID of 36 characters. Use the value from DescribeQuorum.",
          {{"field", "directory_id"}}));
    }
    ask.directory = DirectoryId{*uuid};
  }
  const bool must_name = verb != Verb::kTransfer || ask.directory.has_value();
  if (ask.node.has_value() ? ask.node->value() < 0 : must_name) {
    return reply(Invalid("node_id is missing or negative. Set it to the broker id of the member.",
                         {{"field", "node_id"}, {"limit", "0"}}));
  }
  executor_->Post([this, ask, reply = std::move(reply)]() mutable {
    Run(ask, [reply = std::move(reply)](absl::StatusOr<Outcome> outcome) mutable {
      if (!outcome.ok()) return reply(outcome.status());
      Response response;
      response.set_changed(outcome->changed);
      *response.mutable_quorum() = std::move(outcome->quorum);
      reply(std::move(response));
    });
  });
}

void QuorumApi::PromoteMember(const CallContext& call, v1::PromoteMemberRequest request,
                              Reply<v1::PromoteMemberResponse> reply) {
  Serve(call, Verb::kPromote, request, std::move(reply));
}
void QuorumApi::DemoteMember(const CallContext& call, v1::DemoteMemberRequest request,
                             Reply<v1::DemoteMemberResponse> reply) {
  Serve(call, Verb::kDemote, request, std::move(reply));
}
void QuorumApi::RemoveMember(const CallContext& call, v1::RemoveMemberRequest request,
                             Reply<v1::RemoveMemberResponse> reply) {
  Serve(call, Verb::kRemove, request, std::move(reply));
}
void QuorumApi::TransferLeadership(const CallContext& call, v1::TransferLeadershipRequest request,
                                   Reply<v1::TransferLeadershipResponse> reply) {
  Serve(call, Verb::kTransfer, request, std::move(reply));
}

// ---- checks ----

absl::Status QuorumApi::CheckLeads(const RaftNodeStatus& status) const {
  return Leads(status) ? absl::OkStatus() : NotLeading(status);
}

// OK if no change or transfer is in progress. The node checks this too, but validate_only needs the
// result beforehand.
absl::Status QuorumApi::CheckIdle() const {
  const raft::Raft& core = *node_->core();
  if (core.transferring()) {
    return MakeError(Reason::kLeaderUnknown,
                     "The quorum's leader is just changing. The request was rejected. Retry after "
                     "a short pause.");
  }
  if (Changes(core)) {
    return MakeError(Reason::kVersionMismatch,
                     "Another change of the quorum's members is in progress. The request was "
                     "rejected. Check the members, then retry.");
  }
  return absl::OkStatus();
}

// Call only on the leader.
absl::StatusOr<QuorumApi::Plan> QuorumApi::Check(const Ask& ask,
                                                 const RaftNodeStatus& status) const {
  CATAMARAN_RETURN_IF_ERROR(CheckIdle());
  int voters = 0;
  std::vector<const MemberView*> found;
  for (const MemberView& view : status.members) {
    voters += view.voter ? 1 : 0;
    if (ask.node != view.member.id.node) continue;
    if (!ask.directory.has_value() || *ask.directory == view.member.id.directory) {
      found.push_back(&view);
    }
  }
  const bool only_voter = voters == 1;
  if (!ask.node.has_value()) {
    if (!only_voter) return Plan{true, std::nullopt};
    return Invalid(
        "There is no other voter that could become the leader. Promote another member first.", {});
  }
  if (found.empty() && ask.verb == Verb::kRemove && ask.directory.has_value()) return Plan{};
  if (found.empty()) return NoSuchMember(*ask.node, status.members);
  if (found.size() > 1) return Ambiguous(*ask.node, found);
  const MemberView& view = *found.front();
  const ReplicaId& id = view.member.id;
  const std::string name = absl::StrCat("Broker ", id.node.value());
  const ErrorMetadata metadata = {{"node_id", absl::StrCat(id.node.value())},
                                  {"directory_id", id.directory.uuid.ToString()}};
  switch (ask.verb) {
    case Verb::kPromote: {
      if (view.voter) return Plan{};
      if (view.caught_up) break;
      ErrorMetadata lag = metadata;
      lag.emplace_back("lag_entries", absl::StrCat(view.lag_entries));
      lag.emplace_back("lag_ms", absl::StrCat(ToMilliseconds(view.lag_time)));
      return MakeError(Reason::kNotEnoughReplicas,
                       absl::StrCat(name, " hasn't caught up: it lags by ", view.lag_entries,
                                    " entries. Retry when it has caught up."),
                       std::move(lag));
    }
    case Verb::kDemote:
      if (!view.voter) return Plan{};
      [[fallthrough]];
    case Verb::kRemove:
      if (view.voter && only_voter) {
        return Invalid(absl::StrCat(name, " is the only voter. Promote another member first."),
                       metadata);
      }
      if (ask.verb == Verb::kRemove && may_remove_) CATAMARAN_RETURN_IF_ERROR(may_remove_(id));
      break;
    case Verb::kTransfer:
      if (id == status.self) return Plan{};
      if (view.voter) break;
      return Invalid(
          absl::StrCat(name, " is a learner and can't become the leader. Promote it first."),
          metadata);
  }
  return Plan{true, id};
}

// ---- changes ----

void QuorumApi::Run(const Ask& ask, Done done) {
  if (node_ == nullptr) return done(NodeIsGone(Reason::kShuttingDown));
  const RaftNodeStatus status = node_->status();
  if (absl::Status leads = CheckLeads(status); !leads.ok()) return done(leads);
  const absl::StatusOr<Plan> plan = Check(ask, status);
  if (!plan.ok()) return done(plan.status());
  if (!plan->changes || ask.validate_only) return done(Outcome{plan->changes, View(status)});
  if (ask.verb == Verb::kTransfer) return Transfer(ask, plan->target, std::move(done));
  Change(ask, *plan->target, std::move(done));
}

void QuorumApi::Change(const Ask& ask, const ReplicaId& member, Done done) {
  raft::MembershipChange change;
  switch (ask.verb) {
    case Verb::kPromote:
      change.push_back(raft::PromoteLearner{member});
      break;
    case Verb::kDemote:
      change.push_back(raft::DemoteVoter{member});
      break;
    case Verb::kRemove:
      change.push_back(raft::RemoveMember{member});
      break;
    case Verb::kTransfer:
      return Transfer(ask, member, std::move(done));
  }
  node_->ChangeMembership(
      std::move(change), [this, deadline = ask.deadline, done = std::move(done)](
                             absl::StatusOr<raft::LogPosition> committed) mutable {
        if (!committed.ok()) return done(Explain(committed.status()));
        AwaitSettled(std::min(deadline, clock_->Now() + kQuorumSettleMax), std::move(done));
      });
}

// The change is decided. Waits until its last step is committed, too, so that the next request sees
// the new members and the next change isn't rejected because of this one.
void QuorumApi::AwaitSettled(MonotonicTime until, Done done) {
  if (node_ == nullptr) return done(NodeIsGone(Reason::kOutcomeUnknown));
  const RaftNodeStatus status = node_->status();
  const MonotonicTime now = clock_->Now();
  if (!Leads(status) || !Changes(*node_->core()) || now >= until) {
    return done(Outcome{true, View(status)});
  }
  executor_->PostAt(now + kQuorumLookInterval, [this, until, done = std::move(done)]() mutable {
    AwaitSettled(until, std::move(done));
  });
}

void QuorumApi::Transfer(const Ask& ask, std::optional<ReplicaId> target, Done done) {
  if (absl::Status begun = node_->TransferLeadership(target); !begun.ok()) {
    return done(Explain(begun));
  }
  const Duration patience = kTransferTimeouts * node_->core()->config().election_timeout_min;
  AwaitLeader(std::min(ask.deadline, clock_->Now() + patience), target, std::move(done));
}

void QuorumApi::AwaitLeader(MonotonicTime until, std::optional<ReplicaId> target, Done done) {
  if (node_ == nullptr) return done(NodeIsGone(Reason::kOutcomeUnknown));
  const RaftNodeStatus status = node_->status();
  const MonotonicTime now = clock_->Now();
  const bool given_up = Leads(status) && !node_->core()->transferring();
  const bool led = !Leads(status) && status.leader.has_value() && *status.leader != status.self;
  if (led && (!target.has_value() || *target == *status.leader)) {
    return done(Outcome{true, View(status)});
  }
  if (led || given_up || now >= until || status.state != NodeState::kRunning) {
    const std::string leader =
        !status.leader.has_value()
            ? "no leader is known now"
            : absl::StrCat("broker ", status.leader->node.value(), " is the leader");
    return done(MakeError(Reason::kOutcomeUnknown,
                          absl::StrCat("The new leader wasn't elected in time: ", leader,
                                       ". Check the quorum before you repeat the request."),
                          {{"term", absl::StrCat(status.term.value())}}));
  }
  executor_->PostAt(now + kQuorumLookInterval,
                    [this, until, target, done = std::move(done)]() mutable {
                      AwaitLeader(until, target, std::move(done));
                    });
}

// ---- answers ----

absl::Status QuorumApi::Explain(const absl::Status& error) const {
  return ReasonOf(error) == Reason::kNotLeader ? NotLeading(node_->status()) : error;
}

absl::Status QuorumApi::NotLeading(const RaftNodeStatus& status) const {
  switch (status.state) {
    case NodeState::kOpening:
      return MakeError(
          Reason::kLeaderUnknown,
          "This broker is still opening its metadata store. Retry after a short pause.");
    case NodeState::kFounding:
      return MakeError(Reason::kLeaderUnknown,
                       absl::StrCat("This broker isn't in a cluster yet: ", status.founding));
    case NodeState::kFailed:
      return MakeError(
          Reason::kShuttingDown,
          absl::StrCat("This broker stopped taking part in the metadata quorum after a failure (",
                       std::string(status.failure.message()),
                       "). Send the request to another broker."));
    case NodeState::kStopped:
      return MakeError(Reason::kShuttingDown,
                       "This broker is stopping. Send the request to another broker.");
    case NodeState::kRunning:
      break;
  }
  const std::string term = absl::StrCat(status.term.value());
  if (!status.leader.has_value() || *status.leader == status.self) {
    return MakeError(Reason::kLeaderUnknown,
                     "This broker doesn't know a leader of the metadata quorum at the moment. "
                     "Retry after a short pause, or set `stale` for its local view.",
                     {{"term", term}});
  }
  const std::string node = absl::StrCat(status.leader->node.value());
  return MakeError(
      Reason::kNotLeader,
      absl::StrCat("Broker ", node, " leads the metadata quorum. Send the request there."),
      {{"leader", node},
       {"leader_address", client_address_(status.leader->node)},
       {"leader_epoch", term}});
}

v1::Quorum QuorumApi::View(const RaftNodeStatus& status) const {
  v1::Quorum quorum;
  quorum.set_node_id(status.self.node.value());
  quorum.set_directory_id(status.self.directory.uuid.ToString());
  if (!status.cluster.uuid.is_nil()) quorum.set_cluster_id(status.cluster.uuid.ToString());
  quorum.set_state(EncodeState(status.state));
  if (status.state == NodeState::kFounding) quorum.set_founding(status.founding);
  if (status.state == NodeState::kFailed) {
    quorum.set_failure(std::string(status.failure.message()));
  }
  quorum.set_storage_full(status.storage_full);
  quorum.set_removed(status.removed);
  quorum.set_last_refusal(status.last_refusal);
  const raft::Raft* core = node_->core();
  if (core == nullptr) return quorum;
  quorum.set_term(status.term.value());
  quorum.set_commit_index(status.commit.value());
  quorum.set_applied_index(status.applied.value());
  quorum.set_last_index(status.last.value());
  quorum.set_durable_index(status.durable.value());
  quorum.set_snapshot_index(status.snapshot.value());
  quorum.set_joint(status.joint);
  AddMembers(status, &quorum);
  if (status.state != NodeState::kRunning) return quorum;
  quorum.set_role(EncodeRole(status.role));
  if (!status.leader.has_value()) return quorum;
  v1::QuorumLeader* leader = quorum.mutable_leader();
  leader->set_node_id(status.leader->node.value());
  leader->set_directory_id(status.leader->directory.uuid.ToString());
  leader->set_address(client_address_(status.leader->node));
  // A follower gives up a leader after up to two timeouts without contact. A leader steps down
  // after one timeout without contact to a majority.
  Duration age_max = 2 * core->config().election_timeout_min;
  if (Leads(status)) age_max = std::min(age_max, MajorityHeard(status).value_or(age_max));
  quorum.set_leader_age_ms_max(ToMilliseconds(age_max));
  return quorum;
}

void QuorumApi::AddMembers(const RaftNodeStatus& status, v1::Quorum* quorum) const {
  const bool leads = Leads(status);
  for (const MemberView& view : status.members) {
    const ReplicaId& id = view.member.id;
    v1::QuorumMember* member = quorum->add_members();
    member->set_node_id(id.node.value());
    member->set_directory_id(id.directory.uuid.ToString());
    for (const std::string& endpoint : view.member.endpoints) member->add_endpoints(endpoint);
    member->set_address(client_address_(id.node));
    member->set_membership(view.voter ? v1::QUORUM_MEMBERSHIP_VOTER
                                      : v1::QUORUM_MEMBERSHIP_LEARNER);
    member->set_connected(view.connected);
    member->set_caught_up(leads && view.caught_up);
    member->set_phase(view.phase);
    if (leads || id == status.self) member->set_match_index(view.match.value());
    if (!leads) continue;
    member->set_lag_entries(view.lag_entries);
    member->set_lag_ms(ToMilliseconds(view.lag_time));
    if (view.silent_for.has_value()) member->set_silent_ms(ToMilliseconds(*view.silent_for));
  }
}

}  // namespace catamaran::broker
