// Selects the segments that retention deletes by age or size, with the reason. Pure.
//
// The age counts from a record's timestamp, except where clients have set an unusable one. It
// counts from the time of arrival if the record was already older than retention.ms when it
// arrived, such as one of a restored backup, if it has no timestamp, and if its timestamp is in the
// future. The first exception doesn't hold for local retention (LogConfig::spares_old_arrivals).
#pragma once

#include <cstddef>

#include "base/batch/batch.h"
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

// A batch was appended to the segment `now`.
void NoteArrival(const BatchHeader& header, const LogConfig& config, TimestampMs now,
                 Segment* segment);

// Sets stamps from a clock that was ahead or not confirmed (kUndated) to `now`, which is confirmed.
// True: a checkpoint should be written soon. Changes of producers alone can wait for the next one.
bool DateByConfirmedClock(TimestampMs now, LogState* state);

}  // namespace catamaran::storage
