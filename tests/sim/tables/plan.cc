#include "tests/sim/tables/plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace catamaran::sim::tables {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr Duration kBusyAtFirst = seconds(5);
constexpr Duration kBusyAtLast = seconds(12);

TopicPlan MakeCompactedTopic(Random& random, std::string name, int64_t partitions) {
  TopicPlan topic{.name = std::move(name), .partitions = static_cast<int32_t>(partitions)};
  topic.configs = {
      {"durability", "sync"},
      {"cleanup.policy", "compact"},
      {"min.cleanable.dirty.ratio", random.OneIn(4) ? "0.3" : "0"},
      {"segment.bytes", absl::StrCat(random.OneIn(2) ? 64 << 10 : 1 << 20)},
      {"segment.ms", absl::StrCat(random.Between(300, 3'000))},
      {"delete.retention.ms", absl::StrCat(random.Between(0, random.OneIn(2) ? 300 : 3'000))},
      {"message.timestamp.after.max.ms", absl::StrCat(INT64_MAX)}};
  if (random.OneIn(5)) topic.configs["compression.type"] = random.OneIn(2) ? "lz4" : "snappy";
  return topic;
}

}  // namespace

bool IsLongSeed(uint64_t seed) { return seed % 16 == 5; }

TablePlan::TablePlan(const Plan& plan)
    : safety(plan.safety), drift_ppm(plan.broker_clock_drift_ppm) {
  Random random(plan.seed ^ 0x7ab1e);
  const bool is_long = IsLongSeed(plan.seed);
  keys_per_partition = static_cast<int>(random.Between(2, 6));
  // With large values, a load takes several reads.
  const bool is_large = !is_long && random.OneIn(12);
  padding_max = is_large ? 40'000 : 200;

  TopicPlan written =
      MakeCompactedTopic(random, "config", random.OneIn(2) ? 1 : random.Between(2, 3));
  written.configs["table"] = "write";
  written.configs["min.compaction.lag.ms"] = "120000";
  if (is_large) written.configs["segment.bytes"] = absl::StrCat(1 << 20);  // it bounds a batch
  if (is_long) written.configs["segment.ms"] = absl::StrCat(random.Between(3'000, 8'000));
  if (!is_large && random.OneIn(6)) {
    write_table_bytes = random.Between(1'024, 1'600);
    written.configs["table.bytes"] = absl::StrCat(write_table_bytes);
  }

  TopicPlan read = MakeCompactedTopic(random, "positions", random.Between(1, 3));
  if (is_large) read.configs["segment.bytes"] = written.configs["segment.bytes"];
  converts = random.OneIn(5);
  if (!converts) read.configs["table"] = "read";
  if (!converts && !is_large && random.OneIn(6)) {
    read_table_bytes = random.Between(1'024, 1'600);
    read.configs["table.bytes"] = absl::StrCat(read_table_bytes);
  }
  if (random.OneIn(4)) {
    read.configs["cleanup.policy"] = "compact,delete";
    read.configs["retention.ms"] = absl::StrCat(random.Between(500, 5'000));
  }
  topics = {written, read};

  visitors = static_cast<int>(random.Between(2, 4));
  holders = static_cast<int>(random.Between(0, 3));
  pause_max = milliseconds(random.Between(100, 600));
  has_transactions = !is_long && random.OneIn(5);
  has_second_partitioner = random.OneIn(2);
  if (!random.OneIn(5)) deposition_mean = milliseconds(random.Between(3'000, 8'000));
  if (random.OneIn(2)) hold_chance = random.Unit() * 0.05;
}

bool TablePlan::IsLull(MonotonicTime now) const {
  return safety > seconds(120) && now.since_start > kBusyAtFirst &&
         now.since_start < safety - kBusyAtLast;
}

Duration TablePlan::Shortest(int32_t ms) const {
  return milliseconds(int64_t{ms} * 1'000'000 / (1'000'000 + std::max<int64_t>(drift_ppm, 0)));
}

}  // namespace catamaran::sim::tables
