// Verifies a replica's stored log and repairs it from other replicas, in any role. Logs are
// identical byte for byte, so damage is overwritten with another replica's batches. Clients are at
// most told to retry after a moment. Compacted logs differ: if no batch fits, the log is marked as
// corrupt, and then copied again (rebuilder.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "broker/replica/core/batch_search.h"
#include "broker/replica/core/replica_state.h"
#include "broker/replica/core/scrubbing.h"

namespace catamaran::broker {

class Scrubber {
 public:
  Scrubber(ReplicaState& replica, Role& role) : replica_(replica), role_(role) {}

  // ---- verifying ----
  bool Step();  // see ReplicaCore::Scrub()
  Offset scrubbed_to() const { return scrubbed_to_; }
  // A round that leaves out a part must not declare known damage gone.
  void ContinueAt(Offset offset) {
    if (scrub_ == nullptr && damaged_before_ == Offset(0)) scrubbed_to_ = offset;
  }
  // A verification counts only for the wait that has asked for it.
  void OnPartitionChanging(const metadata::PartitionState& next);
  // Whether the whole log was found intact since then. Otherwise it's being verified now.
  bool VerifyAllSince(MonotonicTime since);
  // Verifies what the log has found suspect, until it's repaired. False: there is nothing new.
  bool TakeSuspect();
  void SuspectAll();
  // Keeps the leader's digest of a range. Step() compares it when it comes to that range.
  void Compare(const LogDigest& digest);
  // Verifies the damaged part again if the known unreadable records were deleted or repaired.
  void VerifyIfDamageIsGone();
  absl::Status FinishJob(storage::MaintenanceJob job);
  // Continues work that doesn't wait for Step(): a repair, or an urgent range.
  void Advance() {
    if (suspect_.has_value()) MaybeVerifySuspect();
    if (replica_.partition.move) MaybeVerifyForMove();
    if (scrub_ != nullptr && (scrub_->urgent || scrub_->damage.has_value())) ScrubOn();
  }
  void Stop() { scrub_ = nullptr; }

  // ---- repairing ----
  // Handles a failed read from `at`: starts a repair if the cause is damage, and returns the status
  // for the reader. Unless `anywhere` is set, the damage is in the segment of `at`.
  absl::Status RepairAfterRead(Offset at, const absl::Status& status, bool anywhere = false);
  // Does the same for damage at `at` that no client has asked for.
  void RepairAt(Offset at) {
    RepairAfterRead(at, DamageAt(at), /*anywhere=*/log().UndecidedAt(at).has_value()).IgnoreError();
  }
  bool repairing() const { return is_busy(); }
  void OnBatchRequest(BrokerId from, bool is_follower, const BatchRequest& request);
  void OnBatchAnswer(BrokerId from, BatchAnswer answer);
  void OnNewFollower();
  void OnNewEpoch();
  void OnRoleBegun();
  void OnCompactionFailed(const absl::Status& damage);

  // ---- damage that stays ----
  void GiveUpIfOthersHaveIt(const absl::Status& damage);
  void NoteDamage();
  // Whether this compacted log leads with its damage, since no successor is whole either.
  bool IsLastResort() const;
  // Such a leader can't replace this follower's log, and needs it for writes. False: it's unusable.
  bool GoOnDamaged();
  void OnReadFromDisk(Offset from, Offset to);
  void OnTruncated();

  bool knows_damage() const { return log().log_start() < damaged_before_; }  // holes aside
  bool suspects_damage() const { return knows_damage() || suspect_.has_value(); }
  // Not while there's a sign of damage that has come since.
  bool verified_for_move() const {
    return verified_for_move_ && !is_busy() && !suspects_damage() && !replica_.has_holes();
  }
  std::optional<Unreadable> unreadable() const;  // see ReplicaCore::unreadable()

