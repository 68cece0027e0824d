#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerConfirmClock : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Declare that a broker's clock is right, although other brokers' clocks contradict it or "
        "it was started a short time ago. The broker then deletes records by age (retention.ms), "
        "until its clock is set or it restarts",
        "  catamaran broker confirm-clock 3 --dry-run   # shows what the clock says\n"
        "  catamaran broker confirm-clock 3");
    flags.Broker(&broker_);
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(auto confirmation,
                               admin_->ConfirmClock(broker_, /*validate_only=*/true));
    if (confirmation.changed && !dry_run_) {
      CATAMARAN_RETURN_IF_ERROR(Confirm(ClockQuestion(confirmation.clock)));
      CATAMARAN_ASSIGN_OR_RETURN(confirmation, admin_->ConfirmClock(broker_));
    }
    return Show(ClockReport(confirmation, dry_run_));
  }

  BrokerId broker_ = kNoBroker;
};

template std::unique_ptr<Command> New<BrokerConfirmClock>();

}  // namespace catamaran::cli
