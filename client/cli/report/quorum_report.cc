#include "client/cli/report/quorum_report.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

using client::QuorumDescription;
using client::QuorumMember;
using client::QuorumNodeState;
using client::QuorumRole;

std::string_view RoleText(QuorumRole role) {
  switch (role) {
    case QuorumRole::kUnknown:
      return "unknown";
    case QuorumRole::kFollower:
      return "follower";
    case QuorumRole::kPreCandidate:
      return "pre_candidate";
    case QuorumRole::kCandidate:
      return "candidate";
    case QuorumRole::kLeader:
      return "leader";
  }
  return "unknown";
}

std::string_view StateText(QuorumNodeState state) {
  switch (state) {
    case QuorumNodeState::kUnknown:
      return "unknown";
    case QuorumNodeState::kOpening:
      return "opening";
    case QuorumNodeState::kFounding:
      return "founding";
    case QuorumNodeState::kRunning:
      return "running";
    case QuorumNodeState::kFailed:
      return "failed";
    case QuorumNodeState::kStopped:
      return "stopped";
  }
  return "unknown";
}

std::string NodeText(BrokerId node) { return std::to_string(node.value()); }

bool IsLeader(const QuorumDescription& quorum, const QuorumMember& member) {
  return quorum.leader.has_value() && quorum.leader->node_id == member.node_id &&
         quorum.leader->directory_id == member.directory_id;
}

std::string_view MembershipText(const QuorumMember& member) {
  return member.voter ? "voter" : "learner";
}

// "0.3 s": a duration in tenths of a second.
std::string Seconds(Duration duration) {
  return Cat(FormatFixed(std::chrono::duration<double>(duration).count(), 1), " s");
}

std::vector<BrokerId> VotersOf(const QuorumDescription& quorum) {
  std::vector<BrokerId> voters;
  for (const QuorumMember& member : quorum.members) {
    if (member.voter) voters.push_back(member.node_id);
  }
  return voters;
}

// "3 (1, 2, 3), tolerates 1 failure".
std::string VotersText(const std::vector<BrokerId>& voters) {
  std::vector<std::string> ids;
  for (BrokerId voter : voters) ids.push_back(NodeText(voter));
  const size_t spare = voters.empty() ? 0 : (voters.size() - 1) / 2;
  const std::string count = Cat(voters.size(), " (", Join(ids, ", "), ")");

  if (spare == 0) return Cat(count, ", tolerates no failure");
  return Cat(count, ", tolerates ", Plural(static_cast<int64_t>(spare), "failure"));
}

std::string MemberState(const QuorumDescription& quorum, const QuorumMember& member) {
  const bool self = member.node_id == quorum.node_id && member.directory_id == quorum.directory_id;
  if (self) return quorum.role == QuorumRole::kLeader ? "leads" : "answers";
  if (quorum.role != QuorumRole::kLeader) {
    // A member connects to others only when it has messages for them, but the leader is always in
    // contact.
    if (IsLeader(quorum, member)) return "in contact";
    return member.connected ? "connected" : "not connected";
  }
  if (member.phase == "excluded") return "rejected: its data is outdated";
  if (!member.connected) return "unreachable";
  if (member.phase == "snapshot") return "receiving a snapshot";
  return member.caught_up ? "caught up" : "catching up";
}

std::string LastContact(const QuorumDescription& quorum, const QuorumMember& member) {
  if (member.silent_for.has_value()) return Cat(Seconds(*member.silent_for), " ago");
  const bool asked = quorum.role == QuorumRole::kLeader && !IsLeader(quorum, member);
  return asked ? "never" : "";
}

Row MemberRow(const QuorumDescription& quorum, const QuorumMember& member) {
  const std::string directory = member.directory_id.uuid.ToString();
  return {Column("BROKER", "node_id", member.node_id),
          Field("directory_id", directory),
          Field("endpoints", member.endpoints),
          Field("address", member.address),
          Field("membership", MembershipText(member)),
          Column("ROLE", IsLeader(quorum, member) ? "leader" : MembershipText(member)),
          Field("connected", member.connected),
          Field("caught_up", member.caught_up),
          Column("MATCH", "match_index", member.match_index),
          Column("LAG", "lag_entries", member.lag_entries),
          Column("LAG-TIME", "lag_ms", InMilliseconds(member.lag_time))
              .As(member.lag_time.has_value() ? Seconds(*member.lag_time) : ""),
          Column("LAST-CONTACT", "silent_ms", InMilliseconds(member.silent_for))
              .As(LastContact(quorum, member)),
          Column("STATE", "phase", member.phase).As(MemberState(quorum, member)),
          Column("DIRECTORY", directory).Wide(),
          Column("ADDRESS", member.address).Wide(),
          Column("ENDPOINTS", member.endpoints).Wide()};
}

