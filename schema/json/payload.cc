#include "schema/json/payload.h"

#include <algorithm>
#include <bit>
#include <cstring>
#include <utility>

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/schema.h"

namespace catamaran::schema::json {
namespace {

bool IsInString(char c) { return static_cast<uint8_t>(c) >= ' ' && c != '"' && c != '\\'; }

// The first byte from `at` on that isn't IsInString, or if asked isn't ASCII. It reads eight at a
// time, and can stop early among the last eight.
[[gnu::always_inline]] inline size_t SkipWords(std::string_view text, size_t at, bool only_ascii) {
  static_assert(std::endian::native == std::endian::little);
  constexpr uint64_t kEach = 0x0101010101010101;
  for (uint64_t word = 0; text.size() - at > sizeof word; at += sizeof word) {
    std::memcpy(&word, text.data() + at, sizeof word);
    const uint64_t below =
        (word - kEach * ' ') | ((word ^ kEach * '"') - kEach) | ((word ^ kEach * '\\') - kEach);
    const uint64_t stops = (only_ascii ? below | word : below & ~word) & kEach * 0x80;
    if (stops != 0) return at + static_cast<size_t>(std::countr_zero(stops)) / 8;
  }
  return at;
}

bool IsSpace(char c) { return c <= ' ' && (c == ' ' || c == '\n' || c == '\t' || c == '\r'); }

// nlohmann's parser copies every token, and refuses numbers that don't fit into a double.
class PayloadScanner {
 public:
  PayloadScanner(std::string_view text, Tokens* tokens) : text_(text), tokens_(tokens) {}

  absl::Status Scan() {
    if (Value(0) && (at_ == text_.size() || Expected("the end"))) return absl::OkStatus();
    if (field_.starts_with('.')) field_.erase(0, 1);
    const std::string where =
        Cat(" at byte ", at_, field_.empty() ? "" : ", in the field ", field_, ".");
    return MakeError(Reason::kInvalidRecord,
                     expected_
                         ? Cat("The data isn't valid JSON: expected ", expected_, where)
                         : Cat("The JSON is nested more than ", kValueDepthMax, " times", where),
                     {{"field", field_}});
  }

 private:
  char Peek() const { return at_ < text_.size() ? text_[at_] : '\0'; }

  bool Take(char c) {
    if (Peek() != c) return false;
    ++at_;
    return true;
  }

  [[gnu::always_inline]] void SkipSpaces() {
    while (IsSpace(Peek())) ++at_;
  }

  bool Expected(const char* what) {
    expected_ = what;
    return false;
  }

  // The path is put together on the way out of a failure, so a valid text doesn't pay for it.
  [[gnu::cold]] bool FailedIn(const std::string& step) {
    field_ = (step + field_).substr(0, kFieldBytesMax);
    return false;
  }

  // Also takes the spaces around the value.
  [[gnu::always_inline]] bool Value(size_t depth) {
    SkipSpaces();
    if (!BareValue(depth)) return false;
    SkipSpaces();
    return true;
  }

  // For what ends at `at_`.
  [[gnu::always_inline]] bool Add(size_t start, Types type, bool has_escape = false) {
    if (tokens_ == nullptr) return true;
    if (count_ == room_ && !Grow()) return false;
    const size_t index = count_++;
    (*tokens_)[index] = Token(start, at_, index + 1, type, has_escape);
    return true;
  }

  [[gnu::noinline]] bool Grow() {
    if (count_ == kTokensMax) return Expected("at most 4,000,000 names and values");
    room_ = std::min(std::max(2 * room_, std::min<size_t>(8 + text_.size() / 8, 1024)), kTokensMax);
    tokens_->resize(room_);
    return true;
  }

  [[gnu::noinline]] bool Structure(Types type, size_t depth) {
    const size_t index = count_;
    if (depth > kValueDepthMax || !Add(at_, type)) return false;
    if (!(type == kObject ? Object(depth) : Array(depth))) return false;
    if (tokens_ == nullptr) return true;
    (*tokens_)[index].end = static_cast<uint32_t>(at_);
    (*tokens_)[index].next = static_cast<uint32_t>(count_);
    return true;
  }

