// When a periodic task runs next.
#pragma once

#include "base/clock.h"

namespace catamaran {

// The first multiple of `interval` after `now`. Most of what an idle broker costs is waking up, and
// tasks of one thread whose intervals are multiples of each other share their wake-ups this way.
inline MonotonicTime NextPeriod(MonotonicTime now, Duration interval) {
  return now + (interval - now.since_start % interval);
}

}  // namespace catamaran
