#include "client/cli/command/command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

class QuotaUsage : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Show how much of their budgets the principals use, the fullest first. A budget is a "
        "principal's part of a limit that all share. A row is for the broker or coordinator where "
        "it's fullest",
        "  catamaran quota usage\n"
        "  catamaran quota usage --for-user ada");
    flags.Plain("--for-user", "NAME", &user_, "Only this user's");
  }

  Outcome Run() override {
    const bool is_whole = user_.empty() || user_.starts_with("User:");
    CATAMARAN_ASSIGN_OR_RETURN(const auto list,
                               admin_->ListBudgets(is_whole ? user_ : "User:" + user_));
    Show(BudgetsReport(list.budgets));
    if (list.incomplete.ok()) return ExitCode::kOk;
    console_->ShowFailure(list.incomplete);
    return ExitCode::kPartial;
  }

  std::string user_;
};

template std::unique_ptr<Command> New<QuotaUsage>();

}  // namespace catamaran::cli
