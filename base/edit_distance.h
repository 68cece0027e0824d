// How similar two words are, for messages such as "Did you mean ...?". Pure.
#pragma once

#include <cstddef>
#include <string_view>

namespace catamaran {

// Insertions, deletions, replacements and swaps of neighbours that turn one into the other. Only
// the first 128 bytes of each count, which limits the work for what can't be a typing error.
size_t EditDistance(std::string_view a, std::string_view b);

}  // namespace catamaran
