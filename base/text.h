// Text functions for std::string_view. Debian's abseil has its own string_view type, so its
// functions don't accept the standard one.
#pragma once

#include <charconv>
#include <cstdint>
#include <initializer_list>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"

namespace catamaran {

inline absl::string_view ToAbsl(std::string_view text) { return {text.data(), text.size()}; }
inline std::string_view FromAbsl(absl::string_view text) { return {text.data(), text.size()}; }

// What Cat() is made of. Each of its thousands of calls has types of its own, since a literal's
// length is a part of its type. So the template does as little as possible.
struct TextPart : absl::AlphaNum {
  using absl::AlphaNum::AlphaNum;
  explicit TextPart(std::string_view text) : absl::AlphaNum(ToAbsl(text)) {}
};
std::string JoinParts(std::initializer_list<absl::string_view> parts);

// absl::StrCat that takes std::string_view too.
template <class... Parts>
std::string Cat(const Parts&... parts) {
  return JoinParts({TextPart(parts).Piece()...});
}

// The whole text as a number in decimal; nullopt for anything else.
template <class Number>
std::optional<Number> ParseNumber(std::string_view text) {
  Number number{};
  auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return number;
}

inline std::vector<std::string_view> Split(std::string_view text, char separator) {
  std::vector<std::string_view> parts;
  for (;;) {
    size_t at = text.find(separator);
    parts.push_back(text.substr(0, at));
    if (at == std::string_view::npos) return parts;
    text.remove_prefix(at + 1);
  }
}

// For messages: what isn't printable ASCII is a '?', so that a cut leaves no half character.
inline std::string Shown(std::string_view text) {
  std::string shown(text);
  for (char& c : shown) c = c >= ' ' && c < 127 ? c : '?';
  return shown;
}

inline std::string_view StripSpaces(std::string_view text) {
  while (!text.empty() && text.front() == ' ') text.remove_prefix(1);
  while (!text.empty() && text.back() == ' ') text.remove_suffix(1);
  return text;
}

}  // namespace catamaran
