#include "metadata/image/nearest_name.h"

#include <cstdint>

#include "base/edit_distance.h"

namespace catamaran::metadata {

std::string_view NearestName(std::string_view name, std::span<const std::string_view> candidates) {
  std::string_view nearest;
  size_t best = SIZE_MAX;
  for (std::string_view candidate : candidates) {
    // An abbreviation is always the most similar word.
    size_t distance =
        !name.empty() && candidate.starts_with(name) ? 0 : EditDistance(name, candidate);
    if (distance < best) {
      best = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

std::string DidYouMean(std::string_view name, std::string_view nearest) {
  const bool is_near = nearest.starts_with(name) || nearest.ends_with(name) ||
                       EditDistance(name, nearest) <= name.size() / 3;
  return is_near ? " Did you mean '" + std::string(nearest) + "'?" : "";
}

}  // namespace catamaran::metadata
