// One partition of a queue at its leader: which records wait, who has them, and what must be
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
#include "broker/queue/run_table.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {

// No more records are learned while so many wait. It's how far order by key looks ahead.
inline constexpr int64_t kWaitingRecordsMax = 10'000;
// Likewise while so many are delayed.
inline constexpr int64_t kDelayedRecordsMax = 100'000;
// Nothing is delivered while so many wait for their dead letters.
inline constexpr int64_t kDyingRecordsMax = 10'000;
// Beyond that, those with the lowest offsets are forgotten, and can't be redriven.
inline constexpr int64_t kDeadRecordsMax = 100'000;

using QueueConfigRef = std::shared_ptr<const metadata::QueueConfig>;

// Consecutive offsets that each have a record for the queue. One with a real key has one record.
struct Extent {
  Offset first{0};
  Offset end{0};
  KeyHash key = KeyHash::kUnknown;
};

// All that the log has for the queue from `from` to before `to`.
struct LogExtents {
  Offset from{0};
  Offset to{0};
  std::span<const Extent> extents;  // ascending
};

// How many records one request can still get, from all of its partitions.
struct Allowance {
  int32_t asked = 0;
  bool fills_batch = false;  // one call of Acquire can go past `asked`
  int32_t taken = 0;
  int32_t cap = INT32_MAX;  // falls when it meets a record that has often failed
  bool is_used() const { return taken >= std::min(asked, cap); }
};

// Numbers of records, for metrics.
struct QueueTally {
  int64_t delivered = 0;
  int64_t accepted = 0;
  int64_t released = 0;
  int64_t expired = 0;
  int64_t dropped = 0;
  int64_t deleted = 0;
};

class QueuePartitionCore {
 public:
  QueuePartitionCore(QueueConfigRef config, const LoadedQueue& loaded, const Times& now);
  void Configure(QueueConfigRef config);

  // ---- the log ----
  // It has lost its records from `end` on. Others will get their offsets.
  void Truncate(Offset end);
  // Locked and dying records stay.
  void DeleteBefore(Offset log_start);
  // Finishes the offsets without a record: markers, aborted records, compaction's gaps.
  void Verify(const LogExtents& log);
  // Where Learn can continue. nullopt: a limit is reached, or only new records are left to learn.
  std::optional<Offset> NextToLearn(bool begins_new) const;
  // `log` contains NextToLearn(), and has keys if the queue orders by them.
  void Learn(const LogExtents& log, bool begins_new);

  // ---- workers ----
  // Whether no limit forbids another lock.
  bool can_lock() const;
  // Locks ready records from `from` to before `to`, and appends them to `acquired`.
  void Acquire(Holder holder, Offset from, Offset to, MonotonicTime now, Allowance* allowance,
               std::vector<AcquiredRange>* acquired);
  // False: the holder lacks some of the records. See SettleRequest.
  bool Settle(const SettledRange& range, bool is_repeatable, const Times& now);
  void Leave(Holder holder, Verdict verdict, const Times& now);
  // Ends locks and delays.
  void Tick(const Times& now);
  MonotonicTime next_tick() const;

  // ---- dead records ----
  // The first dying run from `from` on whose death is stored.
  std::optional<RecordRun> FindDying(Offset from = Offset(0)) const;
  // Their dead letters are written.
  void OnBuried(Offset first, Offset end);
  // Keeps so many, with the highest offsets.
  void ForgetDead(int64_t kept);
  // Returns the number of dead records in the range.
  int64_t Redrive(Offset first, Offset end, bool validate_only);

  // ---- storage ----
  // All changes so far are stored once stored_number() has reached this.
  int64_t needed_number() const { return needed_; }
  int64_t stored_number() const { return stored_; }
  // All that isn't confirmed, so it replaces any write that failed. The caller names the session.
  QueueWrite TakeWrite();
  void OnStored(int64_t number);

  const RunTable& runs() const { return runs_; }
  // The first offset that waits, is locked or is delayed.
  Offset start() const;
  // The first one that it hasn't learned.
  Offset next() const { return next_; }
  // Without the age. `log_end`: of what the queue can read.
  QueueCounts Count(Offset log_end) const;
  QueueTally TakeTally() { return std::exchange(tally_, {}); }
  void CheckInvariants() const;

 private:
  void SettleHeld(RecordRun run, const SettledRange& range, const Times& now);
  void Fail(RecordRun run, std::optional<Duration> delay, std::string reason, const Times& now);
  void Kill(RecordRun run, std::string reason);
  // Gives the run a new state with its key and attempts, which is then stored.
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
  Offset end_;   // of the next write. Invariant: all runs from here on are as they were learned
  Offset next_;  // Invariant: end_ <= next_, and no run is past it
  Offset keyed_end_{0};  // with order by key: the runs before it have their keys, or are dead
  int64_t deleted_;
  std::map<int64_t, int64_t> changed_pages_;  // index -> number of the write that stores it
  int64_t taken_ = 0;                         // Invariant: stored_ <= taken_
  int64_t stored_ = 0;
  int64_t needed_ = 0;  // Invariant: needed_ <= taken_ + 1
  QueueTally tally_;
};

}  // namespace catamaran::broker
