#include "tests/sim/queues/plan.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace catamaran::sim::queues {
namespace {

using std::chrono::milliseconds;

TopicPlan MakeTopic(Random& random, std::string name) {
  TopicPlan topic{.name = std::move(name),
                  .partitions = static_cast<int32_t>(random.Between(1, 2)),
                  .sync = !random.OneIn(4),
                  .delete_records = random.OneIn(4),
                  .grow = random.OneIn(4),
                  .compacted = random.OneIn(6)};
  topic.configs = {{"durability", topic.sync ? "sync" : "async"},
                   {"message.timestamp.after.max.ms", absl::StrCat(INT64_MAX)},
                   {"retention.ms", "-1"}};
  if (topic.compacted || random.OneIn(3)) {
    topic.configs["segment.ms"] = absl::StrCat(random.Between(500, 4'000));
  }
  if (topic.compacted) {
    topic.configs["cleanup.policy"] = "compact,delete";
    topic.configs["min.cleanable.dirty.ratio"] = "0";
  }
  return topic;
}

}  // namespace

QueuePlan::QueuePlan(const Plan& plan) {
  Random random(plan.seed ^ 0x9e0e5);
  // A large seed fills several pages of the state.
  const bool is_large = random.OneIn(12);
  lock = milliseconds(random.Between(1'000, 3'000));
  attempts = static_cast<int32_t>(random.Between(1, 6));
  locks = static_cast<int32_t>(is_large || random.OneIn(2) ? 200 : random.Between(1, 10));
  backoff.resize(random.Below(3));
  for (Duration& delay : backoff) delay = milliseconds(random.Between(1, 2'000));
  orders_by_key = random.OneIn(3);
  read_committed = !random.OneIn(4);
  starts_at_latest = random.OneIn(8);
  has_dead_letters = !random.OneIn(4);
  copies_dead_records = !random.OneIn(3);

  topics.push_back(MakeTopic(random, "jobs"));
  if (random.OneIn(3)) topics.push_back(MakeTopic(random, "chores"));
  dead_letter_topic = {.name = kDeadLetterTopic,
                       .partitions = static_cast<int32_t>(random.Between(1, 2)),
                       .configs = {{"durability", "sync"},
                                   {"errors.deadletterqueue.group.enable", "true"},
                                   {"message.timestamp.after.max.ms", absl::StrCat(INT64_MAX)},
                                   {"retention.ms", "-1"}}};
  for (TopicPlan& topic : topics) plan.MakeTiered(&topic);
  plan.MakeTiered(&dead_letter_topic);
  burst_max = is_large ? 120 : random.Between(1, 10);
  keys = is_large ? 200 : random.Between(4, 30);
  poison_chance = random.Unit() * (is_large ? 0.01 : 0.08);
  has_transactions = random.OneIn(3);

  // Kafka's clients prevent a reset. A delivery that they have lost can't be seen, so seeds without
  // them are checked more exactly.
  resets = random.OneIn(5);
  const bool has_kafka = !resets && random.OneIn(2);
  workers.resize(static_cast<size_t>(random.Between(2, 4)));
  for (WorkerKind& kind : workers) kind = static_cast<WorkerKind>(random.Below(has_kafka ? 3 : 2));
  trouble_chance = random.Unit() * (is_large ? 0.1 : 0.6);
  keeps_dead_records = !has_dead_letters && !plan.feature_level.has_value() && random.OneIn(2);
  redrives = (has_dead_letters || keeps_dead_records) && random.OneIn(2);

  if (plan.brokers > 1 && !random.OneIn(3)) {
    isolation_mean = milliseconds(random.Between(6'000, 20'000));
  }
  if (random.OneIn(2)) hold_chance = random.Unit() * 0.02;

  awaits_upgrade = plan.feature_level.has_value();
  if (!plan.has_jobs) return;
  jobs = JobPlan(plan, is_large);
  for (TopicPlan& topic : topics) topic.configs["retention.ms"] = absl::StrCat(jobs.retention_ms);
  // Only these kinds can wait in silence. Kafka's clients would also prevent a reset.
  for (WorkerKind& kind : workers) {
    if (kind != WorkerKind::kKafka) continue;
    if (jobs.resets_to_positions || &kind == &workers.front()) kind = WorkerKind::kPull;
  }
}

std::map<std::string, std::string> QueuePlan::Configs() const {
  const auto append_ms = [](std::string* out, Duration delay) {
    absl::StrAppend(out, delay / milliseconds(1));
  };
  std::map<std::string, std::string> configs = {
      {"share.record.lock.duration.ms", absl::StrCat(lock / milliseconds(1))},
      {"share.delivery.count.limit", absl::StrCat(attempts)},
      {"share.partition.max.record.locks", absl::StrCat(locks)},
      {"share.retry.backoff.ms", absl::StrJoin(backoff, ",", append_ms)},
      {"share.ordering", orders_by_key ? "key" : "none"},
      {"share.isolation.level", read_committed ? "read_committed" : "read_uncommitted"},
      {"share.auto.offset.reset", starts_at_latest ? "latest" : "earliest"},
      {"share.dead.records", keeps_dead_records ? "keep" : "drop"},
      {"errors.deadletterqueue.topic.name", has_dead_letters ? kDeadLetterTopic : ""},
      {"errors.deadletterqueue.copy.record.enable", copies_dead_records ? "true" : "false"}};
  configs.merge(jobs.rules.Configs());
  return configs;
}

Duration QueuePlan::Backoff(int32_t count) const {
  if (backoff.empty()) return Duration(0);
  return backoff[std::min(static_cast<size_t>(count), backoff.size()) - 1];
}

}  // namespace catamaran::sim::queues
