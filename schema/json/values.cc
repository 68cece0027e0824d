#include "schema/json/values.h"

#include <algorithm>
#include <charconv>
#include <map>

#include "absl/numeric/int128.h"
#include "absl/strings/charconv.h"
#include "base/text.h"

namespace catamaran::schema::json {
namespace {

// Without the sign. `digits` doesn't end with a zero, unless it is one.
struct DecimalNumber {
  uint64_t digits = 0;
  int exponent = 0;
};

DecimalNumber DecimalNumberOf(Number number) {
  DecimalNumber decimal;
  number = std::abs(number);
  if (number < 0x1p64L && IsWhole(number)) {
    decimal.digits = static_cast<uint64_t>(number);
  } else {
    char text[32];
    const char* const end = std::to_chars(text, std::end(text), static_cast<double>(number),
                                          std::chars_format::scientific)
                                .ptr;
    const char* at = text;
    for (; *at != 'e'; ++at) {
      if (*at == '.') continue;
      decimal.digits = decimal.digits * 10 + static_cast<uint64_t>(*at - '0');
      decimal.exponent -= at != text;
    }
    int written = 0;
    std::from_chars(at + (at[1] == '+' ? 2 : 1), end, written);
    decimal.exponent += written;
  }
  for (; decimal.digits != 0 && decimal.digits % 10 == 0; decimal.digits /= 10) ++decimal.exponent;
  return decimal;
}

// Of the four hexadecimal digits at the start of `text`.
std::optional<uint32_t> CodeUnitOf(std::string_view text) {
  uint32_t unit = 0;
  const char* const start = text.data();
  if (text.size() < 4 || std::from_chars(start, start + 4, unit, 16).ptr != start + 4) {
    return std::nullopt;
  }
  return unit;
}

void AppendCodePoint(uint32_t point, std::string* out) {
  if (point < 0x80) return out->push_back(static_cast<char>(point));
  const int more = point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
  out->push_back(static_cast<char>(0xff80U >> more | point >> 6 * more));
  for (int i = more - 1; i >= 0; --i)
    out->push_back(static_cast<char>(0x80 | (point >> 6 * i & 63)));
}

}  // namespace

std::optional<uint32_t> TakeCodePoint(std::string_view* text) {
  const std::optional<uint32_t> unit = CodeUnitOf(*text);
  if (!unit.has_value()) return std::nullopt;
  text->remove_prefix(4);
  if (*unit >> 10 != 0x36 || !text->starts_with("\\u")) return unit;
  const uint32_t low = CodeUnitOf(text->substr(2)).value_or(0);
  if (low >> 10 != 0x37) return unit;
  text->remove_prefix(6);
  return 0x10000 + ((*unit & 0x3ff) << 10 | (low & 0x3ff));
}

std::string_view Values::Unescape(std::string_view text, std::string* buffer) {
  constexpr std::string_view kLetters = "\"\\/bfnrt", kMeanings = "\"\\/\b\f\n\r\t";
  buffer->clear();
  for (size_t plain = 0; (plain = text.find('\\')) != std::string_view::npos;) {
    buffer->append(text.substr(0, plain));
    text.remove_prefix(plain);
    if (text[1] != 'u') {
      buffer->push_back(kMeanings[kLetters.find(text[1])]);
      text.remove_prefix(2);
      continue;
    }
    text.remove_prefix(2);
    const uint32_t point = TakeCodePoint(&text).value_or(0xfffd);
    AppendCodePoint(point >> 11 == 0x1b ? 0xfffd : point, buffer);
  }
  return buffer->append(text);
}

Number Values::NumberOf(size_t at) const {
  const std::string_view text = TextOf(at);
  const char *const start = text.data(), *const end = start + text.size();
  const bool is_negative = text[0] == '-';
  if (uint64_t amount = 0; tokens_[at].type == kInteger &&
                           std::from_chars(start + is_negative, end, amount).ec == std::errc()) {
    return is_negative ? -Number(amount) : Number(amount);
  }
  // Out of range, only abseil's sets the value: to the largest double, or to zero.
  double value = 0;
  if (std::from_chars(start, end, value).ec != std::errc()) absl::from_chars(start, end, value);
  return value;
}

bool Values::IsInteger(size_t at) const {
  const std::string_view text = TextOf(at), digits = text.substr(0, text.find_first_of("eE"));
  const size_t last = digits.find_last_not_of("-0.");
  if (last == std::string_view::npos) return true;
  const size_t point = std::min(digits.find('.'), digits.size());
  double exponent = 0;
  if (digits.size() < text.size()) {
    const size_t start = digits.size() + (text[digits.size() + 1] == '+' ? 2 : 1);
    absl::from_chars(text.data() + start, text.data() + text.size(), exponent);
  }
  return exponent >= static_cast<double>(last + (last < point)) - static_cast<double>(point);
}

size_t Values::AppendKey(size_t at, std::string* key) const {
  const Token& token = tokens_[at];
  std::string buffer;
  size_t repeated = 0;
  if (token.type == kString) {
    key->append("\"").append(StringOf(at, &buffer));
  } else if (token.type & (kInteger | kFraction)) {
    const Number number = NumberOf(at);
    const DecimalNumber decimal = DecimalNumberOf(number);
    key->append(Cat(number < 0 ? "-" : "+", decimal.digits, "e", decimal.exponent));
  } else if (token.type == kArray) {
    key->push_back('[');
    for (size_t item = at + 1; item < token.next; item = tokens_[item].next) {
      repeated = std::max(repeated, AppendKey(item, key));
    }
  } else if (token.type == kObject) {
    std::map<std::string, size_t> members;
    for (size_t name = at + 1; name < token.next; name = tokens_[name + 1].next) {
      if (!members.emplace(StringOf(name, &buffer), name).second) return name;
    }
    key->push_back('{');
    for (const auto& [_, name] : members) {
      AppendKey(name, key);
      repeated = std::max(repeated, AppendKey(name + 1, key));
    }
  } else {
    key->append(TextOf(at));
  }
  key->push_back('\xff');  // which UTF-8 never has
  return repeated;
}

std::string Values::PathOf(size_t at) const {
  std::string path, buffer;
  for (size_t within = 0; within < at && path.size() < kFieldBytesMax;) {
    const size_t names = tokens_[within].type == kObject;
    size_t part = within + 1, index = 0;
    for (; tokens_[part + names].next <= at; part = tokens_[part + names].next) ++index;
    path += names ? Cat(path.empty() ? "" : ".", Excerpt(StringOf(part, &buffer)))
                  : Cat("[", index, "]");
    within = part + names;
  }
  return path;
}

bool IsExactMultiple(Number number, Number factor) {
  const DecimalNumber whole = DecimalNumberOf(number), part = DecimalNumberOf(factor);
  if (whole.exponent < part.exponent) return whole.digits == 0;
  // More tens don't help: 64 bits hold fewer twos and fives.
  absl::uint128 rest = whole.digits % part.digits;
  for (int tens = std::min(whole.exponent - part.exponent, 64); tens > 0 && rest != 0; --tens) {
    rest = rest * 10 % part.digits;
  }
  return rest == 0;
}

}  // namespace catamaran::schema::json
