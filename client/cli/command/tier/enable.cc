#include "client/cli/command/command.h"
#include "client/cli/command/tier/bucket_report.h"

namespace catamaran::cli {

class TierEnable : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Check the bucket, and let topics with remote.storage.enable=true upload their records to "
        "it. If the check fails, nothing changes, and the exit code is 10",
        "  catamaran tier enable --dry-run   # shows which topics would be tiered\n"
        "  catamaran tier enable");
    flags.Switch(
        "--force", &is_forced_,
        "Mark the bucket again even if it has none of this cluster's objects. That deletes "
        "nothing");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(auto response, Enable(/*validate_only=*/true));
    const bool was_enabled = response.enabled();
    if (FirstFailed(response.brokers()) == nullptr && !dry_run_) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(Question(response)));
      CATAMARAN_ASSIGN_OR_RETURN(response, Enable(/*validate_only=*/false));
    }
    Report report = BucketReport(response.brokers());
    report.names = TopicsOf(response);
    report.document.Add("enabled", response.enabled());
    report.document.Add("topic_count", response.topic_count());
    report.document.Add("topics", report.names);
    if (FirstFailed(response.brokers()) != nullptr) {
      report.Append({.table = "Nothing was changed.\n"});
      return Show(report, ExitCode::kUnhealthy);
    }
    const std::string result =
        was_enabled
            ? Cat("Tiering is already enabled. ", dry_run_ ? "Would mark" : "Marked",
                  " the bucket again as this cluster's.")
            : Cat(dry_run_ ? "Would enable" : "Enabled", " tiering. ", TopicsSentence(response));
    report.Append({.table = result + "\n"});
    report.next = response.topic_count() > 0
                      ? "catamaran tier describe"
                      : "catamaran topic alter TOPIC --set remote.storage.enable=true --set "
                        "local.retention.ms=1d";
    if (dry_run_) report.next = kRepeatForReal;
    return Show(report);
  }

  absl::StatusOr<v1::EnableTieringResponse> Enable(bool validate_only) {
    v1::EnableTieringRequest request;
    request.set_validate_only(validate_only);
    request.set_force(is_forced_);
    return admin_->Call<v1::EnableTieringResponse>(request);
  }

  static std::vector<std::string> TopicsOf(const v1::EnableTieringResponse& response) {
    return {response.topics().begin(), response.topics().end()};
  }

  static std::string TopicsSentence(const v1::EnableTieringResponse& response) {
    const int count = response.topic_count();
    if (count == 0) return "No topic asks for tiering yet.";
    const int unnamed = count - response.topics_size();
    const std::string names = Cat(": ", Printable(Join(TopicsOf(response), ", ")),
                                  unnamed > 0 ? Cat(" and ", unnamed, " more") : "");
    return Cat(Plural(count, "topic"), count == 1 ? " already asks" : " already ask",
               " for tiering", unnamed == count ? "" : names, ".");
  }

  static std::string Question(const v1::EnableTieringResponse& response) {
    if (response.enabled()) {
      return "Tiering is already enabled. The leaders will upload again what the bucket lacks and "
             "the disks have, and report the rest as lost. Nothing is deleted. "
             "Mark the bucket again as this cluster's?";
    }
    return Cat("Every broker can write, read, list and delete. ", TopicsSentence(response),
               " After a tiered topic's local retention, the bucket has the only copy of its "
               "records. Enable tiering?");
  }

  bool is_forced_ = false;
};

template std::unique_ptr<Command> New<TierEnable>();

}  // namespace catamaran::cli
