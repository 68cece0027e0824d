#include "client/cli/command/tier/bucket_report.h"

#include <map>

#include "absl/strings/ascii.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

bool HasPassed(const v1::BucketCheck& check) {
  return check.failed_step() == v1::BUCKET_STEP_UNSPECIFIED;
}

Row BucketRow(const v1::BucketCheck& check) {
  const std::string name = v1::BucketStep_Name(check.failed_step());
  const std::string step = absl::AsciiStrToLower(name.substr(name.rfind('_') + 1));
  std::string result = HasPassed(check) ? "ok" : "can't " + step;
  if (check.failed_step() == v1::BUCKET_STEP_ASK) result = "no answer";
  if (check.failed_step() == v1::BUCKET_STEP_CONFIGURE) result = "no bucket";
  return {Column("BROKER", "broker_id", check.broker_id()),
          Column("RESULT", "failed_step", HasPassed(check) ? Value() : Value(step)).As(result),
          Column("BUCKET", "url", check.url()),
          Field("problem", check.problem()),
          Field("provider_code", check.provider_code()),
          Field("advice", check.advice())};
}

}  // namespace

const v1::BucketCheck* FirstFailed(const BucketChecks& checks) {
  const auto it = std::find_if_not(checks.begin(), checks.end(), HasPassed);
  return it == checks.end() ? nullptr : &*it;
}

Report BucketReport(const BucketChecks& checks) {
  std::map<std::string, std::vector<std::string>> brokers_by_problem;
  for (const v1::BucketCheck& check : checks) {
    if (HasPassed(check)) continue;
    const std::string advice = check.advice().empty() ? "" : "\n  " + Printable(check.advice());
    brokers_by_problem[Printable(check.problem()) + advice].push_back(Cat(check.broker_id()));
  }
  Report report = Within(
      "brokers", Tabulate(std::vector<v1::BucketCheck>(checks.begin(), checks.end()), BucketRow));
  for (const auto& [problem, brokers] : brokers_by_problem) {
    report.Append({.table = Cat(brokers.size() == 1 ? "Broker " : "Brokers ", Join(brokers, ", "),
                                ": ", problem, "\n")});
  }
  return report;
}

}  // namespace catamaran::cli
