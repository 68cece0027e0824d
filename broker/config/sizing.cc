#include "broker/config/sizing.h"

#include <algorithm>
#include <cmath>

#include "absl/strings/str_format.h"
#include "base/text.h"
#include "broker/config/config_keys.h"

namespace catamaran::broker {
namespace {

constexpr int64_t kCoresMax = 64;
// Each shard has its own buffers, and its own links to every other broker. So a small container on
// a large machine gets few shards, even without a limit of its processor time.
constexpr int64_t kMemoryPerCoreMin = 256 * kMiB;

int64_t SetOr(int64_t set, int64_t derived) { return set == kAutomatic ? derived : set; }

int64_t CoresOf(const Machine& machine, int64_t memory_bytes) {
  const double quota = std::min<double>(machine.processor_quota.value_or(kCoresMax), kCoresMax);
  return std::max<int64_t>(std::min({machine.processors, static_cast<int64_t>(std::ceil(quota)),
                                     memory_bytes / kMemoryPerCoreMin}),
                           1);
}

void SizeThreads(const BrokerConfig& config, Sizing* sizing) {
  const auto one_for = [sizing](int64_t cores_each, int64_t min, int64_t max) {
    return static_cast<int>(std::clamp(sizing->cores / cores_each, min, max));
  };
  sizing->shards = config.shards > 0 ? static_cast<int>(config.shards) : one_for(1, 1, kCoresMax);
  sizing->io_threads = static_cast<int>(SetOr(config.io_threads, one_for(4, 2, 16)));
  // These mostly wait for the disk, which needs many requests at a time for its full speed.
  sizing->old_read_threads = 2 * sizing->io_threads;
  sizing->grpc_pollers = one_for(2, 1, 16);
  sizing->group_loops = one_for(8, 1, 8);
  sizing->tunnel_loops = one_for(4, 1, 16);
  sizing->handshake_threads = one_for(4, 1, 16);
  sizing->arenas = sizing->cores > 4 ? one_for(1, 1, kCoresMax) : 0;
}

// With all of them full, the broker uses about two thirds of its memory.
void SizeMemory(const BrokerConfig& config, Sizing* sizing) {
  const auto part = [sizing](int64_t divisor, int64_t min, int64_t max) {
    return std::clamp(sizing->memory_bytes / divisor / kMiB * kMiB, min, max);
  };
  const int64_t inflight = part(16, 16 * kMiB, std::max(256 * kMiB, sizing->cores * 32 * kMiB));
  sizing->inflight_bytes =
      SetOr(config.inflight_bytes,
            std::max({inflight, config.connection_inflight_bytes, config.request_bytes}));
  const int64_t of_one = std::min(SetOr(config.inflight_bytes, inflight / 4), 64 * kMiB);
  sizing->connection_inflight_bytes =
      SetOr(config.connection_inflight_bytes, std::max(of_one, config.request_bytes));
  sizing->copies_in_flight_bytes = part(32, 8 * kMiB, 64 * kMiB);
  sizing->tail_cache_bytes = part(32, 4 * kMiB, std::max(sizing->shards, 2) * 16 * kMiB);
  sizing->index_cache_bytes = part(128, 4 * kMiB, 512 * kMiB);
  sizing->compaction_map_bytes = part(32, 8 * kMiB, 2 * kGiB);
  sizing->tier_cache_bytes = SetOr(config.tier_cache_bytes, part(8, 32 * kMiB, 256 * kMiB));
  sizing->table_bytes = SetOr(config.table_bytes, part(16, 16 * kMiB, 512 * kMiB));
}

std::string RoundedBytes(int64_t bytes) {
  if (bytes < kGiB) return Cat(bytes / kMiB, " MiB");
  return absl::StrFormat("%.4g GiB", std::round(10.0 * static_cast<double>(bytes) / kGiB) / 10);
}

}  // namespace

Sizing SizeFor(const Machine& machine, const BrokerConfig& config) {
  Sizing sizing{.machine = machine};
  sizing.memory_bytes =
      SetOr(config.memory_bytes, machine.memory_limit.value_or(machine.memory_bytes));
  sizing.cores = SetOr(config.cores, CoresOf(machine, sizing.memory_bytes));
  SizeThreads(config, &sizing);
  SizeMemory(config, &sizing);
  return sizing;
}

// `inflight_bytes` counts five times: for admitted requests, Kafka's unread ones, reads, answers
// and forwarded calls.
int64_t BytesOfAllBudgets(const Sizing& sizing) {
  return 5 * sizing.inflight_bytes + 2 * sizing.copies_in_flight_bytes + sizing.tail_cache_bytes +
         sizing.index_cache_bytes + 2 * sizing.compaction_map_bytes + sizing.tier_cache_bytes +
         sizing.table_bytes;
}

std::string SizingInWords(const Sizing& sizing) {
  const Machine& machine = sizing.machine;
  const auto counted = [](int64_t count, std::string_view what) {
    return Cat(count, " ", what, count == 1 ? "" : "s");
  };
  std::string text = counted(machine.processors, "processor");
  if (machine.processor_quota) text += absl::StrFormat(" (limit %.3g)", *machine.processor_quota);
  text += Cat(", ", RoundedBytes(machine.memory_bytes));
  if (machine.memory_limit) text += Cat(" (limit ", RoundedBytes(*machine.memory_limit), ")");
  return Cat(text, "; sized for ", counted(sizing.cores, "core"), " and ",
             RoundedBytes(sizing.memory_bytes), ": ", counted(sizing.shards, "shard"), ", ",
             RoundedBytes(sizing.inflight_bytes), " in flight, ",
             RoundedBytes(sizing.tail_cache_bytes + sizing.index_cache_bytes), " of caches");
}

}  // namespace catamaran::broker
