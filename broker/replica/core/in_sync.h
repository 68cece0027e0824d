// A leader's record of its followers: which are in sync, up to which offset all of them have the
// log, and which to add to or remove from the in-sync set. A pure value.
// broker/replica/core/replica_core.h drives it, and the explorer (tests/broker/replica) tries every
// order of events.
//
//   committed   the in-sync set as the metadata has it
//   proposed    what this leader has asked the controller for, and may be in force already
//   maximal     both together: the high watermark counts all of these (KIP-497, invariants.md P6)
//
// A proposal with an unknown outcome might be in force, or take effect long after its sender gave
// up. So it counts until the metadata shows another partition epoch, in which the controller would
// reject it. The rejection of another proposal says nothing about it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "metadata/image/broker_list.h"
#include "metadata/image/image.h"

namespace catamaran::broker {

// What the leader knows about a follower's log. Offsets are -1 until the two have agreed, in this
// leader epoch, on where their logs diverge.
struct FollowerState {
  BrokerId broker = kNoBroker;
  int64_t broker_epoch = 0;  // of the follower's registration
  // The partition epoch in which the broker became a replica. A follower with older metadata might
  // still have an earlier replica, which it is about to delete.
  int32_t added_at = 0;
  uint64_t session = 0;    // 0: it doesn't follow
  Offset written_end{-1};  // Invariant: only rises in a session
  Offset synced_end{-1};   // Invariant: <= written_end
  Offset log_start{-1};
  // The log end when it was sent the producer state. It must reach this to join the in-sync set.
  Offset joins_at{0};
  // Its log is damaged and will be deleted: it must be removed from the in-sync set.
  bool leaves = false;
  bool stays_eligible = false;  // meanwhile, since the leader's log might be the worse one
  // Damage in its own log or in the leader's keeps it from getting past this offset, so it can't
  // take over. Outlasts its sessions.
  std::optional<Offset> stuck_at;
  // When it last had everything that the leader had then.
  MonotonicTime caught_up;
  // Once it has all records below `mark`, it counts as caught up at the time `marked`.
  Offset mark{0};
  MonotonicTime marked;
  bool operator==(const FollowerState&) const = default;
};

// An in-sync set to ask the controller for.
struct InSyncProposal {
  struct Member {
    BrokerId broker = kNoBroker;
    int64_t broker_epoch = 0;  // 0: already in the set, with the epoch in the metadata
    bool operator==(const Member&) const = default;
  };
  LeaderEpoch leader_epoch{0};
  int32_t partition_epoch = 0;
  std::vector<Member> members;
  metadata::BrokerList lost;  // non-members with damaged logs: they must not lead
  bool operator==(const InSyncProposal&) const = default;
};

// Whether a replica other than the leader has all committed records and can become the leader.
inline bool OthersMayLead(const metadata::PartitionState& state) {
  return state.in_sync_replicas.size() > 1 || !state.eligible_leader_replicas.empty();
}

class InSync {
 public:
  explicit InSync(BrokerId self) : self_(self) {}

  // Applies the partition's metadata. A new leader epoch ends all sessions, and removing a replica
  // ends its session. `end` is the leader's log end.
  void Commit(const metadata::PartitionState& state, Offset end, MonotonicTime now);

  // Whether `broker` has a replica, and this request is newer than all its earlier ones.
  bool MayFollow(BrokerId broker, int64_t broker_epoch, uint64_t session) const;
  // Call when a follower was told where to resume. Acknowledge() then reports what it has. `end` is
  // the leader's log end.
  void BeginSession(BrokerId broker, int64_t broker_epoch, uint64_t session, Offset end,
                    MonotonicTime now);
  void EndSession(BrokerId broker);
  void SetMinJoinOffset(BrokerId broker, Offset end);
  void SetStuck(BrokerId broker, Offset at);
  // A producer might have been told that all in-sync replicas have synced the records below `end`.
  // For the rest of this leader epoch, a follower must sync them before it joins the in-sync set,
  // even on an async topic.
  void PromiseSynced(Offset end) { promised_synced_ = std::max(promised_synced_, end); }
  Offset promised_synced() const { return promised_synced_; }
  // The follower's log is damaged and will be recreated, so its reported offsets no longer count.
  // MayFollow() must be true.
  void BeginRemoval(BrokerId broker, int64_t broker_epoch, uint64_t session, Offset end,
                    MonotonicTime now, bool stays_eligible = false);
  // Whether the leaving follower is neither in sync nor eligible, and no proposal can change that.
  bool IsRemoved(BrokerId broker) const;
  // Whether the follower is in sync, or a proposal might have added it.
  bool IsMaximal(BrokerId broker) const;
  // Returns false if the session has ended. `end` is the leader's log end. `sync`: only synced
  // records count, also in deciding whether the follower has caught up.
  bool Acknowledge(BrokerId broker, uint64_t session, Offset written_end, Offset synced_end,
                   Offset log_start, Offset end, bool sync, MonotonicTime now);

