#include "client/cli/command/command.h"
#include "client/cli/command/tier/bucket_report.h"

namespace catamaran::cli {

class TierCheck : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Have each broker write, read, list and delete two objects in the bucket of its tier.url, "
        "with its settings for uploads, and with a listing of two pages. The exit code is 10 if "
        "one can't, or if they have different buckets",
        "  catamaran tier check");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto response,
                               admin_->Call<v1::CheckBucketResponse>(v1::CheckBucketRequest()));
    Report report = BucketReport(response.brokers());
    if (FirstFailed(response.brokers()) != nullptr) return Show(report, ExitCode::kUnhealthy);
    report.Append({.table = "Every broker can write, read, list and delete.\n"});
    return Show(report);
  }
};

template std::unique_ptr<Command> New<TierCheck>();

}  // namespace catamaran::cli
