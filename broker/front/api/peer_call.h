// What every handler of PeerService checks first.
#pragma once

#include "base/error.h"
#include "broker/service/call.h"

namespace catamaran::broker {

inline absl::Status CheckPeerCall(const CallContext& call, bool is_well_formed) {
  if (!call.caller.is_broker)
    return MakeError(Reason::kPermissionDenied, "Only brokers can make this call.");
  if (is_well_formed) return absl::OkStatus();
  return MakeError(Reason::kInvalidArgument, "The request of another broker is malformed.");
}

}  // namespace catamaran::broker
