// Sizes and dates of a log's records, for their copy in a bucket or on another replica.
#pragma once

#include <cstdint>

#include "base/ids.h"

namespace catamaran::storage {

// What retention counts the age of some records from.
struct RecordDates {
  // Whether a confirmed clock has seen them arrive by `now`.
  bool is_dated(TimestampMs now) const;
  // By the rules of retention.h. `now` is confirmed, and `retention_ms` isn't negative.
  bool AreTooOld(int64_t retention_ms, TimestampMs now) const;

  TimestampMs stamped = kNoTimestamp;  // the latest of their own timestamps, or later
  TimestampMs appended{0};
  bool operator==(const RecordDates&) const = default;
};

// When the first and the last batch of a segment arrived in the cluster.
struct SegmentDates {
  TimestampMs first{0};
  TimestampMs last{0};
  bool operator==(const SegmentDates&) const = default;
};

// The records from an offset on.
struct LogPart {
  int64_t bytes = 0;      // an estimate
  int64_t bytes_min = 0;  // of its whole segments
  Offset dated_end{0};
  RecordDates dates;  // of the records below `dated_end`
};

}  // namespace catamaran::storage
