// The part of a seed that tries to break transactions (README.md): its clients, the checks between
// events, and the end.
#pragma once

#include <memory>

#include "tests/sim/trial.h"

namespace catamaran::sim {

// Gives `plan` transactions, and takes all other load away.
void PlanTransactions(Plan* plan);

std::unique_ptr<Trial> MakeTransactionTrial(const ClientWorld& world, const Trial::Brokers* brokers,
                                            Trial::RunUntil run_until);

}  // namespace catamaran::sim
