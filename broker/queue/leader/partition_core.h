// One partition of a queue at its leader: which records wait, who has locked them, and what must be
// stored. A core without threads, clock or I/O. docs/invariants.md has its rules.
//
//   core.Verify(...); core.Learn(...);     what the log has
//   core.Acquire(...); core.Settle(...);   what workers do
//   core.Tick(now, surroundings);          comes before all these
//   write = core.TakeWrite();              ... core.OnStored(write.number);
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/times.h"
#include "broker/queue/leader/judge.h"
#include "broker/queue/leader/run_table.h"
#include "broker/queue/leader/schedule_room.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {

// The core learns no more records while this many are waiting. This limits how far ordering by key
// looks ahead.
inline constexpr int64_t kWaitingRecordsMax = 10'000;
// The core learns no more records while this many are delayed.
inline constexpr int64_t kDelayedRecordsMax = 100'000;
// Nothing is delivered while this many records wait for their dead letters.
inline constexpr int64_t kDyingRecordsMax = 10'000;
// Above this many dead records, the lowest offsets are forgotten, and only their letters remain. If
// they have no letters, the core learns no more records instead.
inline constexpr int64_t kDeadRecordsMax = 100'000;

// Records that fall due within this period of others wait for its end. Then they share a delivery
// and a write, which otherwise each would need for itself. A lone record comes at once.
inline constexpr Duration kDueRecordsPeriod = std::chrono::milliseconds(25);

using QueueConfigRef = std::shared_ptr<const metadata::QueueConfig>;

// Consecutive offsets that each have a record for the queue, all with the same terms. An extent
// with a real key has one record.
struct Extent {
  Offset first{0};
  Offset end{0};
  KeyHash key = KeyHash::kUnknown;
  JobTerms terms = {};
};

// All records that the log has for the queue from `from` to before `to`.
struct LogExtents {
  Offset from{0};
  Offset to{0};
  std::span<const Extent> extents;  // ascending
  // The batches from which compaction has removed records; ascending. Their offsets without an
  // extent count as deleted records.
  std::span<const Extent> thinned = {};

  // The extents that end after `offset`.
  std::span<const Extent> From(Offset offset) const {
    return {std::partition_point(extents.begin(), extents.end(),
                                 [offset](const Extent& extent) { return extent.end <= offset; }),
            extents.end()};
  }
};

// How many records one request can still get, from all of its partitions.
struct Allowance {
  int32_t asked = 0;
  bool fills_batch = false;  // one call of Acquire can go past `asked`
  bool is_portable = false;  // the holder can settle at another leader, which Kafka's clients can't
  int32_t taken = 0;
  int32_t cap = INT32_MAX;  // falls when the request meets a record that has often failed
  bool is_used() const { return taken >= std::min(asked, cap); }
};

// Numbers of records, for metrics.
struct QueueTally {
  int64_t delivered = 0;
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t expired = 0;
  int64_t died = 0;
  int64_t dropped = 0;
  int64_t deleted = 0;       // open records below the log's start, of which a worker is told
  int64_t all_deleted = 0;   // also by compaction, and dead ones without a letter
  int64_t jobs_expired = 0;  // `expired` is of locks
  int64_t invalid_times = 0;
  int64_t filtered = 0;
};

// What the core needs to know of its broker for jobs with times.
struct JobSurroundings {
  bool trusts_clock = true;   // as in Circumstances
  int64_t retention_ms = -1;  // likewise
  int64_t room = INT64_MAX;   // ScheduleRoom::RoomOf
};

// Why the core can't learn its next record yet.
struct Obstacle {
  enum class Kind : uint8_t {
    kDelay,  // share.delay.ms hasn't passed. The later records have later timestamps, as a rule
    kRoom,   // it's to be scheduled, and a limit is reached
  };
  Kind kind = Kind::kDelay;
  Offset offset{0};
  TimestampMs due{0};  // ends either kind; can be kBehindItsKey
  KeyHash key = KeyHash::kUnknown;
};

