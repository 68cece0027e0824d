#include <algorithm>

#include "absl/strings/str_cat.h"
#include "tests/sim/transactions/ledger.h"
#include "tests/sim/transactions/trial.h"

namespace catamaran::sim {
namespace {

// In a long seed, everything but holding messages happens so many times more rarely.
constexpr int kLongSeedStretch = 6;

Duration AnyMilliseconds(Random& random, int64_t low, int64_t high) {
  return std::chrono::milliseconds(random.Between(low, high));
}

std::vector<TopicPlan> MakeLedgerTopics(Random& random, int stretch) {
  const auto ms = [&](int64_t low, int64_t high) {
    return absl::StrCat(random.Between(low, high) * stretch);
  };
  std::vector<TopicPlan> topics = {{.name = kAccounts, .partitions = kAccountPartitions}};
  if (!random.OneIn(4)) {
    topics.push_back({.name = "latest",
                      .compacted = true,
                      .configs = {{"cleanup.policy", "compact"},
                                  {"min.cleanable.dirty.ratio", "0"},
                                  {"delete.retention.ms", ms(0, 2'000)}}});
  }
  if (!random.OneIn(4)) {
    topics.push_back({.name = "recent",
                      .retention = true,
                      .delete_records = random.OneIn(2),
                      .configs = {{"retention.ms", ms(500, 8'000)}}});
  }
  // No older copy of a disk is put back where a topic is async.
  if (random.OneIn(2)) topics.push_back({.name = "unsynced", .sync = false});
  if (random.OneIn(2)) topics.push_back({.name = "doomed", .recreate = true});
  for (TopicPlan& topic : topics) {
    topic.configs["durability"] = topic.sync ? "sync" : "async";
    topic.configs["message.timestamp.after.max.ms"] = absl::StrCat(INT64_MAX);
    topic.configs.try_emplace("retention.ms", "-1");
    if (topic.compacted || topic.retention || random.OneIn(2)) {
      topic.configs["segment.ms"] = ms(500, 4'000);
    }
  }
  return topics;
}

void StretchFaults(FaultPlan* f, int stretch) {
  for (Duration* mean :
       {&f->power_loss,  &f->torn_crash,   &f->process_kill, &f->clean_restart, &f->pause,
        &f->cut_one_way, &f->cut_two_ways, &f->clog,         &f->reset,         &f->half_open,
        &f->disk_full,   &f->sync_error,   &f->write_error,  &f->name_error,    &f->read_error,
        &f->wall_jump,   &f->wrong_clock,  &f->bit_rot,      &f->old_copy,      &f->slow_disk}) {
    *mean = *mean * stretch;
  }
}

}  // namespace

void PlanTransactions(Plan* plan) {
  Random random(plan->seed ^ 0x7a45ac7);
  const bool is_long = random.OneIn(10);
  const int stretch = is_long ? kLongSeedStretch : 1;
  plan->safety = AnyMilliseconds(random, 12'000, 28'000) * stretch;
  StretchFaults(&plan->faults, stretch);
  plan->slow_disk = {};

  plan->topics.clear();
  plan->producers.clear();
  plan->consumers.clear();
  plan->admin_churn = false;
  plan->kafka.members = 0;

  TransactionPlan& transactions = plan->transactions;
  transactions.topics = MakeLedgerTopics(random, stretch);
  transactions.timeout = AnyMilliseconds(random, 1'500, 6'000) * (is_long ? 2 : 1);
  transactions.pause_max = AnyMilliseconds(random, 600, 2'000) * stretch;
  transactions.hold_chance = random.OneIn(5) ? 0 : random.Unit() * 0.06;
  if (random.OneIn(2))
    transactions.epoch_max = ProducerEpoch(static_cast<int16_t>(random.Between(3, 12)));
}

}  // namespace catamaran::sim
