#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerList : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("List brokers with their state and their numbers of replicas and leaders",
               "  catamaran broker list\n"
               "  catamaran broker list -o wide");
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const auto brokers, admin_->ListBrokers());
    return Show(BrokerListReport(brokers));
  }
};

template std::unique_ptr<Command> New<BrokerList>();

}  // namespace catamaran::cli
