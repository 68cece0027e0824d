// The unfinished records of a queue's partition, as runs of consecutive records in the same state.
// So the work for a batch doesn't depend on its number of records. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "broker/queue/commands.h"

namespace catamaran::broker {

enum class RecordPhase : uint8_t {
  kWaiting,
  kLocked,
  kDelayed,
  kScheduled,  // it isn't looked at before a time of the wall clock
  kDone,       // finished, but that isn't stored yet: later records of its key still wait
  kDying,
  kDead,
};
inline constexpr size_t kRecordPhases = 7;
// Whether a worker has the record, or might still get it.
inline constexpr bool IsOpen(RecordPhase phase) { return phase <= RecordPhase::kScheduled; }

// A hash of a record's key. Two keys with one hash only wait for each other needlessly.
enum class KeyHash : uint64_t { kUnknown = 0, kNone = 1 };

inline constexpr Offset kEndOfOffsets{INT64_MAX};

// As RunState::due: the record is *parked* behind a scheduled one of its key. So it can wait for a
// year without looking like a backlog, or using up the room for waiting records.
inline constexpr TimestampMs kBehindItsKey{INT64_MAX};

// Each scheduled record can be a run, so its size matters.
struct RunState {
  RecordPhase phase = RecordPhase::kWaiting;
  bool is_portable = false;         // kLocked: as in Allowance
  bool is_unclaimed = false;        // kLocked: handed over, and its holder hasn't shown up since
  int32_t attempts = 0;             // failed delivery attempts
  KeyHash key = KeyHash::kUnknown;  // Invariant: a run with a real key has one record
  TimestampMs scheduled{0};         // as in StoredRun. Invariant: 0 unless the phase is open
  Holder holder{0};                 // kLocked
  MonotonicTime until = {};         // kLocked, kDelayed
  MonotonicTime promised = {};      // kLocked: `until` before Verdict::kLinger
  TimestampMs due{0};               // kDelayed, kScheduled
  int64_t delay_ms = 0;             // kDelayed
  int64_t write = 0;                // kDone, kDying: the number of the write that stores this
  std::string reason = {};          // kDying

  bool is_parked() const { return phase == RecordPhase::kScheduled && due == kBehindItsKey; }
  // The same record, waiting for a worker.
  RunState Waiting() const { return {.attempts = attempts, .key = key, .scheduled = scheduled}; }
  RunState Parked() const {
    return {.phase = RecordPhase::kScheduled,
            .attempts = attempts,
            .key = key,
            .scheduled = scheduled,
            .due = kBehindItsKey};
  }
  bool operator==(const RunState&) const = default;
};

struct RecordRun {
  Offset first{0};
  Offset end{0};
  RunState state;
  int64_t size() const { return end - first; }
};

// Invariants: a record that would wait is parked if the one before it with its key is in
// RecordPhase::kScheduled, and the first record of a key is never parked. In between, parked
// records stay so. They would otherwise fill the room for waiting records when their job is due.
class RunTable {
 public:
  explicit RunTable(bool orders_by_key) : orders_by_key_(orders_by_key) {}
  // Its indexes point into it, so it can't be copied.
  RunTable(RunTable&&) = default;
  RunTable& operator=(RunTable&&) = default;

  // The offsets of `run` must not be in the table.
  void Add(RecordRun run);
  // Gives the offsets of `part` its state. They must all be in one run.
  void Change(RecordRun part);
  void Remove(const RecordRun& part);

  // Returns the first run that overlaps [from, to), clipped to that range.
  std::optional<RecordRun> Find(Offset from, Offset to = kEndOfOffsets) const;
  // Like Find, for the runs of one phase.
  std::optional<RecordRun> Find(RecordPhase phase, Offset from = Offset(0),
                                Offset to = kEndOfOffsets) const;
  // Like Find, for the waiting runs that no earlier record with the same key blocks.
  std::optional<RecordRun> FindReady(Offset from = Offset(0), Offset to = kEndOfOffsets) const;
  // When the first lock or delay ends, and its run if that is at or before `now`.
  MonotonicTime first_end() const { return by_time_.empty() ? kNever : by_time_.begin()->first; }
  std::optional<RecordRun> FindEnded(MonotonicTime now) const;
  // When the first run in RecordPhase::kScheduled is due, unless all are parked, and that run.
  std::optional<TimestampMs> first_due() const;
  const RecordRun& FirstDue() const { return runs_.at(by_due_.begin()->second); }
  // Whether a waiting record with this key and offset would be parked.
  bool WouldPark(KeyHash key, Offset offset) const;

