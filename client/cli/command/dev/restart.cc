#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevRestart : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Stop one broker if it is running, start it again and wait until it is ready. In a "
        "detached cluster, the broker reads its settings from the environment of this command",
        "  catamaran dev restart 2");
    flags.Broker(&id_);
    DefineData(flags);
    flags
        .Plain(
            "--catamarand", "FILE", &options_.catamarand,
            "Path of the catamarand program, for a detached cluster. Default: the one next to this "
            "program, in its build tree, or in PATH, even if the broker ran another one")
        .Path();
    flags.Period("--wait", &options_.wait,
                 "How long to wait until the broker is ready. Default: 60s");
  }

  Outcome Run() override {
    CATAMARAN_RETURN_IF_ERROR(CheckExists());
    CATAMARAN_ASSIGN_OR_RETURN(DevShare share, ShareDevDirectory(directory_));
    CATAMARAN_ASSIGN_OR_RETURN(const DevBroker before, FindBroker(id_));
    CATAMARAN_ASSIGN_OR_RETURN(const DevCluster cluster, LoadDevCluster(directory_));
    // Brokers in the foreground must end with their command, so that command has to start them.
    if (Process::Open(cluster.supervisor).has_value()) {
      CATAMARAN_RETURN_IF_ERROR(AskForRestart(directory_, before.id));
      Stop(before);
    } else {
      options_.detach = true;
      CATAMARAN_ASSIGN_OR_RETURN(DevStarter starter,
                                 DevStarter::Reopen(directory_, options_, std::move(share.lock)));
      Stop(before);
      CATAMARAN_RETURN_IF_ERROR(starter.StartOne(before.id));
    }
    CATAMARAN_RETURN_IF_ERROR(AwaitReady(before));
    return Show(BrokerReport(id_, "restarted", Cat("Restarted broker ", before.id, ".")));
  }

  void Stop(const DevBroker& broker) {
    console_->Progress("Stopping the broker ...");
    if (EndAll(RunningBrokers({.brokers = {broker}}), kDevStopGrace).empty()) return;
    console_->Warn(Cat("Broker ", broker.id, " didn't stop in time and was killed."));
  }

  absl::Status AwaitReady(const DevBroker& before) {
    const std::string hint = Cat("Its log is ", Printable(DevLogPath(directory_, before.id)), ".");
    const MonotonicTime deadline = DeadlineIn(options_.wait);
    std::string trouble = "it wasn't started yet";
    bool started = false;
    do {
      CATAMARAN_ASSIGN_OR_RETURN(const DevBroker broker, FindBroker(id_));
      started |= broker.process.pid > 0 && broker.process != before.process;
      if (!started) continue;
      if (!Process::Open(broker.process).has_value()) {
        return MakeFailure(absl::StatusCode::kInternal, "BROKER_ENDED",
                           Cat("Broker ", broker.id, " ended before it was ready."), hint);
      }
      trouble = ReadinessTrouble(broker, std::chrono::seconds(1));
      if (trouble.empty()) return absl::OkStatus();
    } while (Pause(deadline, trouble));
    return NotFinished("NOT_READY", options_.wait,
                       Cat(": broker ", before.id, " isn't ready: ", trouble, "."), hint);
  }

  BrokerId id_ = kNoBroker;
  DevOptions options_;
};

template std::unique_ptr<Command> New<DevRestart>();

}  // namespace catamaran::cli