  // The offset up to which the whole maximal set has written, or synced, the log. `own` is the
  // leader's offset.
  Offset WrittenByAll(Offset own) const;
  Offset SyncedByAll(Offset own) const;
  // SyncedByAll() for acknowledging producers: 0 while MayCommit() is false.
  Offset SyncedByEnough(Offset own, int32_t min_in_sync) const;
  // No possible next leader serves records below this offset. Replicas outside the in-sync set
  // learn of deletions only from the metadata: -1 while one can be elected, and that has none.
  Offset LogStartOfAll(Offset own) const;
  // Whether no follower in the maximal set has records below `start`. Ignores eligible replicas:
  // they might be gone permanently, and the remaining log must be readable from its start.
  bool AllBeginAt(Offset start) const;
  // Whether the high watermark may move at all: never while eligible replicas outside of the set
  // rely on it to stand still (P6).
  bool MayCommit(int32_t min_in_sync) const;

  // Proposes to add followers that have caught up, deletions included, and to remove those that
  // haven't for `lag_max`. nullopt: no change is needed, or a proposal is in flight. `sync`: only
  // synced records count. Each granted proposal gets a new partition epoch, which invalidates all
  // earlier proposals.
  std::optional<InSyncProposal> Propose(Offset log_start, Offset high_watermark, Offset end,
                                        bool sync, int32_t min_in_sync, Duration lag_max,
                                        MonotonicTime now);
  // For a leader that can't serve: proposes the other in-sync replicas, or an empty set if there
  // are only eligible ones. nullopt: there are neither, or a proposal is in flight.
  std::optional<InSyncProposal> Resign();
  // The controller rejected `proposal` and changed nothing. If the answer is late and another
  // proposal is in flight by now, that one still counts.
  void OnRefused(const InSyncProposal& proposal) {
    if (asking_ == proposal) asking_.reset();
  }
  // The outcome of the proposal is unknown, so its members still count.
  void OnUnknown();

  const metadata::PartitionState& committed() const { return committed_; }
  const std::vector<FollowerState>& followers() const { return followers_; }
  const FollowerState* Find(BrokerId broker) const;
  bool proposing() const { return asking_.has_value(); }
  const metadata::BrokerList& unresolved() const { return unresolved_; }
  Offset epoch_start() const { return epoch_start_; }
  // How many followers have all records below `end`.
  int32_t CountWritten(Offset end) const;
  int32_t CountSynced(Offset end) const;

  bool operator==(const InSync&) const = default;

 private:
  FollowerState* Find(BrokerId broker);
  bool CountsSomehow(BrokerId broker) const;  // in sync, or eligible, as the metadata has it
  bool HasCaughtUp(const FollowerState& follower, Offset log_start, Offset high_watermark,
                   bool sync) const;

  BrokerId self_;
  metadata::PartitionState committed_;
  std::vector<FollowerState> followers_;  // all other replicas, in the metadata's order
  // When it last asked to clear the eligible replicas, unless the sets have changed since.
  std::optional<MonotonicTime> asked_to_forget_at_;
  std::optional<InSyncProposal> asking_;  // the proposal in flight
  metadata::BrokerList unresolved_;       // members of proposals with an unknown outcome
  Offset epoch_start_{0};
  Offset promised_synced_{0};
};

}  // namespace catamaran::broker
