#include <csignal>

#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevStop : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help("Stop the brokers and keep their data", "  catamaran dev stop");
    DefineData(flags);
  }

  // Stops the running brokers, but first the command in the foreground: otherwise it would report
  // their end as a failure.
  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckExists());
    CATAMARAN_ASSIGN_OR_RETURN(DevCluster cluster, LoadDevCluster(directory_));
    console_->Progress("Stopping the brokers ...");
    const std::vector<Process> running = RunningBrokers(cluster);
    if (std::optional<Process> supervisor = Process::Open(cluster.supervisor)) {
      supervisor->Signal(SIGTERM);
      if (!supervisor->WaitForEnd(kSupervisorGrace)) supervisor->Signal(SIGKILL);
    }
    const std::vector<int> killed = EndAll(running, kDevStopGrace);
    CATAMARAN_ASSIGN_OR_RETURN(const Descriptor lock, LockDevDirectory(directory_));
    Report report;
    Value::Array documents;
    for (DevBroker& broker : cluster.brokers) {
      const int pid = std::exchange(broker.process, ProcessId()).pid;
      const bool ran = std::any_of(running.begin(), running.end(), [pid](const Process& process) {
        return process.id().pid == pid;
      });
      const bool was_killed = std::find(killed.begin(), killed.end(), pid) != killed.end();
      const std::string id = std::to_string(broker.id);
      documents.push_back(Members({{"broker_id", broker.id},
                                   {"outcome", !ran         ? "not_running"
                                               : was_killed ? "killed"
                                                            : "stopped"}}));
      if (!ran) continue;
      report.names.push_back(id);
      report.table += Cat(was_killed ? "Killed broker " : "Stopped broker ", id,
                          was_killed ? ", because it didn't stop in time.\n" : ".\n");
    }
    if (running.empty())
      report.table = Cat("No broker is running in ", Printable(directory_), ".\n");
    report.document = Members({{"directory", directory_}, {"brokers", std::move(documents)}});
    cluster.supervisor = ProcessId();
    cluster.started = false;
    CATAMARAN_RETURN_IF_ERROR(SaveDevCluster(directory_, cluster));
    return Show(report);
  }

  // A supervisor stops its brokers and records that it did.
  static constexpr Duration kSupervisorGrace = kDevStopGrace + std::chrono::seconds(10);
};

template std::unique_ptr<Command> New<DevStop>();

}  // namespace catamaran::cli
