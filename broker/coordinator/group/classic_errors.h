// The errors that members of Kafka's classic protocol get. That protocol has no field for the text
// of an error, so these are short.
#pragma once

#include "base/error.h"
#include "broker/coordinator/group/refusal.h"

namespace catamaran::broker::classic_errors {

inline absl::Status NoSuchMember() {
  return MakeError(Reason::kUnknownMember, "The member isn't in the group. Join again.");
}
inline absl::Status Replaced() {
  return WithRefusal(Refusal::kFencedInstance,
                     MakeError(Reason::kInvalidArgument, "Another member has the instance id."));
}
inline absl::Status OtherGeneration() {
  return WithRefusal(Refusal::kOtherGeneration,
                     MakeError(Reason::kFencedMemberEpoch, "The group has another generation."));
}
inline absl::Status Rebalancing() {
  return WithRefusal(Refusal::kRebalancing,
                     MakeError(Reason::kFencedMemberEpoch, "The group is rebalancing."));
}
inline absl::Status NoCommonProtocol() {
  return WithRefusal(Refusal::kOtherProtocol,
                     MakeError(Reason::kInvalidArgument, "The group uses another protocol."));
}
inline absl::Status NoRoom() {
  return MakeError(
      Reason::kLimitExceeded,
      "The group's members are too many or too large, for it or for its owner's budget.");
}

}  // namespace catamaran::broker::classic_errors
