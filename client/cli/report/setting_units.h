// Units for the settings that are times or sizes. Brokers take and return only the numbers. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::cli {

// "7d", "1W", "1.5h", or "1h30m" as Kubernetes writes it, in milliseconds. An empty text is 0.
std::optional<int64_t> ParseTimeWithUnit(std::string_view text);

// As ParseByteSize, and also as Kubernetes writes a size: "10Gi", "1.5Gi".
std::optional<int64_t> ParseSizeWithUnit(std::string_view text);

// The number of milliseconds or bytes for "7d", "1h30m" or "1GB". Values of other settings, and
// those that aren't a number with a unit, stay as they are. kInvalidConfig: the unit doesn't fit
// the setting.
absl::StatusOr<std::string> WithoutUnit(std::string_view name, std::string_view value);

// "7d", "1GiB", "no limit", or "~1.00 MiB" if no unit is exact. Empty: the setting has no unit, or
// the value isn't a quantity.
std::string WithUnit(std::string_view name, std::string_view value);

}  // namespace catamaran::cli
