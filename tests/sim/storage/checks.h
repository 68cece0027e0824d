// What must hold once all brokers run. The checks know nothing about harms or limits.
#pragma once

#include "tests/sim/storage/cluster.h"

namespace catamaran::storage_sim {

// In this order: readers get exactly the committed records, writes resume, a scrub makes all
// replicas whole, and health raises no false alarm. A violation goes into the world's outcome.
// `seeks_first`: look-ups by time meet the damage before a read has had it repaired.
void CheckCluster(Cluster& cluster, bool seeks_first);

}  // namespace catamaran::storage_sim
