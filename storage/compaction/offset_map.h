// The offset of the last record of each key, for compaction. Its memory is limited, for one map and
// for all maps of the process together.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "base/ids.h"

namespace catamaran::storage {

// Limit of one map: 24 bytes per key, with a quarter of the slots free, so 2 million keys unless
// the broker's memory decides otherwise. A run that finds more keys ends there, and the next one
// continues. The limit of all maps together is twice as much.
inline constexpr size_t kOffsetMapBytesDefault = 64u << 20;
void SetOffsetMapBytesMax(size_t bytes);

// The hash of a key. Compaction removes a record if a later one has the same hash, so two keys must
// never share a hash, even if somebody chooses them for that: it is a 128-bit SipHash-2-4 with a
// random secret of this run. With four billion keys, a collision happens once in 10^19 runs.
struct KeyHash {
  uint64_t low = 0;
  uint64_t high = 0;
  bool operator==(const KeyHash&) const = default;
};
struct HashSecret {
  uint64_t low = 0;
  uint64_t high = 0;
};
KeyHash HashKey(const HashSecret& secret, std::string_view key);

// Owned by one thread at a time.
class OffsetMap {
 public:
  // Creates a map for `keys` keys, or for as many as fit into half of what the process's other maps
  // have left. So large runs leave room for small ones. Null: that is too little to be worth a run.
  static std::unique_ptr<OffsetMap> Make(size_t keys);
  ~OffsetMap();
  OffsetMap(const OffsetMap&) = delete;
  OffsetMap& operator=(const OffsetMap&) = delete;

  // Keeps the greatest offset of each key. Returns false if another one doesn't fit.
  bool Put(const KeyHash& key, Offset offset);
  // A negative offset if the key isn't there.
  Offset Find(const KeyHash& key) const;
  size_t size() const { return size_; }
  size_t memory_bytes() const { return slots_.size() * sizeof(Slot); }
  // No Put() follows, so other maps can have what this one hasn't used.
  void EndPuts();

 private:
  struct Slot {
    KeyHash key;
    Offset offset{-1};  // negative: free
  };
  explicit OffsetMap(size_t slots) : slots_max_(slots) {}
  void Grow();
  // The slot that has the key, or the free one where it belongs.
  size_t Locate(const KeyHash& key) const;

  size_t slots_max_;         // counts toward the limit of all maps
  size_t size_ = 0;          // Invariant: a quarter of the slots is free
  std::vector<Slot> slots_;  // grows with the keys in Put(), which doesn't run on a shard
};

}  // namespace catamaran::storage
