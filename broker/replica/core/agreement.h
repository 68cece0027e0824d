// Finds where two logs of a partition diverge, from their leader epochs alone (KIP-101, KIP-279).
// One leader writes each epoch, in one order, and followers copy it unchanged.
#pragma once

#include <vector>

#include "base/ids.h"
#include "storage/log/log_values.h"

namespace catamaran::broker {

// The summary of a leader's or a follower's log that is needed to compare them.
struct LogOutline {
  Offset start{0};
  Offset end{0};
  std::vector<storage::EpochStart> epochs;  // rising; of the batches in [start, end)
  bool empty() const { return start == end; }
  bool operator==(const LogOutline&) const = default;
};

// What a follower has to do before it may copy.
struct Agreement {
  Offset next{0};      // the first offset to copy
  bool reset = false;  // the follower's log is useless: it starts over at `next`
  bool operator==(const Agreement&) const = default;
};

// Everything at or past `next` differs, or is missing on either side. `held`: according to the
// metadata, the follower has all committed records. Pure.
Agreement Agree(const LogOutline& leader, const LogOutline& follower, bool held = false);

}  // namespace catamaran::broker
