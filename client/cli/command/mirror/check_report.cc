#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {
namespace {

Row SourceCheckRow(const v1::SourceCheck& check) {
  return {Column("BROKER", "broker_id", check.broker_id()),
          Column("RESULT", "passed", Value(check.passed())).As(check.passed() ? "ok" : "failed"),
          Column("SOURCE CLUSTER", "cluster_id", check.cluster_id()),
          Count("ITS BROKERS", "source_broker_count", check.source_broker_count()),
          Count("TOPICS", "topic_count", check.topic_count()),
          Count("PARTITIONS", "partition_count", check.partition_count()),
          Count("GROUPS", "group_count", check.group_count())};
}

std::string CommandsToAllow(const v1::MissingRight& right) {
  const std::string word = absl::AsciiStrToLower(
      absl::StrReplaceAll(right.operation(), {{"Configs", "-configs"}, {"Action", "-action"}}));
  std::string ours = Cat("catamaran acl allow USER --operation ", word, " --", right.resource());
  std::string kafka = Cat("kafka-acls.sh ... --add --allow-principal User:USER --operation ",
                          right.operation(), " --", right.resource());
  if (right.is_pattern()) {
    const std::string prefix = right.name().substr(0, right.name().find('*'));
    ours += "=" + ShellWord(prefix + "*");
    kafka +=
        prefix.empty() ? "='*'" : Cat("=", ShellWord(prefix), " --resource-pattern-type prefixed");
  } else if (right.resource() != "cluster") {
    for (std::string* command : {&ours, &kafka}) *command += "=" + ShellWord(right.name());
  }
  return Cat("  ", kafka, "\n  ", ours, "\n");
}

void AddMissingRights(const std::vector<v1::MissingRight>& rights, Report* report) {
  const Report table = Tabulate(rights, [](const v1::MissingRight& right) -> Row {
    return {Column("MISSING RIGHT", "operation", right.operation()),
            Column("ON", "resource", right.resource())
                .As(right.is_pattern() ? "any " + right.resource() : right.resource()),
            Column("NAME", "name", right.name()), Field("is_pattern", right.is_pattern()),
            Column("BROKERS", "broker_ids", VectorOf(right.broker_ids()))};
  });
  report->document.Add("missing_rights", table.document);
  if (rights.empty()) return;
  report->Append(table);
  std::string advice =
      Cat("Allow these at the source, or remove the ACLs that deny them. For the first one:\n",
          CommandsToAllow(rights.front()));
  if (std::any_of(rights.begin(), rights.end(), std::mem_fn(&v1::MissingRight::is_pattern)))
    advice +=
        "A pattern needs an ACL for its prefix, since the source hides what the user can't "
        "describe.\n";
  report->Append({.table = advice});
}

std::string SubjectLines(const v1::SourceProblem& problem, std::string_view indent) {
  std::string text;
  for (const std::string& subject : problem.subjects())
    text += Cat(indent, Printable(subject), "\n");
  if (const int more = problem.subject_count() - problem.subjects_size(); more > 0)
    text += Cat(indent, "and ", FormatCount(more), " more\n");
  return text;
}

void AddSourceProblems(const std::vector<v1::SourceProblem>& problems, Report* report) {
  Value::Array documents;
  for (const v1::SourceProblem& problem : problems) {
    const Value brokers = VectorOf(problem.broker_ids());
    documents.push_back(Members({{"message", problem.message()},
                                 {"is_warning", problem.is_warning()},
                                 {"subjects", VectorOf(problem.subjects())},
                                 {"subject_count", problem.subject_count()},
                                 {"broker_ids", brokers}}));
    report->Append({.table = Cat(problem.is_warning() ? "Warning" : "Problem", " of broker",
                                 problem.broker_ids_size() == 1 ? " " : "s ", TextOf(brokers), ": ",
                                 Printable(problem.message()), "\n", SubjectLines(problem, "  "))});
  }
  report->document.Add("problems", documents);
}

std::string CopySizeText(const v1::CheckSourceResponse& response) {
  if (!response.has_size())
    return "not known. The source shows its sizes only to a user with Describe on that cluster.";
  const v1::CopySize& size = response.size();
  const auto bytes = [](int64_t count) { return FormatBytes(static_cast<double>(count)); };
  return Cat(
      "the copy needs ", bytes(size.needed_bytes()), " (",
      Plural(size.replication_factor(), "replica"), " of ", bytes(size.source_bytes()), ").",
      size.has_free_bytes() ? Cat(" The brokers have ", bytes(size.free_bytes()), " free.") : "");
}

// The name for programs, and the words for people.
std::pair<const char*, const char*> WayBackWords(v1::WayBackState state) {
  if (state == v1::WAY_BACK_STATE_WORKS) return {"works", "works"};
  if (state == v1::WAY_BACK_STATE_BLOCKED) return {"blocked", "blocked"};
  if (state == v1::WAY_BACK_STATE_NEEDS_RIGHTS)
    return {"needs_rights", "works with more rights, which you can grant right before the return"};
  return {"not_checked", "not fully checked"};
}

// What blocks the way back is also a warning, and is only printed as that.
std::string WayBackText(const v1::CheckSourceResponse& response) {
  const v1::WayBackCheck& way_back = response.way_back();
  std::string text = Cat(WayBackWords(way_back.state()).second, ".\n");
  if (way_back.has_window_ms() && way_back.state() != v1::WAY_BACK_STATE_BLOCKED)
    text += Cat("  The topics' retention and timestamp limits allow a return for ",
                FormatDuration(std::chrono::milliseconds(way_back.window_ms())),
                " after the promotion.\n");
  for (const v1::SourceProblem& note : way_back.notes()) {
    const auto repeats = [&](const v1::SourceProblem& problem) {
      return problem.message().ends_with(note.message());
    };
    if (std::none_of(response.problems().begin(), response.problems().end(), repeats))
      text += Cat("  ", Printable(note.message()), "\n", SubjectLines(note, "    "));
  }
  return text;
}

void AddOutlook(const v1::CheckSourceResponse& response, Report* report) {
  const v1::CopySize& size = response.size();
  const v1::WayBackCheck& way_back = response.way_back();
  Value::Array notes;
  for (const v1::SourceProblem& note : way_back.notes())
    notes.push_back(Members({{"message", note.message()},
                             {"subjects", VectorOf(note.subjects())},
                             {"subject_count", note.subject_count()}}));
  const Value size_document =
      Members({{"source_bytes", size.source_bytes()},
               {"replication_factor", size.replication_factor()},
               {"needed_bytes", size.needed_bytes()},
               {"free_bytes", size.has_free_bytes() ? Value(size.free_bytes()) : Value()}});
  const Value way_back_document =
      Members({{"state", WayBackWords(way_back.state()).first},
               {"window_ms", way_back.has_window_ms() ? Value(way_back.window_ms()) : Value()},
               {"notes", notes}});
  report->document.Add("size", response.has_size() ? size_document : Value());
  report->document.Add("way_back", response.has_way_back() ? way_back_document : Value());
  if (response.has_way_back()) {
    report->Append(
        {.table = Cat("Disk: ", CopySizeText(response), "\nWay back: ", WayBackText(response))});
  }
}

}  // namespace

bool HasPassed(const v1::CheckSourceResponse& response) {
  return std::all_of(response.brokers().begin(), response.brokers().end(),
                     std::mem_fn(&v1::SourceCheck::passed));
}

Report CheckReport(const v1::CheckSourceResponse& response) {
  const bool passed = HasPassed(response);
  Report report = Within("brokers", Tabulate(VectorOf(response.brokers()), SourceCheckRow));
  AddOutlook(response, &report);
  AddMissingRights(VectorOf(response.missing_rights()), &report);
  AddSourceProblems(VectorOf(response.problems()), &report);
  report.document.Add("truncated", response.truncated());
  report.document.Add("passed", passed);
  if (response.truncated())
    report.Append({.table = "There is more. Fix these, and repeat the check.\n"});
  if (passed) {
    report.Append({.table = response.problems().empty()
                                ? "Every broker can read all that is selected.\n"
                                : "The check has passed with warnings.\n"});
  }
  return report;
}

}  // namespace catamaran::cli
