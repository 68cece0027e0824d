// Runs the scripts in tests/raft/recovery/testdata: a "report" line describes a survivor, a "plan"
// line picks one; below "----" stands what the operator reads. CATAMARAN_REWRITE=1 rewrites the
// files: read the diff.
#include "raft/recovery/recovery_plan.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <map>
#include <sstream>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/error.h"
#include "gtest/gtest.h"
#include "tests/raft/store/store_values.h"

namespace catamaran::raft {
namespace {

constexpr const char* kPlansFolder = "tests/raft/recovery/testdata";

int64_t Number(const std::string& text) {
  int64_t number = 0;
  EXPECT_TRUE(absl::SimpleAtoi(text, &number)) << text;
  return number;
}

std::vector<std::string> Split(const std::string& text, char by) {
  return absl::StrSplit(text, by, absl::SkipEmpty());
}

// "3" is node 3 in its first directory, "3b" in another.
ReplicaId Replica(std::string text) {
  const bool other = text.back() == 'b';
  if (other) text.pop_back();
  ReplicaId id = TestReplica(static_cast<int32_t>(Number(text)));
  if (other) id.directory = DirectoryId{Uuid::FromRandom(0xdb, 1)};
  return id;
}

std::vector<Member> Members(const std::string& text) {
  std::vector<Member> members;
  for (const std::string& node : Split(text, ',')) {
    members.push_back({Replica(node), {absl::StrCat("host", node, ":7402")}});
  }
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.id < b.id; });
  return members;
}

LogPosition ParsePosition(const std::string& text) {
  const std::vector<std::string> parts = Split(text, '/');
  return {Term(Number(parts.at(0))), LogIndex(Number(parts.at(1)))};
}

class PlanScript {
 public:
  std::string Run(const std::string& line) {
    words_ = Split(line, ' ');
    arguments_.clear();
    for (size_t i = 2; i < words_.size(); ++i) {
      const size_t equals = words_[i].find('=');
      arguments_[words_[i].substr(0, equals)] = words_[i].substr(equals + 1);
    }
    if (words_[0] == "report") return AddReport();
    if (words_[0] == "plan") return Plan();
    ADD_FAILURE() << line;
    return "";
  }

 private:
  std::string Argument(const std::string& name, const std::string& otherwise) {
    const auto found = arguments_.find(name);
    return found == arguments_.end() ? otherwise : found->second;
  }

  // report NAME [replica=N] log=TERM:FIRST-LAST,... [base=TERM/INDEX] [snapshot=TERM/INDEX]
  //        voters=... [outgoing=...] [learners=...] [removed=...] [members_at=INDEX] [term=T]
  //        [start=N]
  //        [committed=I] [cluster=N] [seen=REPLICA:START,...]
  std::string AddReport() {
    SurvivorReport report;
    report.cluster = TestCluster(static_cast<uint64_t>(Number(Argument("cluster", "1"))));
    report.replica = Replica(Argument("replica", words_[1]));
    report.start_counter = static_cast<uint64_t>(Number(Argument("start", "1")));
    report.base = ParsePosition(Argument("base", "0/0"));
    report.last = report.base;
    if (arguments_.contains("snapshot")) report.snapshot = ParsePosition(arguments_["snapshot"]);
    for (const std::string& run : Split(Argument("log", ""), ',')) {
      const std::vector<std::string> parts = Split(run, ':');
      const std::vector<std::string> range = Split(parts.at(1), '-');
      report.terms.push_back({Term(Number(parts[0])), LogIndex(Number(range.at(0)))});
      report.last = {Term(Number(parts[0])), LogIndex(Number(range.at(1)))};
    }
    report.hard_state.term = Term(Number(Argument("term", absl::StrCat(report.last.term.value()))));
    report.membership_index = LogIndex(Number(Argument("members_at", "0")));
    report.committed = LogIndex(Number(Argument("committed", "0")));
    report.membership.voters = Members(Argument("voters", ""));
    report.membership.outgoing_voters = Members(Argument("outgoing", ""));
    report.membership.learners = Members(Argument("learners", ""));
    for (const std::string& removed : Split(Argument("removed", ""), ',')) {
      report.membership.removed.push_back(Replica(removed));
    }
    for (const std::string& seen : Split(Argument("seen", ""), ',')) {
      const std::vector<std::string> parts = Split(seen, ':');
      report.seen[Replica(parts.at(0))] =
          parts.at(1) == "shut_out" ? kShutOutStart : static_cast<uint64_t>(Number(parts[1]));
    }
    const auto read = DecodeReport(EncodeReport(report));
    EXPECT_TRUE(read.ok()) << words_[1] << ": " << read.status();
    reports_[words_[1]] = report;
    return "";
  }

