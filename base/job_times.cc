#include "base/job_times.h"

#include <algorithm>

#include "base/offset_point.h"
#include "base/text.h"

namespace catamaran {
namespace {

constexpr TimestampMs kEarliestJobTime{946'684'800'000};    // 2000-01-01
constexpr TimestampMs kLatestJobTime{253'402'300'799'999};  // 9999-12-31: no sum overflows
constexpr size_t kJobTimeBytesMax = 64;
constexpr std::string_view kDecimalDigits = "0123456789";

bool HasPartOfMillisecond(std::string_view text) {
  const size_t point = text.find('.');
  if (point == std::string_view::npos) return false;
  std::string_view fraction = text.substr(point + 1);
  fraction = fraction.substr(0, fraction.find_first_not_of(kDecimalDigits));
  return fraction.find_first_not_of('0', 3) != std::string_view::npos;
}

}  // namespace

JobTime ParseJobTime(std::optional<std::string_view> value) {
  const std::string_view text = StripSpaces(value.value_or(""));
  if (text.empty() || text.size() > kJobTimeBytesMax) return {.fault = TimeFault::kUnreadable};
  std::optional<TimestampMs> time = ParseTimestamp(text);
  if (text.find_first_not_of(kDecimalDigits) == std::string_view::npos) {
    time = time.value_or(kLatestJobTime);
  } else if (!time.has_value()) {
    const bool lacks_zone = ParseTimestamp(Cat(text, "Z")).has_value();
    return {.fault = lacks_zone ? TimeFault::kNoZone : TimeFault::kUnreadable};
  } else if (text.find(':') == std::string_view::npos) {  // only a date
    return {.fault = TimeFault::kNoZone};
  }
  if (*time < kEarliestJobTime) return {.fault = TimeFault::kTooEarly};
  return {std::min(*time + int64_t{HasPartOfMillisecond(text)}, kLatestJobTime)};
}

TimeFault CheckJobWait(TimestampMs due, TimestampMs timestamp, TimestampMs now,
                       int64_t retention_ms) {
  if (due <= now) return TimeFault::kNone;
  // With the later of both, so that a clock that is years behind refuses nothing.
  if (due - std::max(now, timestamp) > kJobWaitMsMax) return TimeFault::kTooFar;
  const bool can_age = retention_ms >= 0 && timestamp >= TimestampMs(0);
  return can_age && due - timestamp > retention_ms ? TimeFault::kBeyondRetention : TimeFault::kNone;
}

std::string_view ExplainTimeFault(TimeFault fault) {
  switch (fault) {
    case TimeFault::kNone:
      break;
    case TimeFault::kUnreadable:
      return "isn't a valid time. Use text: milliseconds since 1970, or RFC 3339 such as "
             "2030-05-17T09:00:00Z.";
    case TimeFault::kNoZone:
      return "has no time zone. Give a time of day, and end it with Z or an offset, as in "
             "2030-05-17T09:00:00+02:00.";
    case TimeFault::kTooEarly:
      return "is before the year 2000. Use milliseconds since 1970, not seconds.";
    case TimeFault::kTooFar:
      return "is more than 366 days ahead. Use an earlier time. If it's a number, it must be in "
             "milliseconds, not microseconds.";
    case TimeFault::kBeyondRetention:
      return "is after the topic's retention would delete the record. Raise the topic's "
             "retention.ms, or use an earlier time.";
    case TimeFault::kAfterExpiry:
      return "isn't before the record's expiry, so it could never be delivered. Use a later "
             "expiry.";
  }
  return "is valid.";
}

}  // namespace catamaran
