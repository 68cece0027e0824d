// The ids of a partition's recent writes, so that a repeated request takes effect once.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>

#include "absl/container/btree_map.h"
#include "base/clock.h"
#include "broker/table/values.h"

namespace catamaran::broker {

inline constexpr Duration kWriteIdLifetime = std::chrono::minutes(2);

// A part of TableCore. An id stays for kWriteIdLifetime after it was read from the log, or until a
// later record says that its leader had forgotten it. So a new leader needs no wall clock, and
// loads only the ids that the last one had.
class RequestIds {
 public:
  // The memory of one id.
  static constexpr int64_t kBytesEach = 64;

  // In the order of the offsets.
  void Add(const WriteId& id, Offset offset, MonotonicTime now);
  // Each call is short, and can leave some for the next one.
  void ForgetBelow(Offset offset);
  void ForgetOld(MonotonicTime now);

  // The offset of the request's first record.
  std::optional<Offset> Find(const WriteId& id) const;
  std::optional<Offset> oldest_offset() const;
  MonotonicTime next_forgetting() const;  // kNever: it has none
  int64_t size() const { return static_cast<int64_t>(in_order_.size()); }

 private:
  struct Seen {
    WriteId id;
    Offset offset{0};
    MonotonicTime at;
  };

  void ForgetOldest();

  std::deque<Seen> in_order_;
  // Not a hash table, whose growth would stop the shard.
  absl::btree_map<WriteId, Offset> offsets_;
};

}  // namespace catamaran::broker