std::string LeaderText(const QuorumDescription& quorum) {
  if (!quorum.leader.has_value()) return "none";
  const std::string node = Cat("broker ", NodeText(quorum.leader->node_id));
  return quorum.leader->address.empty() ? node : Cat(node, " at ", quorum.leader->address);
}

// The broker that reported this view, and its maximum age.
std::string ViewText(const QuorumDescription& quorum) {
  std::string text = Cat("local view of broker ", NodeText(quorum.node_id));
  if (quorum.role != QuorumRole::kUnknown) text += Cat(" (", RoleText(quorum.role), ")");
  if (quorum.role == QuorumRole::kLeader && quorum.leader_age_max.has_value()) {
    return Cat(text, ", in contact with a majority within the last ",
               Seconds(*quorum.leader_age_max));
  }
  if (!quorum.leader_age_max.has_value()) return text;
  return Cat(text, ", in contact with the leader within the last ",
             Seconds(*quorum.leader_age_max));
}

// Warnings for operators, one per line.
std::vector<std::string> Warnings(const QuorumDescription& quorum) {
  const std::string node = Cat("broker ", NodeText(quorum.node_id));
  std::vector<std::string> warnings;
  if (!quorum.founding.empty()) warnings.push_back(quorum.founding);
  if (!quorum.failure.empty())
    warnings.push_back(Cat(node, " stopped taking part in the quorum: ", quorum.failure));
  if (quorum.joint) warnings.push_back("a change of voters is in progress");
  if (quorum.storage_full) {
    warnings.push_back(Cat("the disk of ", node, " is full, so it can't store new metadata"));
  }
  if (quorum.removed) {
    warnings.push_back(Cat(
        node, " was removed from the quorum. Stop it, or start it with an empty data directory"));
  }
  if (!quorum.last_refusal.empty()) {
    warnings.push_back(Cat("a connection was refused: ", quorum.last_refusal));
  }
  return warnings;
}

std::vector<std::string> NamesOf(const QuorumDescription& quorum) {
  std::vector<std::string> names;
  for (const QuorumMember& member : quorum.members) names.push_back(NodeText(member.node_id));
  return names;
}

// ---- changes ----

struct Words {
  const char* done;       // outcome
  const char* would;      // of a dry run
  const char* unchanged;  // after "Broker 3"
};
Words WordsOf(QuorumVerb verb) {
  switch (verb) {
    case QuorumVerb::kAdd:
      return {"promoted", "would_be_promoted", "is already a voter"};
    case QuorumVerb::kDemote:
      return {"demoted", "would_be_demoted", "is already a learner"};
    case QuorumVerb::kRemove:
      return {"removed", "would_be_removed", "isn't a member"};
    case QuorumVerb::kTransfer:
      return {"transferred", "would_be_transferred", "is already the leader"};
  }
  return {"", "", ""};
}

std::string ChangeSentence(const QuorumRequest& request, const client::QuorumChange& change) {
  const std::string node =
      request.member.has_value() ? NodeText(request.member->node_id) : std::string();
  if (!change.changed) return Cat("Broker ", node, " ", WordsOf(request.verb).unchanged, ".");
  switch (request.verb) {
    case QuorumVerb::kAdd:
      return request.dry_run ? Cat("Would make broker ", node, " a voter.")
                             : Cat("Broker ", node, " is now a voter.");
    case QuorumVerb::kDemote:
      return request.dry_run ? Cat("Would make broker ", node, " a learner.")
                             : Cat("Broker ", node, " is now a learner.");
    case QuorumVerb::kRemove:
      return Cat(request.dry_run ? "Would remove" : "Removed", " broker ", node,
                 " from the quorum.");
    case QuorumVerb::kTransfer:
      break;
  }
  if (!request.dry_run) {
    return Cat("The new leader is ", LeaderText(change.quorum), ", in term ", change.quorum.term,
               ".");
  }
  return Cat(
      "Would transfer the leadership to ",
      request.member.has_value() ? Cat("broker ", node) : "the voter with the most recent log",
      ".");
}

