// The rules for an append at an expected offset (K1 in docs/invariants.md#tables).
#pragma once

#include "base/error.h"
#include "base/text.h"
#include "broker/service/service_context.h"

namespace catamaran::broker {

// kInvalidArgument unless a client can ask for `expected`.
inline absl::Status CheckExpectedOffset(Offset expected, Acks acks) {
  if (expected < Offset(0)) {
    return MakeError(Reason::kInvalidArgument,
                     Cat(expected.value(),
                         " isn't a valid `expected_offset`. Use the partition's log end offset, "
                         "or leave the field out."),
                     {{"field", "expected_offset"}});
  }
  if (acks == Acks::kNone) {
    return MakeError(Reason::kInvalidArgument,
                     "`expected_offset` can't be combined with ACKS_NONE, which wouldn't report a "
                     "conflict. Use ACKS_ALL or ACKS_LEADER.",
                     {{"field", "acks"}});
  }
  return absl::OkStatus();
}

}  // namespace catamaran::broker
