// How the controller advances reassignments and decommissions brokers. All necessary state is in
// the image, so the next controller continues where this one ended.
#include <algorithm>
#include <string>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "metadata/controller/controller_decide.h"
#include "metadata/controller/partition_moves.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/service/service_core.h"
#include "raft/core/membership.h"

namespace catamaran::metadata {
namespace {

constexpr Duration kInternalLookInterval = std::chrono::seconds(5);

}  // namespace

void MetadataService::Impl::AdvanceReassignments() {
  const MetadataImage& now = *machine_.image();
  const std::vector<BrokerId> dead = DeadBrokers();
  MaybeRemoveBroker(dead);  // first: it needs a moment without pending decisions
  const bool leaving = std::any_of(now.brokers().begin(), now.brokers().end(),
                                   [](const auto& each) { return each.second.decommissioning; });
  const bool looks = Now() >= internal_looked_at_ + kInternalLookInterval;
  if (looks) internal_looked_at_ = Now();
  const bool lacks =
      looks && InternalTopicsNeedCare(now, WithClusterLimits(now.configs(), options_.limits));
  if ((leaving || lacks || !now.moving().empty()) && !advancing_moves_) {
    advancing_moves_ = true;
    PendingCommand pending;
    pending.command = AdvanceMovesCommand{dead};
    pending.of_member = true;  // the next leader does this on its own, too
    pending.reply = [weak = weak_from_this()](const absl::StatusOr<Answer>&) {
      if (auto self = weak.lock()) self->advancing_moves_ = false;
    };
    ++pending_count;
    Submit(std::move(pending));
  }
}

// Brokers that have been fenced for as long as the quorum takes to treat a member as dead.
std::vector<BrokerId> MetadataService::Impl::DeadBrokers() {
  const MetadataImage& now = *machine_.image();
  std::erase_if(fenced_since_, [&now](const auto& entry) {
    const auto it = now.brokers().find(entry.first);
    return it == now.brokers().end() || !it->second.fenced;
  });
  std::vector<BrokerId> dead;
  for (const auto& [id, broker] : now.brokers()) {
    if (!broker.fenced) continue;
    const MonotonicTime since = fenced_since_.try_emplace(id, Now()).first->second;
    if (Now() - since >= options_.quorum.keeper.dead_after) dead.push_back(id);
  }
  return dead;
}

// Fenced brokers that were removed from the quorum: they can't come back with their directory.
std::vector<BrokerId> MetadataService::Impl::GoneBrokers(const MetadataImage& working) const {
  std::vector<BrokerId> gone;
  if (node_->core() == nullptr) return gone;
  for (const auto& [id, broker] : working.brokers()) {
    if (broker.fenced && !WillBeMember({id, broker.directory})) gone.push_back(id);
  }
  return gone;
}

// Removes a broker that is being decommissioned and has no replicas left, or a dead one without
// replicas that an operator has removed from the quorum.
void MetadataService::Impl::MaybeRemoveBroker(const std::vector<BrokerId>& dead) {
  if (!leading_ || node_->core() == nullptr) return;
  const MetadataImage& now = *machine_.image();
  std::vector<raft::ReplicaId> leaving;  // the quorum; ordered by node
  for (const auto& [id, broker] : now.brokers()) {
    const bool is_dead = std::find(dead.begin(), dead.end(), id) != dead.end();
    if ((!broker.decommissioning && !is_dead) || !IsEmptied(id, now)) continue;
    const raft::ReplicaId replica{id, broker.directory};
    // A member with the same node id and another directory is a different broker that isn't
    // registered yet. It replaces a broker that isn't being decommissioned. But if it's an older
    // one that doesn't answer, it's removed, too, and first: a broker that has left the quorum gets
    // no more metadata, and must be removed at once.
    const std::optional<raft::MemberView> other = FindOther(replica);
    if (!broker.decommissioning && (other || IsMember(replica))) continue;
    const Duration silent = other && other->member.id != options_.quorum.self
                                ? other->silent_for.value_or(Now() - leading_since_)
                                : Duration(0);
    if (silent >= options_.quorum.keeper.dead_after) {
      leaving.push_back(other->member.id);
    } else if (silent >= options_.sessions.timeout) {
      continue;  // it's unclear whether it's still running
    } else if (IsMember(replica)) {
      leaving.push_back(replica);
    } else {
      return SubmitOwn(RemoveBrokerCommand{id, broker.epoch});
    }
  }
  if (leaving.empty() || !MayChangeQuorum()) return;
  // This node goes last: it must first transfer its leadership, and would get it back if another
  // leader can't leave.
  if (leaving.size() > 1) std::erase(leaving, options_.quorum.self);
  // In turn, so that a broker that can't leave at the moment doesn't delay others.
  auto next = std::find_if(leaving.begin(), leaving.end(), [this](const raft::ReplicaId& replica) {
    return replica.node > asked_to_leave_;
  });
  if (next == leaving.end()) next = leaving.begin();
  asked_to_leave_ = next->node;
  LeaveQuorum(*next);
}

// A member with the same node id and another directory: the one that has been silent for longest.
std::optional<raft::MemberView> MetadataService::Impl::FindOther(
    const raft::ReplicaId& replica) const {
  std::optional<raft::MemberView> found;
  for (const raft::MemberView& view : node_->status().members) {
    if (view.member.id.node != replica.node || view.member.id == replica) continue;
    if (!found || !view.silent_for ||
        (found->silent_for && *found->silent_for < *view.silent_for)) {
      found = view;
    }
  }
  return found;
}

bool MetadataService::Impl::IsMember(const raft::ReplicaId& replica) const {
  const std::vector<raft::ReplicaId> members = raft::AllIds(node_->core()->membership());
  return std::find(members.begin(), members.end(), replica) != members.end();
}

bool MetadataService::Impl::WillBeMember(const raft::ReplicaId& replica) const {
  const raft::Membership& now = node_->core()->ProposedMembership();
  const std::vector<raft::ReplicaId> members =
      raft::AllIds(now.is_joint() ? raft::LeaveJoint(now) : now);
  return std::find(members.begin(), members.end(), replica) != members.end();
}

// A broker that has left the quorum, or is being removed by a pending change, gets no more
// metadata. So its decommissioning can't be canceled.
absl::Status MetadataService::Impl::CheckMayStay(const DecommissionBrokerCommand& command,
                                                 const MetadataImage& working) const {
  const auto known = working.brokers().find(command.broker);
  if (command.decommissioning || known == working.brokers().end() ||
      !known->second.decommissioning || WillBeMember({command.broker, known->second.directory})) {
    return absl::OkStatus();
  }
  const std::string id = Cat(command.broker.value());
  return MakeError(
      Reason::kUnknownBroker,
      Cat("Broker ", id,
          " has no replicas left and has already been removed from the quorum, so its removal "
          "can't be canceled. To replace it, start a broker with an empty data directory."),
      {{"broker_id", id}});
}

bool MetadataService::Impl::MayChangeQuorum() const {
  const raft::Raft& core = *node_->core();
  // A pending decision might cancel the decommissioning.
  return proposed_.empty() && !core.transferring() && !core.changing();
}

// Takes one step. The next one follows when its effect is visible. A learner replaces a voter, so
// that the number of voters stays odd.
void MetadataService::Impl::LeaveQuorum(const raft::ReplicaId& replica) {
  const auto& brokers = machine_.image()->brokers();
  int voters = 0;
  std::optional<raft::MemberView> leaving;
  std::optional<raft::ReplicaId> successor;
  for (const raft::MemberView& view : node_->status().members) {
    voters += view.voter ? 1 : 0;
    const auto known = brokers.find(view.member.id.node);
    const bool stays =
        known != brokers.end() && !known->second.fenced && !known->second.decommissioning;
    if (view.member.id == replica) {
      leaving = view;
    } else if (!view.voter && view.caught_up && stays) {
      successor = view.member.id;
    }
  }
  if (!leaving) return;
  raft::MembershipChange change;
  if (leaving->voter && voters % 2 == 1 && successor) {
    change.push_back(raft::PromoteLearner{*successor});
  }
  if (leaving->member.id != options_.quorum.self) {
    change.push_back(raft::RemoveMember{leaving->member.id});
  } else if (voters > 1) {
    (void)node_->TransferLeadership(std::nullopt);  // the next controller removes this node
    return;
  }
  if (change.empty()) return;  // there is no other voter
  node_->ChangeMembership(std::move(change), [](const absl::StatusOr<raft::LogPosition>&) {});
}

}  // namespace catamaran::metadata
