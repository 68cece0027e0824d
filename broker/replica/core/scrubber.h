// Finds the damage in a replica's stored log, in any role, and hands each place to its Repair. It
// verifies one range at a time, a *pass*: the next part of the daily round, or at once what a
// reader, a move or a follower waits for. Clients are at most told to retry after a moment.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>

#include "broker/replica/core/known_damage.h"
#include "broker/replica/core/repair.h"

namespace catamaran::broker {

class Scrubber {
 public:
  Scrubber(ReplicaState& replica, Role& role) : replica_(replica), role_(role) {}

  KnownDamage& known() { return known_; }
  const KnownDamage& known() const { return known_; }
  Repair* repair() { return pass_ != nullptr ? &pass_->repair : nullptr; }

  // ---- the daily round ----
  bool Step();  // see ReplicaCore::Scrub()
  Offset scrubbed_to() const { return scrubbed_to_; }
  // Skips the offsets before `offset`, unless the round has to come past known damage.
  void ContinueAt(Offset offset) {
    if (pass_ == nullptr && known_.before() == Offset(0)) scrubbed_to_ = offset;
  }
  // Keeps the leader's digest of a range. Step() compares it when it comes to that range.
  void Compare(const LogDigest& digest);

  // ---- passes that somebody waits for ----
  // Handles a failed read from `at`: starts a repair if the cause is damage, and returns the status
  // for the reader. Unless `anywhere` is set, the damage is in the segment of `at`.
  absl::Status RepairAfterRead(Offset at, const absl::Status& status, bool anywhere = false);
  // Does the same for damage at `at` that no client has asked for.
  void RepairAt(Offset at);
  // Whether the whole log was found intact since then. Otherwise it's being verified now.
  bool VerifyAllSince(MonotonicTime since);
  // Verifies what the log has found suspect, until it's repaired. False: there is nothing new.
  bool TakeSuspect();
  void SuspectAll() { suspect_ = {log().log_start(), log().end()}; }
  // Verifies the damaged part again if the known unreadable records were deleted or repaired.
  void VerifyIfDamageIsGone();
  // The leader can't replace this follower's compacted log, and needs it for writes. So the
  // follower takes the log back, and verifies it again later. False: the log is unusable.
  bool GoOnDamaged();

  // ---- events ----
  // Continues the work that doesn't wait for Step().
  void Advance() {
    if (suspect_.has_value()) MaybeVerifySuspect();
    if (replica_.partition.move) MaybeVerifyForMove();
    if (is_busy()) ContinuePass();
  }
  absl::Status OnVerified(storage::MaintenanceJob job);  // of JobKind::kScrub
  void OnCompactionFailed(const absl::Status& damage);
  void OnPartitionChanging(const metadata::PartitionState& next);
  void OnNewFollower();
  void OnNewEpoch();
  void OnRoleBegun();
  void OnTruncated();
  void Stop() { pass_ = nullptr; }

  // A pass runs that doesn't wait for Step().
  bool is_busy() const { return pass_ != nullptr && (pass_->urgent || !pass_->repair.is_idle()); }
  bool suspects_damage() const { return known_.exists() || suspect_.has_value(); }
  // The whole log was found intact for the running move, and no damage has shown up since.
  bool verified_for_move() const {
    return verified_for_move_ && !is_busy() && !suspects_damage() && !replica_.has_holes();
  }

 private:
  struct Pass {
    Repair repair;
    Offset begin{0};
    Offset from{0};  // all in [begin, from) is intact or lost. Invariant: begin <= from
    Offset to{0};
    bool urgent = false;                          // somebody waits, so it makes no pauses
    uint32_t digest = 0;                          // of [begin, from)
    std::optional<uint32_t> expected = {};        // what the leader has in [begin, to)
    bool for_move = false;                        // see metadata::MustVerifyForMove
    std::optional<MonotonicTime> all_since = {};  // set: it's the whole log
    Offset log_start{0};                          // when its repair began
    bool skips = false;                           // damage before `from` that nobody can repair
    int lost_places = 0;                          // that it has skipped
    Offset first_lost{0};
    Offset damaged_to{0};                // where the last damage that it has found ends
    std::optional<Offset> doubted = {};  // see Repair::State::kUnconfirmed
    MonotonicTime rests_until = {};      // before it reads that batch again
  };

  storage::PartitionLog& log() const { return *replica_.log; }
  bool BeginComparing();
  void BeginPass(Offset from, Offset to, bool urgent);
  bool MayBeginPass() const;
  void VerifyAll();
  void MaybeVerifySuspect();
  void MaybeVerifyForMove();
  void ContinuePass();
  bool ContinueRepair();
  void OnDamage(const storage::ScrubResult& found);
  bool SkipLostPlace(bool is_certain);
  void FinishPass();
  void EndPass();

  ReplicaState& replica_;
  Role& role_;
  KnownDamage known_{replica_, role_};
  std::unique_ptr<Pass> pass_;  // null: nothing is being verified

  Offset scrubbed_to_{0};                // in this round
  std::optional<Offset> round_end_;      // or a round would never catch up with a quick writer
  bool met_end_ = false;                 // the round has come to the segment that isn't finished
  std::map<Offset, LogDigest> digests_;  // the leader's, by their end. They don't overlap

  std::optional<storage::DamagedRange> suspect_;
  std::optional<MonotonicTime> verified_since_;  // when the last pass over the whole log began
  bool verified_for_move_ = false;               // since the move began to wait for that
  bool has_looked_ = false;                      // for the damage that a compaction has found
  // The earliest times for the next pass of each kind.
  MonotonicTime suspect_again_;
  MonotonicTime for_move_again_;
  MonotonicTime damaged_again_;
};

}  // namespace catamaran::broker
