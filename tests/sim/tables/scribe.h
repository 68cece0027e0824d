// Copies what the tables' logs commit, straight from the replicas, before compaction changes it.
#pragma once

#include "tests/sim/tables/chronicle.h"
#include "tests/sim/trial.h"

namespace catamaran::sim::tables {

// Call it after every event, so that Partition::now is exact.
void NoteCommits(const Trial::Brokers& brokers, Chronicle* chronicle);

}  // namespace catamaran::sim::tables
