// The part of a seed that tries to break a queue (README.md).
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "tests/sim/trial.h"

namespace catamaran::sim {

// Gives `plan` a queue, and takes all other load away.
void PlanQueues(Plan* plan, bool has_jobs);

std::unique_ptr<Trial> MakeQueueTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                      Trial::RunUntil run_until);

// What a campaign with --coverage must have seen in a cluster.
std::span<const std::string_view> MustBeSeenOfQueues();

}  // namespace catamaran::sim
