#include "client/cli/text.h"

#include <algorithm>
#include <array>
#include <cctype>
#include <charconv>
#include <cstdio>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_join.h"
#include "base/edit_distance.h"
#include "base/versions/abseil.h"

namespace catamaran::cli {
namespace {

struct Range {
  char32_t first;
  char32_t last;
};

// From Unicode's EastAsianWidth (W and F) and the emoji blocks, merged.
constexpr Range kWide[] = {
    {0x1100, 0x115F},   {0x231A, 0x231B},   {0x2329, 0x232A},   {0x23E9, 0x23EC},
    {0x2614, 0x2615},   {0x26A1, 0x26A1},   {0x2705, 0x2705},   {0x274C, 0x274C},
    {0x2E80, 0x303E},   {0x3041, 0x33FF},   {0x3400, 0x4DBF},   {0x4E00, 0xA4CF},
    {0xA960, 0xA97C},   {0xAC00, 0xD7A3},   {0xF900, 0xFAFF},   {0xFE10, 0xFE19},
    {0xFE30, 0xFE6F},   {0xFF00, 0xFF60},   {0xFFE0, 0xFFE6},   {0x1F004, 0x1F004},
    {0x1F0CF, 0x1F0CF}, {0x1F18E, 0x1F18E}, {0x1F191, 0x1F19A}, {0x1F200, 0x1F320},
    {0x1F32D, 0x1F64F}, {0x1F680, 0x1F6FF}, {0x1F900, 0x1F9FF}, {0x1FA70, 0x1FAFF},
    {0x20000, 0x3FFFD}};
// Combining marks and format characters.
constexpr Range kZero[] = {{0x0300, 0x036F}, {0x0483, 0x0489}, {0x0591, 0x05BD}, {0x0610, 0x061A},
                           {0x064B, 0x065F}, {0x0E31, 0x0E31}, {0x0E34, 0x0E3A}, {0x0E47, 0x0E4E},
                           {0x1AB0, 0x1AFF}, {0x1DC0, 0x1DFF}, {0x200B, 0x200F}, {0x20D0, 0x20FF},
                           {0xFE00, 0xFE0F}, {0xFE20, 0xFE2F}, {0xFEFF, 0xFEFF}};

template <size_t N>
bool InRanges(char32_t c, const Range (&ranges)[N]) {
  return std::any_of(std::begin(ranges), std::end(ranges),
                     [c](const Range& range) { return range.first <= c && c <= range.last; });
}

size_t WidthOf(char32_t c) {
  if (InRanges(c, kZero)) return 0;
  return InRanges(c, kWide) ? 2 : 1;
}

std::string EscapeByte(char c) {
  switch (c) {
    case '\n':
      return "\\n";
    case '\t':
      return "\\t";
    case '\r':
      return "\\r";
    default:
      return "\\x" + ToHex({&c, 1});
  }
}

// Makes the first character printable. Also returns its number of bytes in `text`.
std::pair<std::string, size_t> PrintableFront(std::string_view text) {
  std::optional<Utf8Character> character = DecodeUtf8(text);
  if (!character.has_value()) return {EscapeByte(text[0]), 1};
  char32_t c = character->code_point;
  bool control = c < 0x20 || c == 0x7F || (c >= 0x80 && c < 0xA0);
  // Like control characters, characters that reorder the line can be used to deceive.
  bool reorders = (c >= 0x202A && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069);
  if (!control && !reorders)
    return {std::string(text.substr(0, character->length)), character->length};
  std::string escaped;
  for (size_t i = 0; i < character->length; ++i) escaped += EscapeByte(text[i]);
  return {escaped, character->length};
}

std::string Format(const char* format, double value) {
  char buffer[64];
  int length = std::snprintf(buffer, sizeof(buffer), format, value);
  return std::string(buffer, static_cast<size_t>(length));
}

std::string ThreeDigits(double value) {
  return Format(value < 9.995 ? "%.2f" : value < 99.95 ? "%.1f" : "%.0f", value);
}

}  // namespace

std::string Join(const std::vector<std::string>& parts, std::string_view separator) {
  return absl::StrJoin(parts, ToAbsl(separator));
}

std::vector<std::string> Split(std::string_view text, char separator) {
  const std::vector<std::string_view> parts = catamaran::Split(text, separator);
  return {parts.begin(), parts.end()};
}

size_t DisplayWidth(std::string_view text) {
  size_t width = 0;
  while (!text.empty()) {
    std::optional<Utf8Character> character = DecodeUtf8(text);
    width += character.has_value() ? WidthOf(character->code_point) : 1;
    text.remove_prefix(character.has_value() ? character->length : 1);
  }
  return width;
}

std::string Printable(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    auto [character, length] = PrintableFront(text);
    printable += character;
    text.remove_prefix(length);
  }
  return printable;
}

std::string ShellWord(std::string_view text) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) ||
           std::string_view("-_./:=,@").find(c) != std::string_view::npos;
  };
  if (!text.empty() && std::all_of(text.begin(), text.end(), is_plain)) return std::string(text);
  return Cat("'", Join(Split(Printable(text), '\''), "'\\''"), "'");
}

std::string PrintableCut(std::string_view text, size_t columns_max) {
  std::string printable;
  size_t columns = 0;
  while (!text.empty()) {
    auto [character, length] = PrintableFront(text);
    size_t width = DisplayWidth(character);
    bool last = length == text.size();
    if (columns + width > columns_max - (last ? 0 : 1)) return printable + "\u2026";
    printable += character;
    columns += width;
    text.remove_prefix(length);
  }
  return printable;
}

