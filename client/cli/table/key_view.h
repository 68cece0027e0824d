// What a watch has reported of a table's keys, and which changes follow from what it reads. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace catamaran::cli {

// A key with its value, or its deletion.
struct KeyEvent {
  std::string key;
  std::optional<std::string> value;  // absent: deleted
  int32_t partition = 0;
  // Absent for a deletion whose record wasn't read.
  std::optional<int64_t> version = {};
  std::optional<int64_t> timestamp_ms = {};
  std::optional<int64_t> token = {};  // absent for any deletion
  int32_t ttl_ms = 0;

  bool operator==(const KeyEvent&) const = default;
};

// Whoever applies the returned events in their order has the table's keys. It keeps no values, so
// it takes less memory than the table takes in its brokers. One thread.
class KeyView {
 public:
  // `listed` is all that the table has now. Returns the deletions, and then the new values. It
  // doesn't rely on versions, which repeat in a recreated topic.
  std::vector<KeyEvent> Replace(std::vector<KeyEvent> listed);
  // Takes a record of the log. False: it's no news, since a list has shown a later moment.
  bool Apply(const KeyEvent& record);
  // The log starts at `offset` now, and all of it has been applied.
  std::vector<KeyEvent> DropBelow(int32_t partition, int64_t offset);

 private:
  struct Seen {
    int64_t version = 0;
    std::optional<int64_t> timestamp_ms;
    size_t value_hash = 0;

    bool operator==(const Seen&) const = default;
  };
  using Place = std::pair<int32_t, std::string>;  // a misplaced key can be in several partitions

  static Seen SeenOf(const KeyEvent& put);

  std::map<Place, Seen> keys_;
};

}  // namespace catamaran::cli
