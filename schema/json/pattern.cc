#include "schema/json/pattern.h"

#include <charconv>
#include <optional>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "schema/json/values.h"

namespace catamaran::schema::json {
namespace {

// For the inside of brackets. They end with a class, so that a `-` after them forms no range.
constexpr std::string_view kPatternSpaces =
    R"(\v\x{a0}\x{1680}\x{2000}-\x{200a}\x{2028}\x{2029}\x{202f}\x{205f}\x{3000}\x{feff}\s)";
constexpr std::string_view kPatternNonSpaces =
    R"(\x00-\x08\x0e-\x1f!-\x9f\xa1-\x{167f}\x{1681}-\x{1fff}\x{200b}-\x{2027}\x{202a}-\x{202e})"
    R"(\x{2030}-\x{205e}\x{2060}-\x{2fff}\x{3001}-\x{fefe}\x{ff00}-\x{10ffff}\d)";

class PatternTranslator {
 public:
  explicit PatternTranslator(std::string_view pattern) : rest_(pattern) {}

  std::vector<Re2Pattern> Translate() {
    std::vector<Re2Pattern> parts;
    const bool is_anchored = Take("^");
    for (bool must_match = false; is_anchored && ((must_match = Take("(?=")) || Take("(?!"));) {
      const std::optional<std::string> ahead = Group(/*takes_alternatives=*/true);
      if (!ahead.has_value() || !Take(")") || rest_.substr(0, 1).find_first_of("*+?{") == 0)
        return {};
      parts.push_back({Cat("^(?:", *ahead, ")"), must_match});
    }
    const std::optional<std::string> rest = Group(/*takes_alternatives=*/parts.empty());
    if (!rest.has_value() || !rest_.empty()) return {};
    const std::string text = Cat(is_anchored ? "^" : "", *rest);
    // RE2 tries a match at every byte, and \B holds between the bytes of a character.
    parts.push_back({has_non_boundary_ ? Cat(R"(^[\d\D]*?(?:)", text, ")") : text});
    return parts;
  }

 private:
  // Up to the end, or to a parenthesis that wasn't opened here.
  std::optional<std::string> Group(bool takes_alternatives) {
    std::string translated;
    for (size_t depth = 0; !rest_.empty();) {
      const char c = is_in_brackets_ ? ' ' : rest_[0];
      if (depth == 0 && (c == ')' || (c == '|' && !takes_alternatives))) break;
      depth = depth + (c == '(') - (c == ')');
      const std::optional<std::string> part = Take("\\") ? Escape() : Plain();
      if (!part.has_value()) return std::nullopt;
      translated += *part;
    }
    return translated;
  }

  bool Take(std::string_view start) {
    if (!rest_.starts_with(start)) return false;
    rest_.remove_prefix(start.size());
    return true;
  }

  std::string TakeByte() {
    const char c = rest_[0];
    rest_.remove_prefix(1);
    return {c};
  }

  std::string Plain() {
    if (is_in_brackets_) {
      is_in_brackets_ = rest_[0] != ']';
      const bool is_before_class =
          rest_.starts_with("-\\") && rest_.substr(0, 3).find_first_of("dDsSwW") == 2;
      return rest_[0] == '[' || is_before_class ? Cat("\\", TakeByte()) : TakeByte();
    }
    if (Take(".")) return R"([^\n\r\x{2028}\x{2029}])";
    if (Take("[]")) return R"([^\d\D])";
    if (Take("[^]")) return R"([\d\D])";
    if (Take("(?<")) return "(?P<";  // a lookbehind becomes an invalid name
    is_in_brackets_ = rest_[0] == '[';
    return TakeByte();
  }

  std::optional<std::string> Escape() {
    if (rest_.empty()) return std::nullopt;
    if (Take("s")) return InBrackets(kPatternSpaces);
    if (Take("S")) return InBrackets(kPatternNonSpaces);
    if (is_in_brackets_ && Take("b")) return R"(\x08)";
    if (Take("u{")) return R"(\x{)";
    if (Take("u")) {
      const std::optional<uint32_t> point = TakeCodePoint(&rest_);
      if (!point.has_value()) return std::nullopt;
      return Literal(*point);
    }
    if (Take("c")) {
      if (rest_.empty() || !absl::ascii_isalpha(static_cast<uint8_t>(rest_[0])))
        return std::nullopt;
      return Literal(static_cast<uint32_t>(TakeByte()[0] % 32));
    }
    const auto c = static_cast<uint8_t>(rest_[0]);
    if (c >= 0x80) return "";
    const bool is_known = std::string_view("0BDPWbdfnprtvwx").find(rest_[0]) != std::string::npos;
    if (absl::ascii_isalnum(c) && !is_known) return std::nullopt;
    has_non_boundary_ |= c == 'B';
    std::string same = Cat("\\", TakeByte());
    if (c != 'p' && c != 'P') return same;
    return same + (Take("{Letter}") ? "{L}" : Take("{Script=") || Take("{sc=") ? "{" : "");
  }

  static std::string Literal(uint32_t point) {
    char hex[8];
    return Cat("\\x{", std::string_view(hex, std::to_chars(hex, std::end(hex), point, 16).ptr),
               "}");
  }

  std::string InBrackets(std::string_view set) const {
    return is_in_brackets_ ? std::string(set) : Cat("[", set, "]");
  }

  std::string_view rest_;
  bool is_in_brackets_ = false;
  bool has_non_boundary_ = false;
};

}  // namespace

std::vector<Re2Pattern> PatternsForRe2(std::string_view pattern) {
  return PatternTranslator(pattern).Translate();
}

}  // namespace catamaran::schema::json
