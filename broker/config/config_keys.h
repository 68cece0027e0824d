// Helpers that the source files of the configuration share.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "broker/config/config.h"

namespace catamaran::broker {

inline constexpr int64_t kKiB = 1 << 10;
inline constexpr int64_t kMiB = 1 << 20;
inline constexpr int64_t kGiB = 1 << 30;

// The default of a number that depends on the machine or the data.
inline constexpr std::string_view kAuto = "auto";

inline constexpr std::string_view kTopicSection = "topic";
inline constexpr std::string_view kListenersSection = "listeners";
inline constexpr std::string_view kAdminPasswordVariable = "CATAMARAN_ADMIN_PASSWORD";
inline constexpr std::string_view kEnvironmentPrefix = "CATAMARAN_";

std::string LowerCase(std::string_view text);
std::string FullName(const ConfigKey& key);               // "limits.request_bytes"
std::string EnvironmentName(std::string_view full_name);  // "CATAMARAN_LIMITS_REQUEST_BYTES"
const ConfigKey* FindKey(std::string_view full_name);
// A hint for an unknown key, as a sentence: the most similar key, or the keys of its section.
struct KeyHint {
  std::string nearest;  // empty if no key is similar
  std::string sentence;
};
KeyHint HintForKey(std::string_view full_name);

// A parsed and validated value.
struct ParsedValue {
  int64_t number = 0;
  std::string text;
  bool flag = false;
};
// "16MiB" and "16777216" for bytes, "10s", "500ms" and "500" for milliseconds.
absl::StatusOr<ParsedValue> ParseValue(const ConfigKey& key, std::string_view text);
// The value of a topic setting as topics store it: "7d" becomes "604800000". Other values stay.
absl::StatusOr<std::string> WithoutUnit(std::string_view setting, std::string_view text);
void Store(const ConfigKey& key, const ParsedValue& value, BrokerConfig* config);

std::string AsToml(const ConfigKey& key, const BrokerConfig& config);
std::string AsNote(const ConfigKey& key, const BrokerConfig& config);
std::string QuoteToml(std::string_view text);
std::string FormatBytes(int64_t bytes);
std::string FormatMilliseconds(int64_t ms);
std::string_view TypeName(KeyType type);

}  // namespace catamaran::broker
