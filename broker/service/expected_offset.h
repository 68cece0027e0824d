// The rules for an append at an expected offset (K1 in docs/invariants.md#tables).
#pragma once

#include "base/error.h"
#include "base/text.h"
#include "broker/service/service_context.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {

// Whether a client can ask for `expected`: kUnsupportedVersion or kInvalidArgument if not. A broker
// also asks before it forwards a batch, since an older leader would ignore the offset.
inline absl::Status CheckExpectedOffset(const ServiceContext& context, Offset expected, Acks acks) {
  const int32_t level = context.metadata->image()->feature_level();
  if (level < metadata::kFeatureLevelOfTables) {
    return MakeError(Reason::kUnsupportedVersion,
                     Cat("`expected_offset` needs feature level ", metadata::kFeatureLevelOfTables,
                         ", and the cluster uses ", level,
                         ". Upgrade all brokers, then run 'catamaran cluster finalize-upgrade'."),
                     {{"feature_level", Cat(level)}});
  }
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