  // Of some runs: the first offset without RunState::scheduled, and the earliest such time.
  struct Front {
    Offset unscheduled = kEndOfOffsets;
    std::optional<TimestampMs> earliest = {};
  };
  // Of those that wait, or are locked or delayed.
  Front due_front() const { return FrontOf(due_by_schedule_); }
  // Of those in RecordPhase::kScheduled.
  Front scheduled_front() const { return FrontOf(scheduled_by_schedule_); }

  // Like ForEach, but faster, and `visit` must not change the table.
  template <class Visit>
  void Scan(Offset from, Offset to, Visit visit) const {
    if (from >= to) return;
    for (auto it = RunFrom(from); it != runs_.end() && it->first < to; ++it) {
      visit(std::max(it->first, from), std::min(it->second.end, to), it->second.state);
    }
  }

  // Calls `visit` with each run in the range, clipped and in order. `visit` can change or remove
  // it.
  template <class Visit>
  void ForEach(Offset from, Offset to, Visit visit) {
    for (std::optional<RecordRun> run; (run = Find(from, to)); visit(*std::move(run))) {
      from = run->end;
    }
  }
  template <class Visit>
  void ForEach(RecordPhase phase, Offset from, Offset to, Visit visit) {
    for (std::optional<RecordRun> run; (run = Find(phase, from, to)); visit(*std::move(run))) {
      from = run->end;
    }
  }

  bool orders_by_key() const { return orders_by_key_; }
  int64_t count(RecordPhase phase) const { return counts_[static_cast<size_t>(phase)]; }
  // The open records that have a schedule, or wait in RecordPhase::kScheduled.
  int64_t scheduled_count() const { return scheduled_count_; }
  // A lower bound for the number of ready records. At least 1 if any record is ready.
  int64_t ready_count() const {
    return orders_by_key_ ? std::ssize(ready_) : count(RecordPhase::kWaiting);
  }
  void CheckInvariants() const;

 private:
  using Runs = std::map<Offset, RecordRun>;  // by RecordRun::first

  template <class Key>
  using Index = absl::btree_set<Key>;  // half the memory of a std::set, or less

  // With the runs themselves, since a search among many scheduled ones is slow.
  using ByOffset = absl::btree_map<Offset, const RecordRun*>;
  using ByWallTime = Index<std::pair<TimestampMs, Offset>>;

  static Front FrontOf(const ByWallTime& by_schedule);
  ByWallTime& BySchedule(RecordPhase open) {
    return open == RecordPhase::kScheduled ? scheduled_by_schedule_ : due_by_schedule_;
  }
  Runs::const_iterator RunFrom(Offset from) const;  // the first that ends after `from`
  static std::optional<RecordRun> FindAmong(const ByOffset& runs, Offset from, Offset to);
  void Count(const RunState& state, int64_t records);
  void Insert(RecordRun run);
  RecordRun Extract(Runs::iterator it);
  // Takes the offsets of `part` out of their run, and returns their key.
  KeyHash Cut(const RecordRun& part);
  // Parks the waiting records that a change at `offset` has put behind a scheduled one.
  void ParkAfter(KeyHash key, Offset offset);
  void Unchain(KeyHash key, Offset offset);
  bool IsReady(const RecordRun& run) const;

  bool orders_by_key_;
  Runs runs_;  // Invariant: none is empty, and none overlap
  // Indexes. Invariant: each has exactly the runs that it describes.
  std::array<ByOffset, kRecordPhases> by_phase_;
  std::array<int64_t, kRecordPhases> counts_ = {};
  int64_t scheduled_count_ = 0;
  Index<std::pair<MonotonicTime, Offset>> by_time_;  // locked and delayed
  ByWallTime by_due_;                                // RecordPhase::kScheduled, unless parked
  ByWallTime due_by_schedule_;                       // the other open phases
  ByWallTime scheduled_by_schedule_;
  Index<std::pair<KeyHash, Offset>> chains_;  // the records with a real key
  ByOffset ready_;                            // only with `orders_by_key_`
};

}  // namespace catamaran::broker
