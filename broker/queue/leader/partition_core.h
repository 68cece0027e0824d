// One partition of a queue at its leader: which records wait, who has locked them, and what must be
// stored. A core without threads, clock or I/O. docs/invariants.md has its rules.
//
//   core.Verify(...); core.Learn(...);     what the log has
//   core.Acquire(...); core.Settle(...);   what workers do; Tick(now) comes first
//   write = core.TakeWrite();              ... core.OnStored(write.number);
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <vector>

#include "base/times.h"
#include "broker/queue/leader/run_table.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {

// The core learns no more records while this many are waiting. This limits how far ordering by key
// looks ahead.
inline constexpr int64_t kWaitingRecordsMax = 10'000;
// The core learns no more records while this many are delayed.
inline constexpr int64_t kDelayedRecordsMax = 100'000;
// Nothing is delivered while this many records wait for their dead letters.
inline constexpr int64_t kDyingRecordsMax = 10'000;
// Above this many dead records, the lowest offsets are forgotten, and can't be redriven.
inline constexpr int64_t kDeadRecordsMax = 100'000;

using QueueConfigRef = std::shared_ptr<const metadata::QueueConfig>;

// Consecutive offsets that each have a record for the queue. An extent with a real key has one
// record.
struct Extent {
  Offset first{0};
  Offset end{0};
  KeyHash key = KeyHash::kUnknown;
};

// All records that the log has for the queue from `from` to before `to`.
struct LogExtents {
  Offset from{0};
  Offset to{0};
  std::span<const Extent> extents;  // ascending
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
  int64_t deleted = 0;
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
  // Finishes the offsets without a record: markers, aborted records, compaction's gaps.
  void Verify(const LogExtents& log);
  // The offset where Learn can continue. Returns nullopt if only new records are left to learn, and
  // a limit is reached or `begins_new` is false.
  std::optional<Offset> NextToLearn(bool begins_new) const;
  // Starts to track records of `log`, which must contain NextToLearn(), and must have keys if the
  // queue orders by key.
  void Learn(const LogExtents& log, bool begins_new);

  // ---- workers ----
  // Whether no limit forbids another lock.
  bool can_lock() const;
  // Locks ready records from `from` to before `to`, and appends them to `acquired`.
  void Acquire(Holder holder, Offset from, Offset to, MonotonicTime now, Allowance* allowance,
               std::vector<AcquiredRange>* acquired);
  // Returns false if the holder has no lock on some of the records. See SettleRequest.
  bool Settle(const SettledRange& range, bool is_repeatable, const Times& now);
  void Leave(Holder holder, Verdict verdict, const Times& now);
  // Ends the locks and delays that have expired.
  void Tick(const Times& now);
  MonotonicTime next_tick() const;

  // ---- dead records ----
  // The first dying run from `from` on that is stored as dying.
  std::optional<RecordRun> FindDying(Offset from = Offset(0)) const;
  // Marks the dying records in the range as dead, after their dead letters are written.
  void OnDeadLettersWritten(Offset first, Offset end);
  // Forgets all dead records but the `kept` with the highest offsets.
  void ForgetDead(int64_t kept);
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

  const RunTable& runs() const { return runs_; }
  // The first offset that waits, is locked or is delayed.
  Offset start() const;
  // The first offset that the core hasn't learned.
  Offset next() const { return next_; }
  // Doesn't set `oldest_age_ms`. `log_end` is the end of the log that the queue can read.
  QueueCounts Count(Offset log_end) const;
  QueueTally TakeTally() { return std::exchange(tally_, {}); }
  void CheckInvariants() const;

 private:
  void SettleHeld(RecordRun run, const SettledRange& range, const Times& now);
  void Fail(RecordRun run, std::optional<Duration> delay, std::string reason, const Times& now);
  void DeadLetterOrDrop(RecordRun run, std::string reason);
  // Changes the run's state, but not its key and attempts, and marks it for the next write.
  void Store(RecordRun run, RunState state);
  // Removes a run that needs no delivery any more.
  void Discard(const RecordRun& run);
  void MarkPages(Offset first, Offset end);
  void RaiseEnd(Offset end);
  void ForgetKeys();
  void SetKeys(Offset from, Offset to, KeyHash key);
  std::optional<Offset> FirstWithoutKey() const;
  QueuePage PageAt(int64_t index);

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
};

}  // namespace catamaran::broker
