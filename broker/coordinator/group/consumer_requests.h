// Serves the members of gRPC and of Kafka's consumer protocol, which join, stay and leave by
// heartbeats. A part of a GroupCoordinator, without a state of its own.
//
// Invariants:
// - A late or repeated heartbeat releases no partition (G1), unless it leaves the group.
// - A refused join leaves the group's members as they are.
#pragma once

#include <cstdint>

#include "absl/status/statusor.h"
#include "broker/coordinator/group/conversion.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/member_sessions.h"

namespace catamaran::broker {

class ConsumerRequests {
 public:
  ConsumerRequests(GroupTable& table, MemberSessions& sessions, GroupConversion& conversion)
      : table_(table), sessions_(sessions), conversion_(conversion) {}

  void Heartbeat(HeartbeatCommand command, const Times& now);

 private:
  void Join(HeartbeatCommand command, const Times& now);
  void Leave(HeartbeatCommand command, const Times& now);
  absl::StatusOr<GroupMember*> Admit(Group& group, const HeartbeatCommand& command,
                                     const Times& now);
  // Whether the member can join `consumers`, which are the group's members or will become them.
  // `growth`: the memory that this needs beside the member's own.
  absl::Status CheckAdmission(const Group& group, const ConsumerGroup& consumers,
                              const HeartbeatCommand& join, int64_t growth) const;

  GroupTable& table_;
  MemberSessions& sessions_;
  GroupConversion& conversion_;
};

}  // namespace catamaran::broker
