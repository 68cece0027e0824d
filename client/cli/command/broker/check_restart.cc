#include "client/cli/command/command.h"
#include "client/cli/report/health_report.h"

namespace catamaran::cli {

class BrokerCheckRestart : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Check whether a broker can be stopped without making partitions unavailable. With "
        "--after, check whether it is back in sync, so that you can restart the next broker. Exit "
        "code 10 if not",
        "  catamaran broker check-restart 2\n"
        "  catamaran broker check-restart 2 --after --wait   # in a script, after the restart");
    flags.Broker(&broker_);
    flags.Switch("--after", &after_,
                 "Check after the restart: are all replicas of the broker in sync again?");
    flags.Wait("--wait", &wait_, "10m", "Wait until the check succeeds");
  }

  Outcome Run() override {
    const auto moment = after_ ? client::RestartMoment::kAfter : client::RestartMoment::kBefore;
    const MonotonicTime deadline = DeadlineIn(wait_);
    client::RestartCheck check;
    do {
      CATAMARAN_RETURN_IF_ERROR(Connect());
      CATAMARAN_ASSIGN_OR_RETURN(check, admin_->CheckRestart(broker_, moment));
    } while (!check.may_go_on &&
             Pause(deadline, check.obstacles.empty() ? "" : check.obstacles[0].message));
    return Show(RestartReport(broker_, moment, check),
                check.may_go_on ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  BrokerId broker_ = kNoBroker;
  bool after_ = false;
  std::optional<Duration> wait_;
};

template std::unique_ptr<Command> New<BrokerCheckRestart>();

}  // namespace catamaran::cli
