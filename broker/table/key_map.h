// The last record of each key of one partition, in the order of the keys' bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_set.h"
#include "absl/functional/function_ref.h"
#include "base/clock.h"
#include "broker/table/values.h"

namespace catamaran::broker {

struct TableShape {
  // A `write` table. A `read` table keeps tombstones instead, since another partition can have an
  // older or newer value of their keys.
  bool takes_writes = false;
  PartitionIndex partition{0};
  int32_t partition_count = 1;
  bool operator==(const TableShape&) const = default;
};

struct KeyCounts {
  int64_t keys = 0;  // with a value
  int64_t leases = 0;
  int64_t misplaced = 0;  // keys and tombstones that murmur2 places in another partition
  int64_t bytes = 0;      // see KeyMap::BytesOf
  bool operator==(const KeyCounts&) const = default;
};

struct PageQuery {
  std::string prefix;
  std::optional<std::string> after = {};  // the last key of the previous page
  int32_t size = 1;
  int64_t bytes_max = 1 << 20;  // the entry that passes it is the last one
  bool keys_only = false;       // the values are empty
};
struct KeyPage {
  std::vector<std::pair<std::string, KeyState>> entries;
  // The next page begins after this key. None: there is no next page. A page can end early, even
  // without an entry, if it has passed many tombstones.
  std::optional<std::string> last_key;
};

// A part of TableCore.
//
// Invariants: the counts are those of the entries, and exactly the leases are in `deadlines_`.
class KeyMap {
 public:
  explicit KeyMap(const TableShape& shape) : shape_(shape) {}
  KeyMap(const KeyMap&) = delete;

  // The memory of an entry, with its node and its allocations.
  static int64_t BytesOf(std::string_view key, const KeyState& state);

  // A lease gets its whole lifetime from `now`.
  void Set(std::string key, KeyState state, MonotonicTime now);
  // Forgets what the log no longer has. True if that was any value.
  bool DropBelow(Offset log_start, Offset tombstones_from);
  // Every lease has at least a whole lifetime from `now`.
  void RestartLifetimes(MonotonicTime now) { lifetimes_from_ = now; }
  // Calls `visit` with the keys of the leases that have run out, until it returns false.
  void VisitExpired(MonotonicTime now, absl::FunctionRef<bool(const std::string&)> visit);

  // Also a tombstone. Null: neither. Valid until the next change.
  const KeyState* Find(std::string_view key) const;
  KeyPage List(const PageQuery& query) const;
  // No lease runs out before it. kNever: there is none.
  MonotonicTime next_deadline() const;
  const KeyCounts& counts() const { return counts_; }
  void CheckInvariants() const;

 private:
  struct Entry {
    KeyState state;
    MonotonicTime deadline;  // of a lease, unless the lifetimes have restarted since
  };
  using Entries = std::map<std::string, Entry, std::less<>>;

  void Count(const Entries::value_type& entry, int sign, KeyCounts* counts) const;
  void Enter(const Entries::value_type& entry);
  void Leave(const Entries::value_type& entry);

  const TableShape shape_;
  Entries entries_;
  absl::btree_set<std::pair<MonotonicTime, std::string_view>> deadlines_;  // keys of `entries_`
  Offset log_start_{0};                                                    // of the last DropBelow
  MonotonicTime lifetimes_from_;
  KeyCounts counts_;
};

}  // namespace catamaran::broker
