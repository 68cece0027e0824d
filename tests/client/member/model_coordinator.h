// A group's coordinator by the rules that a member relies on, and no more: who may hold what, who
// is out, which positions are stored. It checks what members say.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/error.h"
#include "client/member/member_messages.h"

namespace catamaran::client::core {

// What a coordinator says to a member that is out.
inline absl::Status Fenced() { return MakeError(Reason::kFencedMemberEpoch, "Join again."); }

class ModelCoordinator {
 public:
  explicit ModelCoordinator(std::vector<GroupPartition> partitions)
      : partitions_(std::move(partitions)) {}

  using HeartbeatReply = std::function<void(absl::StatusOr<HeartbeatAnswer>)>;
  void Heartbeat(const std::string& member, const SendHeartbeat& send, MonotonicTime now,
                 HeartbeatReply reply);
  CommitAnswer Commit(const std::string& member, const SendCommit& send);
  FetchPositionsAnswer Fetch(const SendFetchPositions& send) const;
  // Ends sessions and waits whose time has come.
  void Tick(MonotonicTime now);
  void Fence(const std::string& member);  // as an operator's change of positions does
  void AddPartitions(const std::vector<GroupPartition>& partitions);

  // Called before a position is stored.
  std::function<void(const PositionOfPartition& position)> on_store;

  const std::map<GroupPartition, GroupPosition>& stored() const { return stored_; }
  void Store(const GroupPartition& partition, GroupPosition position) {
    stored_[partition] = std::move(position);
  }
  size_t member_count() const { return members_.size(); }
  int heartbeats() const { return heartbeats_; }

 private:
  using Set = std::set<GroupPartition>;
  struct Member {
    GroupSubscription subscription;
    int32_t joined = 0;
    int32_t epoch = 0;
    Set assigned, revoking, owned;
    MonotonicTime session_end;
    MonotonicTime revoke_end = kNever;
    int64_t last_commit = 0;
    HeartbeatReply waiting;
    MonotonicTime wait_until = kNever;
  };

  void Settle(MonotonicTime now);
  bool SettleOne(const Set& target, Member* member, MonotonicTime now);
  bool IsFree(const GroupPartition& partition) const;
  void Answer(Member* member);
  void Remove(const std::string& name);

  std::vector<GroupPartition> partitions_;
  std::map<std::string, Member> members_;
  std::map<GroupPartition, GroupPosition> stored_;
  int32_t epoch_ = 0;
  int heartbeats_ = 0;
};

}  // namespace catamaran::client::core
