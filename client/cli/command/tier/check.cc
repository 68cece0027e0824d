#include "absl/strings/ascii.h"
#include "catamaran/v1/tier_service.pb.h"
#include "client/cli/command/command.h"

namespace catamaran::cli {

class TierCheck : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Have each broker write, read, list and delete a small object in the bucket of its "
        "tier.url. The exit code is 10 if one can't, or if they have different buckets",
        "  catamaran tier check");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::CheckBucketResponse>(v1::CheckBucketRequest()));
    const std::vector<v1::BucketCheck> checks(response.brokers().begin(), response.brokers().end());
    std::map<std::string, std::vector<std::string>> brokers_by_problem;
    for (const v1::BucketCheck& check : checks) {
      if (Passed(check)) continue;
      const std::string advice = check.advice().empty() ? "" : "\n  " + Printable(check.advice());
      brokers_by_problem[Printable(check.problem()) + advice].push_back(Cat(check.broker_id()));
    }
    Report report = Within("brokers", Tabulate(checks, RowOf));
    for (const auto& [problem, brokers] : brokers_by_problem) {
      report.Append({.table = Cat(brokers.size() == 1 ? "Broker " : "Brokers ", Join(brokers, ", "),
                                  ": ", problem, "\n")});
    }
    if (!brokers_by_problem.empty()) return Show(report, ExitCode::kUnhealthy);
    report.Append({.table = "Every broker can write, read, list and delete.\n"});
    return Show(report);
  }

  static bool Passed(const v1::BucketCheck& check) {
    return check.failed_step() == v1::BUCKET_STEP_UNSPECIFIED;
  }

  static Row RowOf(const v1::BucketCheck& check) {
    const std::string name = v1::BucketStep_Name(check.failed_step());
    const std::string step = absl::AsciiStrToLower(name.substr(name.rfind('_') + 1));
    std::string result = Passed(check) ? "ok" : "can't " + step;
    if (check.failed_step() == v1::BUCKET_STEP_ASK) result = "no answer";
    if (check.failed_step() == v1::BUCKET_STEP_CONFIGURE) result = "no bucket";
    return {Column("BROKER", "broker_id", check.broker_id()),
            Column("RESULT", "failed_step", Passed(check) ? Value() : Value(step)).As(result),
            Column("BUCKET", "url", check.url()),
            Field("problem", check.problem()),
            Field("provider_code", check.provider_code()),
            Field("advice", check.advice())};
  }
};

template std::unique_ptr<Command> New<TierCheck>();

}  // namespace catamaran::cli
