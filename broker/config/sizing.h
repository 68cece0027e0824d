// The sizes of a broker's pools, caches and budgets. docs/operate/sizing.md has them as a table.
#pragma once

#include <cstdint>
#include <string>

#include "broker/runtime/machine.h"

namespace catamaran::broker {

struct BrokerConfig;

// The number of a key whose value is "auto".
inline constexpr int64_t kAutomatic = -1;

struct Sizing {
  Machine machine;
  // What the rest is derived from.
  int64_t cores = 0;
  int64_t memory_bytes = 0;

  // Threads.
  int shards = 0;
  int io_threads = 0;  // of each lane but the following one
  int old_read_threads = 0;
  int grpc_pollers = 0;
  int group_loops = 0;
  int tunnel_loops = 0;
  int handshake_threads = 0;
  int arenas = 0;  // of the allocator, besides its first two

  // Memory.
  int64_t inflight_bytes = 0;
  int64_t connection_inflight_bytes = 0;
  int64_t copies_in_flight_bytes = 0;  // to each follower
  int64_t tail_cache_bytes = 0;
  int64_t index_cache_bytes = 0;
  int64_t compaction_map_bytes = 0;  // of one run. All runs together have twice as much
  int64_t tier_cache_bytes = 0;
  int64_t table_bytes = 0;
};

// Pure. A key of `config` that isn't "auto" wins, and the sizes that depend on it follow it.
Sizing SizeFor(const Machine& machine, const BrokerConfig& config);

// One line for an operator: the machine, and the most important sizes.
std::string SizingInWords(const Sizing& sizing);

// The memory that its caches and limits take when all are in full use.
int64_t BytesOfAllBudgets(const Sizing& sizing);

}  // namespace catamaran::broker
