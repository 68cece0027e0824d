#include "tests/client/member/model_coordinator.h"

#include <algorithm>
#include <utility>

#include "base/error.h"

namespace catamaran::client::core {
namespace {

constexpr Duration kInterval = std::chrono::seconds(2);
constexpr BrokerId kCoordinator{1};

absl::Status Unknown() { return MakeError(Reason::kUnknownMember, "Join again."); }

}  // namespace

void ModelCoordinator::Heartbeat(const std::string& name, const SendHeartbeat& send,
                                 MonotonicTime now, HeartbeatReply reply) {
  ++heartbeats_;
  if (send.epoch < kMemberJoins) {
    if (members_.contains(name)) Remove(name);
    Settle(now);
    reply(HeartbeatAnswer{});
    return;
  }
  if (send.epoch == kMemberJoins) {
    Member& member = members_[name];
    // What it had in a former life stays with it until it speaks with its new epoch: this may be an
    // old request, and the member still reads.
    member.joined = member.epoch = ++epoch_;
    member.owned.clear();
    member.last_commit = 0;
    member.subscription = *send.subscription;
    if (!member.revoking.empty()) member.revoke_end = now + member.subscription.rebalance_timeout;
  } else {
    auto it = members_.find(name);
    if (it == members_.end()) return reply(Unknown());
    if (send.epoch.value() < it->second.joined || send.epoch.value() > it->second.epoch) {
      return reply(Fenced());
    }
    if (send.subscription.has_value()) it->second.subscription = *send.subscription;
  }
  Member& member = members_[name];
  member.session_end = now + member.subscription.session_timeout;
  if (send.owned.has_value() && send.epoch.value() == member.epoch) {
    member.owned = Set(send.owned->begin(), send.owned->end());
    for (auto it = member.revoking.begin(); it != member.revoking.end();) {
      it = member.owned.contains(*it) ? std::next(it) : member.revoking.erase(it);
    }
    if (member.revoking.empty()) member.revoke_end = kNever;
  }
  if (member.waiting) Answer(&member);                    // the member has gone on
  const bool stale = send.epoch.value() != member.epoch;  // it doesn't know its assignment
  member.waiting = std::move(reply);
  member.wait_until = now + send.wait_max;
  Settle(now);
  if (member.waiting && (send.wait_max == Duration(0) || stale)) Answer(&member);
}

void ModelCoordinator::Answer(Member* member) {
  HeartbeatAnswer answer{MemberEpoch(member->epoch), kInterval, {}, kCoordinator};
  if (member->assigned != member->owned) {
    answer.assignment.emplace(member->assigned.begin(), member->assigned.end());
  }
  member->wait_until = kNever;
  std::exchange(member->waiting, nullptr)(answer);
}

CommitAnswer ModelCoordinator::Commit(const std::string& name, const SendCommit& send) {
  auto it = members_.find(name);
  if (it == members_.end()) return Unknown();
  Member& member = it->second;
  if (send.epoch.value() < member.joined || send.epoch.value() > member.epoch) return Fenced();
  const bool late = send.request.value() < member.last_commit;
  member.last_commit = std::max(member.last_commit, send.request.value());
  std::vector<absl::Status> results;
  for (const PositionOfPartition& position : send.positions) {
    const GroupPartition& partition = position.partition;
    const bool holds = member.assigned.contains(partition) || member.revoking.contains(partition);
    results.push_back(holds ? absl::OkStatus() : Fenced());
    if (!holds || late) continue;
    if (on_store) on_store(position);
    stored_[partition] = position.position;
  }
  return results;
}

FetchPositionsAnswer ModelCoordinator::Fetch(const SendFetchPositions& send) const {
  std::vector<PositionOfPartition> found;
  for (const GroupPartition& partition : send.partitions) {
    auto it = stored_.find(partition);
    if (it != stored_.end()) found.push_back({partition, it->second});
  }
  return found;
}

bool ModelCoordinator::IsFree(const GroupPartition& partition) const {
  return std::none_of(members_.begin(), members_.end(), [&](const auto& item) {
    return item.second.assigned.contains(partition) || item.second.revoking.contains(partition);
  });
}

bool ModelCoordinator::SettleOne(const Set& target, Member* member, MonotonicTime now) {
  Set assigned, revoking;
  for (const GroupPartition& partition : target) {
    if (member->assigned.contains(partition) || IsFree(partition)) assigned.insert(partition);
  }
  for (const Set* held : {&member->assigned, &member->revoking}) {
    for (const GroupPartition& partition : *held) {
      if (!assigned.contains(partition)) revoking.insert(partition);
    }
  }
  if (assigned == member->assigned && revoking == member->revoking) return false;
  member->assigned = std::move(assigned);
  member->revoking = std::move(revoking);
  member->epoch = ++epoch_;
  if (member->revoking.empty()) member->revoke_end = kNever;
  if (!member->revoking.empty() && member->revoke_end == kNever) {
    member->revoke_end = now + member->subscription.rebalance_timeout;
  }
  if (member->waiting) Answer(member);
  return true;
}

void ModelCoordinator::Settle(MonotonicTime now) {
  // In turn by the members' names: it moves more than it need, which is what is to be tested.
  std::map<std::string, Set> targets;
  for (const auto& [name, member] : members_) targets[name];
  auto next = targets.begin();
  for (const GroupPartition& partition : partitions_) {
    if (targets.empty()) break;
    next->second.insert(partition);
    if (++next == targets.end()) next = targets.begin();
  }
  for (bool again = true; std::exchange(again, false);) {
    for (auto& [name, member] : members_) again |= SettleOne(targets[name], &member, now);
  }
}

void ModelCoordinator::Remove(const std::string& name) {
  HeartbeatReply waiting = std::move(members_[name].waiting);
  members_.erase(name);
  if (waiting) waiting(Unknown());
}

void ModelCoordinator::Tick(MonotonicTime now) {
  std::vector<std::string> out;
  for (auto& [name, member] : members_) {
    if (member.session_end <= now || member.revoke_end <= now) {
      out.push_back(name);
    } else if (member.waiting && member.wait_until <= now) {
      Answer(&member);
    }
  }
  for (const std::string& name : out) Remove(name);
  if (!out.empty()) Settle(now);
}

void ModelCoordinator::Fence(const std::string& name) {
  auto it = members_.find(name);
  if (it == members_.end()) return;
  Member& member = it->second;
  member.joined = member.epoch = ++epoch_;  // its partitions wait for it
  if (member.waiting) std::exchange(member.waiting, nullptr)(Fenced());
}

void ModelCoordinator::AddPartitions(const std::vector<GroupPartition>& partitions) {
  partitions_.insert(partitions_.end(), partitions.begin(), partitions.end());
}

}  // namespace catamaran::client::core
