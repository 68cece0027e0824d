// Finds the differences between two versions of a ChunkedList.
#pragma once

#include <cstddef>
#include <vector>

#include "metadata/image/chunked_list.h"

namespace catamaran::metadata {

// The indexes of the elements of `after` that are new or differ from those of `before`, in rising
// order. Chunks that both lists share aren't read, so a small change of a long list is cheap.
template <class T, size_t kChunkSize>
std::vector<size_t> ChangedIndexes(const ChunkedList<T, kChunkSize>& before,
                                   const ChunkedList<T, kChunkSize>& after) {
  std::vector<size_t> changed;
  const size_t known = before.size();
  const size_t size = after.size();
  for (size_t first = 0; first < size; first += kChunkSize) {
    if (first < known && &before[first] == &after[first]) continue;
    for (size_t i = first; i < size && i < first + kChunkSize; ++i) {
      if (i >= known || before[i] != after[i]) changed.push_back(i);
    }
  }
  return changed;
}

}  // namespace catamaran::metadata
