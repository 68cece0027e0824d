// The one engine that repairs a log: it gets the batches of a damaged place from another replica,
// and writes them. If none gives them, it carries out the ruling (ruling.h). A place is a hole
// (hole_walk.h), or damage that the scrub has found (scrubber.h). Each of those two owns a Repair,
// and has it work on one place after the other, in any role.
//
// clang-format off
//              +------------ the batches don't fit ------------+
//              v                                               |
//   kIdle -> kAsking -> kAskingAgain ----- batches -----> kWriting -> kRepaired
//              |             |
//              +-- a ruling -+-> kAwaitingConsent -> kSettled
//                            +-> kSettled, kLost, kPostponed, kUnconfirmed
// clang-format on
//
// Invariant: it changes the log only by batches that fit there, and by a ruling.
#pragma once

#include <cstdint>
#include <optional>

#include "broker/replica/core/inquiry.h"
#include "broker/replica/core/known_damage.h"
#include "broker/replica/core/rebuilder.h"

namespace catamaran::broker {

class Repair {
 public:
  enum class State : uint8_t {
    kIdle,
    kAsking,
    kAskingAgain,  // a leader's last try, with those that might have the batch after all
    kWriting,
    kAwaitingConsent,  // of the leader, before a follower ends its log
    // Advance() returns each of the others once. The repair is then idle.
    kRepaired,     // some batches, at least
    kDeleted,      // another replica has deleted the records before deleted_before()
    kLost,         // no replica can give the batch
    kPostponed,    // a replica stays silent. A hole waits for it instead
    kUnconfirmed,  // the ruling might cost the last copy, so the owner must read the place again
    kSettled,      // the log ends there, or was given up
    kFailed,       // the disk has, or the place is gone
  };

  // Damage that the scrub has found.
  struct Finding {
    storage::ScrubResult damage;
    bool follows_loss = false;  // see DamageFacts
    // This batch was still damaged a while after kUnconfirmed. A read error can pass.
    std::optional<Offset> confirmed = {};
  };

  Repair(ReplicaState& replica, Role& role, const KnownDamage& known)
      : replica_(replica), role_(role), known_(known), inquiry_(replica) {}

  void BeginAtHole(size_t index);
  void BeginAt(Finding finding);
  // Does what is due. Call it only while no maintenance job is in flight.
  State Advance();

  void OnAnswer(BrokerId from, BatchAnswer answer);
  void OnRebuildAnswer(BrokerId from, const RebuildAnswer& answer);
  void OnWritten(const absl::Status& status);  // after a job of JobKind::kRepair or kFill
  // An answer counts only for the leader and the log start that it was given for.
  void Cancel() { state_ = State::kIdle; }

  bool is_idle() const { return state_ == State::kIdle; }
  bool has_waited() const { return !is_idle() && silence_ >= kSilentReplicaIsAbsentAfter; }
  // These outlast the end of a repair.
  const Inquiry& inquiry() const { return inquiry_; }
  const storage::ScrubResult& damage() const { return finding_->damage; }
  Offset deleted_before() const { return deleted_before_; }

 private:
  storage::PartitionLog& log() const { return *replica_.log; }
  const storage::LogHole* hole() const;  // null: the place is a finding
  Offset wanted() const;                 // the first offset that isn't deleted
  void Begin();
  void AskAnew(State state);
  void Inquire();
  BatchRequest MakeRequest() const;
  DamageFacts Facts() const;
  void Decide();
  void OnSilence();
  void CarryOut(const Ruling& ruling);
  void AwaitConsent();
  void Write();
  void OnDeleted(Offset log_start);

  ReplicaState& replica_;
  Role& role_;
  const KnownDamage& known_;
  State state_ = State::kIdle;
  size_t hole_ = 0;
  std::optional<Finding> finding_;
  // As of the first request. Each replica that can succeed this one has all that is acknowledged
  // later.
  Offset acknowledged_{0};

  Inquiry inquiry_;
  Duration pause_{0};  // since the last request
  MonotonicTime ask_again_;
  Duration silence_{0};      // the pauses since any bytes of an answer have arrived
  bool had_waited_ = false;  // before the last try
  Consent consent_;

  storage::BoundBatches batches_;  // received, not written yet
  Offset deleted_before_{0};
  Offset last_written_{-1};
  int writes_in_vain_ = 0;  // in a row, after which the same place was damaged again
};

}  // namespace catamaran::broker
