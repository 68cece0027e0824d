// Selects the segments that retention deletes by age or size, with the reason. Pure.
//
// A record's age counts from its arrival in the cluster, or from its timestamp if that is later and
// not in the future. For local retention (LogConfig::spares_old_arrivals), it counts from any
// timestamp that isn't missing or in the future.
#pragma once

#include <cstddef>

#include "base/ids.h"
#include "storage/log/log_state.h"
#include "storage/log/partition_log.h"
#include "storage/segment/segment.h"

namespace catamaran::storage {

// Clocks differ by a little, and are set by a little: a timestamp this far in the future isn't
// considered wrong.
inline constexpr int64_t kStampAheadMaxMs = 60'000;

struct RetentionRules {
  const LogConfig& config;
  bool may_age = true;  // PartitionLog::SetAging
  TimestampMs now{0};
  Offset last_stable{0};  // nothing at or above it is deleted
};

struct ExpiredPart {
  size_t segments = 0;  // the first ones; never the active segment
  bool all = false;     // the active segment is too old, too: the log can start at its end
};
// Sets Segment::deletion of these segments.
ExpiredPart FindExpired(const RetentionRules& rules, std::vector<Segment>* segments,
                        Offset log_start);

// Sets stamps from a clock that was ahead or not confirmed (kUndated) to `now`, which is confirmed.
// True: a checkpoint should be written soon. Changes of producers alone can wait for the next one.
bool DateByConfirmedClock(TimestampMs now, LogState* state);

}  // namespace catamaran::storage
