// Makes the calls of a plan.
#pragma once

#include "client/cli/cluster_file/calls.h"
#include "client/cli/cluster_file/plan.h"

namespace catamaran::cli::cluster_file {

// What the brokers have answered to a step.
struct StepResult {
  std::vector<absl::Status> failures;             // of a check; one for each invalid setting
  std::optional<client::TopicDescription> topic;  // that was created, or whose settings changed
  std::vector<client::ConfigValue> settings;      // of the cluster, a broker or a group
  int64_t trash_retention_ms = 0;                 // of a deleted topic; 0: it was erased
  std::string warning;
};

// Asks the brokers about each step, as far as they can tell without the earlier ones. Changes
// nothing. Returns a result for each step, and only stops early if the brokers don't answer.
std::vector<StepResult> CheckEachStep(const Clients& clients, const std::vector<Step>& steps);
// The same, with the first failure.
absl::Status CheckSteps(const Clients& clients, const std::vector<Step>& steps);

// Stops at the first failure, or at Ctrl-C. `done` gets whether each step has succeeded, and
// `results` its answer.
absl::Status RunSteps(const Clients& clients, const std::vector<Step>& steps,
                      std::vector<bool>* done, std::vector<StepResult>* results = nullptr);

}  // namespace catamaran::cli::cluster_file
