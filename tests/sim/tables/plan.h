// What a seed chooses about its two tables and their clients.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/sim_plan.h"

namespace catamaran::sim::tables {

// Compaction leaves a `write` table alone for two minutes, so some seeds must outlast that.
bool IsLongSeed(uint64_t seed);

struct TablePlan {
  explicit TablePlan(const Plan& plan);

  // A long seed saves its work between its first and its last seconds.
  bool IsLull(MonotonicTime now) const;
  // In true time, if the brokers' clocks run fast.
  Duration Shortest(int32_t ms) const;

  Duration safety{0};
  int64_t drift_ppm = 0;
  std::vector<TopicPlan> topics;  // the `write` table, and then the `read` table
  bool converts = false;          // the `read` table begins as a plain compacted topic
  int64_t write_table_bytes = 0;  // 0: the default
  int64_t read_table_bytes = 0;   // likewise
  int keys_per_partition = 0;
  size_t padding_max = 0;  // of a value
  int visitors = 0;
  int holders = 0;
  Duration pause_max{0};  // between the calls of a client
  bool has_transactions = false;
  bool has_second_partitioner = false;
  Duration deposition_mean{0};  // 0: never
  double hold_chance = 0;       // of each call about a table, also between brokers
};

}  // namespace catamaran::sim::tables