class QueuePartitionCore {
 public:
  QueuePartitionCore(QueueConfigRef config, const LoadedQueue& loaded, const Times& now);
  void Configure(QueueConfigRef config);

  // ---- the log ----
  // The log has lost its records from `end` on. New records will reuse these offsets.
  void Truncate(Offset end);
  // Drops the records below `log_start`, except locked and dying ones.
  void DeleteBefore(Offset log_start);
  // Finishes the offsets without a record: markers, aborted records, and those that compaction has
  // removed, which count as deleted.
  void Verify(const LogExtents& log);
  // The offset where Learn can continue. Returns nullopt if only new records are left to learn, and
  // a limit is reached, there is an obstacle, or `begins_new` is false.
  std::optional<Offset> NextToLearn(bool begins_new) const;
  // Starts to track records of `log`, which must contain NextToLearn(), and must have keys if the
  // queue orders by key. It schedules records and leaves out filtered ones, but lets none die: that
  // needs a worker, so that a new queue can be reset before it writes dead letters.
  void Learn(const LogExtents& log, bool begins_new);

  // ---- workers ----
  // Whether no limit forbids another lock.
  bool can_lock() const;
  // Judges the records of `run`, which wait and are in `log`. Cuts the run before the first one
  // that can't be delivered now. If that is its first one, it's scheduled, dies or is finished, and
  // the result is false.
  bool Screen(const LogExtents& log, RecordRun* run);
  // Screens and locks the ready records of `log` from `from` to before `to`, and appends them to
  // `acquired`. So a stored time only says when to look, and no record is locked without a
  // judgment.
  void Acquire(Holder holder, const LogExtents& log, Offset from, Offset to, MonotonicTime now,
               Allowance* allowance, std::vector<AcquiredRange>* acquired);
  // Returns false if the holder has no lock on some of the records. See SettleRequest.
  bool Settle(const SettledRange& range, bool is_repeatable, const Times& now);
  void Leave(Holder holder, Verdict verdict, const Times& now);
  // Ends the locks and delays that have expired, and makes scheduled records wait once they are
  // due.
  void Tick(const Times& now, const JobSurroundings& surroundings = {});
  // The two times when Tick has something to do, by each clock. The second is absent if nothing
  // waits for the wall clock.
  MonotonicTime next_tick() const { return runs_.first_end(); }
  std::optional<TimestampMs> next_due() const;
  // No scheduled record is made to wait before this time (kDueRecordsPeriod).
  MonotonicTime wakes_from() const { return wakes_from_; }

  // ---- dead records ----
  // The first dying run from `from` on that is stored as dying.
  std::optional<RecordRun> FindDying(Offset from = Offset(0)) const;
  // Marks the dying records in the range as dead, after their dead letters are written.
  void OnDeadLettersWritten(Offset first, Offset end);
  // Forgets all dead records but the `kept` with the highest offsets, unless they have no letters.
  void ForgetDead(int64_t kept);
  // Whether so many dead records have no letters that the core learns no more records.
  bool is_full_of_dead() const;
  // Makes the dead records in the range wait again, unless `validate_only`. Returns their number.
  int64_t Redrive(Offset first, Offset end, bool validate_only);
  // Finishes the dead records in the range, unless `validate_only`. Returns their number.
  int64_t DiscardDead(Offset first, Offset end, bool validate_only);

  // ---- storage ----
  // All changes so far are stored once stored_number() has reached this number.
  int64_t needed_number() const { return needed_; }
  int64_t stored_number() const { return stored_; }
  // Returns a write with all unconfirmed changes, so it replaces any write that failed. The caller
  // sets the partition and the session.
  QueueWrite TakeWrite();
  // Like TakeWrite, with the portable locks for the next leader. No call must follow.
  QueueWrite TakeLastWrite(const Times& now);
  void OnStored(int64_t number);
  // Sets DroppedJobs::deleted_at.
  void DateDeletion(TimestampMs now);

