#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerDescribe : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help("Show addresses, directory id, replicas, leaders and used space of brokers",
               "  catamaran broker describe 1\n"
               "  catamaran broker describe 1 2 -o json");
    flags.Brokers(&ids_);
  }

  Outcome Run() override {
    std::vector<client::BrokerDetails> brokers;
    absl::Status failed;
    for (BrokerId id : ids_) {
      const auto broker = admin_->DescribeBroker(id);
      if (broker.ok()) {
        brokers.push_back(*broker);
        continue;
      }
      failed = broker.status();
      console_->ShowFailure(failed);
    }
    if (brokers.empty()) return ExitCodeOf(failed);
    return Show(BrokerDescribeReport(brokers, TrySizes(global_)),
                failed.ok() ? ExitCode::kOk : ExitCode::kPartial);
  }

  std::vector<BrokerId> ids_;
};

template std::unique_ptr<Command> New<BrokerDescribe>();

}  // namespace catamaran::cli
