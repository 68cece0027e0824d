#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevStatus : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help("Show the brokers and whether they are ready. Exit code 10 unless all are ready",
               "  catamaran dev status -o json\n"
               "  catamaran dev status --wait 60s");
    DefineData(flags);
    flags.Period("--wait", &wait_, "How long to wait until the brokers are ready. Default: 0s");
  }

  Outcome Run() override {
    const MonotonicTime deadline = DeadlineIn(wait_);
    absl::StatusOr<Report> report = Look();
    while (!all_ready_ && Pause(deadline)) report = Look();
    CATAMARAN_RETURN_IF_ERROR(report.status());
    return Show(*report, all_ready_ ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  absl::StatusOr<Report> Look() {
    CATAMARAN_RETURN_IF_ERROR(CheckExists());
    CATAMARAN_ASSIGN_OR_RETURN(DevCluster cluster, LoadDevCluster(directory_));
    if (!Process::Open(cluster.supervisor).has_value()) cluster.supervisor = ProcessId();
    std::vector<DevBrokerStatus> brokers;
    all_ready_ = cluster.started && !cluster.brokers.empty();
    bool some_run = false;
    for (const DevBroker& broker : cluster.brokers) {
      brokers.push_back(LookAt(broker));
      all_ready_ &= brokers.back().state == "ready";
      some_run |= brokers.back().state == "ready" || brokers.back().state == "not ready";
    }
    Report report = DevReport(directory_, cluster, brokers);
    if (!some_run) report.next = StartCommand();
    return report;
  }

  DevBrokerStatus LookAt(const DevBroker& broker) {
    if (broker.process.pid <= 0) return {broker, "not running", ""};
    if (!Process::Open(broker.process).has_value()) {
      const std::vector<std::string> last = TailOf(DevLogPath(directory_, broker.id), 1);
      return {broker, "ended", last.empty() ? "" : Cat("last line of its log: ", last[0])};
    }
    std::string trouble = ReadinessTrouble(broker, kProbeTimeout);
    return {broker, trouble.empty() ? "ready" : "not ready", std::move(trouble)};
  }

  static constexpr Duration kProbeTimeout = std::chrono::seconds(2);

  Duration wait_{0};
  bool all_ready_ = false;
};

template std::unique_ptr<Command> New<DevStatus>();

}  // namespace catamaran::cli