  const RunTable& runs() const { return runs_; }
  // The first offset that waits, or is locked, delayed or scheduled.
  Offset start() const;
  // The ages of due records count from the timestamp of the first one, or from the earliest time
  // that one was scheduled for. The offset is at most next().
  RunTable::Front oldest_due() const;
  // The rest of the partition's position, beyond start().
  FinishedJobs finished_jobs() const;
  const DroppedJobs& dropped_jobs() const { return dropped_jobs_; }
  // Null: there is none.
  const Obstacle* obstacle() const;
  const Circumstances& circumstances() const { return circumstances_; }
  // The first offset that the core hasn't learned.
  Offset next() const { return next_; }
  // Doesn't set `oldest_age_ms`. `log_end` is the end of the log that the queue can read.
  QueueCounts Count(Offset log_end) const;
  QueueTally TakeTally() { return std::exchange(tally_, {}); }
  void CheckInvariants() const;

 private:
  void SettleHeld(RecordRun run, const SettledRange& range, const Times& now);
  void Fail(RecordRun run, std::optional<Duration> delay, std::string reason, const Times& now);
  void DeadLetterOrDrop(RecordRun run, std::string reason, bool drops);
  void EndLocksAndDelays(const Times& now);
  // Changes the run's state, and marks it for the next write. It keeps its key and attempts, and
  // its schedule while it's open.
  void Store(RecordRun run, RunState state);
  // Removes a run that needs no delivery any more.
  void Discard(const RecordRun& run);
  // Whether the queue loses a record in this phase if the log no longer has it.
  bool IsLostWithLog(RecordPhase phase) const;
  // Counts records below `end` as deleted, so that no later leader delivers or counts them.
  void CountDeleted(int64_t count, Offset end);
  void MarkPages(Offset first, Offset end);
  void RaiseEnd(Offset end);
  void ForgetKeys();
  void SetKeys(Offset from, Offset to, KeyHash key);
  std::optional<Offset> FirstWithoutKey() const;
  QueuePage PageAt(int64_t index);

  // ---- partition_jobs.cc ----
  // Learns the first records of `run`, which have these terms. Returns the offset after them, which
  // is the run's first if a limit or an obstacle stops it.
  Offset LearnRun(RecordRun run, const JobTerms& terms);
  // Returns the state of `run` while it waits for `due`, and notes how long that is.
  RunState Postponed(const RecordRun& run, const JobTerms& terms, TimestampMs due);
  void Refuse(RecordRun run, const JobTerms& terms, const Judgment& judgment);
  void WakeDueRecords(MonotonicTime now);
  // When to look at a record that is known only by its stored time.
  TimestampMs DueOf(TimestampMs scheduled) const;
  void FollowJobRules();
  int64_t schedule_room() const;
  void CountJobs(QueueCounts* counts) const;

  QueueConfigRef config_;
  RunTable runs_;
  // QueueWrite::end of the next write. Invariant: the runs from here on have nothing to store.
  Offset end_;
  Offset next_;          // Invariant: end_ <= next_, and no run is past it
  Offset keyed_end_{0};  // with order by key: the runs before it have their keys, or are dead
  int64_t deleted_;
  std::map<int64_t, int64_t> changed_pages_;  // index -> number of the write that stores it
  int64_t taken_ = 0;                         // Invariant: stored_ <= taken_
  int64_t stored_ = 0;
  int64_t needed_ = 0;  // Invariant: needed_ <= taken_ + 1
  QueueTally tally_;

  Circumstances circumstances_;       // of the last Tick
  int64_t broker_room_ = 0;           // of the last Tick, minus what was scheduled since
  std::optional<Obstacle> obstacle_;  // the last one, which might have ended
  FinishedJobs finished_jobs_;        // from a reset; for the records from `next_` on
  DroppedJobs dropped_jobs_;
  MonotonicTime wakes_from_;
  std::map<int64_t, int64_t> longest_waits_;  // page -> QueuePage::longest_wait_ms
};

}  // namespace catamaran::broker
