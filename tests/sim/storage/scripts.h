// Stories that are written by hand, for faults that need so many circumstances that seeds are rare.
#pragma once

#include <vector>

#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

// The flag of each is `--script=NAME`. The planted bugs of tests/mutations use these names.
std::vector<Story> ListScripts();

}  // namespace catamaran::storage_sim
