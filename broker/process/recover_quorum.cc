#include "broker/process/recover_quorum.h"

#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <fstream>
#include <iterator>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/error.h"
#include "base/file_system.h"
#include "base/text_file.h"
#include "raft/core/config.h"
#include "raft/recovery/apply_recovery.h"
#include "raft/recovery/recovery_plan.h"
#include "raft/store/rocks_log_store.h"
#include "storage/data_directory.h"

namespace catamaran::broker {
namespace {

constexpr size_t kSurvivorFilesMax = raft::kLearnersMax + 2 * raft::kVotersMax;

enum class Verb : uint8_t { kReport, kPlan, kApply };

struct Request {
  Verb verb = Verb::kReport;
  std::string data;
  std::vector<std::string> survivor_files;
  std::string accepted_plan;
};

absl::Status Usage(const std::string& what) {
  return MakeError(Reason::kInvalidConfig,
                   absl::StrCat(what, " See catamarand recover-quorum --help."));
}

absl::StatusOr<Verb> ParseVerb(const std::vector<std::string>& arguments) {
  if (arguments.empty()) return Usage("The command is missing. Use report, plan or apply.");
  if (arguments[0] == "report") return Verb::kReport;
  if (arguments[0] == "plan") return Verb::kPlan;
  if (arguments[0] == "apply") return Verb::kApply;
  return Usage(
      absl::StrCat("'", arguments[0], "' isn't a valid command. Use report, plan or apply."));
}

absl::StatusOr<Request> Parse(const std::vector<std::string>& arguments) {
  Request request;
  CATAMARAN_ASSIGN_OR_RETURN(request.verb, ParseVerb(arguments));
  for (size_t i = 1; i < arguments.size(); ++i) {
    const std::string& argument = arguments[i];
    const size_t equals = argument.find('=');
    const std::string name = argument.substr(0, equals);
    std::string value;
    const bool takes_files = name == "--survivor" && request.verb != Verb::kReport;
    const bool takes_plan = name == "--accept-data-loss" && request.verb == Verb::kApply;
    if (name != "--data" && !takes_files && !takes_plan) {
      return Usage(absl::StrCat("'", argument, "' isn't a valid flag of recover-quorum ",
                                arguments[0], "."));
    }
    if (equals != std::string::npos) {
      value = argument.substr(equals + 1);
    } else if (i + 1 < arguments.size() && !arguments[i + 1].starts_with("--")) {
      value = arguments[++i];
    }
    if (value.empty()) return Usage(absl::StrCat(name, " needs a value."));
    if (takes_files) {
      request.survivor_files.push_back(std::move(value));
      // Shells expand one flag to several names.
      while (equals == std::string::npos && i + 1 < arguments.size() &&
             !arguments[i + 1].starts_with("--")) {
        request.survivor_files.push_back(arguments[++i]);
      }
    } else {
      (takes_plan ? request.accepted_plan : request.data) = std::move(value);
    }
  }
  if (request.data.empty())
    return Usage("--data is missing. Pass the data directory of the stopped broker.");
  if (request.survivor_files.size() > kSurvivorFilesMax) {
    return Usage(absl::StrCat("There are too many reports. A quorum has at most ",
                              kSurvivorFilesMax, " members."));
  }
  return request;
}

absl::StatusOr<raft::SurvivorReport> ReadReport(const std::string& file_name) {
  std::ifstream file(file_name, std::ios::binary);
  std::string text(raft::kReportBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  text.resize(static_cast<size_t>(file.gcount()));
  if (file.bad() || (text.empty() && !file.eof())) {
    return Usage(absl::StrCat("The report '", file_name, "' can't be read."));
  }
  const absl::StatusOr<std::string_view> decoded = DecodeTextFile(text);
  absl::StatusOr<raft::SurvivorReport> report =
      decoded.ok() ? raft::DecodeReport(*decoded) : decoded.status();
  if (report.ok()) return report;
  return MakeError(ReasonOf(report.status()),
                   absl::StrCat("'", file_name, "': ", std::string(report.status().message())));
}

// A stopped broker's directory, locked, and its part of the quorum.
struct Member {
  std::unique_ptr<FileSystem> files;
  std::unique_ptr<storage::DataDirectory> directory;
  raft::RocksStoreOptions options;
  raft::SurvivorReport report;
};

absl::StatusOr<Member> OpenMember(const std::string& data) {
  Member member;
  CATAMARAN_ASSIGN_OR_RETURN(member.files, OpenPosixFileSystem(data));
  CATAMARAN_ASSIGN_OR_RETURN(member.directory, storage::DataDirectory::OpenStopped(*member.files));
  const storage::DirectoryIdentity& identity = member.directory->identity();
  member.options.path = absl::StrCat(data, "/", kQuorumStoreFolder);
  member.options.identity = {identity.cluster, {identity.node, identity.directory}};
  CATAMARAN_ASSIGN_OR_RETURN(const raft::OpenedStore store,
                             raft::InspectRocksLogStore(member.options));
  CATAMARAN_ASSIGN_OR_RETURN(member.report, raft::MakeReport(store));
  return member;
}

absl::StatusOr<raft::RecoveryPlan> MakePlan(const Request& request, const Member& member) {
  std::vector<raft::SurvivorReport> others;
  for (const std::string& file : request.survivor_files) {
    CATAMARAN_ASSIGN_OR_RETURN(raft::SurvivorReport report, ReadReport(file));
    others.push_back(std::move(report));
  }
  return raft::PlanRecovery(member.report, std::move(others));
}

std::string Nodes(const std::vector<raft::Member>& members) {
  std::string nodes;
  for (const raft::Member& member : members) {
    absl::StrAppend(&nodes, nodes.empty() ? "" : ", ", member.id.node.value());
  }
  return nodes;
}

// The survivors whose current directories are excluded.
std::string NodesToEmpty(const raft::RecoveryPlan& plan) {
  std::vector<raft::Member> members = plan.missing_learners;
  for (const raft::OtherSurvivor& other : plan.others) {
    if (!other.kept) members.push_back({other.report.replica, {}});
  }
  std::sort(members.begin(), members.end(),
            [](const raft::Member& a, const raft::Member& b) { return a.id.node < b.id.node; });
  return Nodes(members);
}

std::string EmptyingText(const std::string& nodes) {
  return absl::StrCat(
      "while all brokers are stopped, put the data directories of these\n     nodes aside: ", nodes,
      "\n"
      "       mv DIR DIR.before-recovery && mkdir DIR && chown --reference=DIR.before-recovery "
      "DIR\n"
      "     Their partition replicas are put aside, too. Records without a replica on another "
      "node\n     are then only in DIR.before-recovery. Don't start a survivor with its old "
      "directory: it\n     stops as soon as it reaches the pick, but until then it could form the "
      "old quorum again\n     with lost voters that come back.\n");
}

std::string BeforeApply(const Request& request, const raft::RecoveryPlan& plan) {
  std::string files;
  for (const std::string& file : request.survivor_files) {
    absl::StrAppend(&files, " \\\n         --survivor ", file);
  }
  std::string text = absl::StrCat(
      "Versions and tokens of a table can fall or repeat, if a partition loses records or an "
      "older\nreplica leads it again.\n"
      "Nothing was changed. If you accept this loss:\n"
      "  1. Make sure that the missing voters never start again with their old directories: ",
      Nodes(plan.missing_voters),
      "\n     If you can save enough of them for a majority, do that instead. Then nothing is "
      "lost.\n");
  const std::string nodes = NodesToEmpty(plan);
  if (!nodes.empty()) {
    absl::StrAppend(&text, "  2. Before the pick is started, ", EmptyingText(nodes));
  }
  absl::StrAppend(&text, "  ", nodes.empty() ? 2 : 3,
                  ". On this node, while all other brokers are still stopped, run:\n"
                  "       catamarand recover-quorum apply --data ",
                  request.data, files, " \\\n         --accept-data-loss ", plan.id, "\n");
  return text;
}

std::string AfterApply(const raft::RecoveryPlan& plan) {
  const int32_t pick = plan.pick.replica.node.value();
  std::string text =
      absl::StrCat("Node ", pick, " is now the only voter of the quorum. Next steps:\n");
  const std::string nodes = NodesToEmpty(plan);
  int step = 0;
  if (!nodes.empty()) {
    absl::StrAppend(&text, "  ", ++step, ". If you haven't done this yet: ", EmptyingText(nodes));
  }
  absl::StrAppend(&text, "  ", ++step, ". Start node ", pick,
                  " as usual. It becomes the leader within a second. Check it with:\n       "
                  "catamaran quorum status\n");
  if (!plan.membership.learners.empty()) {
    absl::StrAppend(&text, "  ", ++step,
                    ". Start these nodes as usual, with their current directories: ",
                    Nodes(plan.membership.learners), "\n");
  }
  const std::vector<std::string>& endpoints = plan.membership.voters.front().endpoints;
  absl::StrAppend(&text, "  ", ++step,
                  ". Start each other node with its empty directory, and add these settings:\n"
                  "       catamarand --data DIR --cluster.id ",
                  plan.pick.cluster.uuid.ToString(), " \\\n         --seeds ",
                  endpoints.empty() ? std::string("HOST:PEER_PORT") : endpoints.front(),
                  "\n"
                  "     It joins through node ",
                  pick,
                  " as a learner, and becomes a voter when it has caught up. With\n     the "
                  "cluster id, it can't create a new cluster with other empty nodes.\n");
  return text;
}

absl::Status CheckOwner(const std::string& data) {
  struct stat found;
  if (stat(data.c_str(), &found) != 0 || found.st_uid == geteuid()) return absl::OkStatus();
  return MakeError(Reason::kDirectoryMismatch,
                   absl::StrCat(data, " belongs to user ", found.st_uid,
                                ", but this command runs as user ", geteuid(),
                                ". The broker couldn't open files of this user. Nothing was "
                                "changed. Run the command with: runuser -u \"$(id -nu ",
                                found.st_uid, ")\" --"),
                   {{"owner", absl::StrCat(found.st_uid)}});
}

absl::StatusOr<std::string> Apply(const Request& request, Member* member) {
  if (request.accepted_plan.empty()) {
    return Usage(
        "--accept-data-loss is missing. Run 'plan', read its output, and pass the plan's id.");
  }
  if (raft::IsSoleVoter(member->report)) {
    return absl::StrCat("Node ", member->report.replica.node.value(),
                        " is already the only voter. Nothing was changed. Start it as usual.\n");
  }
  CATAMARAN_RETURN_IF_ERROR(CheckOwner(request.data));
  CATAMARAN_ASSIGN_OR_RETURN(const raft::RecoveryPlan plan, MakePlan(request, *member));
  if (request.accepted_plan != plan.id) {
    return MakeError(
        Reason::kVersionMismatch,
        absl::StrCat(
            "--accept-data-loss has the id ", request.accepted_plan,
            ", but the plan for these directories and reports is ", plan.id,
            ". Nothing was changed. Run 'plan' with the same reports, and read its output."),
        {{"accepted", request.accepted_plan}, {"plan", plan.id}});
  }
  CATAMARAN_ASSIGN_OR_RETURN(const std::unique_ptr<raft::LogStore> store,
                             raft::OpenRocksLogStore(member->options));
  CATAMARAN_RETURN_IF_ERROR(raft::ApplyRecovery(plan, *store));
  return AfterApply(plan);
}

}  // namespace

std::string RecoverQuorumHelp() {
  return R"(Recovers the metadata quorum from one survivor, after a majority of its voters was lost
permanently. Changes that only the lost voters had might be lost. Stop all brokers first.

Usage:
  catamarand recover-quorum report --data DIR
  catamarand recover-quorum plan   --data DIR [--survivor FILE...]
  catamarand recover-quorum apply  --data DIR [--survivor FILE...] --accept-data-loss PLAN

Commands:
  report  Prints a report of the quorum's data on a stopped broker. Run it on every survivor, and
          copy the reports to the survivor that you pick.
  plan    Run this on the pick. Compares it with the other survivors and prints what would be
          lost, or why you can't pick it. Changes nothing.
  apply   Applies the plan: the pick becomes the only voter, and the others are excluded. If
          this is interrupted, run the same command again.

Flags:
  --data DIR               data directory of this stopped broker
  --survivor FILE...       reports of all other survivors. Learners without a report are
                           excluded and have to start with empty directories
  --accept-data-loss PLAN  id of the plan that you accept. The command plan prints it

Exit codes: 0 done, 1 failed, 2 invalid usage or report, 4 rejected because it isn't safe.
https://github.com/catamaran-log/catamaran/blob/main/docs/troubleshoot/quorum-recovery.md explains each step.
)";
}

absl::StatusOr<std::string> RunRecoverQuorum(const std::vector<std::string>& arguments) {
  for (const std::string& argument : arguments) {
    if (argument == "--help" || argument == "-h") return RecoverQuorumHelp();
  }
  CATAMARAN_ASSIGN_OR_RETURN(const Request request, Parse(arguments));
  CATAMARAN_ASSIGN_OR_RETURN(Member member, OpenMember(request.data));
  if (request.verb == Verb::kReport) return raft::EncodeReport(member.report);
  if (request.verb == Verb::kApply) return Apply(request, &member);
  CATAMARAN_ASSIGN_OR_RETURN(const raft::RecoveryPlan plan, MakePlan(request, member));
  return absl::StrCat(raft::DescribePlan(plan), "\nPlan: ", plan.id, "\n",
                      BeforeApply(request, plan));
}

}  // namespace catamaran::broker
