// Passes each request of Kafka's classic protocol to its ClassicGroup, or to MixedMembers if the
// group is of the other kind. A part of a GroupCoordinator. README.md, "Classic groups", has the
// invariants C1 to C6.
#pragma once

#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/member_sessions.h"
#include "broker/coordinator/group/mixed_members.h"

namespace catamaran::broker {

class ClassicRequests {
 public:
  ClassicRequests(GroupTable& table, MemberSessions& sessions, MixedMembers& mixed)
      : table_(table), sessions_(sessions), mixed_(mixed) {}

  void Join(ClassicJoinCommand command, const Times& now);
  void Sync(ClassicSyncCommand command, const Times& now);
  void Heartbeat(ClassicHeartbeatCommand command, const Times& now);
  void Leave(ClassicLeaveCommand command, const Times& now);

 private:
  GroupTable& table_;
  MemberSessions& sessions_;
  MixedMembers& mixed_;
  OfferedIds offered_ids_;
};

}  // namespace catamaran::broker