std::string ToHex(std::string_view bytes) { return absl::BytesToHexString(ToAbsl(bytes)); }

std::optional<std::string> FromHex(std::string_view text) {
  if (text.size() % 2 != 0 || !std::all_of(text.begin(), text.end(), absl::ascii_isxdigit)) {
    return std::nullopt;
  }
  return versions::BytesOfHex(text);
}

std::string ToBase64(std::string_view bytes) { return absl::Base64Escape(ToAbsl(bytes)); }

std::optional<std::string> FromBase64(std::string_view text) {
  std::string bytes;
  if (!absl::Base64Unescape(ToAbsl(text), &bytes)) return std::nullopt;
  // abseil also takes spaces and unused bits, but each byte string must have only one encoding.
  const std::string padded = ToBase64(bytes);
  if (text != padded && text != padded.substr(0, padded.find('='))) return std::nullopt;
  return bytes;
}

std::optional<std::string> Unescape(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\') {
      plain += text[i];
      continue;
    }
    if (++i == text.size()) return std::nullopt;
    constexpr std::string_view kNames = "ntr0\\";
    constexpr std::string_view kMeanings("\n\t\r\0\\", 5);
    if (size_t at = kNames.find(text[i]); at != kNames.npos) {
      plain += kMeanings[at];
    } else if (text[i] == 'x') {
      std::optional<std::string> byte = FromHex(text.substr(i + 1, 2));
      if (!byte.has_value() || byte->size() != 1) return std::nullopt;
      plain += *byte;
      i += 2;
    } else {
      return std::nullopt;
    }
  }
  return plain;
}

std::optional<int64_t> ParseInt64(std::string_view text) {
  int64_t value = 0;
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return value;
}

std::optional<int64_t> ParseByteSize(std::string_view text) {
  const size_t digits = std::min(text.find_first_not_of("0123456789"), text.size());
  const std::optional<int64_t> count = ParseInt64(text.substr(0, digits));
  if (!count.has_value()) return std::nullopt;
  std::string unit(text.substr(digits));
  for (char& c : unit) c = static_cast<char>(c >= 'A' && c <= 'Z' ? c + 32 : c);
  if (unit.empty() || unit == "b") return count;
  const size_t power = std::string_view("kmgt").find(unit[0]);
  const std::string rest = unit.substr(1);
  if (power == unit.npos || (!rest.empty() && rest != "ib" && rest != "b")) return std::nullopt;
  int64_t factor = 1;
  for (size_t i = 0; i <= power; ++i) factor *= rest == "b" ? 1000 : 1024;
  if (*count > INT64_MAX / factor) return std::nullopt;
  return *count * factor;
}

std::string FormatDuration(Duration duration) {
  auto ns = static_cast<double>(duration.count());
  if (ns < 1e3) return Format("%.0f ns", ns);
  if (ns < 1e6) return Cat(ThreeDigits(ns / 1e3), " us");
  if (ns < 1e9) return Cat(ThreeDigits(ns / 1e6), " ms");
  if (duration < std::chrono::minutes(2)) return Cat(ThreeDigits(ns / 1e9), " s");
  const auto in_two_units = [](int64_t count, const char* unit, int64_t per_larger,
                               const char* larger) {
    const int64_t rest = count % per_larger;
    return Cat(count / per_larger, larger, rest == 0 ? std::string() : Cat(" ", rest, unit));
  };
  const int64_t whole_seconds = duration / std::chrono::seconds(1);
  if (duration < std::chrono::hours(1)) return in_two_units(whole_seconds, " s", 60, " min");
  if (duration < std::chrono::hours(24)) return in_two_units(whole_seconds / 60, " min", 60, " h");
  return in_two_units(whole_seconds / 3'600, " h", 24, " d");
}

std::string FormatBytes(double bytes) {
  constexpr std::string_view kUnits[] = {"B", "KiB", "MiB", "GiB", "TiB", "PiB"};
  size_t unit = 0;
  while (bytes >= 1023.5 && unit + 1 < std::size(kUnits)) {
    bytes /= 1024;
    ++unit;
  }
  std::string number = unit == 0 ? Format("%.0f", bytes) : ThreeDigits(bytes);
  return Cat(number, " ", kUnits[unit]);
}

std::string FormatCount(int64_t count) {
  std::string digits = std::to_string(count);
  size_t first = count < 0 ? 1 : 0;
  for (size_t at = digits.size(); at > first + 3;) {
    at -= 3;
    digits.insert(at, 1, ',');
  }
  return digits;
}

std::string FormatFixed(double value, int decimals) {
  char buffer[64];
  int length = std::snprintf(buffer, sizeof(buffer), "%.*f", decimals, value);
  return std::string(buffer, static_cast<size_t>(length));
}

std::string Plural(int64_t count, std::string_view singular) {
  return Cat(FormatCount(count), " ", singular, count == 1 ? "" : "s");
}

std::optional<std::string> Nearest(std::string_view word,
                                   const std::vector<std::string>& candidates) {
  std::optional<std::string> nearest;
  // Dashes say nothing about the meaning, and every word of two letters is near many others.
  const size_t letters = word.size() - std::min(word.size(), word.find_first_not_of('-'));
  size_t best = letters < 3 ? 0 : std::max<size_t>(1, letters / 4) + 1;
  for (const std::string& candidate : candidates) {
    size_t distance = EditDistance(word, candidate);
    if (distance < best) {
      best = distance;
      nearest = candidate;
    }
  }
  return nearest;
}

}  // namespace catamaran::cli
