#include <csignal>

#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevKill : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Kill one broker as a crash would, to see how clients cope. dev restart starts it again",
        "  catamaran dev kill 2");
    flags.Broker(&id_);
    DefineData(flags);
  }

  Outcome Run() override {
    CATAMARAN_ASSIGN_OR_RETURN(const DevBroker broker, FindBroker(id_));
    const std::optional<Process> process = Process::Open(broker.process);
    Report report = BrokerReport(id_, "not_running", Cat("Broker ", broker.id, " isn't running."));
    if (process.has_value()) {
      process->Signal(SIGKILL);
      if (!process->WaitForEnd(kDevStopGrace)) {
        return NotFinished("STILL_RUNNING", kDevStopGrace,
                           ". The broker's process hangs in the kernel.",
                           "Check the disk of its directory.");
      }
      report = BrokerReport(id_, "killed", Cat("Killed broker ", broker.id, "."));
    }
    report.next = Cat("catamaran dev restart ", broker.id,
                      data_.empty() ? "" : " --data " + ShellWord(data_));
    return Show(report);
  }

  BrokerId id_ = kNoBroker;
};

template std::unique_ptr<Command> New<DevKill>();

}  // namespace catamaran::cli
