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

  // The same record, waiting for a worker.
  RunState Waiting() const { return {.attempts = attempts, .key = key, .scheduled = scheduled}; }
  bool operator==(const RunState&) const = default;
};

struct RecordRun {
  Offset first{0};
  Offset end{0};
  RunState state;
  int64_t size() const { return end - first; }
};

class RunTable {
 public:
  explicit RunTable(bool orders_by_key) : orders_by_key_(orders_by_key) {}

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
  // The run whose lock or delay ends first.
  std::optional<RecordRun> FindEarliest() const;
  // The run in RecordPhase::kScheduled that is due first.
  std::optional<RecordRun> FindFirstDue() const;
  // Among the open runs: the first offset without RunState::scheduled, and the earliest such time.
  std::optional<Offset> FirstWithoutSchedule() const;
  std::optional<TimestampMs> EarliestSchedule() const;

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

  Runs::const_iterator RunFrom(Offset from) const;  // the first that ends after `from`
  std::optional<RecordRun> FindAmong(const Index<Offset>& firsts, Offset from, Offset to) const;
  void Count(const RunState& state, int64_t records);
  void Insert(RecordRun run);
  RecordRun Extract(Runs::iterator it);
  // Takes the offsets of `part` out of their run, and returns their key.
  KeyHash Cut(const RecordRun& part);
  void Unchain(KeyHash key, Offset offset);
  bool IsReady(const RecordRun& run) const;

  bool orders_by_key_;
  Runs runs_;  // Invariant: none is empty, and none overlap
  // Indexes. Invariant: each has exactly the runs that it describes.
  std::array<Index<Offset>, kRecordPhases> by_phase_;
  std::array<int64_t, kRecordPhases> counts_ = {};
  int64_t scheduled_count_ = 0;
  Index<std::pair<MonotonicTime, Offset>> by_time_;    // locked and delayed
  Index<std::pair<TimestampMs, Offset>> by_due_;       // RecordPhase::kScheduled
  Index<std::pair<TimestampMs, Offset>> by_schedule_;  // open; those without a schedule first
  Index<std::pair<KeyHash, Offset>> chains_;           // the records with a real key
  Index<Offset> ready_;                                // only with `orders_by_key_`
};

}  // namespace catamaran::broker
