// The part of a seed that tries to break tables (README.md).
#pragma once

#include <memory>
#include <span>
#include <string_view>

#include "tests/sim/trial.h"

namespace catamaran::sim {

// Gives `plan` two tables, and takes all other load away.
void PlanTables(Plan* plan);

std::unique_ptr<Trial> MakeTableTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                      Trial::RunUntil run_until);

// What a campaign with --coverage must have seen in a cluster.
std::span<const std::string_view> MustBeSeenOfTables();

}  // namespace catamaran::sim
