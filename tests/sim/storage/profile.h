// Random stories with little traffic, dozens of stops and failovers, and few kinds of harm.
#pragma once

#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

Story StoryOfSeed(uint64_t seed);

}  // namespace catamaran::storage_sim