  // plan NAME [with=NAME,...]: what is read, or of a refusal its name and text.
  std::string Plan() {
    std::vector<SurvivorReport> others;
    for (const std::string& name : Split(Argument("with", ""), ',')) {
      others.push_back(reports_.at(name));
    }
    const absl::StatusOr<RecoveryPlan> plan = PlanRecovery(reports_.at(words_[1]), others);
    if (!plan.ok()) {
      std::string refusal = "no name";
      const std::optional<ErrorDetail> detail = GetErrorDetail(plan.status());
      for (const auto& [key, value] : detail->metadata) {
        if (key == "refusal") refusal = value;
      }
      return absl::StrCat("refused, ", refusal, ", ",
                          std::string(ReasonName(ReasonOf(plan.status()))), ":\n  ",
                          std::string(plan.status().message()), "\n");
    }
    // The same whatever order the reports are given in.
    std::reverse(others.begin(), others.end());
    EXPECT_EQ(PlanRecovery(reports_.at(words_[1]), others)->id, plan->id);
    if (words_.size() > 2 && words_.back() == "shortly") return "planned\n";
    std::string text = DescribePlan(*plan);
    // Empty lines end a block.
    for (size_t at = 0; (at = text.find("\n\n", at)) != std::string::npos;) text.erase(at, 1);
    return text;
  }

  std::map<std::string, SurvivorReport> reports_;
  std::vector<std::string> words_;
  std::map<std::string, std::string> arguments_;
};

std::string RunPlanFile(const std::string& text) {
  PlanScript script;
  std::istringstream in(text);
  std::string line, rewritten, did;
  bool in_output = false;
  while (std::getline(in, line)) {
    if (in_output) {
      if (!line.empty()) continue;
      in_output = false;
      absl::StrAppend(&rewritten, did, "\n");
      did.clear();
      continue;
    }
    absl::StrAppend(&rewritten, line, "\n");
    if (line == "----") {
      in_output = true;
    } else if (!line.empty() && line[0] != '#') {
      absl::StrAppend(&did, script.Run(line));
    }
  }
  if (in_output) absl::StrAppend(&rewritten, did);
  return rewritten;
}

TEST(RecoveryPlan, Scripts) {
  std::vector<std::filesystem::path> paths;
  for (const auto& entry : std::filesystem::directory_iterator(kPlansFolder)) {
    if (entry.path().extension() == ".txt") paths.push_back(entry.path());
  }
  std::sort(paths.begin(), paths.end());
  ASSERT_GE(paths.size(), 2u) << "run it in the root of the tree";
  for (const std::filesystem::path& path : paths) {
    std::stringstream text;
    text << std::ifstream(path).rdbuf();
    const std::string result = RunPlanFile(text.str());
    if (std::getenv("CATAMARAN_REWRITE") != nullptr) {
      std::ofstream(path) << result;
    } else {
      EXPECT_EQ(result, text.str()) << path << ": if it's meant to be so, CATAMARAN_REWRITE=1";
    }
  }
}

}  // namespace
}  // namespace catamaran::raft
