// What has happened to each record, as far as it can be seen from outside of the brokers. All times
// are true time. checker.h judges it.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "catamaran/v1/queue_service.pb.h"
#include "tests/sim/queues/outlooks.h"
#include "tests/sim/queues/plan.h"
#include "tests/sim/sim_clients.h"

namespace catamaran::sim::queues {

using Verdict = v1::Settlement::Outcome;
inline constexpr Verdict kAccept = v1::Settlement::OUTCOME_ACCEPT;
inline constexpr Verdict kRelease = v1::Settlement::OUTCOME_RELEASE;
inline constexpr Verdict kReject = v1::Settlement::OUTCOME_REJECT;
inline constexpr Verdict kExtend = v1::Settlement::OUTCOME_EXTEND;
inline constexpr Verdict kReturn = v1::Settlement::OUTCOME_RETURN;

// Something has happened at an unknown moment of it.
struct Span {
  MonotonicTime from;
  MonotonicTime to = kNever;
  bool Meets(const Span& other) const { return from <= other.to && other.from <= to; }
};

struct Settlement {
  Verdict verdict = kAccept;
  std::optional<Duration> duration = {};
  std::string reason = {};
  Span span = {};           // `to` is known once it's confirmed
  bool is_refused = false;  // it had no effect
  bool is_confirmed() const { return span.to != kNever; }
};

struct Delivery {
  std::string way;  // for the story
  int32_t count = 0;
  Span locked;
  // The broker might have ended the lock from then on, even before its time.
  MonotonicTime let_go = kNever;
  bool is_repeatable = true;  // its accept or reject succeeds without the lock, too
  std::deque<Settlement> settlements = {};
};

// Records can be delivered again after it.
struct Revival {
  bool is_reset = false;  // else a redrive
  // A reset finishes the records below `first`. A redrive touches only the range.
  int64_t first = 0;
  int64_t end = INT64_MAX;
  Span span = {};
  bool is_sure = false;  // it has made all of its records wait
  // A reset to what the queue has shown after `span.from`. It may finish no open record.
  bool is_to_position = false;
};

struct Job;

struct Partition {
  const TopicPlan* topic = nullptr;
  int32_t index = 0;
  TopicPartitionId id;
  std::vector<Job*> jobs = {};
  int64_t known_end = 0;                // of the acknowledged records
  MonotonicTime has_state_at = kNever;  // from then on, the queue surely has one for it
  // Records that were sent later can't be before the queue's start.
  MonotonicTime has_start_at = kNever;
  std::vector<std::pair<MonotonicTime, int64_t>> deletions = {};  // when asked for; below what
  std::deque<Revival> revivals = {};
  std::vector<Span> unrest = {};  // it had a new leader, several or none
  // When each ShareFetch was sent whose answer hasn't arrived. It might have locked any record.
  std::map<int64_t, MonotonicTime> blind_fetches = {};
  // At the end.
  int64_t log_start = 0;
  v1::QueuePartition report = {};

  std::string name() const;
};

// A record. Its number names it, since an async topic can give its offset to another one.
struct Job {
  int64_t number = 0;
  Partition* partition = nullptr;
  std::optional<std::string> key = {};
  std::string value = {};
  Label label = {};  // empty in a seed without jobs
  bool is_poisoned = false;
  MonotonicTime sent_at = {};
  MonotonicTime commit_sent_at = kNever;  // `sent_at` outside of a transaction
  int64_t offset = -1;
  bool is_stored = false;  // it's acknowledged, and so is its commit
  bool is_in_log = false;  // at the end, for a reader with the queue's isolation level
  std::deque<Delivery> deliveries = {};
  bool has_dead_letter = false;

  // What workers give for their settlements of it.
  std::string reason() const;
};

class Chronicle {
 public:
  explicit Chronicle(const ClientWorld& clients)
      : world(clients), plan(*clients.plan), job_random(clients.plan->seed ^ 0x71e5) {}

  MonotonicTime Now() const { return world.world->Now(); }
  void Count(const std::string& what) { ++(*world.coverage)["queues: " + what]; }
  void Violate(const std::string& what) { world.history->Violate(what); }
  // Adds the record's story.
  void Blame(const Job& job, const std::string& what);
  // An error that no client would retry is a violation.
  void OnError(std::string_view call, const absl::Status& status);

  // Adds the partitions that are new.
  void OnTopic(const TopicPlan& topic, TopicId id, int32_t count);
  Partition* AnyPartition(Random& random);
  Partition* FindPartition(TopicPartitionId id);
  Partition* FindPartition(std::string_view topic, int32_t index);

  Job* NewJob(Partition* partition, Random& random);
  // With a label, if the seed has jobs. `now` is by the writer's clock.
  Job* NewJob(Partition* partition, Random& random, TimestampMs now);
  Job* JobOf(std::string_view value);  // null: nobody has written it
  // A broker shows the record. Null after a violation.
  Job* OnSeen(const Partition* partition, const v1::StoredRecord& record);
  // Null after a violation.
  Delivery* OnDelivered(const Partition* partition, const v1::StoredRecord& record,
                        Delivery delivery);

  const ClientWorld world;
  const QueuePlan plan;
  std::deque<Partition> partitions;
  std::deque<Job> jobs;  // by number
  Random job_random;     // for all choices about jobs with times
  Outlooks outlooks;     // empty in a seed without jobs
  // Each Pull and Receive that a broker serves has a copy, until it ends or the broker dies.
  const std::shared_ptr<void> open_request = std::make_shared<bool>();
  bool has_queue = false;
  bool is_calm = false;    // the faults have ended, and workers cause no more trouble
  bool is_silent = false;  // workers only wait, with as few requests as they can
};

}  // namespace catamaran::sim::queues
