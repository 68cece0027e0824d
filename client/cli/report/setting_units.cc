#include "client/cli/report/setting_units.h"

#include "base/error.h"
#include "client/cli/text.h"

namespace catamaran::cli {
namespace {

// Kafka's names say their unit, and so do ours. So this also knows the settings of newer brokers.
bool IsTimeSetting(std::string_view name) { return name.ends_with(".ms") || name.ends_with("_ms"); }
bool IsSizeSetting(std::string_view name) {
  return name.find("bytes") != name.npos || name.ends_with(".throttled.rate");
}
bool IsListOfTimes(std::string_view name, std::string_view value) {
  return name == "share.retry.backoff.ms" && value.find(',') != value.npos;
}

}  // namespace

absl::StatusOr<std::string> WithoutUnit(std::string_view name, std::string_view value) {
  if (IsListOfTimes(name, value)) {
    std::vector<std::string> times = Split(value, ',');
    for (std::string& time : times) {
      CATAMARAN_ASSIGN_OR_RETURN(time, WithoutUnit(name, time));
    }
    return Join(times, ",");
  }
  const size_t digits = value.find_first_not_of("0123456789");
  if (digits == 0 || digits == value.npos || !(IsTimeSetting(name) || IsSizeSetting(name)))
    return std::string(value);
  if (IsTimeSetting(name)) {
    const std::optional<Duration> time = ParseDuration(value);
    constexpr Duration kMs = std::chrono::milliseconds(1);
    if (time.has_value() && *time % kMs == Duration(0)) return Cat(*time / kMs);
  } else if (const std::optional<int64_t> bytes = ParseByteSize(value)) {
    return Cat(*bytes);
  }
  return MakeError(Reason::kInvalidConfig,
                   Cat("\"", Printable(value), "\" isn't a valid value for ", Printable(name),
                       ": use a whole number, alone or with a unit ",
                       IsTimeSetting(name) ? "(ms, s, m, h or d), such as 7d."
                                           : "(kB to TB, or KiB to TiB), such as 1GB."),
                   {{"config", std::string(name)}});
}

std::string WithUnit(std::string_view name, std::string_view value) {
  if (IsListOfTimes(name, value)) {
    std::vector<std::string> times = Split(value, ',');
    for (std::string& time : times) time = time == "0" ? "0s" : WithUnit(name, time);
    return Join(times, ",");
  }
  const int64_t number = ParseInt64(value).value_or(0);
  if (!IsTimeSetting(name) && !IsSizeSetting(name)) return "";
  const bool is_retention = name.ends_with("retention.ms") || name.ends_with("retention.bytes");
  if (number == INT64_MAX || (is_retention && number == -1)) return "no limit";
  if (number <= 0) return "";
  using Unit = std::pair<const char*, int64_t>;
  if (IsTimeSetting(name)) {
    for (const auto& [unit, ms] :
         {Unit{"d", 86'400'000}, {"h", 3'600'000}, {"m", 60'000}, {"s", 1'000}}) {
      if (number % ms == 0) return Cat(number / ms, unit);
    }
    return Cat(number, "ms");
  }
  for (const char* unit : {"TiB", "TB", "GiB", "GB", "MiB", "MB", "KiB", "kB"}) {
    const int64_t bytes = *ParseByteSize(Cat(1, unit));
    if (number % bytes == 0 && number / bytes < 10'000) return Cat(number / bytes, unit);
  }
  return Cat(number < 1024 ? "" : "~", FormatBytes(static_cast<double>(number)));
}

}  // namespace catamaran::cli
