// Makes the calls of a plan.
#pragma once

#include "client/cli/cluster_file/calls.h"
#include "client/cli/cluster_file/plan.h"

namespace catamaran::cli::cluster_file {

// Asks the brokers about each step, as far as they can tell without the earlier ones. Changes
// nothing.
absl::Status CheckSteps(const Clients& clients, const std::vector<Step>& steps);

// Stops at the first failure, or at Ctrl-C. `done` gets whether each step has succeeded.
absl::Status RunSteps(const Clients& clients, const std::vector<Step>& steps,
                      std::vector<bool>* done);

}  // namespace catamaran::cli::cluster_file
