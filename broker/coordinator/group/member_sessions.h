// The life of members, whatever their protocol: their sessions, the requests that wait for them,
// and their removal. The parts of a GroupCoordinator that serve a protocol build on it.
//
// Invariants:
// - Each waiting request gets one answer, at the latest when its member goes.
// - A member's partitions are free only once it's removed, or has released them (G1).
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "broker/coordinator/group/expiry.h"
#include "broker/coordinator/group/group_table.h"
#include "metadata/image/group_config.h"

namespace catamaran::broker {

absl::Status FencedEpoch(const GroupMember& member, int32_t epoch);
// For a member whose instance id the member `by` has taken.
absl::Status InstanceTaken(const std::string& instance, const std::string& by);
// Keeps `to` sorted.
void MergeHoldings(const Holdings& from, Holdings& to);

class MemberSessions {
 public:
  MemberSessions(GroupTable& table, GroupExpiry& expiry) : table_(table), expiry_(expiry) {}

  // Returns nullptr and sets `refusal` to kUnknownMember or kFencedMemberEpoch.
  GroupMember* FindMember(Group* group, const std::string& member_id, int32_t epoch,
                          absl::Status* refusal);
  // Renews the member's session.
  void Hear(Group& group, GroupMember& member, const Times& now);
  // Removes the members whose time is over. `unheard`: the time that doesn't count for that.
  void TickGroup(Group& group, Duration unheard, const Times& now);

  // Keeps a heartbeat until the member's assignment changes, or until that time.
  void Wait(Group& group, GroupMember& member, GroupReply<HeartbeatAnswer> reply,
            MonotonicTime until, const Times& now);
  // The member's waiting heartbeat is answered by the next AnswerDue().
  void MarkDue(const Group& group, const std::string& member_id) {
    due_.emplace_back(group.name, member_id);
  }
  // Call it once the changed groups are settled.
  void AnswerDue();
  void RefuseWaiting(GroupMember& member, const absl::Status& status);
  void RefuseAllWaiting(const absl::Status& status, MonotonicTime now);

  void TakeOver(Group& group, const std::string& from, GroupMember& to, const Times& now);
  void RemoveMember(Group& group, const std::string& member_id, const absl::Status& reason,
                    const Times& now);
  void FenceMembers(Group& group, const Times& now);
  // Runs `change` on group.classic(), accounts for it, and writes its records.
  void ChangeClassic(Group& group, const Times& now,
                     absl::FunctionRef<void(ClassicGroup&, const ClassicGroup::Step&)> change);

 private:
  metadata::GroupConfig ConfigOf(const Group& group) const;
  void AnswerHeartbeat(const Group& group, GroupMember& member);

  GroupTable& table_;
  GroupExpiry& expiry_;
  std::vector<std::pair<std::string, std::string>> due_;  // group and member that get an answer
};

}  // namespace catamaran::broker
