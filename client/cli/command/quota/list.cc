#include "client/cli/command/command.h"
#include "client/cli/report/security_report.h"

namespace catamaran::cli {

class QuotaList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List the quotas. In JSON and YAML, an empty name stands for *",
               "  catamaran quota list");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto quotas, admin_->ListQuotas());
    return Show(QuotasReport(quotas));
  }
};

template std::unique_ptr<Command> New<QuotaList>();

}  // namespace catamaran::cli
