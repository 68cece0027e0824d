#include "client/cli/command/dev/dev_command.h"

namespace catamaran::cli {

class DevStart : public DevCommand {
  void Define(Flags& flags) override {
    flags.Help(
        "Start a cluster of several brokers, print the addresses of its web console and its schema "
        "registry, and run it until Ctrl-C. The brokers read their settings from catamarand's "
        "environment variables and from the file in CATAMARAN_CONFIG",
        "  catamaran dev start\n"
        "  catamaran dev start -n 1 --detach            # keeps running in the background\n"
        "  catamaran dev start --data ./dev --base-port 9000\n"
        "  catamaran dev start --tier ./bucket\n"
        "  CATAMARAN_LOG_LEVEL=debug catamaran dev start");
    flags.Number("-n,--nodes", &options_.brokers, 1, kDevBrokersMax,
                 "Number of brokers. Default: 3, or the number of an existing cluster",
                 "number of brokers: use 1 to 9");
    flags.Number(
        "--base-port", &options_.base_port, 0, kDevBasePortMax,
        "Client port of broker 1. The next six ports are for metrics, other brokers (two), "
        "the console, Kafka clients and the schema registry. "
        "Each further broker's ports are 10 higher. 0 uses any free ports. Default: the "
        "ports of the last start, or 7400 if it is free",
        "port: use 0 to 65445", "PORT");
    DefineData(flags);
    flags
        .Plain("--catamarand", "FILE", &options_.catamarand,
               "Path of the catamarand program. Default: the one next to this program, in its "
               "build tree, or in PATH")
        .Path();
    flags.Period("--wait", &options_.wait,
                 "How long to wait until the brokers are ready. Default: 60s");
    flags.Switch(
        "--detach", &options_.detach,
        "Run the brokers in the background and return when they are ready. dev stop stops them");
    flags.Switch(
        "--secure", &options_.secure,
        "Require TLS, a login and permissions. Makes a CA, a certificate, an administrator, "
        "and settings for clients. The cluster stays secure until dev reset");
    flags
        .Plain("--tier", "FOLDER", &options_.tier,
               "Enable tiered storage, with this folder as the bucket. Later starts use it, too. "
               "Records are uploaded after 5s, or after CATAMARAN_TIER_UPLOAD_AFTER_MS")
        .Path();
  }

  Outcome Run() override {
    options_.data = data_;
    CATAMARAN_ASSIGN_OR_RETURN(DevStarter starter, DevStarter::Open(directory_, options_));
    SetInterruptMode(InterruptMode::kFinish);
    if (const absl::Status started = starter.StartAll(console_); !started.ok()) {
      starter.StopAll(console_);
      return Interrupted() ? Outcome(ExitCode::kInterrupted) : started;
    }
    Show(starter.MakeReport());
    if (options_.detach) return ExitCode::kOk;
    console_->Note("The brokers run until you press Ctrl-C.");
    const absl::Status ended = starter.Watch(console_);
    starter.StopAll(console_);
    CATAMARAN_RETURN_IF_ERROR(ended);
    return ExitCode::kInterrupted;
  }

  DevOptions options_;
};

template std::unique_ptr<Command> New<DevStart>();

}  // namespace catamaran::cli
