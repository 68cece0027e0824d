// The damage that stays in a replica's log, since no repair has worked: what readers and health are
// told about it, and whether the log may be given up for another one. Owned by the Scrubber. It's
// only in memory, so after a restart a read or the scrub finds the damage again.
#pragma once

#include <optional>
#include <vector>

#include "broker/replica/core/replica_state.h"
#include "broker/replica/core/scrubbing.h"

namespace catamaran::broker {

class KnownDamage {
 public:
  // A read that begins in [from, to] fails, and a repair has got no batches for it.
  struct LostPlace {
    Offset from{-1};
    Offset to{-1};
    bool is_certain = false;          // all replicas have said so
    bool might_be_elsewhere = false;  // in batches that don't fit here
  };

  KnownDamage(ReplicaState& replica, const Role& role) : replica_(replica), role_(role) {}

  // ---- what is known ----
  void Note();  // the log has damage, at an unknown offset
  void NoteLost(const LostPlace& place);
  // Finds out which offsets a reader can't get from `at` on, for the operator.
  void Survey(Offset at);
  bool exists() const { return log().log_start() < before_; }  // holes aside
  Offset before() const { return before_; }                    // all of it is below that offset
  const std::optional<storage::DamagedRange>& first_range() const { return first_range_; }
  bool has_lost_places() const { return !lost_.empty(); }
  bool IsLost(Offset at, bool for_certain = false) const;
  std::optional<Unreadable> unreadable() const;  // see ReplicaCore::unreadable()

  // ---- what outdates it ----
  void OnVerified(Offset from, Offset to);
  void OnRoundEnded(Offset reached);
  void OnRepaired(bool follows_loss);
  void OnReadFromDisk(Offset from, Offset to);
  void OnTruncated();
  void OnNewEpoch();
  void OnNewFollower();
  void ForgetFirstRange() { first_range_.reset(); }

  // ---- other replicas ----
  // Whether one that isn't following this leader now might have the damaged records.
  bool IsSomebodyAway() const;
  // Whether readers of a lost place should retry. After a final error, they would skip it.
  bool MightBeServedLater(Offset at) const;
  // Whether this compacted log leads with its damage, since no successor is whole either.
  bool IsLastResort() const;
  bool LeadsAlone() const;
  bool MustKeepLog(Offset damaged) const;  // see DamageFacts
  void KeepLogUntil(MonotonicTime time) { keeps_log_until_ = time; }
  // For damage that no repair can reach. It gives up the log, unless no other one is in sync.
  void GiveUpIfOthersHaveIt(const absl::Status& damage);

 private:
  storage::PartitionLog& log() const { return *replica_.log; }

  ReplicaState& replica_;
  const Role& role_;
  Offset before_{0};
  bool is_of_this_round_ = false;  // of the scrub
  std::vector<LostPlace> lost_;    // the latest ones
  std::optional<storage::DamagedRange> first_range_;
  bool surveying_ = false;
  MonotonicTime keeps_log_until_;
};

}  // namespace catamaran::broker