  [[gnu::always_inline]] bool BareValue(size_t depth) {
    switch (Peek()) {
      case '{':
        return Structure(kObject, depth + 1);
      case '[':
        return Structure(kArray, depth + 1);
      case '"':
        return String();
      case 't':
        return Word("true", kBoolean);
      case 'f':
        return Word("false", kBoolean);
      case 'n':
        return Word("null", kNull);
      default:
        return Number();
    }
  }

  bool Object(size_t depth) {
    ++at_;
    SkipSpaces();
    if (Take('}')) return true;
    do {
      SkipSpaces();
      const size_t start = at_ + 1;
      if (Peek() != '"') return Expected("a name in double quotes");
      if (!String()) return false;
      const std::string_view name = text_.substr(start, at_ - 1 - start);
      SkipSpaces();
      if (!Take(':')) return Expected("a colon");
      if (!Value(depth)) return FailedIn(Cat(".", Shown(name.substr(0, kFieldBytesMax))));
    } while (Take(','));
    return Take('}') || Expected("a comma or }");
  }

  bool Array(size_t depth) {
    ++at_;
    SkipSpaces();
    if (Take(']')) return true;
    size_t index = 0;
    do {
      if (!Value(depth)) return FailedIn(Cat("[", index, "]"));
      ++index;
    } while (Take(','));
    return Take(']') || Expected("a comma or ]");
  }

  // Most strings are ASCII without escapes.
  [[gnu::always_inline]] bool String() {
    const size_t start = at_ + 1;
    at_ = SkipWords(text_, start, /*only_ascii=*/true);
    return Take('"') ? Add(start - 1, kString) : RestOfString(start);
  }

  [[gnu::noinline]] bool RestOfString(size_t start) {
    bool has_escape = false;
    while (true) {
      size_t end = SkipWords(text_, at_, /*only_ascii=*/false);
      while (end < text_.size() && IsInString(text_[end])) ++end;
      if (!IsUtf8(text_.substr(at_, end - at_))) {
        at_ = start;
        return Expected("a string in UTF-8");
      }
      at_ = end;
      if (Take('"')) return Add(start - 1, kString, has_escape);
      if (!Escape()) return false;
      has_escape = true;
    }
  }

  bool Escape() {
    if (!Take('\\')) return Expected("a closing quote");
    if (!Take('u')) {
      return (std::string_view("\"\\/bfnrt").find(Peek()) != std::string_view::npos &&
              Take(Peek())) ||
             Expected("an escape such as \\n");
    }
    for (int i = 0; i < 4; ++i, ++at_) {
      if (!absl::ascii_isxdigit(static_cast<uint8_t>(Peek()))) return Expected("a hex digit");
    }
    return true;
  }

  bool Word(std::string_view word, Types type) {
    if (!text_.substr(at_).starts_with(word)) return Expected("a value");
    at_ += word.size();
    return Add(at_ - word.size(), type);
  }

  bool Digits() {
    size_t end = at_;
    while (end < text_.size() && text_[end] >= '0' && text_[end] <= '9') ++end;
    return std::exchange(at_, end) < end;
  }

  bool Number() {
    const size_t start = at_;
    const bool is_negative = Take('-');
    if (!Take('0') && !Digits()) return Expected(is_negative ? "a digit" : "a value");
    const size_t whole_end = at_;
    if (Take('.') && !Digits()) return Expected("a digit");
    if (Take('e') || Take('E')) {
      if (!Take('+')) Take('-');
      if (!Digits()) return Expected("a digit");
    }
    return Add(start, at_ == whole_end ? kInteger : kFraction);
  }

  const std::string_view text_;
  Tokens* const tokens_;
  size_t count_ = 0, room_ = 0;  // of tokens
  size_t at_ = 0;
  const char* expected_ = nullptr;  // null after a failure: the text is too deep
  std::string field_;
};

}  // namespace

absl::Status CheckPayload(std::string_view text, Tokens* tokens) {
  return PayloadScanner(text, tokens).Scan();
}

std::string OnOneLine(std::string_view text) {
  std::string line;
  line.reserve(text.size());
  bool is_in_string = false;
  for (size_t at = 0; at < text.size(); ++at) {
    const char c = text[at];
    if (c == '"') is_in_string = !is_in_string;
    if (is_in_string || !IsSpace(c)) line.push_back(c);
    if (c == '\\') line.push_back(text[++at]);
  }
  return line;
}

}  // namespace catamaran::schema::json
