// Requests to the leader of a queue's partitions, and its answers: plain values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/buffer.h"
#include "broker/queue/state.h"

namespace catamaran::broker {

// Waiting acquire requests for one queue on one broker. Further requests get kOverloaded.
inline constexpr size_t kQueueWaitersMax = 10'000;
// A settlement that isn't stored within this time gets kOutcomeUnknown.
inline constexpr Duration kSettleTimeMax = std::chrono::seconds(10);
// A partition that can't be inspected within this time gets the error that delays it.
inline constexpr Duration kInspectTimeMax = std::chrono::seconds(4);
// Health names a queue for this long after it has lost a record.
inline constexpr Duration kLossNamedFor = std::chrono::hours(24);

struct AcquireRequest {
  enum class Form : uint8_t {
    kRecords,       // AcquiredPartition::records
    kBatches,       // AcquiredPartition::batches and ranges
    kWholeBatches,  // like kBatches, but `records_max` can be exceeded up to the end of a batch
  };
  std::string queue;
  Holder holder{0};
  std::vector<TopicPartitionId> partitions = {};  // without duplicates
  Form form = Form::kRecords;
  // With 0, the request locks nothing, and waits for AcquireAnswer::has_ready. A caller that waits
  // at several leaders uses this, and then asks the one that has records.
  int32_t records_max = 0;
  int64_t bytes_max = 1 << 20;  // the first batch or record can be larger
  Duration wait{0};             // for the first record
  // After `wait`, the request waits this much longer while a partition is being loaded or read.
  Duration patience{0};
};

struct AcquiredRange {
  Offset first{0};
  Offset end{0};
  int32_t delivery_count = 0;
  bool operator==(const AcquiredRange&) const = default;
};

struct QueueRecord {
  Offset offset{0};
  LeaderEpoch leader_epoch{0};
  TimestampMs timestamp{0};
  std::optional<std::string> key = {};
  std::optional<std::string> value = {};
  std::vector<std::pair<std::string, std::optional<std::string>>> headers = {};
  int32_t delivery_count = 0;
};

// The approximate size of the record in a message.
int64_t BytesOf(const QueueRecord& record);

struct AcquiredPartition {
  TopicPartitionId partition;
  // Errors: a denial, those of FindLedPartition, kUnknownQueue, kWrongGroupType, kLimitExceeded,
  // kCorruptLog, kStorageFailed.
  absl::Status status = {};
  // The three lists are in offset order. Each offset of a range has a record in the batches.
  std::vector<AcquiredRange> ranges = {};
  std::vector<Buffer> batches = {};
  std::vector<QueueRecord> records = {};
  // With Form::kRecords: at most so many records below `deleted_before` were deleted unfinished.
  int64_t deleted = 0;
  Offset deleted_before{0};
};

struct AcquireAnswer {
  // Only partitions with records, deleted records or an error. The first of these ends the wait.
  std::vector<AcquiredPartition> partitions = {};
  Duration lock_duration{0};
  bool has_ready = false;  // only if `records_max` is 0
  // If the wait has ended without a result: why a partition couldn't be served, such as a missing
  // coordinator or a limit. The caller can retry.
  absl::Status delay = {};
};

// Sent between brokers: never renumber.
enum class Verdict : uint8_t {
  kAccept = 1,
  kRelease = 2,  // the attempt has failed
  kReject = 3,
  kRenew = 4,   // never shortens the lock, and is answered without a write
  kReturn = 5,  // the attempt doesn't count, and there is no delay
  kLinger = 6,  // sets the lock's end until a kRenew
};

// The records from `first` to before `end`.
struct SettledRange {
  TopicPartitionId partition;
  Offset first{0};
  Offset end{0};
  Holder holder{0};
  Verdict verdict = Verdict::kAccept;
  // The delay of kRelease or the lock of kRenew and kLinger, up to kQueueDurationMax. Absent: the
  // queue's setting.
  std::optional<Duration> duration = {};
  std::string reason = {};  // for a dead letter: UTF-8, at most kDeathReasonBytesMax
};

// The answer has one status for each range. kLockLost: the holder has lost the lock on some records
// of the range; the rest are settled. Other errors: those of AcquiredPartition, kLeaderUnknown
// (rejected), kOutcomeUnknown.
struct SettleRequest {
  std::string queue;
  std::vector<SettledRange> ranges = {};
  // Accepting a finished record succeeds, as does rejecting a finished or dead one.
  bool is_repeatable = false;
};

// As QueueInspection::state_epoch: the leader only drops what it has loaded, and creates no state.
inline constexpr int64_t kRemovedState = -1;

// Asks the leader for a QueueReport, and can redrive or discard dead records. Loads the partition
// if it isn't loaded.
struct QueueInspection {
  std::string queue;
  TopicPartitionId partition;
  // The coordinator's state epoch; 0: no state. A leader with a different epoch checks with the
  // coordinator first. That is also how the leader learns of a reset or a deletion.
  int64_t state_epoch = 0;
  // Dead records in this range become waiting again. The change is stored before the answer.
  Offset redrive_first{0};
  Offset redrive_end{0};
  bool validate_only = false;  // only counts those dead records
  bool discards = false;       // they become finished instead of waiting
};

// catamaran.v1.QueueCounts says what each number means.
struct QueueCounts {
  int64_t waiting = 0;
  int64_t locked = 0;
  int64_t delayed = 0;
  int64_t dying = 0;
  int64_t dead = 0;
  int64_t deleted = 0;
  int64_t oldest_age_ms = 0;
  int64_t behind_transactions = 0;
  int64_t accepted_last_minute = 0;
  int64_t failed_last_minute = 0;
  int64_t died_last_minute = 0;
  int64_t scheduled = 0;
  int64_t next_due_ms = 0;
  int64_t longest_wait_ms = 0;
  int64_t dropped_expired = 0;
  int64_t dropped_invalid = 0;
  bool operator==(const QueueCounts&) const = default;
};

struct QueueReport {
  Offset start{0};  // all records before it are finished, dying or dead
  Offset end{0};    // the end of the log that the queue can read
  LeaderEpoch leader_epoch{0};
  QueueCounts counts = {};
  int64_t redriven = 0;                 // or discarded
  absl::Status dead_letter_error = {};  // the result of the last attempt to write dead letters
  // With QueueCounts::behind_transactions: the transaction that begins at `end`, and its age.
  ProducerId unstable_producer = kNoProducerId;
  int64_t unstable_age_ms = 0;
  absl::Status limit = {};           // a limit that keeps records from being delivered
  FinishedJobs finished_jobs = {};   // with `start`, the partition's position
  std::string jobs_at_risk = {};     // catamaran.v1.QueueSummary.jobs_at_risk, without deletions
  bool has_recent_deletion = false;  // QueueCounts::deleted has risen within kLossNamedFor
};
using QueueReports = std::vector<absl::StatusOr<QueueReport>>;

// catamaran.v1.QueueWorker.
struct QueueWorker {
  std::string client_id;
  std::string client_host;
  BrokerId broker = kNoBroker;
  bool pulls = false;
  int32_t unsettled = 0;
};

// Of one queue, at one broker or at all.
struct QueueWorkers {
  int32_t streams = 0;
  std::vector<uint64_t> pullers = {};  // a hash of each one's host and client id
  std::vector<QueueWorker> listed = {};
};

// The answer has QueueWorkers for each queue.
struct WorkersQuestion {
  std::vector<std::string> queues;
  bool lists = false;
};

}  // namespace catamaran::broker
