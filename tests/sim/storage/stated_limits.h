// The limits that docs/concepts/damage.md states, by their numbers there. A story leaves out the
// harms that are beyond them.
#pragma once

#include "tests/sim/storage/harms.h"

namespace catamaran::storage_sim {

// A harm with its circumstances.
struct Blow {
  const Target& target;
  const Harm& harm;
  const Files& after;
  bool is_running = false;          // the broker
  const std::vector<Harm> earlier;  // of this replica, since it was last found whole
};

// The name of a limit that the blow is beyond, or null.
const char* FindLimit(const Blow& blow);

// Such a log is copied again, so none of its batches counts as an intact copy.
bool MightKeepLogFromOpening(const Blow& blow);

// Whether the harmed log loses all that could show which batch it had there.
bool ErasesBatch(const Blow& blow, const Span& span);

// Whether the files might look as if the lost batches had never been written.
bool MightLeaveNoSign(const Blow& blow);

}  // namespace catamaran::storage_sim
