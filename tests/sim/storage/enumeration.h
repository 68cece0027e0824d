// Small logs, crossed with each age of a backup, kind of stop, absent replica and harm.
#pragma once

#include <optional>
#include <string_view>

#include "tests/sim/storage/story.h"

namespace catamaran::storage_sim {

// The scene, the absent broker (3: none), and then a broker and an index for each harm.
using Case = std::vector<uint32_t>;

// All cases with at most one harm, and a sample of pairs. `seed` chooses the pairs and the order,
// so the beginning of the list is a sample of all.
std::vector<Case> ListCases(uint64_t seed);

// nullopt: there is no such case.
std::optional<Story> StoryOfCase(const Case& numbers);

}  // namespace catamaran::storage_sim
