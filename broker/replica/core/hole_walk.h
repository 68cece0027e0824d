// Has the holes with which a log has opened (storage::LogHole) repaired, from first to last, and
// loads the log again after each. A hole might have a marker or a producer's last batch. So until
// each is filled or lost, the replica only gives: it neither follows, nor is followed, nor takes
// writes, and its readers get only what is before the first hole.
#pragma once

#include <memory>
#include <optional>

#include "broker/replica/core/repair.h"

namespace catamaran::broker {

class HoleWalk {
 public:
  HoleWalk(ReplicaState& replica, Role& role, const KnownDamage& known)
      : replica_(replica), role_(role), known_(known) {}

  // Only while the log has holes. True: Finish() is due, once nothing else uses the log.
  bool Advance();
  // Loads the log again, or accepts the holes that no replica can fill.
  void Finish();
  // Loads the log again, without the hole at `end` and all that follows it.
  void Reload(std::optional<Offset> end);

  Repair* repair() { return walk_ != nullptr ? &walk_->repair : nullptr; }
  void OnFilled(const absl::Status& status);
  void OnReloaded(const absl::Status& status);
  void OnNewEpoch();
  // Has the logs compared, if this one still lacks what a reload has taken from its end.
  void BeforeLeading();

  // A hole has shrunk, and the log doesn't know the transactions of its new batches until a reload.
  bool has_filled() const { return walk_ != nullptr && walk_->has_filled; }
  std::optional<Unreadable> unreadable() const;  // of a leader that waits for a replica

 private:
  struct Walk {
    Repair repair;
    size_t next = 0;           // no replica has the holes before this one
    Offset deleted_before{0};  // as another replica or the metadata says
    bool has_filled = false;
    bool must_reload = false;        // before the next hole
    MonotonicTime again = {};        // after a failure
    std::optional<Offset> cut = {};  // of the running reload
    LogMark end_before_reload = {};
  };

  const std::vector<storage::LogHole>& holes() const { return replica_.log->damage().holes(); }
  bool MustReload() const;

  ReplicaState& replica_;
  Role& role_;
  const KnownDamage& known_;
  std::unique_ptr<Walk> walk_;  // null without holes
  LogMark shortened_from_;      // the end before a reload that found the log shorter
};

}  // namespace catamaran::broker
