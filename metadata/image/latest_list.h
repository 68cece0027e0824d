// A list that keeps only its latest elements, in chunks that images share.
#pragma once

#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace catamaran::metadata {

// Appends to a list of the latest elements, stored in chunks. Keeps at least `kept_min` elements.
// All chunks except the last are full. `last`: the last chunk if it can be changed, else null.
template <class Element>
void AddLatest(Element element, size_t per_chunk, size_t kept_min,
               std::vector<std::shared_ptr<const std::vector<Element>>>& chunks,
               std::shared_ptr<std::vector<Element>>& last) {
  if (chunks.empty() || chunks.back()->size() >= per_chunk) {
    last = std::make_shared<std::vector<Element>>();
    chunks.push_back(last);
    // The incomplete chunk doesn't count, so that at least the minimum is kept.
    if ((chunks.size() - 1) * per_chunk > kept_min) chunks.erase(chunks.begin());
  } else if (last == nullptr) {
    last = std::make_shared<std::vector<Element>>(*chunks.back());
    chunks.back() = last;
  }
  last->push_back(std::move(element));
}

}  // namespace catamaran::metadata
