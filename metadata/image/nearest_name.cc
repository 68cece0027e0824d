#include "metadata/image/nearest_name.h"

#include <algorithm>
#include <vector>

namespace catamaran::metadata {
namespace {
constexpr size_t kComparedBytesMax = 128;  // limits the work for names that can't be typing errors
}  // namespace

size_t EditDistance(std::string_view a, std::string_view b) {
  a = a.substr(0, kComparedBytesMax);
  b = b.substr(0, kComparedBytesMax);
  std::vector<size_t> before_last(b.size() + 1), last(b.size() + 1), row(b.size() + 1);
  for (size_t j = 0; j <= b.size(); ++j) row[j] = j;
  for (size_t i = 1; i <= a.size(); ++i) {
    std::swap(before_last, last);
    std::swap(last, row);
    row[0] = i;
    for (size_t j = 1; j <= b.size(); ++j) {
      size_t replace = last[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, replace});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        row[j] = std::min(row[j], before_last[j - 2] + 1);
      }
    }
  }
  return row[b.size()];
}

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
