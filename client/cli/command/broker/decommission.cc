#include "client/cli/command/command.h"
#include "client/cli/report/broker_report.h"

namespace catamaran::cli {

class BrokerDecommission : public AdminCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Remove a broker from the cluster permanently. Its partition leadership and replicas move "
        "to other brokers first. This continues in the background, also after restarts",
        "  catamaran broker decommission 4 --dry-run\n"
        "  catamaran broker decommission 4 --wait=2h\n"
        "  catamaran broker decommission 4 --cancel");
    flags.Broker(&broker_);
    flags.Wait("--wait", &wait_, "1h", "Wait until the broker is removed");
    flags.Switch("--cancel", &cancel_,
                 "Cancel the removal. Replicas that have already moved don't move back");
    flags.Yes(&yes_);
    flags.DryRun(&dry_run_);
  }

  Outcome Run() override {
    if (cancel_) {
      CATAMARAN_ASSIGN_OR_RETURN(const auto change, admin_->RecommissionBroker(broker_, dry_run_));
      return Show(DecommissionReport(dry_run_ ? Leaving::kWouldStay : Leaving::kStays, change));
    }
    CATAMARAN_ASSIGN_OR_RETURN(auto change,
                               admin_->DecommissionBroker(broker_, /*validate_only=*/true));
    if (dry_run_) return Show(DecommissionReport(Leaving::kWouldLeave, change));
    if (change.changed) CATAMARAN_RETURN_IF_ERROR(Confirm(DecommissionQuestion(change.broker)));
    CATAMARAN_ASSIGN_OR_RETURN(change, admin_->DecommissionBroker(broker_));
    if (!wait_.has_value()) return Show(DecommissionReport(Leaving::kLeaves, change));
    CATAMARAN_RETURN_IF_ERROR(AwaitGone());
    return Show(DecommissionReport(Leaving::kGone, change));
  }

  absl::Status AwaitGone() {
    const MonotonicTime deadline = DeadlineIn(wait_);
    while (true) {
      const auto now = admin_->DescribeBroker(broker_);
      if (ReasonOf(now.status()) == Reason::kUnknownBroker) return absl::OkStatus();
      CATAMARAN_RETURN_IF_ERROR(now.status());
      if (!now->broker.decommissioning) {
        return MakeFailure(
            absl::StatusCode::kAborted, "DECOMMISSION_ENDED",
            Cat("Broker ", broker_.value(), " stays in the cluster: its removal was canceled."));
      }
      if (Pause(deadline, LeavingProgress(*now))) continue;
      return NotFinished(
          "BROKER_NOT_REMOVED", *wait_, ". " + LeavingProgress(*now),
          "The removal continues in the background. 'catamaran partition describe "
          "--moving' shows its progress, and 'catamaran cluster health' what holds it up.");
    }
  }

  BrokerId broker_ = kNoBroker;
  std::optional<Duration> wait_;
  bool cancel_ = false;
};

template std::unique_ptr<Command> New<BrokerDecommission>();

}  // namespace catamaran::cli
