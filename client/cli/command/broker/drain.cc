#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerDrain : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Move partition leadership off a broker before you stop it. While it drains, it gets "
        "replicas of new partitions only if there are too few other brokers. Draining ends when "
        "the broker restarts",
        "  catamaran broker drain 2 --wait\n"
        "  catamaran broker drain 2 --dry-run");
    flags.Broker(&broker_);
    flags.Wait("--wait", &wait_, "5m",
               "Wait until the broker leads no partition that another broker can lead");
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    // Applies only to the current run of the broker: after a restart in between, it isn't drained.
    CATAMARAN_ASSIGN_OR_RETURN(const auto before, admin_->DescribeBroker(broker_));
    const int64_t epoch = before.broker.broker_epoch;
    CATAMARAN_ASSIGN_OR_RETURN(auto change, admin_->DrainBroker(broker_, epoch, dry_run_));
    const MonotonicTime deadline = DeadlineIn(wait_);
    client::BrokerDetails& now = change.broker;
    // It's drained when it leads no partition that another broker could lead.
    while (wait_.has_value() && !dry_run_ && now.movable_leader_count > 0) {
      if (!Pause(deadline, DrainProgress(now))) {
        return NotFinished("DRAIN_NOT_DONE", *wait_, ". " + DrainProgress(now),
                           "The broker continues to drain. --wait=DURATION waits longer.");
      }
      CATAMARAN_ASSIGN_OR_RETURN(now, admin_->DescribeBroker(broker_));
      if (now.broker.broker_epoch == epoch && now.broker.draining) continue;
      return MakeFailure(
          absl::StatusCode::kAborted, "DRAIN_ENDED",
          Cat("Broker ", broker_.value(), " is no longer draining: it was restarted or undrained."),
          Cat("catamaran broker drain ", broker_.value(), " starts draining again."));
    }
    return Show(DrainReport({.draining = true, .dry_run = dry_run_}, change));
  }

  BrokerId broker_ = kNoBroker;
  std::optional<Duration> wait_;
};

template std::unique_ptr<Command> New<BrokerDrain>();

}  // namespace catamaran::cli
