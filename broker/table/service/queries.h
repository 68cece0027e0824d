// The look-ups in one partition of a table, their answers, and what its leader reports of it.
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "base/clock.h"
#include "broker/table/core.h"

namespace catamaran::broker {

// How long a call waits for a partition that is loading, or for its turn in a round.
inline constexpr Duration kTableWaitMax = std::chrono::seconds(5);
// Look-ups that wait at one partition, and likewise writes.
inline constexpr size_t kTableCallsMax = 10'000;

struct KeyQuery {
  std::string key;
  bool stale = false;
  // It waits until then while the key has this version, which can be kNoVersion.
  std::optional<Offset> after_version = {};
  MonotonicTime until = {};
};

// The moment that an answer shows.
struct TableMoment {
  Offset position{0};
  LogBounds bounds;
  ProducerId unstable_producer = kNoProducerId;  // its transaction begins at bounds.stable_end
  KeyCounts counts;
};

struct KeyAnswer {
  std::optional<KeyState> state;  // in a `read` table also a tombstone
  TableMoment moment;
};

struct PageAnswer {
  KeyPage page;
  TableMoment moment;
};

// For health and metrics.
struct TableSample {
  enum class Limit : uint8_t { kNone, kTable, kBroker };
  std::string topic;
  TableShape shape;
  KeyCounts counts;
  int64_t request_ids = 0;
  int64_t bytes_max = 0;  // table.bytes
  bool is_loaded = false;
  // The limit for which a `read` table is dropped, or a `write` table has lately refused growth.
  Limit reached = Limit::kNone;
};

}  // namespace catamaran::broker
