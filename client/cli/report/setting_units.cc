#include "client/cli/report/setting_units.h"

#include "absl/strings/ascii.h"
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

// Takes a number with its unit from the front of `text`, and returns their product if that is a
// whole number. `factor_of` gives a unit's size. Three decimals are refused, since 1.500 also means
// 1500.
template <class FactorOf>
std::optional<int64_t> TakeQuantity(std::string_view* text, const FactorOf& factor_of) {
  const auto take = [text](size_t end) {
    const std::string_view front = text->substr(0, end);
    text->remove_prefix(front.size());
    return front;
  };
  constexpr char kDigits[] = "0123456789";
  const std::optional<int64_t> whole = ParseInt64(take(text->find_first_not_of(kDigits)));
  std::string decimals = "0";
  if (text->starts_with('.')) decimals = take(text->find_first_not_of(kDigits, 1)).substr(1);
  const std::optional<int64_t> factor = factor_of(take(text->find_first_of(kDigits)));
  if (!whole || !factor || decimals.empty() || decimals.size() > 2) return std::nullopt;
  decimals.resize(2, '0');
  const int64_t hundredths = *ParseInt64(decimals) * *factor;
  if (hundredths % 100 != 0 || *whole > (INT64_MAX - hundredths / 100) / *factor) {
    return std::nullopt;
  }
  return *whole * *factor + hundredths / 100;
}

}  // namespace

std::optional<int64_t> ParseTimeWithUnit(std::string_view text) {
  const auto nanoseconds_of = [](std::string_view typed) -> std::optional<int64_t> {
    // M could be a month.
    if (typed.empty() || typed == "M") return std::nullopt;
    const std::string unit = absl::AsciiStrToLower(ToAbsl(typed));
    const std::optional<Duration> one = ParseDuration(unit == "w" ? "7d" : Cat("1", unit));
    return one.has_value() ? std::optional<int64_t>(one->count()) : std::nullopt;
  };
  int64_t sum = 0;
  while (!text.empty()) {
    const std::optional<int64_t> part = TakeQuantity(&text, nanoseconds_of);
    if (!part.has_value() || *part > INT64_MAX - sum) return std::nullopt;
    sum += *part;
  }
  constexpr int64_t kNsPerMs = 1'000'000;
  return sum % kNsPerMs == 0 ? std::optional(sum / kNsPerMs) : std::nullopt;
}

std::optional<int64_t> ParseSizeWithUnit(std::string_view text) {
  const std::optional<int64_t> bytes = TakeQuantity(&text, [](std::string_view unit) {
    const bool is_of_kubernetes = unit.ends_with('i') || unit.ends_with('I');
    return ParseByteSize(Cat("1", unit, is_of_kubernetes ? "B" : ""));
  });
  return text.empty() ? bytes : std::nullopt;
}

absl::StatusOr<std::string> WithoutUnit(std::string_view name, std::string_view value) {
  if (IsListOfTimes(name, value)) {
    std::vector<std::string> times = Split(value, ',');
    for (std::string& time : times) {
      CATAMARAN_ASSIGN_OR_RETURN(time, WithoutUnit(name, StripSpaces(time)));
    }
    return Join(times, ",");
  }
  const size_t digits = value.find_first_not_of("0123456789");
  if (digits == 0 || digits == value.npos || !(IsTimeSetting(name) || IsSizeSetting(name)))
    return std::string(value);
  const std::optional<int64_t> number =
      IsTimeSetting(name) ? ParseTimeWithUnit(value) : ParseSizeWithUnit(value);
  if (number.has_value()) return Cat(*number);
  return MakeError(Reason::kInvalidConfig,
                   Cat("\"", Printable(value), "\" isn't a valid value for ", Printable(name),
                       ": use a whole number, alone or with a unit ",
                       IsTimeSetting(name) ? "(ms, s, m, h, d or w), such as 7d."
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
