#include "client/cli/report/doctor_report.h"

#include <algorithm>

#include "client/cli/report/document.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

int64_t CountOf(const std::vector<Finding>& findings, Level level) {
  return std::count_if(findings.begin(), findings.end(),
                       [level](const Finding& finding) { return finding.level == level; });
}

std::string TitleOf(const Finding& finding) {
  return finding.subject.empty() ? finding.check : Cat(finding.check, ", ", finding.subject);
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
    for (const Finding& finding : findings) {
      if (finding.level != level) continue;
      text += Cat(LevelName(level), ": ", Printable(TitleOf(finding)), "\n  ",
                  Printable(finding.advice), "\n");
    }
  }
  return text.empty() ? "" : Cat(text, "\n");
}

}  // namespace

bool IsHealthy(const std::vector<Finding>& findings) {
  return CountOf(findings, Level::kFailure) == 0;
}

Report DoctorReport(const std::vector<Finding>& findings) {
  Report report = Tabulate(findings, [](const Finding& finding) {
    return Row{
        Column("LEVEL", LevelName(finding.level)),     Column("CHECK", "check", finding.check),
        Column("SUBJECT", "subject", finding.subject), Field("level", LevelName(finding.level)),
        Column("FOUND", "found", finding.found),       Field("advice", finding.advice)};
  });
  report.names.clear();
  for (const Finding& finding : findings) {
    if (finding.level != Level::kOk) report.names.push_back(finding.check);
  }
  report.names.erase(std::unique(report.names.begin(), report.names.end()), report.names.end());
  report.document = Members({{"healthy", IsHealthy(findings)},
                             {"failures", CountOf(findings, Level::kFailure)},
                             {"warnings", CountOf(findings, Level::kWarning)},
                             {"checks", report.document}});
  report.Append({.table = Advice(findings) + Summary(findings)});
  return report;
}

}  // namespace catamaran::cli
