// Asks the other replicas for the batches at one damaged place. A leader asks all of them, in sync
// or not. A follower is connected only to its leader, which searches in its turn.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <variant>

#include "broker/replica/core/replica_state.h"

namespace catamaran::broker {

class BatchSearch {
 public:
  using Verdict = BatchAnswer::Verdict;

  // Asks those that haven't refused, or only the one that has helped last.
  void Ask(ReplicaState& replica, BatchRequest request);
  // False: it doesn't answer this search, or was damaged on its way.
  bool Take(const ReplicaState& replica, BrokerId from, const BatchAnswer& answer);
  // For the batches that Take() has just accepted.
  void OnBatchesFit();
  void OnBatchesUseless(Verdict why);

  metadata::BrokerList Awaited(const ReplicaState& replica) const;
  bool HasRefusal(Verdict verdict) const;
  // The epochs that those who have refused have at this place.
  const std::set<LeaderEpoch>& epochs_there() const { return epochs_there_; }
  // The first later offset that one of them can read, as far as they have said.
  Offset lost_to() const { return lost_to_; }
  // Whether the log ends at this hole: nothing from there on was acknowledged, or the leader has
  // it. `has_waited`: those that haven't answered count as absent.
  bool EndsLog(const ReplicaState& replica, const storage::LogHole& hole, bool has_waited) const;
  // After all have refused: whether this replica should give up its log for another one, which is
  // as good without these batches.
  bool IsAnotherLogBetter(const ReplicaState& replica, Offset damaged) const;
  // The same for a leader without a successor: whether it should cut its log there. No follower
  // could ever copy it, so no write would be acknowledged.
  bool IsDeadEnd(const ReplicaState& replica, Offset damaged) const;
  // Whether a leader can give up its log without the replicas that haven't answered.
  bool MayMakeWayEarly(const ReplicaState& replica, Offset damaged) const;
  // Whether a log that is given up then might have acknowledged records that all others lack.
  bool MightBeLastCopy(const ReplicaState& replica, Offset damaged) const;
  // Marks the log as corrupt: a leader resigns, and the log is copied again.
  void GiveUpLog(ReplicaState& replica, Offset damaged) const;

 private:
  struct OtherLog {
    LogMark end;
    bool is_sound = false;
  };

  bool IsNewestSafeElsewhere(const ReplicaState& replica) const;
  bool HasProofOfAbsence(const ReplicaState& replica) const;
  bool HasCandidateRefused(const ReplicaState& replica, Verdict verdict) const;

  uint64_t request_ = 0;  // the number of all requests for this place; 0: none was sent
  Offset from_{0};
  BrokerId helper_ = kNoBroker;
  bool has_asked_helper_ = false;
  std::map<BrokerId, Verdict> refusals_;
  std::map<BrokerId, OtherLog> others_;  // as of their last answer
  std::set<LeaderEpoch> epochs_there_;
  Offset lost_to_{INT64_MAX};
  LogMark offered_;  // by a refusal. It can be an older copy's, so it's the last resort
  BrokerId offered_by_ = kNoBroker;
  LogMark closer_;  // the same, once all have refused. It replaces the mark of the requests
};

bool ShowsSignOfLoss(const ReplicaState& replica);
// The other side: up to where this log has the batches of the sender's, or why it has none.
std::variant<Offset, BatchAnswer::Verdict> FindRequested(const ReplicaState& replica,
                                                         const BatchRequest& request);
// The epoch of the wanted batch, if this log knows it, and the request has a later one. With that,
// a shorter log can tell that it has the right batch. The mark ends at `request.from` if this log
// has a batch there, but can't tell that it's the wanted one.
LogMark CloserMark(const ReplicaState& replica, const BatchRequest& request);

}  // namespace catamaran::broker
