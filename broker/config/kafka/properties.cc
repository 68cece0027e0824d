#include "broker/config/kafka/properties.h"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/error.h"
#include "base/text.h"
#include "base/text_file.h"
#include "base/utf8.h"

namespace catamaran::broker {
namespace {

constexpr std::string_view kPropertyBlanks = " \t\f";

std::string_view AfterBlanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kPropertyBlanks), text.size()));
}

// Removes the first line from `text`. It ends with LF, CR or CRLF.
std::string_view TakeLine(std::string_view* text) {
  const std::string_view line = text->substr(0, text->find_first_of("\r\n"));
  text->remove_prefix(line.size());
  if (!text->empty()) text->remove_prefix(text->starts_with("\r\n") ? 2 : 1);
  return line;
}

bool EndsInLoneBackslash(std::string_view line) {
  return (line.size() - (line.find_last_not_of('\\') + 1)) % 2 == 1;
}

// How many lines make up the first property of `text`, if its first line can't be a comment.
int LinesOfFirstProperty(std::string_view text) {
  int lines = 1;
  while (EndsInLoneBackslash(TakeLine(&text))) ++lines;
  return lines;
}

// The UTF-16 unit of an escape such as \u00e4 at the start of `text`.
std::optional<uint32_t> EscapedUnit(std::string_view text) {
  if (!text.starts_with("\\u") || text.size() < 6) return std::nullopt;
  uint32_t unit = 0;
  const char* const end = text.data() + 6;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

// nullopt: a \u lacks its four digits.
std::optional<std::string> WithoutEscapes(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    size_t used = 1;
    if (text.starts_with("\\u")) {
      const std::optional<uint32_t> unit = EscapedUnit(text);
      if (!unit.has_value()) return std::nullopt;
      const uint32_t next = EscapedUnit(text.substr(6)).value_or(0);
      const bool is_pair = *unit >> 10 == 0xD800 >> 10 && next >> 10 == 0xDC00 >> 10;
      const uint32_t alone = *unit >> 11 == 0xD800 >> 11 ? 0xFFFD : *unit;
      AppendUtf8(is_pair ? 0x10000 + ((*unit & 0x3FF) << 10 | (next & 0x3FF)) : alone, &out);
      used = is_pair ? 12 : 6;
    } else if (text[0] == '\\' && text.size() > 1) {
      const size_t control = std::string_view("tnrf").find(text[1]);
      out += control == std::string_view::npos ? text[1] : "\t\n\r\f"[control];
      used = 2;
    } else {
      out += text[0];
    }
    text.remove_prefix(used);
  }
  return out;
}

// A key ends at the first '=', ':' or blank that isn't escaped.
absl::StatusOr<Property> ParseProperty(std::string_view joined, int line) {
  size_t end = 0;
  while (end < joined.size() && std::string_view("=: \t\f").find(joined[end]) == joined.npos) {
    end += joined[end] == '\\' ? 2 : 1;
  }
  std::string_view rest = AfterBlanks(joined.substr(std::min(end, joined.size())));
  if (rest.starts_with('=') || rest.starts_with(':')) rest = AfterBlanks(rest.substr(1));
  std::optional<std::string> key = WithoutEscapes(joined.substr(0, end));
  std::optional<std::string> value = WithoutEscapes(rest);
  if (key && value) return Property{*std::move(key), *std::move(value), line};
  return MakeError(
      Reason::kInvalidConfig,
      Cat("Line ", line, " has a \\u without four hexadecimal digits. Write a backslash as \\\\."));
}

bool HasNonAscii(std::string_view text) {
  return std::any_of(text.begin(), text.end(), [](char c) { return (c & 0x80) != 0; });
}

}  // namespace

absl::StatusOr<std::vector<Property>> ReadProperties(std::string_view text) {
  const auto refuse = [](std::string_view why) { return MakeError(Reason::kInvalidConfig, why); };
  if (text.size() > kPropertiesBytesMax) {
    return refuse(Cat("The file is larger than ", kPropertiesBytesMax, " bytes."));
  }
  const bool has_mark = text.starts_with(kByteOrderMark);
  const absl::StatusOr<std::string> decoded = DecodeLatin1File(WithoutByteOrderMark(text));
  if (!decoded.ok()) return refuse(FromAbsl(decoded.status().message()));
  text = *decoded;

  const int lines_with_mark = has_mark ? LinesOfFirstProperty(text) : 0;
  std::vector<Property> properties;
  for (int line = 0; !text.empty();) {
    std::string_view part = AfterBlanks(TakeLine(&text));
    const int first = ++line;
    if (part.starts_with('#') || part.starts_with('!')) continue;  // a comment never continues
    std::string joined;
    std::vector<std::string> continuations;
    if (part == "\\") continue;  // the next line can still be a comment
    for (; EndsInLoneBackslash(part); ++line) {
      joined += part.substr(0, part.size() - 1);
      part = AfterBlanks(TakeLine(&text));
      continuations.emplace_back(part);
    }
    joined += part;
    if (joined.empty()) continue;
    if (properties.size() == kPropertiesMax) {
      return refuse(Cat("The file has more than ", kPropertiesMax, " keys."));
    }
    CATAMARAN_ASSIGN_OR_RETURN(Property property, ParseProperty(joined, first));
    property.continuations = std::move(continuations);
    property.follows_mark = first <= lines_with_mark;
    if (property.follows_mark) {
      property.remark = "Kafka ignores this line, since a byte order mark is before it.";
    } else if (HasNonAscii(joined)) {
      property.remark = "This line was read as Latin-1, as Kafka reads it.";
    }
    properties.push_back(std::move(property));
  }
  return properties;
}

std::string FindPlaceholder(std::string_view text) {
  constexpr size_t kShownMax = 80;
  constexpr std::string_view kBitnamisPlaceholder = "advertised-address-placeholder";
  constexpr std::pair<std::string_view, std::string_view> kBrackets[] = {
      {"${", "}"}, {"{{", "}}"}, {"{%", "%}"}, {"<%", "%>"}, {"$(", ")"}, {"%{", "}"}, {"_{", "}"}};
  for (size_t at = 0; at < text.size(); ++at) {
    const std::string_view rest = text.substr(at, kShownMax);
    for (const auto& [open, close] : kBrackets) {
      if (!rest.starts_with(open)) continue;
      const size_t end = std::min({rest.find(close), rest.find(":-"), rest.find(":="),
                                   rest.find('|'), rest.find_first_of("\"'")});
      return Cat(Shown(rest.substr(0, end)), close);
    }
    if (rest.starts_with(kBitnamisPlaceholder)) return std::string(kBitnamisPlaceholder);
    if (rest.size() > 1 && rest[0] == '$' && rest[1] >= 'A' && rest[1] <= 'Z') {
      return Shown(
          rest.substr(0, rest.find_first_not_of("ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_", 1)));
    }
  }
  return "";
}

}  // namespace catamaran::broker
