#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerUndrain : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("End the draining of a broker, so that it can lead partitions again",
               "  catamaran broker undrain 2");
    flags.Broker(&broker_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto now, admin_->DescribeBroker(broker_));
    CATAMARAN_ASSIGN_OR_RETURN(const auto change,
                               admin_->UndrainBroker(broker_, now.broker.broker_epoch, dry_run_));
    return Show(DrainReport({.draining = false, .dry_run = dry_run_}, change));
  }

  BrokerId broker_ = kNoBroker;
};

template std::unique_ptr<Command> New<BrokerUndrain>();

}  // namespace catamaran::cli
