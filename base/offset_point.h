// Places in a partition and times as people write them, for the command line and for HTTP. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/ids.h"

namespace catamaran {

struct OffsetPoint {
  enum class Kind : uint8_t {
    kStart,   // the first offset that can be read
    kEnd,     // the end of the log as it is when the read starts
    kOffset,  // `value`
    kLast,    // the last `value` records (base/backward_search.h), or the start
    kTime,    // the first record at or after `value` milliseconds since 1970, or the end
  };
  Kind kind = Kind::kStart;
  int64_t value = 0;
  bool operator==(const OffsetPoint&) const = default;
};

// "start", "end", "1500", "-10", "@2026-11-21T13:00:00Z", or "@-1h" before `now`. Only a time that
// is a plain number needs the "@".
std::optional<OffsetPoint> ReadOffsetPoint(std::string_view text, TimestampMs now);

// A whole number and a unit: "250ms", "3s", "5m", "2h", "7d"; a bare number is seconds.
std::optional<Duration> ParseDuration(std::string_view text);
// RFC 3339 ("2026-11-21T13:00:00Z", "...+01:00", fractions allowed, "2026-11-21" is midnight UTC)
// or milliseconds since 1970.
std::optional<TimestampMs> ParseTimestamp(std::string_view text);
// Checks a time that a person gave as a number, since it might be in seconds or microseconds, as in
// other tools. Empty: `ms` is plausible as milliseconds since 1970 (the years 1973 to 2286).
// Otherwise a text with its meaning and the number that was probably intended.
std::string DoubtOfTime(int64_t ms);
// The same for any text that ParseTimestamp accepts. Dates are always plausible.
std::string DoubtOfTime(std::string_view text);

std::string FormatTimestamp(TimestampMs time);  // "2026-11-21T13:00:00.000Z"; "-" for none

}  // namespace catamaran
