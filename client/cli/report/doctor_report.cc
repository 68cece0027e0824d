#include "client/cli/report/doctor_report.h"

#include <algorithm>

#include "absl/strings/str_replace.h"
#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

int64_t CountOf(const std::vector<Finding>& findings, Level level) {
  return std::count_if(findings.begin(), findings.end(),
                       [level](const Finding& finding) { return finding.level == level; });
}

// One cause, such as a refused certificate, can fail the same check for each broker.
std::string FoundOnce(const Finding& finding, const std::vector<Finding>& findings) {
  if (finding.level == Level::kOk || finding.subject.empty()) return finding.found;
  for (const Finding& earlier : findings) {
    if (earlier.check != finding.check || earlier.subject.empty()) continue;
    if (earlier.subject == finding.subject) break;
    if (absl::StrReplaceAll(earlier.found, {{earlier.subject, finding.subject}}) == finding.found) {
      return Cat("the same as for ", earlier.subject);
    }
  }
  return finding.found;
}

// For the table. The broker names several queues in one text.
std::vector<Finding> OneForEachQueue(const std::vector<Finding>& findings) {
  std::vector<Finding> rows;
  for (Finding rest : findings) {
    for (size_t at; (at = rest.found.find(". Queue '")) != std::string::npos;) {
      rows.emplace_back(rest).found.resize(at + 1);
      rest.found.erase(0, at + 2);
    }
    rows.push_back(std::move(rest));
  }
  return rows;
}

std::string Summary(const std::vector<Finding>& findings) {
  return Cat(IsHealthy(findings) ? "Healthy: " : "Unhealthy: ",
             Plural(CountOf(findings, Level::kFailure), "failure"), ", ",
             Plural(CountOf(findings, Level::kWarning), "warning"), ", ",
             CountOf(findings, Level::kOk), " ok.\n");
}

// Advice for each finding that isn't ok, failures first.
std::string Advice(const std::vector<Finding>& findings) {
  std::string text;
  for (Level level : {Level::kFailure, Level::kWarning}) {
    for (auto first = findings.begin(); first != findings.end(); ++first) {
      const auto is_alike = [&](const Finding& other) {
        return other.level == level && other.check == first->check && other.advice == first->advice;
      };
      if (std::find_if(findings.begin(), findings.end(), is_alike) != first) continue;
      std::string title = first->check;
      for (const Finding& each : findings) {
        if (is_alike(each) && !each.subject.empty()) title += Cat(", ", each.subject);
      }
      text += Cat(LevelName(level), ": ", Printable(title), "\n  ", Printable(first->advice), "\n");
    }
  }
  return text.empty() ? "" : Cat(text, "\n");
}

}  // namespace

bool IsHealthy(const std::vector<Finding>& findings) {
  return CountOf(findings, Level::kFailure) == 0;
}

Report DoctorReport(const std::vector<Finding>& findings) {
  const auto row_of = [&findings](const Finding& finding) {
    return Row{Column("LEVEL", LevelName(finding.level)),
               Column("CHECK", "check", finding.check),
               Column("SUBJECT", "subject", finding.subject),
               Field("level", LevelName(finding.level)),
               Column("FOUND", FoundOnce(finding, findings)),
               Field("found", finding.found),
               Field("advice", finding.advice)};
  };
  Report report = Tabulate(OneForEachQueue(findings), row_of);
  report.names.clear();
  for (const Finding& finding : findings) {
    if (finding.level != Level::kOk) report.names.push_back(finding.check);
  }
  report.names.erase(std::unique(report.names.begin(), report.names.end()), report.names.end());
  report.document = Members({{"healthy", IsHealthy(findings)},
                             {"failures", CountOf(findings, Level::kFailure)},
                             {"warnings", CountOf(findings, Level::kWarning)},
                             {"checks", Tabulate(findings, row_of).document}});
  report.Append({.table = Advice(findings) + Summary(findings)});
  return report;
}

}  // namespace catamaran::cli
