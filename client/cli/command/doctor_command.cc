// catamaran cluster doctor
#include <cstdlib>

#include "client/cli/command/commands.h"
#include "client/cli/doctor/facts.h"
#include "client/cli/report/doctor_report.h"

namespace catamaran::cli {

absl::StatusOr<ExitCode> Run(const GlobalOptions& global, const ClusterDoctor& command,
                             Console* console) {
  // An unreachable name server then costs one second, not the thirty that the C library would wait.
  setenv("RES_OPTIONS", "timeout:1 attempts:1", /*overwrite=*/0);
  DoctorFacts facts;
  const bool machine = command.preflight || !command.data.empty() || !command.ports.empty();
  if (machine) {
    console->Progress("Checking this machine ...");
    facts.machine =
        LookAtMachine(command.ports.empty() ? kBrokerPorts : command.ports, command.data);
  }
  if (!command.preflight) {
    console->Progress("Checking the brokers ...");
    facts.cluster = LookAtCluster(global);
  }
  console->EndProgress();
  const std::vector<Finding> findings = Examine(facts);
  console->Show(DoctorReport(findings));
  return IsHealthy(findings) ? ExitCode::kOk : ExitCode::kUnhealthy;
}

}  // namespace catamaran::cli