 private:
  // A range that is being verified, and the state of its repair.
  struct Scrubbing {
    Offset begin{0};
    Offset from{0};  // everything in [begin, from) is intact or lost. Invariant: begin <= from
    Offset to{0};
    uint32_t digest = 0;                         // of [begin, from)
    std::optional<uint32_t> expected;            // what the leader has in [begin, to)
    bool urgent = false;                         // a reader waits: continue without pauses
    bool for_move = false;                       // see metadata::MustVerifyForMove
    std::optional<MonotonicTime> all_since;      // set: it's the whole log
    std::optional<storage::ScrubResult> damage;  // at `from`, or before it on the way there
    Offset log_start{0};                         // when that was found
    BatchSearch search;                          // for the batches there
    Offset repaired{-1};                         // where the last repair began
    int repairs_in_vain = 0;                     // that began there again
    bool asks_twice = false;                     // all have refused once
    MonotonicTime ask_again;
    int attempts = 0;             // since the last successful repair
    std::vector<Buffer> batches;  // received, not written yet
    bool skips = false;           // damage before `from`, which no replica can repair
    int lost_places = 0;          // that it has skipped
    Offset first_lost{0};
  };
  // Damage that no other replica could repair: from the start of the batch to where it was found.
  struct LostPlace {
    Offset from{-1};
    Offset to{-1};
    bool is_certain = false;          // all replicas have said so
    bool might_be_elsewhere = false;  // in batches that don't fit here
  };

  storage::PartitionLog& log() const { return *replica_.log; }
  void AddReadTask(absl::AnyInvocable<void()> read, absl::AnyInvocable<void(const Times&)> then);
  void BeginScrub(Offset from, Offset to, bool urgent);
  bool is_busy() const { return scrub_ != nullptr && (scrub_->urgent || scrub_->damage); }
  bool BeginComparing();
  void VerifyAll();
  void MaybeVerifySuspect();
  void MaybeVerifyForMove();
  void ScrubOn();
  void FinishScrub();
  void EndScrub();
  bool DiffersFromOthers() const;
  bool LeadsAlone() const;
  bool CanRepair(Offset damaged) const;
  absl::Status DamageAt(Offset offset) const;
  void Survey(Offset at);
  void AskForBatches();
  bool LooksAgainAt(Offset damaged);
  void GiveUpRepair(bool all_refused);
  void EndWithLoss();
  void OnRepairFailed(const absl::Status& status);
  // Reads batches for another replica. `then` gets none if the read has failed. It isn't called
  // while that large batch is on its way there: the replica asks again long before it can arrive.
  void ReadForPeer(BrokerId peer, Offset from, Offset to,
                   absl::AnyInvocable<void(absl::StatusOr<std::vector<Buffer>>)> then);
  std::vector<BrokerId> HoldersOf(Offset offset) const;  // followers that have it
  bool IsSomebodyAway() const;
  bool MightBeServedLater(Offset at) const;
  bool IsLost(Offset at, bool for_certain = false) const;

  ReplicaState& replica_;
  Role& role_;
  std::unique_ptr<Scrubbing> scrub_;     // null: nothing is being verified
  Offset scrubbed_to_{0};                // in this round
  std::optional<Offset> round_end_;      // or a round would never catch up with a quick writer
  std::map<Offset, LogDigest> digests_;  // the leader's, by their end. They don't overlap
  std::vector<LostPlace> lost_;          // the latest that couldn't be repaired
  Offset damaged_before_{0};             // unrepaired damage is somewhere below it; 0: none known
  std::optional<storage::DamagedRange> unreadable_;  // the first that is known
  bool met_damage_ = false;                          // in this round
  bool met_end_ = false;  // this round has come to the records that aren't in a finished segment
  bool surveying_ = false;
  bool has_looked_ = false;         // for the damage that a compaction has found
  bool verified_for_move_ = false;  // since the move began to wait for that
  MonotonicTime verify_again_;
  std::optional<MonotonicTime> verified_since_;  // when the last pass over the whole log began
  std::optional<storage::DamagedRange> suspect_;
  MonotonicTime suspect_again_;
  MonotonicTime damaged_again_;
  std::optional<Offset> doubted_;  // see LooksAgainAt()
  MonotonicTime doubted_until_;
  // By the replica that has asked: the offset of the last large batch, and its memory.
  std::map<BrokerId, std::pair<Offset, std::weak_ptr<const void>>> large_answers_;
  MonotonicTime keeps_log_until_;  // see GoOnDamaged() and OnRoleBegun()
};

}  // namespace catamaran::broker
