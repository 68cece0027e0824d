// Serves the members of Kafka's classic protocol in a ConsumerGroup. A part of a GroupCoordinator,
// without a state of its own. README.md, "Mixed groups", has its invariants M1 to M6.
#pragma once

#include "absl/status/statusor.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/member_sessions.h"

namespace catamaran::broker {

class MixedMembers {
 public:
  MixedMembers(GroupTable& table, MemberSessions& sessions) : table_(table), sessions_(sessions) {}

  // The answer follows with AnswerJoins().
  void Join(Group& group, ClassicJoinCommand command, const Times& now);
  void AwaitOwnGeneration(Group& group, GroupMember& member, GroupReply<ClassicJoinAnswer> reply,
                          const Times& now);
  // Call it when the group's targets are current.
  void AnswerJoins(Group& group);

  // Accepts each generation that the member has had, and renews its session.
  absl::StatusOr<GroupMember*> Authenticate(Group& group, const ClassicSender& sender,
                                            const Times& now);
  absl::StatusOr<ClassicSyncAnswer> Sync(Group& group, const ClassicSyncCommand& command,
                                         const Times& now);
  absl::Status Heartbeat(Group& group, const ClassicSender& sender, const Times& now);

 private:
  absl::StatusOr<GroupMember*> Admit(Group& group, ClassicJoinCommand& command, const Times& now);

  GroupTable& table_;
  MemberSessions& sessions_;
};

}  // namespace catamaran::broker
