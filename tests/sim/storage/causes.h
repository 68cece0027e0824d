// Checks that a broker destroys a proven batch only with a cause, and that the cause is true.
#pragma once

#include <string>

#include "tests/sim/storage/process.h"

namespace catamaran::storage_sim {

// Call it before that broker destroys the bytes of a file from the position `from` on.
void CheckDestruction(World& world, int broker, const std::string& path, uint64_t from);

}  // namespace catamaran::storage_sim
