#include "client/cli/command/command.h"
#include "client/cli/report/health_report.h"

namespace catamaran::cli {

class ClusterHealth : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Show the cluster's health, its problems and how to fix them. Exit code 10 unless the "
        "cluster is healthy",
        "  catamaran cluster health\n"
        "  catamaran cluster health --watch\n"
        "  catamaran cluster health --exit-when-healthy=2m -q   # in a script, after a restart");
    flags.Switch("-w,--watch", &watch_, "Keep running, and show every change until Ctrl-C");
    flags.Wait("--exit-when-healthy", &until_healthy_, "5m",
               "Keep running until the cluster is healthy");
  }

  Outcome Run() override {
    global_.timeout = std::min(global_.timeout, kPatience);
    const bool once = !watch_ && !until_healthy_.has_value();
    const MonotonicTime deadline = until_healthy_.has_value() ? DeadlineIn(until_healthy_) : kNever;
    while (true) {
      const Health health = Look();
      if (watch_) Tell(health);
      const bool healthy = health.ok() && health->status == client::HealthStatus::kHealthy;
      if (once || (until_healthy_.has_value() && healthy) || SystemClock().Now() >= deadline ||
          console_->out_broken()) {
        CATAMARAN_RETURN_IF_ERROR(health.status());
        if (!watch_) Show(HealthShown(*health));
        return healthy ? ExitCode::kOk : ExitCode::kUnhealthy;
      }
      if (!watch_) {
        console_->Progress(health.ok() ? Cat("The cluster is ", HealthStatusText(health->status))
                                       : Printable(DescribeFailure(health.status()).message));
      }
      WaitInterruptible(std::min(kInterval, deadline - SystemClock().Now()));
    }
  }

  using Health = absl::StatusOr<client::HealthReport>;

  Health Look() {
    CATAMARAN_RETURN_IF_ERROR(Connect());
    Health health = admin_->CheckHealth();
    if (ReasonOf(health.status()) != Reason::kLeaderUnknown || FoundNobody(health.status()))
      return health;
    return WithHint(health.status(),
                    "catamaran quorum status --stale shows the local view of a broker.");
  }

  // Reports changes as they happen, and each lack of information once.
  void Tell(const Health& health) {
    const Health before = std::exchange(told_, health);
    if (health.ok() && !(before.ok() && LooksTheSame(*before, *health))) ShowNext(*health);
    if (!health.ok() && before.status().message() != health.status().message()) {
      console_->ShowFailure(health.status());
    }
  }

  // Prints one of several consecutive reports.
  void ShowNext(const client::HealthReport& health) {
    const Report report = HealthShown(health);
    switch (console_->format()) {
      case OutputFormat::kJson:
        console_->WriteOut(WriteJsonLine(report.document) + "\n");
        break;
      case OutputFormat::kYaml:
        console_->WriteOut("---\n" + WriteYaml(report.document));
        break;
      case OutputFormat::kName:
        console_->WriteOut(std::string(HealthStatusText(health.status)) + "\n");
        break;
      case OutputFormat::kTable:
      case OutputFormat::kWide:
        console_->WriteOut(Cat(FormatTimestamp(SystemClock().WallNow()), "\n",
                               RenderReport(report, console_->format()), "\n"));
    }
    console_->FlushOut();
  }

  static constexpr Duration kInterval = std::chrono::seconds(1);
  // If the cluster doesn't answer, the user should learn that soon.
  static constexpr Duration kPatience = std::chrono::seconds(5);

  bool watch_ = false;
  std::optional<Duration> until_healthy_;
  Health told_;
};

template std::unique_ptr<Command> New<ClusterHealth>();

}  // namespace catamaran::cli
