// The two headers that give a record its times in a queue, and what can be wrong with them. The
// leaders of queues and the command line share these rules. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "base/ids.h"

namespace catamaran {

inline constexpr std::string_view kDeliverAtHeader = "catamaran.deliver-at";
inline constexpr std::string_view kExpireAtHeader = "catamaran.expire-at";

// How far ahead a job can be scheduled, and the longest delay or expiry of a queue: 366 days.
inline constexpr int64_t kJobWaitMsMax = int64_t{366} * 86'400'000;

// Persisted: never renumber.
enum class TimeFault : uint8_t {
  kNone = 0,
  kUnreadable = 1,
  kNoZone = 2,
  kTooEarly = 3,  // before the year 2000, like any number of seconds
  kTooFar = 4,
  kBeyondRetention = 5,
  kAfterExpiry = 6,
};
inline constexpr TimeFault kLastTimeFault = TimeFault::kAfterExpiry;

struct JobTime {
  TimestampMs time{0};  // 0 with a fault
  TimeFault fault = TimeFault::kNone;
};

// Parses the value of either header: milliseconds since 1970, or RFC 3339 with a zone. A part of a
// millisecond counts as a whole one.
JobTime ParseJobTime(std::optional<std::string_view> value);

// Whether a record with this timestamp can wait from `now` until `due`. A negative `retention_ms`
// means that its topic deletes nothing by age.
TimeFault CheckJobWait(TimestampMs due, TimestampMs timestamp, TimestampMs now,
                       int64_t retention_ms);

// The rest of a sentence whose subject is the time, and what to do: "has no zone. Add ...".
std::string_view ExplainTimeFault(TimeFault fault);

}  // namespace catamaran
