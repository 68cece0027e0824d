#include "client/cli/report/quorum_report.h"

#include <algorithm>
#include <vector>

#include "base/error.h"
#include "client/cli/report/table.h"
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

// ---- documents ----

Value OrNull(const std::optional<int64_t>& number) {
  return number.has_value() ? Value(*number) : Value();
}
Value MillisecondsOrNull(const std::optional<Duration>& duration) {
  return duration.has_value() ? Value(int64_t{*duration / std::chrono::milliseconds(1)}) : Value();
}

Value MemberDocument(const QuorumMember& member) {
  Value::Array endpoints;
  for (const std::string& endpoint : member.endpoints) endpoints.push_back(endpoint);
  return Members({{"node_id", member.node_id.value()},
                  {"directory_id", member.directory_id.uuid.ToString()},
                  {"endpoints", std::move(endpoints)},
                  {"address", member.address},
                  {"membership", MembershipText(member)},
                  {"connected", member.connected},
                  {"caught_up", member.caught_up},
                  {"match_index", OrNull(member.match_index)},
                  {"lag_entries", OrNull(member.lag_entries)},
                  {"lag_ms", MillisecondsOrNull(member.lag_time)},
                  {"silent_ms", MillisecondsOrNull(member.silent_for)},
                  {"phase", member.phase}});
}

Value QuorumDocument(const QuorumDescription& quorum) {
  Value leader;
  if (quorum.leader.has_value()) {
    leader = Members({{"node_id", quorum.leader->node_id.value()},
                      {"directory_id", quorum.leader->directory_id.uuid.ToString()},
                      {"address", quorum.leader->address}});
  }
  Value::Array members;
  for (const QuorumMember& member : quorum.members) members.push_back(MemberDocument(member));
  return Members({{"node_id", quorum.node_id.value()},
                  {"directory_id", quorum.directory_id.uuid.ToString()},
                  {"cluster_id", quorum.cluster_id},
                  {"state", StateText(quorum.state)},
                  {"founding", quorum.founding},
                  {"failure", quorum.failure},
                  {"role", RoleText(quorum.role)},
                  {"term", quorum.term},
                  {"leader", std::move(leader)},
                  {"leader_age_ms_max", MillisecondsOrNull(quorum.leader_age_max)},
                  {"commit_index", quorum.commit_index},
                  {"applied_index", quorum.applied_index},
                  {"last_index", quorum.last_index},
                  {"durable_index", quorum.durable_index},
                  {"snapshot_index", quorum.snapshot_index},
                  {"joint", quorum.joint},
                  {"storage_full", quorum.storage_full},
                  {"removed", quorum.removed},
                  {"last_refusal", quorum.last_refusal},
                  {"members", std::move(members)}});
}

// ---- for people ----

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
  const std::string count = Cat(std::to_string(voters.size()), " (", Join(ids, ", "), ")");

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

std::string MemberTable(const QuorumDescription& quorum, bool wide) {
  std::vector<Table::Column> columns = {
      {"BROKER", kRight},       {"ROLE"}, {"MATCH", kRight}, {"LAG", kRight}, {"LAG-TIME", kRight},
      {"LAST-CONTACT", kRight}, {"STATE"}};
  if (wide) columns.insert(columns.end(), {{"DIRECTORY"}, {"ADDRESS"}, {"ENDPOINTS"}});
  Table table(columns);
  for (const QuorumMember& member : quorum.members) {
    std::vector<std::string> row = {
        NodeText(member.node_id),
        IsLeader(quorum, member) ? "leader" : std::string(MembershipText(member)),
        member.match_index.has_value() ? std::to_string(*member.match_index) : "",
        member.lag_entries.has_value() ? std::to_string(*member.lag_entries) : "",
        member.lag_time.has_value() ? Seconds(*member.lag_time) : "",
        LastContact(quorum, member),
        MemberState(quorum, member)};
    if (wide) {
      row.insert(row.end(), {member.directory_id.uuid.ToString(), member.address,
                             Join(member.endpoints, ",")});
    }
    table.AddRow(std::move(row));
  }
  return table.Render();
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

std::string StatusText(const QuorumDescription& quorum, bool stale, bool wide) {
  std::vector<std::pair<std::string, std::string>> fields = {
      {"Cluster", quorum.cluster_id.empty() ? "none yet" : quorum.cluster_id}};
  if (stale) fields.push_back({"View", ViewText(quorum)});
  if (quorum.state != QuorumNodeState::kRunning) {
    fields.push_back({"State", std::string(StateText(quorum.state))});
  }
  if (quorum.term > 0 || !quorum.members.empty()) {
    fields.push_back({"Leader", LeaderText(quorum)});
    fields.push_back({"Term", std::to_string(quorum.term)});
    fields.push_back({"Commit", Cat(std::to_string(quorum.commit_index), " of ",
                                    std::to_string(quorum.last_index), " (applied ",
                                    std::to_string(quorum.applied_index), ")")});
    fields.push_back({"Voters", VotersText(VotersOf(quorum))});
  }
  if (wide) {
    fields.push_back({"On disk", std::to_string(quorum.durable_index)});
    fields.push_back({"Snapshot", std::to_string(quorum.snapshot_index)});
  }
  for (const std::string& warning : Warnings(quorum)) fields.push_back({"Attention", warning});
  std::string text;
  for (auto& [name, value] : fields) value = Printable(value);
  text = RenderFields(fields);
  return quorum.members.empty() ? text : Cat(text, "\n", MemberTable(quorum, wide));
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
    return Cat("The new leader is ", LeaderText(change.quorum), ", in term ",
               std::to_string(change.quorum.term), ".");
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
  Report report;
  report.document = QuorumDocument(quorum);
  report.names = NamesOf(quorum);
  report.table = StatusText(quorum, stale, /*wide=*/false);
  report.wide = StatusText(quorum, stale, /*wide=*/true);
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
               {"quorum", QuorumDocument(change.quorum)}});
  if (node != kNoBroker) report.names = {NodeText(node)};
  report.table = ChangeSentence(request, change) + "\n";
  if (change.changed && !request.dry_run && request.verb != QuorumVerb::kTransfer) {
    report.table += Cat("Voters: ", VotersText(VotersOf(change.quorum)), ".\n");
  }
  report.next =
      request.dry_run ? "repeat the command without --dry-run" : "catamaran quorum status";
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

std::string DescribeMember(const QuorumMember& member) {
  return Cat("broker ", NodeText(member.node_id), " (", MembershipText(member), ")");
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