absl::Status Unfit(std::string_view reason, std::string_view message, std::string_view hint) {
  return MakeFailure(absl::StatusCode::kFailedPrecondition, reason, message, hint);
}

}  // namespace

Report QuorumStatusReport(const QuorumDescription& quorum, bool stale) {
  Value leader;
  if (quorum.leader.has_value()) {
    leader = Members({{"node_id", quorum.leader->node_id},
                      {"directory_id", quorum.leader->directory_id.uuid.ToString()},
                      {"address", quorum.leader->address}});
  }
  const Report members = Tabulate(
      quorum.members, [&](const QuorumMember& member) { return MemberRow(quorum, member); });
  const bool founded = quorum.term > 0 || !quorum.members.empty();
  Row row = {Field("node_id", quorum.node_id),
             Field("directory_id", quorum.directory_id.uuid.ToString()),
             Column("Cluster", "cluster_id", quorum.cluster_id)
                 .As(quorum.cluster_id.empty() ? "none yet" : quorum.cluster_id),
             Column("View", ViewText(quorum)).If(stale),
             Field("state", StateText(quorum.state)),
             Column("State", StateText(quorum.state)).If(quorum.state != QuorumNodeState::kRunning),
             Field("founding", quorum.founding),
             Field("failure", quorum.failure),
             Field("role", RoleText(quorum.role)),
             Field("term", quorum.term),
             Field("leader", std::move(leader)),
             Field("leader_age_ms_max", InMilliseconds(quorum.leader_age_max)),
             Column("Leader", LeaderText(quorum)).If(founded),
             Column("Term", quorum.term).If(founded),
             Column("Commit", Cat(quorum.commit_index, " of ", quorum.last_index, " (applied ",
                                  quorum.applied_index, ")"))
                 .If(founded),
             Column("Voters", VotersText(VotersOf(quorum))).If(founded),
             Field("commit_index", quorum.commit_index),
             Field("applied_index", quorum.applied_index),
             Field("last_index", quorum.last_index),
             Column("On disk", "durable_index", quorum.durable_index).Wide(),
             Column("Snapshot", "snapshot_index", quorum.snapshot_index).Wide(),
             Field("joint", quorum.joint),
             Field("storage_full", quorum.storage_full),
             Field("removed", quorum.removed),
             Field("last_refusal", quorum.last_refusal),
             Field("members", members.document)};
  for (const std::string& warning : Warnings(quorum)) row.push_back(Column("Attention", warning));
  Report report = Itemize(row);
  report.names = members.names;
  if (!quorum.members.empty()) report.Append(members);
  return report;
}

Report QuorumChangeReport(const QuorumRequest& request, const client::QuorumChange& change) {
  const Words words = WordsOf(request.verb);
  const char* outcome = !change.changed ? "unchanged" : request.dry_run ? words.would : words.done;
  BrokerId node = kNoBroker;
  DirectoryId directory;
  if (request.member.has_value()) {
    node = request.member->node_id;
    directory = request.member->directory_id;
  } else if (!request.dry_run && change.quorum.leader.has_value()) {
    node = change.quorum.leader->node_id;
    directory = change.quorum.leader->directory_id;
  }
  Report report;
  report.document =
      Members({{"outcome", outcome},
               {"node_id", node == kNoBroker ? Value() : Value(node.value())},
               {"directory_id", node == kNoBroker ? Value() : Value(directory.uuid.ToString())},
               {"quorum", QuorumStatusReport(change.quorum, /*stale=*/false).document}});
  if (node != kNoBroker) report.names = {NodeText(node)};
  report.table = ChangeSentence(request, change) + "\n";
  if (change.changed && !request.dry_run && request.verb != QuorumVerb::kTransfer) {
    report.table += Cat("Voters: ", VotersText(VotersOf(change.quorum)), ".\n");
  }
  report.next = request.dry_run ? kRepeatForReal : "catamaran quorum status";
  return report;
}

