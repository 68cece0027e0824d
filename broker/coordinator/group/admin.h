// Serves the commands of operators: describes and deletes groups, and resets and deletes their
// offsets. A part of a GroupCoordinator, without a state of its own.
//
// Invariant: no offset changes under a member that reads its partition, unless the member is fenced
// first.
#pragma once

#include "broker/coordinator/group/expiry.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/member_sessions.h"

namespace catamaran::broker {

class GroupAdmin {
 public:
  GroupAdmin(GroupTable& table, GroupExpiry& expiry, MemberSessions& sessions)
      : table_(table), expiry_(expiry), sessions_(sessions) {}

  void AlterOffsets(AlterOffsetsCommand command, const Times& now);
  void DeleteOffsets(DeleteOffsetsCommand command);
  void DeleteGroup(DeleteGroupCommand command);
  void Describe(DescribeGroupCommand command, const Times& now);

 private:
  GroupTable& table_;
  GroupExpiry& expiry_;
  MemberSessions& sessions_;
};

}  // namespace catamaran::broker
