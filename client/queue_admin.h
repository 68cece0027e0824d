// QueueAdmin manages queues. Each method is a blocking call to any broker. queue_service.proto in
// proto/catamaran/v1 explains the values. A queue's settings are those of the group with its name:
// see Admin::DescribeGroupConfig and Admin::AlterGroupConfig.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "client/admin.h"

namespace catamaran::client {

struct NewQueue {
  std::string name;
  std::vector<std::string> topics;  // 1 to 100 that exist
  // Unless they say otherwise, the queue reads committed records from the earliest on, has a
  // backoff, and writes whole dead letters to the topic dlq.NAME.
  std::map<std::string, std::string> configs = {};
};

struct QueueCounts {
  int64_t waiting = 0;  // can include offsets without a record
  int64_t locked = 0;
  int64_t delayed = 0;              // wait for the end of their backoff
  int64_t dying = 0;                // are dead, and their dead letters aren't written yet
  int64_t dead = 0;                 // can be redriven
  int64_t deleted = 0;              // before they were finished, since the last reset
  Duration oldest_age{0};           // of the first record that is waiting, locked or delayed
  int64_t behind_transactions = 0;  // those of `waiting` that an open transaction holds back
  int64_t accepted_last_minute = 0;
  int64_t failed_last_minute = 0;  // attempts
  int64_t died_last_minute = 0;
  int64_t scheduled = 0;                     // wait for their time
  std::optional<TimestampMs> next_due = {};  // of the first of those
  Duration longest_wait{0};                  // a lower retention can delete one before it's due
  int64_t dropped_expired = 0;               // without a dead letter, since the last reset
  int64_t dropped_invalid = 0;               // likewise, for an invalid time
};

// The part of a partition's position beyond its start: the records below `below` are finished,
// unless their header catamaran.deliver-at is `before` or later.
struct FinishedJobs {
  Offset below{0};
  TimestampMs before{0};
  bool operator==(const FinishedJobs&) const = default;
};

struct QueueSummary {
  std::string name;
  std::vector<std::string> topics;
  int32_t member_count = 0;  // Kafka's clients; a QueueConsumer isn't a member
  QueueCounts counts;
  absl::Status incomplete;                   // why a partition is missing in the counts
  std::string dead_letter_topic;             // empty: it writes no dead letters
  std::string owner = {};                    // the principal whose budget it counts in; empty: none
  std::optional<int32_t> worker_count = {};  // without Kafka's clients; nullopt: not known
  std::string held_up = {};  // why its work is held up, and what to do; empty: no cause is known
  std::string jobs_at_risk = {};  // why jobs are at risk or were lost; empty: none is
};

struct QueuePartition {
  TopicPartition partition;
  Offset start_offset{0};  // all records before it are finished or dead
  Offset end_offset{0};
  QueueCounts counts;
  absl::Status status;              // not OK: the values above aren't known
  absl::Status dead_letter_status;  // why dead letters can't be written at present
  std::optional<OpenTransaction> open_transaction = {};  // of QueueCounts::behind_transactions
  std::optional<FinishedJobs> finished_jobs = {};        // only while jobs are scheduled
};

// A QueueConsumer, or another client of QueueService.
struct QueueWorkerDescription {
  std::string client_id;
  std::string client_host;
  BrokerId broker = kNoBroker;  // that serves it
  bool pulls = false;           // it calls Pull, and has no stream
  int32_t unsettled = 0;        // deliveries of its stream
};

struct QueueMember {
  std::string member_id;
  std::string client_id;
  std::string client_host;
  std::vector<std::string> topics;
};

struct QueueDescription {
  QueueSummary queue;
  std::vector<QueuePartition> partitions;            // sorted
  std::vector<QueueMember> members;                  // sorted
  std::vector<QueueWorkerDescription> workers = {};  // sorted
};

// Chooses dead records. Each field needs the one before it.
struct DeadRecords {
  std::string topic = {};  // empty: all
  std::optional<PartitionIndex> partition = std::nullopt;
  std::optional<Offset> offset = std::nullopt;
};

struct RedriveResult {
  int64_t records = 0;                 // that wait again
  std::vector<QueuePartition> failed;  // didn't confirm it; the call can be repeated
};

// Thread-safe. Calls are retried like those of Admin, and have its errors. Also kUnknownQueue and
// kWrongGroupType (the name is a consumer group's).
class QueueAdmin {
 public:
  static absl::StatusOr<std::unique_ptr<QueueAdmin>> Create(const ClientOptions& options);

  // Also creates the topic for dead letters. Returns the settings that are set for the queue.
  // kQueueExists, kUnknownTopic, kInvalidConfig.
  absl::StatusOr<std::map<std::string, std::string>> CreateQueue(const NewQueue& queue,
                                                                 bool validate_only = false);
  // Sorted by name.
  absl::StatusOr<std::vector<QueueSummary>> ListQueues();
  absl::StatusOr<QueueDescription> DescribeQueue(const std::string& queue);
  // Deletes its state and its settings. Its topics stay, also that for dead letters.
  // kGroupNotEmpty while Kafka's clients are members.
  absl::Status DeleteQueue(const std::string& queue, bool validate_only = false);
  // Records before a start are finished, and all later ones wait, as if they had never been
  // delivered. kGroupNotEmpty, as above.
  absl::Status ResetQueue(const std::string& queue, const std::map<TopicPartition, Offset>& starts,
                          bool validate_only = false);
  // Like ResetQueue, but for some of the partitions the jobs in `finished` are finished, too. So it
  // restores the positions that DescribeQueue has shown.
  absl::Status ResetQueueToPositions(const std::string& queue,
                                     const std::map<TopicPartition, Offset>& starts,
                                     const std::map<TopicPartition, FinishedJobs>& finished,
                                     bool validate_only = false);
  // Makes dead records wait again, with all their attempts. `validate_only` counts them.
  absl::StatusOr<RedriveResult> RedriveQueue(const std::string& queue,
                                             const DeadRecords& which = {},
                                             bool validate_only = false);

 private:
  explicit QueueAdmin(std::unique_ptr<Admin> admin) : admin_(std::move(admin)) {}

  const std::unique_ptr<Admin> admin_;  // for its connections and retries
};

}  // namespace catamaran::client
