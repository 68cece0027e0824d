#include "tests/metadata/sim/plan.h"

#include <algorithm>
#include <iterator>

#include "base/random.h"

namespace catamaran::metasim {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

// Calm runs let sessions, rebalances and repairs take their course; wild ones break them up.
FaultPlan MakeFaults(Random& random, int64_t mean_ms) {
  FaultPlan faults;
  const auto every = [&](int64_t factor) {
    return random.OneIn(4) ? Duration(0) : Duration(milliseconds(mean_ms * factor));
  };
  faults.crash = every(3);
  faults.crash_leader = every(2);
  faults.power_loss = every(5);
  faults.torn_write = every(6);
  faults.failed_write = every(8);
  faults.clean_stop = every(3);
  faults.wipe = every(6);
  faults.pause = every(4);
  faults.cut_node = every(5);
  faults.cut_one_way = every(4);
  faults.cut_controller = every(5);
  faults.cut_some = every(5);
  faults.reset = every(4);
  faults.half_open = every(6);
  faults.clog = every(5);
  faults.slow_store = every(6);
  faults.full_store = every(8);
  return faults;
}

}  // namespace

Plan MakePlan(uint64_t seed) {
  Random random(seed * 2 + 1);
  constexpr int kFounders[] = {1, 3, 3, 3, 5};
  constexpr int64_t kFaultMeanMs[] = {500, 1'000, 2'000, 4'000, 10'000};
  Plan plan;
  plan.seed = seed;
  plan.security = seed % 4 == 2;  // not by chance: the seeds of past failures must run as they did
  plan.schemas = seed % 4 == 3;
  plan.mistakes = seed % 8 == 0;
  plan.founders = kFounders[random.Below(std::size(kFounders))];
  plan.nodes = static_cast<int>(random.Between(std::max(3, plan.founders), 9));
  plan.turmoil = seconds(random.Between(25, 50));
  plan.commands = milliseconds(random.Between(30, 120));
  plan.reports = milliseconds(random.Between(20, 80));
  plan.down_max = milliseconds(random.OneIn(3) ? 1'000 : 12'000);
  plan.down_nodes_max = static_cast<int>(random.Between(1, plan.nodes - 1));
  plan.topics_max = static_cast<int>(random.Between(4, 14));
  plan.faults = MakeFaults(random, kFaultMeanMs[random.Below(std::size(kFaultMeanMs))]);
  plan.voter_dead_after = seconds(random.Between(5, 15));
  plan.snapshot_after_entries = random.Between(20, 300);
  plan.entries_kept = random.Between(5, 40);
  plan.one_by_one = random.OneIn(2);
  plan.entry_bytes_max = random.OneIn(2) ? 300 : 4'000;
  plan.deltas_kept_max = random.OneIn(2) ? 8 : 256;
  return plan;
}

}  // namespace catamaran::metasim
