// The work on an open log that no request asks for, in any role: moving the log start, retention,
// checkpoints and compaction. One maintenance job runs at a time, so they take turns.
#pragma once

#include <algorithm>
#include <vector>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class Maintainer {
 public:
  Maintainer(ReplicaState& replica, Role& role) : replica_(replica), role_(role) {}

  void OnOpened(const Times& as_of) { looked_at_clock_ = as_of; }
  // Returns false if the clock was set but the log can't be told yet.
  bool HandleClockStep();
  // Takes the next job that is due, if none is in flight. `scrubbing`: the scrub had a job in
  // flight when this round began.
  void TakeTurn(bool scrubbing);
  void OnMaintenanceDone(JobKind kind, const absl::Status& status);
  void OnTick();
  void DelayCompaction(MonotonicTime until) { compact_from_ = std::max(compact_from_, until); }
  // Appends bring the next step of compaction forward, so that it keeps up with them.
  void OnWritten(uint64_t bytes) { written_since_step_ += bytes; }
  // Moves the log start as far as the role allows. Returns true if a round of maintenance is due
  // ahead of its time.
  bool Advance();

  Offset deleting_to() const { return deleting_to_; }
  bool is_idle() const { return !made_room_ && !replica_.log->compactor().compacting(); }

 private:
  struct PastEnd {
    Offset end;  // the high watermark
    MonotonicTime at;
  };

  void MaybeMoveLogStart();
  void MoveLogStart(Offset start);
  bool MayCompact() const;
  MonotonicTime NextCompactionStep() const;
  Offset EndOfOldRequests();
  void MaybeCompact();

  ReplicaState& replica_;
  Role& role_;
  Times looked_at_clock_;
  MonotonicTime compact_from_;
  MonotonicTime compact_again_;      // without appends
  uint64_t written_since_step_ = 0;  // bytes that compaction has yet to make up for
  std::vector<PastEnd> past_ends_;   // of a `write` table. Only the first is two minutes old
  Offset deleting_to_{0};            // the log start that the job in flight sets; 0: none
  bool made_room_ = false;           // in the last round
  int busy_turns_ = 0;               // in a row, with another job than compaction
  bool deletion_failed_ = false;     // the next round tries again
  bool turned_away_ = false;         // a scrub job blocked the last round
  bool round_due_ = false;           // at the end of this event
};

}  // namespace catamaran::broker
