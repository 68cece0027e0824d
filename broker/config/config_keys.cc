#include "broker/config/config_keys.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/edit_distance.h"
#include "base/error.h"
#include "base/ids.h"
#include "base/text.h"
#include "base/utf8.h"
#include "broker/config/security_config.h"
#include "metadata/image/commands.h"
#include "metadata/image/dynamic_config.h"
#include "metadata/image/nearest_name.h"
#include "metadata/image/topic_config.h"

namespace catamaran::broker {
namespace {

struct FriendlyFlag {
  std::string_view flag;
  std::string_view key;
};
constexpr FriendlyFlag kFriendlyFlags[] = {
    {"data", "data.directory"},  {"node-id", "node.id"},
    {"rack", "node.rack"},       {"cluster-id", "cluster.id"},
    {"listen", "listen.client"}, {"http", "listen.http"},
    {"peer", "listen.peer"},     {"founders", "cluster.founders"},
    {"seeds", "cluster.seeds"},  {"advertise", "advertised.client"},
    {"log-level", "log.level"},  {"log-format", "log.format"},
};

absl::Status Invalid(const ConfigKey& key, std::string_view text, std::string_view why) {
  std::string shown(text.substr(0, 100));
  return MakeError(Reason::kInvalidConfig,
                   Cat("'", shown, "' isn't a valid value for '", FullName(key), "': ", why),
                   {{"key", FullName(key)}, {"value", shown}});
}

struct Unit {
  std::string_view suffix;
  int64_t factor;
};
// The largest first, for printing.
constexpr Unit kByteUnits[] = {{"GiB", kGiB}, {"MiB", kMiB}, {"KiB", kKiB}, {"B", 1}};
constexpr Unit kTimeUnits[] = {{"ms", 1},       {"s", 1'000},     {"m", 60'000},
                               {"min", 60'000}, {"h", 3'600'000}, {"d", 86'400'000}};
constexpr std::string_view kUnitLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";

// Takes the units that the command line takes. 0: `type` has no such unit.
int64_t FactorOfUnit(std::string_view suffix, KeyType type) {
  if (type == KeyType::kMilliseconds) {
    for (const Unit& unit : kTimeUnits) {
      if (unit.suffix == suffix) return unit.factor;
    }
  }
  if (type != KeyType::kBytes) return 0;
  const std::string lower = LowerCase(suffix), rest = lower.substr(1);
  if (lower == "b") return 1;
  const size_t power = std::string_view("kmgt").find(lower[0]);
  if (power == std::string_view::npos || (!rest.empty() && rest != "ib" && rest != "b")) return 0;
  int64_t factor = 1;
  for (size_t i = 0; i <= power; ++i) factor *= rest == "b" ? 1'000 : kKiB;
  return factor;
}

std::optional<int64_t> ParseWithUnit(std::string_view text, KeyType type) {
  const size_t suffix = text.find_last_not_of(kUnitLetters) + 1;
  if (suffix == text.size()) return ParseNumber<int64_t>(text);
  const int64_t factor = FactorOfUnit(text.substr(suffix), type);
  const std::optional<int64_t> number = ParseNumber<int64_t>(StripSpaces(text.substr(0, suffix)));
  if (factor == 0 || !number || *number < 0 || *number > INT64_MAX / factor) return std::nullopt;
  return *number * factor;
}

absl::StatusOr<ParsedValue> ParseNumberValue(const ConfigKey& key, std::string_view text) {
  if (text == kAuto && key.default_value == kAuto) return ParsedValue{.number = kAutomatic};
  if (text == "-1" && key.default_value == "-1") return ParsedValue{.number = -1};
  std::optional<int64_t> number = ParseWithUnit(text, key.type);
  std::string range = Cat(key.min, " to ", key.max);
  if (key.type == KeyType::kBytes) range = Cat(FormatBytes(key.min), " to ", FormatBytes(key.max));
  if (key.type == KeyType::kMilliseconds) {
    range = Cat(FormatMilliseconds(key.min), " to ", FormatMilliseconds(key.max));
  }
  if (key.default_value == kAuto) range += ", or auto";
  if (key.default_value == "-1") range += ", or -1 for no limit";
  if (!number) {
    return Invalid(key, text, Cat("use ", TypeName(key.type), " from ", range, "."));
  }
  if (*number < key.min || *number > key.max) {
    return Invalid(key, text, Cat("it is out of range. Use ", range, "."));
  }
  ParsedValue value;
  value.number = *number;
  return value;
}

absl::Status CheckText(const ConfigKey& key, std::string_view text) {
  bool printable = std::all_of(text.begin(), text.end(),
                               [](char c) { return static_cast<unsigned char>(c) >= ' '; });
  if (!printable || !IsUtf8(text) || text.size() > 1'000) {
    return Invalid(key, "?", "use printable text in UTF-8 of at most 1,000 bytes.");
  }
  if (key.type == KeyType::kEnum) {
    std::vector<std::string_view> allowed = Split(key.allowed, '|');
    if (std::find(allowed.begin(), allowed.end(), text) == allowed.end()) {
      std::string listed;
      for (std::string_view each : allowed) listed = Cat(listed, listed.empty() ? "" : ", ", each);
      return Invalid(key, text, Cat("use one of ", listed, "."));
    }
  }
  const bool may_be_empty = key.section == "listen" || key.section == "advertised";
  const bool is_address = key.type == KeyType::kAddress || (may_be_empty && !text.empty());
  if (is_address && !ParseHostPort(text).ok()) {
    return Invalid(key, text, "use HOST:PORT, such as 127.0.0.1:7400 or [::]:7400.");
  }
  const bool is_advertised =
      (key.section == "advertised" || key.name == "advertised") && !text.empty();
  if (is_advertised && IsWildcard(ParseHostPort(text)->host)) {
    return Invalid(key, text,
                   "it is a wildcard address, and others can't connect to it. Use a name or "
                   "address at which they can reach this broker.");
  }
  if (key.text == &BrokerConfig::cluster_id && !text.empty() && !Uuid::FromString(text)) {
    return Invalid(key, text, "use a UUID of 36 characters.");
  }
  if (key.text == &BrokerConfig::cluster_founders) {
    if (const absl::Status status = ParseFounders(text).status(); !status.ok()) {
      return Invalid(key, text,
                     Cat(FromAbsl(status.message()),
                         " Use up to seven entries ID@HOST:PORT with different broker ids and "
                         "addresses, separated by commas."));
    }
  }
  if (key.text == &BrokerConfig::cluster_seeds) {
    if (const absl::Status status = ParseSeeds(text).status(); !status.ok()) {
      return Invalid(
          key, text,
          Cat(FromAbsl(status.message()), " Use up to 32 entries HOST:PORT, separated by commas."));
    }
  }
  if (key.text == &BrokerConfig::cluster_missing_brokers && !ParseBrokerIds(text).has_value())
    return Invalid(key, text, "use the ids of brokers, separated by commas, such as '3,4'.");
  if (key.text == &BrokerConfig::data_directory) {
    if (text.empty()) return Invalid(key, text, "use the path of a directory.");
    if (const std::string trouble = PathTrouble(text); !trouble.empty()) {
      return Invalid(key, text, trouble);
    }
  }
  if (key.name == "mechanisms" && !ParseMechanisms(text).has_value()) {
    return Invalid(key, text,
                   "use some of certificate, scram-sha-256, scram-sha-512, plain and oauthbearer, "
                   "separated by commas.");
  }
  if (key.text == &BrokerConfig::node_rack && text.size() > metadata::kBrokerRackBytesMax) {
    return Invalid(key, text, Cat("use at most ", metadata::kBrokerRackBytesMax, " characters."));
  }
  return absl::OkStatus();
}

}  // namespace

std::string LowerCase(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return lower;
}

std::string FullName(const ConfigKey& key) { return Cat(key.section, ".", key.name); }

std::string EnvironmentName(std::string_view full_name) {
  std::string name(kEnvironmentPrefix);
  for (char c : full_name) {
    bool is_letter = c >= 'a' && c <= 'z';
    name += is_letter ? static_cast<char>(c - 'a' + 'A') : (c == '.' || c == '-' ? '_' : c);
  }
  return name;
}

const ConfigKey* FindKey(std::string_view full_name) {
  for (const ConfigKey& key : ConfigKeys()) {
    if (FullName(key) == full_name) return &key;
  }
  return nullptr;
}

KeyHint HintForKey(std::string_view full_name) {
  if (metadata::FindClusterSetting(full_name) != nullptr && FindKey(full_name) == nullptr &&
      !full_name.starts_with(metadata::kTopicDefaultPrefix))
    return {"", "It's a setting of the cluster. Set it with 'catamaran config set cluster'."};
  std::vector<std::string> names;
  std::string of_section;
  const std::string_view section = full_name.substr(0, full_name.find('.'));
  for (const ConfigKey& key : ConfigKeys()) {
    names.push_back(FullName(key));
    if (key.section == section) of_section += Cat(of_section.empty() ? "" : ", ", key.name);
  }
  for (const auto& definition : metadata::TopicConfigDefinitions()) {
    names.push_back(Cat(kTopicSection, ".", definition.name));
  }
  const std::vector<std::string_view> views(names.begin(), names.end());
  const std::string_view nearest = metadata::NearestName(full_name, views);
  const bool is_near = nearest.starts_with(full_name) ||
                       EditDistance(full_name, nearest) <= 1 + full_name.size() / 8;
  if (!is_near && !of_section.empty()) {
    return {"", Cat("The keys of [", section, "] are ", of_section, ".")};
  }
  if (!is_near && metadata::DidYouMean(full_name, nearest).empty())
    return {"", "catamarand --help lists all keys."};
  return {std::string(nearest), Cat("Did you mean '", nearest, "'?")};
}

std::string_view KeyOfFriendlyFlag(std::string_view flag) {
  for (const FriendlyFlag& friendly : kFriendlyFlags) {
    if (friendly.flag == flag) return friendly.key;
  }
  return "";
}

absl::StatusOr<ParsedValue> ParseValue(const ConfigKey& key, std::string_view text) {
  if (key.number != nullptr) return ParseNumberValue(key, text);
  ParsedValue value;
  if (key.flag != nullptr) {
    if (text != "true" && text != "false") return Invalid(key, text, "use true or false.");
    value.flag = text == "true";
    return value;
  }
  CATAMARAN_RETURN_IF_ERROR(CheckText(key, text));
  value.text = std::string(text);
  return value;
}

absl::StatusOr<std::string> WithoutUnit(std::string_view setting, std::string_view text) {
  const bool is_time = setting.ends_with(".ms");
  if (!is_time && !setting.ends_with(".bytes")) return std::string(text);
  if (text.find_first_of(kUnitLetters) == std::string_view::npos) return std::string(text);
  const KeyType type = is_time ? KeyType::kMilliseconds : KeyType::kBytes;
  if (const std::optional<int64_t> number = ParseWithUnit(text, type)) return Cat(*number);
  ConfigKey key{};
  key.section = kTopicSection;
  key.name = setting;
  return Invalid(key, text, Cat("use ", TypeName(type), "."));
}

void Store(const ConfigKey& key, const ParsedValue& value, BrokerConfig* config) {
  if (key.number != nullptr) config->*key.number = value.number;
  if (key.text != nullptr) config->*key.text = value.text;
  if (key.flag != nullptr) config->*key.flag = value.flag;
}

std::string QuoteToml(std::string_view text) {
  std::string out = "\"";
  for (char c : text) {
    if (c == '"' || c == '\\') out += '\\';
    out += c;
  }
  return out + "\"";
}

std::string AsToml(const ConfigKey& key, const BrokerConfig& config) {
  if (key.default_value == kAuto && key.number != nullptr && config.*key.number == kAutomatic)
    return QuoteToml(kAuto);
  if (key.number != nullptr) return Cat(config.*key.number);
  if (key.flag != nullptr) return config.*key.flag ? "true" : "false";
  return QuoteToml(config.*key.text);
}

std::string AsNote(const ConfigKey& key, const BrokerConfig& config) {
  if (key.number != nullptr && config.*key.number == kAutomatic) return "";
  if (key.type == KeyType::kBytes) return FormatBytes(config.*key.number);
  if (key.type == KeyType::kMilliseconds) return FormatMilliseconds(config.*key.number);
  return "";
}

std::string FormatBytes(int64_t bytes) {
  for (const Unit& unit : kByteUnits) {
    if (bytes >= unit.factor && bytes % unit.factor == 0) {
      return Cat(bytes / unit.factor, " ", unit.suffix);
    }
  }
  return Cat(bytes, " B");
}

std::string FormatMilliseconds(int64_t ms) {
  return ms >= 1'000 && ms % 1'000 == 0 ? Cat(ms / 1'000, " s") : Cat(ms, " ms");
}

std::string_view TypeName(KeyType type) {
  switch (type) {
    case KeyType::kString:
      return "text";
    case KeyType::kInteger:
      return "a whole number";
    case KeyType::kBytes:
      return "bytes (or with kB to TB, or KiB to TiB)";
    case KeyType::kMilliseconds:
      return "milliseconds (or with ms, s, m, h, d)";
    case KeyType::kBool:
      return "true or false";
    case KeyType::kEnum:
      return "one of";
    case KeyType::kAddress:
      return "host:port";
  }
  return "";
}

}  // namespace catamaran::broker
