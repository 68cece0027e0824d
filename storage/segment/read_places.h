// Where the latest reads of a segment have ended. The index of a large segment is coarse, but most
// reads begin where an earlier one has ended, and so read nothing in vain.
#pragma once

#include <cstddef>
#include <vector>

#include "base/mutex.h"
#include "storage/segment/cache_pool.h"
#include "storage/segment/sparse_index.h"

namespace catamaran::storage {

// Thread-safe. The places are hints in the cache of indexes, which can drop them at any time.
class ReadPlaces {
 public:
  // So many readers of one segment can each have their place.
  static constexpr size_t kPlacesMax = 1'024;

  // The last place at or before `offset`, if that is behind `known`. Otherwise `known`.
  IndexEntry Floor(Offset offset, const IndexEntry& known);
  // Replaces the oldest one. `was_missing`: this reader had no place, so a few more are kept.
  void Add(const IndexEntry& place, bool was_missing);
  void Clear() { slot_.Clear(); }

 private:
  struct Ring {
    Mutex mu;
    std::vector<IndexEntry> places ABSL_GUARDED_BY(mu);  // the oldest first
    size_t capacity ABSL_GUARDED_BY(mu) = 0;
  };

  CacheSlot slot_{IndexPool()};
};

}  // namespace catamaran::storage
