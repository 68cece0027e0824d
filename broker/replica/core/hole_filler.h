// Fills the holes with which a log has opened (storage::LogHole) from other replicas, one after the
// other. A hole might have a marker or a producer's last batch. So until none is left, the replica
// neither follows nor takes writes, and serves only what is before the first. A break that a power
// failure might have left ends the log if the other replicas can't fill it. So does a leader's hole
// whose batches no other log has ever had.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "broker/replica/core/batch_search.h"
#include "broker/replica/core/replica_state.h"
#include "broker/replica/core/scrubbing.h"

namespace catamaran::broker {

class HoleFiller {
 public:
  explicit HoleFiller(ReplicaState& replica) : replica_(replica) {}

  // Only while the log has holes. Returns true if the log's state has to be taken as new: its role
  // must end, and Finish() follows.
  bool Advance();
  // Reloads the log, or accepts the holes that no replica can fill. False: it has to wait.
  bool Finish();
  void OnAnswer(BrokerId from, BatchAnswer answer);
  void OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer);
  void OnFilled(const absl::Status& status);
  void OnReloaded(const absl::Status& status);
  void OnNewEpoch();
  // Has the logs compared, if this one still lacks what a reload has taken from its end.
  void BeforeLeading();

  // A hole has shrunk, and the log doesn't know the transactions of its new batches until a reload.
  bool has_filled() const { return filling_ != nullptr && filling_->has_filled; }
  std::optional<Unreadable> unreadable() const;  // of a leader that waits for a replica

 private:
  struct Guess {
    LeaderEpoch epoch;  // of the hole's first batches
    bool must_be_proven = true;
  };
  struct Filling {
    size_t hole = 0;  // no replica has those before it
    BatchSearch search;
    std::optional<BatchSearch> refused;           // the first search, while others guess the epoch
    std::vector<Guess> guesses;                   // the last one is being tried
    LeaderEpoch received_epoch = kNoLeaderEpoch;  // of the last batch
    LeaderEpoch filled_epoch = kNoLeaderEpoch;    // the same, once it has fitted
    MonotonicTime ask_again;
    int unanswered = 0;           // requests in a row
    std::vector<Buffer> batches;  // received, not written yet
    Offset deleted_before{0};     // as another replica has said
    std::optional<Offset> end;    // where the log has to be cut
    uint64_t first_asked = 0;     // the first RebuildRequest for this hole; 0: none
    bool has_consent = false;     // the leader has answered one
    bool has_filled = false;      // the log's state lacks these batches
    bool is_full = false;         // the hole, so that the log must be reloaded
    LogMark before_reload = {};   // the log's end
  };

  bool NeedsReload() const;
  BatchRequest RequestFor(const storage::LogHole& hole) const;
  void Ask(const storage::LogHole& hole);
  void AskForConsent();
  void EndLogAt(Offset end);
  std::vector<Guess> Guesses() const;
  bool BeginsGuessing();
  void OnAllRefused();

  ReplicaState& replica_;
  std::unique_ptr<Filling> filling_;  // null without holes
  LogMark shortened_from_;            // the end before a reload that found the log shorter
};

}  // namespace catamaran::broker
