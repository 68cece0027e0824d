// What a seed with a queue runs, besides the faults and machines of sim_plan.h.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "tests/sim/queues/jobs.h"
#include "tests/sim/sim_plan.h"

namespace catamaran::sim::queues {

inline constexpr char kQueue[] = "work";
inline constexpr char kDeadLetterTopic[] = "dlq.work";

enum class WorkerKind : uint8_t { kStream, kPull, kKafka };

struct QueuePlan {
  explicit QueuePlan(const Plan& plan);

  std::map<std::string, std::string> Configs() const;
  // After a failed attempt with this delivery count.
  Duration Backoff(int32_t count) const;

  // The queue's settings.
  Duration lock{0};
  int32_t attempts = 0;
  int32_t locks = 0;
  std::vector<Duration> backoff;
  bool orders_by_key = false;
  bool read_committed = false;
  bool starts_at_latest = false;
  bool has_dead_letters = false;
  bool copies_dead_records = false;
  bool keeps_dead_records = false;  // only without dead letters
  bool awaits_upgrade = false;      // at first, the queue doesn't count what compaction takes
  JobPlan jobs;

  std::vector<TopicPlan> topics;
  TopicPlan dead_letter_topic;
  int64_t burst_max = 0;  // records of one request
  int64_t keys = 0;
  double poison_chance = 0;  // no worker ever accepts such a record
  bool has_transactions = false;

  std::vector<WorkerKind> workers;
  double trouble_chance = 0;  // that a worker does something else than to accept
  bool redrives = false;
  bool resets = false;

  Duration isolation_mean{0};  // between two times that a leader is cut off; 0: never
  double hold_chance = 0;      // of each call between brokers about the queue
};

}  // namespace catamaran::sim::queues
