// The durable state of a queue's partition, and how its leader exchanges it with the queue's
// coordinator: plain values. README.md has the reasons.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "base/clock.h"
#include "base/ids.h"
#include "base/job_times.h"

namespace catamaran::broker {

template <class Answer>
using QueueReply = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

inline constexpr int64_t kQueuePageOffsets = 1'024;  // persisted
inline constexpr size_t kDeathReasonBytesMax = 256;
inline constexpr Duration kQueueDurationMax = std::chrono::hours(12);  // the longest delay or lock
// Counts the partitions of all topics that one queue reads.
inline constexpr size_t kPartitionsPerQueueMax = 10'000;

// A leader delivers only for this long after it has sent a load or write that was then confirmed.
inline constexpr Duration kQueueLease = std::chrono::seconds(2);
// The coordinator counts a lease as this long, since clocks run at different rates.
inline constexpr Duration kQueueLeaseAtMost = kQueueLease * 11 / 10;

// A replaced leader tries for this long to store its locks, and its successor waits for that.
inline constexpr Duration kLockHandoverTime = std::chrono::seconds(3);
// The number of the write that hands a partition over. It ends its session's lease. Persisted.
inline constexpr int64_t kLastWrite = INT64_MAX;

// The owner of a lock: one Kafka share session, or one gRPC request. The id is random, so an old
// holder can't settle a later delivery, not even at another leader.
struct HolderTag : IdTag<false> {};
using Holder = StrongId<HolderTag, uint64_t>;

// Persisted: never renumber.
enum class Fate : uint8_t {
  kWaiting = 0,  // also while it's scheduled, delayed or locked
  kDying = 1,    // its dead letter isn't written yet
  kDead = 2,     // kept for a redrive
};

// The records from `first` to before `end`. They are all in one page.
struct StoredRun {
  Offset first{0};
  Offset end{0};
  Fate fate = Fate::kWaiting;
  int32_t attempts = 0;  // failed delivery attempts
  TimestampMs due{0};    // only with a delay or a holder
  int64_t delay_ms = 0;
  std::string reason = {};   // only with Fate::kDying
  Holder holder{0};          // of a lock in a last write, which had `delay_ms` left until `due`
  TimestampMs scheduled{0};  // its header's time, if it had to wait for that. Only with kWaiting
  bool operator==(const StoredRun&) const = default;
};

struct QueuePage {
  int64_t index = 0;                 // its first offset / kQueuePageOffsets
  std::vector<StoredRun> runs = {};  // ascending, without overlaps. Empty: the page is removed
  int64_t longest_wait_ms = 0;       // QueueCounts::longest_wait_ms, if a run has a schedule
  bool operator==(const QueuePage&) const = default;
};

// The part of a queue's position beyond its start: the records below `below` are finished, unless
// their header schedules them for `before` or later. So one job for next week doesn't make a copy
// of the queue repeat a week's jobs. The default value says nothing.
struct FinishedJobs {
  Offset below{0};
  TimestampMs before{0};
  bool operator==(const FinishedJobs&) const = default;
};

// Records that a queue has dropped because of their times, and when it has last lost any.
struct DroppedJobs {
  int64_t expired = 0;
  int64_t invalid = 0;
  TimestampMs invalid_at{0};           // when the last invalid one died without a letter,
  TimeFault fault = TimeFault::kNone;  // and why
  TimestampMs deleted_at{0};           // when QueueWrite::deleted has last risen. 0: not known
  bool operator==(const DroppedJobs&) const = default;
};

// Loads a partition's state, or creates it, and begins a session that ends the previous one. The
// coordinator stores the session before it answers. Errors: kFencedEpoch (a later leader has loaded
// the state), kLimitExceeded, kOverloaded (the answer is full: load the partition with the next
// command), kLeaderUnknown (see `awaits_handover`).
struct QueueLoad {
  TopicPartitionId partition;
  LeaderEpoch leader_epoch{0};
  uint64_t session = 0;  // counts up from a random start; never 0
  // These three fields are for a new state, which begins at `start`, but at `log_start` if the
  // partition was added after the queue had begun to read its topic.
  int32_t partition_count = 0;
  Offset log_start{0};
  Offset start{0};
  bool awaits_handover = false;  // it's refused until an earlier leader's last write is stored
};
// As QueueLoad::start, while the bucket can't say it. The load fails if there is no state yet.
inline constexpr Offset kUnknownQueueStart{INT64_MAX};

struct LoadedQueue {
  // Never 0. The epoch changes at each reset, and when the queue is recreated.
  int64_t state_epoch = 0;
  Offset end{0};                           // records below it are finished, unless a page has them
  LeaderEpoch end_epoch = kNoLeaderEpoch;  // of the leader that wrote `end`; none after a reset
  int64_t deleted = 0;                     // records that were deleted before they were finished
  std::vector<QueuePage> pages = {};       // ascending; nothing at or past `end`
  // Another broker's lease might last this long. The leader does nothing until then.
  Duration quiet{0};
  FinishedJobs finished_jobs = {};  // for the records from `end` on
  DroppedJobs dropped_jobs = {};
  std::string owner = {};  // of the queue (base/budget.h)
};

// Replaces these pages, and all fields from `end` on. Error: kFencedEpoch, if another session has
// begun, the state was reset or removed, or a write with a higher number is stored.
struct QueueWrite {
  TopicPartitionId partition;
  uint64_t session = 0;
  // Rises within the session. Write 0 changes nothing, and only checks that the session is valid.
  int64_t number = 0;
  Offset end{0};
  int64_t deleted = 0;
  std::vector<QueuePage> pages = {};  // nothing at or past `end`
  FinishedJobs finished_jobs = {};
  DroppedJobs dropped_jobs = {};
};

struct StoreQueueAnswer {
  std::vector<absl::StatusOr<LoadedQueue>> loaded;  // one for each load
  std::vector<absl::Status> written;                // one for each write
  // The coordinator's memory for queues is used up. Leaders then deliver only the records that they
  // already track.
  bool is_over_memory_limit = false;
};

// A successful answer proves that the coordinator was still the active one. Errors of the whole
// command: kUnknownQueue, kWrongGroupType, and those of any coordinator.
struct StoreQueueCommand {
  std::string group;
  BrokerId broker = kNoBroker;  // the leader
  std::vector<QueueLoad> loads = {};
  std::vector<QueueWrite> writes = {};
  QueueReply<StoreQueueAnswer> reply = {};
};

}  // namespace catamaran::broker
