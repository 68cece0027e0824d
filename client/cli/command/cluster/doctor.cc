#include <cstdlib>

#include "client/cli/command/command.h"
#include "client/cli/doctor/facts.h"
#include "client/cli/report/doctor_report.h"

namespace catamaran::cli {

class ClusterDoctor : public Command {
  void Define(Flags& flags) override {
    flags.Help(
        "Check the cluster and explain how to fix the problems found. Exit code 10 if a check "
        "fails",
        "  catamaran cluster doctor\n"
        "  catamaran cluster doctor --data /var/lib/catamaran             # also this machine and "
        "its disk\n"
        "  catamaran cluster doctor --preflight --data /var/lib/catamaran # before the first "
        "start\n"
        "  catamaran cluster doctor -o json | jq '.checks[] | select(.level != \"ok\")'");
    flags.Switch("--preflight", &preflight_,
                 "Check only whether this machine can run a broker: open files, ports and the "
                 "directory given by --data");
    flags
        .Plain("--data", "DIR", &data_,
               "Also check this machine and the disk of this data directory: free space and sync "
               "times")
        .Path();
    flags
        .Plain("--port", "N", &ports_,
               "A port that must be free for a broker on this machine. Default: 7400, 7401, 7402")
        .InRange(1, 65'535);
  }

  bool UsesCluster() const override { return !preflight_; }

  Outcome Run() override {
    // An unreachable name server then costs one second, not the thirty that the C library would
    // wait.
    setenv("RES_OPTIONS", "timeout:1 attempts:1", /*overwrite=*/0);
    DoctorFacts facts;
    const bool machine = preflight_ || !data_.empty() || !ports_.empty();
    if (machine) {
      console_->Progress("Checking this machine ...");
      facts.machine = LookAtMachine(ports_.empty() ? kBrokerPorts : ports_, data_);
    }
    if (!preflight_) {
      console_->Progress("Checking the brokers ...");
      facts.cluster = LookAtCluster(global_);
    }
    const std::vector<Finding> findings = Examine(facts);
    return Show(DoctorReport(findings), IsHealthy(findings) ? ExitCode::kOk : ExitCode::kUnhealthy);
  }

  // A broker's default ports: for clients, HTTP and other brokers.
  static inline const std::vector<int32_t> kBrokerPorts = {7400, 7401, 7402};

  bool preflight_ = false;
  std::string data_;
  std::vector<int32_t> ports_;
};

template std::unique_ptr<Command> New<ClusterDoctor>();

}  // namespace catamaran::cli
