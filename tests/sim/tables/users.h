// The clients that use the tables while the faults last. Each runs until the trial is calm.
#pragma once

#include <memory>

#include "tests/sim/tables/client.h"

namespace catamaran::sim::tables {

// Gets, waits for and lists keys of both tables, and writes with any conditions.
std::unique_ptr<TableClient> MakeVisitor(Chronicle* chronicle, int number);
// Competes for a lock. It renews, writes under its token, stalls, releases and abandons.
std::unique_ptr<TableClient> MakeHolder(Chronicle* chronicle, int number);
// Keeps asking a deposed leader, without waiting for its answers.
std::unique_ptr<TableClient> MakeLoyalist(Chronicle* chronicle, int number);
// Fills the `read` table.
std::unique_ptr<TableClient> MakeProducer(Chronicle* chronicle, int number);

}  // namespace catamaran::sim::tables
