#include "broker/replica/core/in_sync.h"

#include <algorithm>
#include <utility>

namespace catamaran::broker {

using metadata::Holds;

namespace {

// The offset that counts for the high watermark. A follower that can't sync falls behind, too.
Offset Held(const FollowerState& follower, bool sync) {
  return sync ? follower.synced_end : follower.written_end;
}

bool HaveSameSets(const metadata::PartitionState& a, const metadata::PartitionState& b) {
  return a.leader_epoch == b.leader_epoch && a.in_sync_replicas == b.in_sync_replicas &&
         a.eligible_leader_replicas == b.eligible_leader_replicas &&
         a.last_known_eligible == b.last_known_eligible;
}

}  // namespace

void InSync::Commit(const metadata::PartitionState& state, Offset end, MonotonicTime now) {
  const bool new_epoch = state.leader_epoch != committed_.leader_epoch || followers_.empty();
  // In a skipped partition epoch, a replica might have been removed and recreated empty. An in-sync
  // replica is safe: this leader added it after that.
  const bool skipped = state.partition_epoch > committed_.partition_epoch + 1;
  const std::vector<FollowerState> before = std::exchange(followers_, {});
  for (BrokerId id : state.replicas) {
    if (id == self_) continue;
    FollowerState follower;
    follower.broker = id;
    follower.added_at = state.partition_epoch;
    follower.caught_up = now;
    follower.marked = now;
    follower.mark = end;
    const auto known = std::find_if(before.begin(), before.end(),
                                    [id](const FollowerState& f) { return f.broker == id; });
    const bool same = !skipped || Holds(state.in_sync_replicas, id);
    if (known != before.end() && !new_epoch && same) follower = *known;
    // A joining follower has all committed records, maybe not all written ones: give it time.
    const bool joins = Holds(state.in_sync_replicas, id) && !Holds(committed_.in_sync_replicas, id);
    if (joins) follower.caught_up = std::max(follower.caught_up, now);
    followers_.push_back(follower);
  }
  if (new_epoch) epoch_start_ = end;
  if (state.leader_epoch != committed_.leader_epoch) promised_synced_ = Offset(0);
  // Whatever was proposed has been decided, or will be refused for its partition epoch.
  if (new_epoch || state.partition_epoch != committed_.partition_epoch) {
    asking_.reset();
    unresolved_.clear();
  }
  if (!HaveSameSets(state, committed_)) asked_to_forget_at_.reset();
  committed_ = state;
}

const FollowerState* InSync::Find(BrokerId broker) const {
  const auto it = std::find_if(followers_.begin(), followers_.end(),
                               [broker](const FollowerState& f) { return f.broker == broker; });
  return it == followers_.end() ? nullptr : &*it;
}
FollowerState* InSync::Find(BrokerId broker) {
  return const_cast<FollowerState*>(std::as_const(*this).Find(broker));
}

bool InSync::MayFollow(BrokerId broker, int64_t broker_epoch, uint64_t session) const {
  const FollowerState* follower = Find(broker);
  if (follower == nullptr || follower->broker_epoch > broker_epoch) return false;
  return follower->broker_epoch < broker_epoch || follower->session < session;
}

void InSync::BeginSession(BrokerId broker, int64_t broker_epoch, uint64_t session, Offset end,
                          MonotonicTime now) {
  FollowerState* follower = Find(broker);
  if (follower == nullptr) return;
  follower->broker_epoch = broker_epoch;
  follower->session = session;
  follower->written_end = follower->synced_end = follower->log_start = Offset(-1);
  follower->joins_at = Offset(0);
  follower->leaves = false;
  follower->mark = end;
  follower->marked = now;
}

void InSync::EndSession(BrokerId broker) {
  if (FollowerState* follower = Find(broker)) follower->session = 0;
}

void InSync::SetMinJoinOffset(BrokerId broker, Offset end) {
  if (FollowerState* follower = Find(broker)) follower->joins_at = end;
}

void InSync::SetStuck(BrokerId broker, Offset at) {
  if (FollowerState* follower = Find(broker)) follower->stuck_at = at;
}

void InSync::BeginRemoval(BrokerId broker, int64_t broker_epoch, uint64_t session, Offset end,
                          MonotonicTime now, bool stays_eligible) {
  BeginSession(broker, broker_epoch, session, end, now);
  if (FollowerState* follower = Find(broker)) {
    follower->leaves = true;
    follower->stays_eligible = stays_eligible;
  }
}

bool InSync::IsRemoved(BrokerId broker) const {
  const FollowerState* follower = Find(broker);
  return follower != nullptr && follower->leaves && !IsMaximal(broker) && !CountsSomehow(broker);
}

bool InSync::CountsSomehow(BrokerId broker) const {
  return Holds(committed_.in_sync_replicas, broker) ||
         Holds(committed_.eligible_leader_replicas, broker) ||
         Holds(committed_.last_known_eligible, broker);
}

bool InSync::Acknowledge(BrokerId broker, uint64_t session, Offset written_end, Offset synced_end,
                         Offset log_start, Offset end, bool sync, MonotonicTime now) {
  FollowerState* follower = Find(broker);
  if (follower == nullptr || session == 0 || follower->session != session) return false;
  follower->written_end = std::max(follower->written_end, std::min(written_end, end));
  follower->synced_end = std::max(follower->synced_end, std::min(synced_end, end));
  follower->log_start = std::max(follower->log_start, log_start);
  if (follower->stuck_at < follower->written_end) follower->stuck_at.reset();
  if (Held(*follower, sync) >= follower->mark) {
    follower->caught_up = std::max(follower->caught_up, follower->marked);
    follower->mark = end;
    follower->marked = now;
  }
  return true;
}

bool InSync::IsMaximal(BrokerId broker) const {
  if (Holds(committed_.in_sync_replicas, broker)) return true;
  if (Holds(unresolved_, broker)) return true;
  return asking_.has_value() &&
         std::any_of(asking_->members.begin(), asking_->members.end(),
                     [broker](const auto& member) { return member.broker == broker; });
}

void InSync::OnUnknown() {
  asked_to_forget_at_.reset();
  if (!asking_.has_value()) return;
  for (const InSyncProposal::Member& member : asking_->members) {
    if (!Holds(unresolved_, member.broker)) unresolved_.push_back(member.broker);
  }
  asking_.reset();
}

Offset InSync::WrittenByAll(Offset own) const {
  Offset all = own;
  for (const FollowerState& follower : followers_) {
    if (IsMaximal(follower.broker)) all = std::min(all, follower.written_end);
  }
  return all;
}

Offset InSync::SyncedByAll(Offset own) const {
  Offset all = own;
  for (const FollowerState& follower : followers_) {
    if (IsMaximal(follower.broker)) all = std::min(all, follower.synced_end);
  }
  return all;
}

Offset InSync::SyncedByEnough(Offset own, int32_t min_in_sync) const {
  return MayCommit(min_in_sync) ? SyncedByAll(own) : Offset(0);
}

Offset InSync::LogStartOfAll(Offset own) const {
  Offset all = own;
  if (!committed_.eligible_leader_replicas.empty() || !committed_.last_known_eligible.empty()) {
    if (committed_.log_start == Offset(0)) return Offset(-1);
    all = std::min(all, committed_.log_start);
  }
  for (const FollowerState& follower : followers_) {
    if (IsMaximal(follower.broker)) all = std::min(all, follower.log_start);
  }
  return all;
}

bool InSync::AllBeginAt(Offset start) const {
  return std::all_of(followers_.begin(), followers_.end(), [&](const FollowerState& follower) {
    return !IsMaximal(follower.broker) || follower.log_start >= start;
  });
}

bool InSync::MayCommit(int32_t min_in_sync) const {
  return committed_.in_sync_replicas.size() >= static_cast<size_t>(min_in_sync) &&
         committed_.eligible_leader_replicas.empty() && committed_.last_known_eligible.empty();
}

// The follower reached the high watermark and the epoch's start in a session of this epoch (P8), so
// a replica that was removed and recreated meanwhile doesn't pass. It has also deleted the records
// that were deleted while it was away (P15).
bool InSync::HasCaughtUp(const FollowerState& follower, Offset log_start, Offset high_watermark,
                         bool sync) const {
  const Offset held = Held(follower, sync);
  return follower.session != 0 && held >= high_watermark && held >= epoch_start_ &&
         follower.synced_end >= promised_synced_ && held >= follower.joins_at &&
         follower.log_start >= log_start;
}

std::optional<InSyncProposal> InSync::Propose(Offset log_start, Offset high_watermark, Offset end,
                                              bool sync, int32_t min_in_sync, Duration lag_max,
                                              MonotonicTime now) {
  // A caught-up follower is silent while nothing is written. Its lag starts at the next write.
  for (FollowerState& follower : followers_) {
    const bool has_all = follower.session != 0 && Held(follower, sync) >= end;
    if (has_all) follower.caught_up = std::max(follower.caught_up, now);
  }
  if (asking_.has_value()) return std::nullopt;
  const auto is_member = [&](const FollowerState& follower, bool was_in) {
    return was_in ? !follower.leaves && now - follower.caught_up <= lag_max
                  : HasCaughtUp(follower, log_start, high_watermark, sync);
  };
  const auto is_lost = [this](const FollowerState& follower) {
    return follower.leaves && !follower.stays_eligible && CountsSomehow(follower.broker);
  };
  bool changes = !unresolved_.empty();
  for (const FollowerState& follower : followers_) {
    const bool was_in = Holds(committed_.in_sync_replicas, follower.broker);
    changes |= is_member(follower, was_in) != was_in || is_lost(follower);
  }
  // With the minimum in sync, no other replica needs to be eligible. The controller clears them
  // when it gets a proposal, so one is sent even if only a lower minimum made the set enough.
  const bool enough = committed_.in_sync_replicas.size() >= static_cast<size_t>(min_in_sync);
  const bool others =
      !committed_.eligible_leader_replicas.empty() || !committed_.last_known_eligible.empty();
  if (!changes) {
    // A controller that uses another minimum changes nothing, so don't repeat the request at once.
    const bool asked = asked_to_forget_at_.has_value() && now - *asked_to_forget_at_ < lag_max;
    if (!enough || !others || asked) return std::nullopt;
    asked_to_forget_at_ = now;
  }
  InSyncProposal proposal{committed_.leader_epoch, committed_.partition_epoch, {{self_, 0}}, {}};
  for (const FollowerState& follower : followers_) {
    const bool was_in = Holds(committed_.in_sync_replicas, follower.broker);
    if (is_member(follower, was_in)) {
      proposal.members.push_back({follower.broker, was_in ? 0 : follower.broker_epoch});
    }
    if (is_lost(follower)) proposal.lost.push_back(follower.broker);
  }
  asking_ = proposal;
  return proposal;
}

std::optional<InSyncProposal> InSync::Resign() {
  if (asking_.has_value() || !OthersMayLead(committed_)) return std::nullopt;
  InSyncProposal proposal{committed_.leader_epoch, committed_.partition_epoch, {}, {}};
  for (BrokerId id : committed_.in_sync_replicas) {
    if (id != self_) proposal.members.push_back({id, 0});
  }
  asking_ = proposal;
  return proposal;
}

int32_t InSync::CountWritten(Offset end) const {
  return static_cast<int32_t>(
      std::count_if(followers_.begin(), followers_.end(),
                    [end](const FollowerState& f) { return f.written_end >= end; }));
}

int32_t InSync::CountSynced(Offset end) const {
  return static_cast<int32_t>(
      std::count_if(followers_.begin(), followers_.end(),
                    [end](const FollowerState& f) { return f.synced_end >= end; }));
}

}  // namespace catamaran::broker
