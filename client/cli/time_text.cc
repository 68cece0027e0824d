// Timestamps as text.
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

constexpr int64_t kMsPerSecond = 1000;
constexpr int64_t kSecondsPerDay = 86'400;
constexpr int64_t kRelativeDaysMax = 30;
// The same time in seconds, milliseconds and microseconds differs by factors of 1,000, so each
// number is plausible in at most one unit.
constexpr int64_t kPlausibleMsMin = 100'000'000'000;     // 1973-03-03
constexpr int64_t kPlausibleMsMax = 10'000'000'000'000;  // 2286-11-20, exclusive

bool IsPlausible(int64_t ms) { return ms >= kPlausibleMsMin && ms < kPlausibleMsMax; }

}  // namespace

std::string DoubtOfTime(int64_t ms) {
  if (IsPlausible(ms)) return "";
  struct Guess {
    std::string_view unit;
    int64_t ms;
  };
  const int64_t from_seconds = ms <= INT64_MAX / kMsPerSecond ? ms * kMsPerSecond : 0;
  std::string doubt = Cat(std::to_string(ms), " milliseconds since 1970 is ",
                          FormatTimestamp(TimestampMs(ms)), ".");
  for (const Guess& guess : {Guess{"seconds", from_seconds}, Guess{"microseconds", ms / 1'000},
                             Guess{"nanoseconds", ms / 1'000'000}}) {
    if (!IsPlausible(guess.ms)) continue;
    doubt += Cat(" It looks like ", guess.unit, ": did you mean ", std::to_string(guess.ms), " (",
                 FormatTimestamp(TimestampMs(guess.ms)), ")?");
  }
  return doubt;
}

std::string DoubtOfTime(std::string_view text) {
  const std::optional<int64_t> ms = ParseInt64(text);
  return ms.has_value() && *ms >= 0 ? DoubtOfTime(*ms) : "";
}

std::string FormatTimestamp(TimestampMs time) {
  if (time.value() < 0) return "-";
  std::time_t seconds = time.value() / kMsPerSecond;
  std::tm parts{};
  // A timestamp from the year 2,147,483,648 on is invalid data, and is shown as a number.
  if (gmtime_r(&seconds, &parts) == nullptr) return std::to_string(time.value());
  char buffer[64];
  int length =
      std::snprintf(buffer, sizeof(buffer), "%04d-%02d-%02dT%02d:%02d:%02d.%03dZ",
                    parts.tm_year + 1900, parts.tm_mon + 1, parts.tm_mday, parts.tm_hour,
                    parts.tm_min, parts.tm_sec, static_cast<int>(time.value() % kMsPerSecond));
  return std::string(buffer, static_cast<size_t>(length));
}

std::string FormatRelativeTime(TimestampMs time, TimestampMs now) {
  if (time.value() < 0) return "-";
  bool past = time <= now;
  int64_t seconds = (past ? now - time : time - now) / kMsPerSecond;
  if (seconds > kRelativeDaysMax * kSecondsPerDay) return FormatTimestamp(time).substr(0, 10);
  std::string span = seconds < 60               ? std::to_string(seconds) + "s"
                     : seconds < 3600           ? std::to_string(seconds / 60) + "m"
                     : seconds < kSecondsPerDay ? std::to_string(seconds / 3600) + "h"
                                                : std::to_string(seconds / kSecondsPerDay) + "d";
  return past ? span + " ago" : "in " + span;
}

}  // namespace catamaran::cli
