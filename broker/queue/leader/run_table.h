// The unfinished records of a queue's partition, as runs of consecutive records in the same state.
// So the work for a batch doesn't depend on its number of records. Pure.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "broker/queue/commands.h"

namespace catamaran::broker {

enum class RecordPhase : uint8_t {
  kWaiting,
  kLocked,
  kDelayed,
  kDone,  // finished, but that isn't stored yet: later records of its key still wait
  kDying,
  kDead,
};
inline constexpr size_t kRecordPhases = 6;

// A hash of a record's key. Two keys with one hash only wait for each other needlessly.
enum class KeyHash : uint64_t { kUnknown = 0, kNone = 1 };

inline constexpr Offset kEndOfOffsets{INT64_MAX};

struct RunState {
  RecordPhase phase = RecordPhase::kWaiting;
  int32_t attempts = 0;             // failed delivery attempts
  KeyHash key = KeyHash::kUnknown;  // Invariant: a run with a real key has one record
  Holder holder{0};                 // kLocked
  bool is_portable = false;         // kLocked: as in Allowance
  bool is_unclaimed = false;        // kLocked: handed over, and its holder hasn't shown up since
  MonotonicTime until = {};         // kLocked, kDelayed
  MonotonicTime promised = {};      // kLocked: `until` before Verdict::kLinger
  TimestampMs due{0};               // kDelayed
  int64_t delay_ms = 0;             // kDelayed
  int64_t write = 0;                // kDone, kDying: the number of the write that stores this
  std::string reason = {};          // kDying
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
  // A lower bound for the number of ready records. At least 1 if any record is ready.
  int64_t ready_count() const {
    return orders_by_key_ ? std::ssize(ready_) : count(RecordPhase::kWaiting);
  }
  void CheckInvariants() const;

 private:
  using Runs = std::map<Offset, RecordRun>;  // by RecordRun::first

  std::optional<RecordRun> FindAmong(const std::set<Offset>& firsts, Offset from, Offset to) const;
  void Insert(RecordRun run);
  RecordRun Extract(Runs::iterator it);
  // Takes the offsets of `part` out of their run, and returns their key.
  KeyHash Cut(const RecordRun& part);
  void Unchain(KeyHash key, Offset offset);
  bool IsReady(const RecordRun& run) const;

  bool orders_by_key_;
  Runs runs_;  // Invariant: none is empty, and none overlap
  // Indexes. Invariant: each has exactly the runs that it describes.
  std::array<std::set<Offset>, kRecordPhases> by_phase_;
  std::array<int64_t, kRecordPhases> counts_ = {};
  std::set<std::pair<MonotonicTime, Offset>> by_time_;  // locked and delayed
  std::set<std::pair<KeyHash, Offset>> chains_;         // the records with a real key
  std::set<Offset> ready_;                              // only with `orders_by_key_`
};

}  // namespace catamaran::broker
