#include "client/cli/command/mirror/mirror_command.h"

namespace catamaran::cli {

class MirrorCheck : public MirrorCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Have each broker log in at the cluster that SOURCE.toml in its folder mirror.sources "
        "describes, and name each right that is missing there. Also show how much disk the copy "
        "needs, whether the way back works, and the settings that would block the move. It reads "
        "and writes no record. The exit code is 10 if the check fails",
        "  catamaran mirror check old\n"
        "  catamaran mirror check old --topics 'orders-*,payments' --groups 'billing*' --acls");
    flags.Argument("SOURCE", &source_);
    DefineSelection(flags);
  }

  absl::Status Explain(const absl::Status& failure) override {
    if (ReasonOf(failure) != Reason::kOutcomeUnknown) return failure;
    return MakeFailure(failure.code(), "DEADLINE_EXCEEDED",
                       "The check has no result. It changes nothing.",
                       "Repeat it with a --timeout of 30s or more.");
  }

  Outcome Run() override {
    v1::CheckSourceRequest request;
    request.set_source(source_);
    Select(request.mutable_selection());
    CATAMARAN_ASSIGN_OR_RETURN(const auto response, admin_->Call<v1::CheckSourceResponse>(request));
    return Show(CheckReport(response), HasPassed(response) ? ExitCode::kOk : ExitCode::kUnhealthy);
  }
};

template std::unique_ptr<Command> New<MirrorCheck>();

}  // namespace catamaran::cli
