// Collects the facts that doctor_checks.h evaluates.
#pragma once

#include <string>
#include <vector>

#include "client/cli/command/session.h"
#include "client/cli/doctor/doctor_checks.h"

namespace catamaran::cli {

// No `data` directory: no disk is checked.
MachineFacts LookAtMachine(const std::vector<int>& ports, const std::string& data);
ClusterFacts LookAtCluster(const GlobalOptions& global);

}  // namespace catamaran::cli
