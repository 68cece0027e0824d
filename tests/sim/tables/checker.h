// Judges the chronicle of a seed by the committed logs (README.md).
#pragma once

#include <string>

#include "tests/sim/tables/chronicle.h"

namespace catamaran::sim::tables {

// The name that the first record of the request has in its header.
broker::WriteId IdInLog(const v1::WriteKeysRequest& request);

// Reports the first violation. Each partition's log must be copied up to its end.
void CheckChronicle(const Chronicle& chronicle);

// The history of the `write` table, in the format of tests/linearizability.
std::string EncodeHistory(const Chronicle& chronicle);

}  // namespace catamaran::sim::tables
