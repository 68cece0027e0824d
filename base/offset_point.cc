#include "base/offset_point.h"

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <string>

#include "absl/time/time.h"
#include "base/text.h"

namespace catamaran {
namespace {

constexpr int64_t kMsPerSecond = 1000;
constexpr int64_t kSecondsPerDay = 86'400;
// The same time in seconds, milliseconds and microseconds differs by factors of 1,000, so each
// number is plausible in at most one unit.
constexpr int64_t kPlausibleMsMin = 100'000'000'000;     // 1973-03-03
constexpr int64_t kPlausibleMsMax = 10'000'000'000'000;  // 2286-11-20, exclusive

bool IsPlausibleMs(int64_t ms) { return ms >= kPlausibleMsMin && ms < kPlausibleMsMax; }

bool IsTimeDigit(char c) { return c >= '0' && c <= '9'; }

// Reads exactly `digits` digits from the front.
std::optional<int> TakeDigits(std::string_view* text, size_t digits) {
  if (text->size() < digits) return std::nullopt;
  int value = 0;
  for (size_t i = 0; i < digits; ++i) {
    if (!IsTimeDigit((*text)[i])) return std::nullopt;
    value = value * 10 + ((*text)[i] - '0');
  }
  text->remove_prefix(digits);
  return value;
}

bool TakeTimeChar(std::string_view* text, char c) {
  if (text->empty() || text->front() != c) return false;
  text->remove_prefix(1);
  return true;
}

int DaysInMonth(int year, int month) {
  constexpr int kDays[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
  bool leap = (year % 4 == 0 && year % 100 != 0) || year % 400 == 0;
  return month == 2 && leap ? 29 : kDays[month - 1];
}

// Days since 1970-01-01 (Howard Hinnant, "chrono-compatible low-level date algorithms").
int64_t DaysFromCivil(int64_t year, int64_t month, int64_t day) {
  year -= month <= 2;
  int64_t era = (year >= 0 ? year : year - 399) / 400;
  int64_t year_of_era = year - era * 400;
  int64_t day_of_year = (153 * (month + (month > 2 ? -3 : 9)) + 2) / 5 + day - 1;
  int64_t day_of_era = year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
  return era * 146'097 + day_of_era - 719'468;
}

// Seconds since 1970 of "YYYY-MM-DD" at the front.
std::optional<int64_t> TakeDate(std::string_view* text) {
  std::optional<int> year = TakeDigits(text, 4);
  if (!year.has_value() || !TakeTimeChar(text, '-')) return std::nullopt;
  std::optional<int> month = TakeDigits(text, 2);
  if (!month.has_value() || *month < 1 || *month > 12 || !TakeTimeChar(text, '-'))
    return std::nullopt;
  std::optional<int> day = TakeDigits(text, 2);
  if (!day.has_value() || *day < 1 || *day > DaysInMonth(*year, *month)) return std::nullopt;
  return DaysFromCivil(*year, *month, *day) * kSecondsPerDay;
}

// Milliseconds of "hh:mm[:ss[.fraction]]" at the front.
std::optional<int64_t> TakeTimeOfDay(std::string_view* text) {
  std::optional<int> hours = TakeDigits(text, 2);
  if (!hours.has_value() || *hours > 23 || !TakeTimeChar(text, ':')) return std::nullopt;
  std::optional<int> minutes = TakeDigits(text, 2);
  if (!minutes.has_value() || *minutes > 59) return std::nullopt;
  int64_t ms = (*hours * 60 + *minutes) * 60 * kMsPerSecond;
  if (!TakeTimeChar(text, ':')) return ms;
  std::optional<int> seconds = TakeDigits(text, 2);
  if (!seconds.has_value() || *seconds > 59) return std::nullopt;
  ms += *seconds * kMsPerSecond;
  if (!TakeTimeChar(text, '.')) return ms;
  if (text->empty() || !IsTimeDigit(text->front())) return std::nullopt;
  for (int64_t scale = 100; !text->empty() && IsTimeDigit(text->front()); scale /= 10) {
    ms += (text->front() - '0') * scale;
    text->remove_prefix(1);
  }
  return ms;
}

// The seconds of "Z", "+hh:mm" or "+hhmm", which must be the whole rest.
std::optional<int64_t> TakeZone(std::string_view text) {
  if (text == "Z" || text == "z") return 0;
  int sign = TakeTimeChar(&text, '+') ? 1 : TakeTimeChar(&text, '-') ? -1 : 0;
  std::optional<int> hours = TakeDigits(&text, 2);
  if (sign == 0 || !hours.has_value() || *hours > 23) return std::nullopt;
  TakeTimeChar(&text, ':');  // `date +%z` writes "+0100"
  std::optional<int> minutes = TakeDigits(&text, 2);
  if (!minutes.has_value() || *minutes > 59 || !text.empty()) return std::nullopt;
  return sign * (*hours * 60 + *minutes) * 60;
}

std::optional<OffsetPoint> ReadTimePoint(std::string_view text, TimestampMs now) {
  if (!text.starts_with('-')) {
    const std::optional<TimestampMs> time = ParseTimestamp(text);
    if (!time.has_value()) return std::nullopt;
    return OffsetPoint{OffsetPoint::Kind::kTime, time->value()};
  }
  text.remove_prefix(1);
  std::optional<Duration> ago = ParseDuration(text);
  // Such as "1h30m" and "1.5h".
  if (absl::Duration mixed; !ago.has_value() && !text.empty() && IsTimeDigit(text.front()) &&
                            absl::ParseDuration(std::string(text), &mixed)) {
    ago = absl::ToChronoNanoseconds(mixed);
  }
  if (!ago.has_value()) return std::nullopt;
  const int64_t ago_ms = *ago / std::chrono::milliseconds(1);
  return OffsetPoint{OffsetPoint::Kind::kTime, std::max<int64_t>(0, now.value() - ago_ms)};
}

}  // namespace

std::optional<OffsetPoint> ReadOffsetPoint(std::string_view text, TimestampMs now) {
  using Kind = OffsetPoint::Kind;
  if (text == "start") return OffsetPoint{Kind::kStart, 0};
  if (text == "end") return OffsetPoint{Kind::kEnd, 0};
  if (text.starts_with('@')) return ReadTimePoint(text.substr(1), now);
  if (!ParseNumber<int64_t>(text).has_value()) return ReadTimePoint(text, now);
  const bool is_last = text.starts_with('-');
  const std::optional<int64_t> number = ParseNumber<int64_t>(text.substr(is_last ? 1 : 0));
  if (!number.has_value()) return std::nullopt;
  return OffsetPoint{is_last ? Kind::kLast : Kind::kOffset, *number};
}

std::optional<Duration> ParseDuration(std::string_view text) {
  size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  std::optional<int64_t> count = ParseNumber<int64_t>(text.substr(0, digits));
  if (!count.has_value()) return std::nullopt;
  struct Unit {
    std::string_view name;
    Duration duration;
  };
  constexpr Unit kUnits[] = {
      {"", std::chrono::seconds(1)},        {"ns", Duration(1)},
      {"us", std::chrono::microseconds(1)}, {"ms", std::chrono::milliseconds(1)},
      {"s", std::chrono::seconds(1)},       {"m", std::chrono::minutes(1)},
      {"h", std::chrono::hours(1)},         {"d", std::chrono::hours(24)}};
  for (const Unit& unit : kUnits) {
    if (unit.name != text.substr(digits)) continue;
    if (*count > Duration::max() / unit.duration) return std::nullopt;
    return unit.duration * *count;
  }
  return std::nullopt;
}

std::optional<TimestampMs> ParseTimestamp(std::string_view text) {
  if (std::optional<int64_t> ms = ParseNumber<int64_t>(text); ms.has_value()) {
    if (*ms < 0) return std::nullopt;
    return TimestampMs(*ms);
  }
  std::optional<int64_t> date = TakeDate(&text);
  if (!date.has_value()) return std::nullopt;
  if (*date < 0) return std::nullopt;
  if (text.empty()) return TimestampMs(*date * kMsPerSecond);
  if (!TakeTimeChar(&text, 'T') && !TakeTimeChar(&text, 't') && !TakeTimeChar(&text, ' '))
    return std::nullopt;
  std::optional<int64_t> time = TakeTimeOfDay(&text);
  if (!time.has_value()) return std::nullopt;
  std::optional<int64_t> zone = TakeZone(text);
  if (!zone.has_value()) return std::nullopt;
  int64_t ms = (*date - *zone) * kMsPerSecond + *time;
  if (ms < 0) return std::nullopt;
  return TimestampMs(ms);
}

std::string DoubtOfTime(int64_t ms) {
  if (IsPlausibleMs(ms)) return "";
  struct Guess {
    std::string_view unit;
    int64_t ms;
  };
  const int64_t from_seconds = ms <= INT64_MAX / kMsPerSecond ? ms * kMsPerSecond : 0;
  std::string doubt = Cat(std::to_string(ms), " milliseconds since 1970 is ",
                          FormatTimestamp(TimestampMs(ms)), ".");
  for (const Guess& guess : {Guess{"seconds", from_seconds}, Guess{"microseconds", ms / 1'000},
                             Guess{"nanoseconds", ms / 1'000'000}}) {
    if (!IsPlausibleMs(guess.ms)) continue;
    doubt += Cat(" It looks like ", guess.unit, ": did you mean ", std::to_string(guess.ms), " (",
                 FormatTimestamp(TimestampMs(guess.ms)), ")?");
  }
  return doubt;
}

std::string DoubtOfTime(std::string_view text) {
  const std::optional<int64_t> ms = ParseNumber<int64_t>(text);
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

}  // namespace catamaran