absl::StatusOr<QuorumMember> FindQuorumMember(const QuorumDescription& quorum,
                                              const client::QuorumMemberName& name) {
  std::vector<const QuorumMember*> found;
  for (const QuorumMember& member : quorum.members) {
    if (member.node_id != name.node_id) continue;
    if (name.directory_id.has_value() && *name.directory_id != member.directory_id) continue;
    found.push_back(&member);
  }
  const std::string node = NodeText(name.node_id);
  if (found.size() == 1) return *found.front();
  if (found.empty()) {
    return MakeFailure(
        absl::StatusCode::kNotFound, "UNKNOWN_MEMBER",
        Cat("Broker ", node, name.directory_id.has_value() ? " with this directory" : "",
            " isn't a member of the quorum. The members are ", Join(NamesOf(quorum), ", "), "."),
        "A broker becomes a learner automatically when it is started with --cluster.seeds.");
  }
  std::vector<std::string> directories;
  for (const QuorumMember* member : found) {
    directories.push_back(Cat(member->directory_id.uuid.ToString(), " (", MembershipText(*member),
                              member->connected ? "" : ", unreachable", ")"));
  }
  return MakeFailure(
      absl::StatusCode::kInvalidArgument, "AMBIGUOUS_MEMBER",
      Cat("Broker ", node, " is a member with several directories: ", Join(directories, ", "), "."),
      "Select one with --directory.");
}

absl::Status CheckQuorumRequest(const QuorumDescription& quorum, const QuorumRequest& request) {
  const size_t voters = VotersOf(quorum).size();
  if (!request.member.has_value()) {
    if (voters > 1) return absl::OkStatus();
    return Unfit("LAST_VOTER",
                 "The quorum has only one voter, so no other broker can become the leader.",
                 "catamaran quorum add BROKER makes a learner a voter.");
  }
  const QuorumMember& member = *request.member;
  const std::string node = Cat("Broker ", NodeText(member.node_id));
  switch (request.verb) {
    case QuorumVerb::kAdd:
      if (member.voter || member.caught_up) return absl::OkStatus();
      return Unfit(
          "NOT_CAUGHT_UP",
          Cat(node, " hasn't caught up: it lags by ", FormatCount(member.lag_entries.value_or(0)),
              " log entries, last contact: ", LastContact(quorum, member), "."),
          "--wait waits until it has caught up.");
    case QuorumVerb::kDemote:
    case QuorumVerb::kRemove:
      if (!member.voter || voters > 1) return absl::OkStatus();
      return Unfit("LAST_VOTER",
                   Cat(node, " is the only voter. Without it, the metadata can't be changed."),
                   "Make another broker a voter first: catamaran quorum add BROKER.");
    case QuorumVerb::kTransfer:
      if (member.voter) return absl::OkStatus();
      return Unfit("NOT_A_VOTER", Cat(node, " is a learner and can't lead."),
                   Cat("catamaran quorum add ", NodeText(member.node_id), " makes it a voter."));
  }
  return absl::OkStatus();
}

std::string RemoveQuestion(const QuorumDescription& quorum, const QuorumMember& member) {
  std::string question =
      Cat("Remove broker ", NodeText(member.node_id), " (", MembershipText(member), ", directory ",
          member.directory_id.uuid.ToString(), ") from the quorum?");
  if (!member.voter) return question;
  std::vector<BrokerId> rest;
  for (const QuorumMember& other : quorum.members) {
    const bool same = other.node_id == member.node_id && other.directory_id == member.directory_id;
    if (other.voter && !same) rest.push_back(other.node_id);
  }
  return Cat(question, " The remaining voters: ", VotersText(rest), ".");
}

absl::Status WithQuorumHint(const absl::Status& status) {
  if (FoundNobody(status))
    return status;  // no broker can be reached, so no other command would help
  switch (ReasonOf(status)) {
    case Reason::kLeaderUnknown:
      return WithHint(status, "catamaran quorum status --stale shows the local view of a broker.");
    case Reason::kVersionMismatch:
      return WithHint(status,
                      "catamaran quorum status shows the change in progress. Repeat the command "
                      "when it is done.");
    case Reason::kNotEnoughReplicas:
      return WithHint(status, "catamaran quorum status shows the lag of each member.");
    case Reason::kOutcomeUnknown:
      return WithHint(status, "catamaran quorum status shows whether the change was made.");
    default:
      return status;
  }
}

}  // namespace catamaran::cli
