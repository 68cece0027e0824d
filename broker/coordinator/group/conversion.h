// Turns a ClassicGroup into a ConsumerGroup and back, while its members read. A part of a
// GroupCoordinator, without a state of its own. README.md, "Mixed groups", has its invariants M1 to
// M6.
#pragma once

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "broker/coordinator/group/group_table.h"
#include "broker/coordinator/group/mixed_members.h"

namespace catamaran::broker {

class GroupConversion {
 public:
  GroupConversion(GroupTable& table, MixedMembers& mixed) : table_(table), mixed_(mixed) {}

  // Turns a classic group with members into a ConsumerGroup, if that passes `check`. After an
  // error, the group is unchanged.
  absl::Status Upgrade(Group& group, absl::FunctionRef<absl::Status(const ConsumerGroup&)> check,
                       const Times& now);
  // Turns a ConsumerGroup into a classic group if all its members are classic ones with the same
  // generation.
  void MaybeDowngrade(Group& group, const Times& now);

 private:
  GroupTable& table_;
  MixedMembers& mixed_;
};

}  // namespace catamaran::broker
