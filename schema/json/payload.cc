#include "schema/json/payload.h"

#include "absl/strings/ascii.h"
#include "base/error.h"
#include "base/text.h"
#include "base/utf8.h"
#include "schema/schema.h"

namespace catamaran::schema::json {
namespace {

constexpr size_t kFieldBytesMax = 200;

bool IsSpace(char c) { return c == ' ' || c == '\n' || c == '\t' || c == '\r'; }

// nlohmann's parser copies every token, and refuses numbers that don't fit into a double.
class PayloadScanner {
 public:
  explicit PayloadScanner(std::string_view text) : text_(text) {}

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

  void SkipSpaces() {
    while (IsSpace(Peek())) ++at_;
  }

  bool Expected(const char* what) {
    expected_ = what;
    return false;
  }

  // The path is put together on the way out of a failure, so a valid text doesn't pay for it.
  bool FailedIn(const std::string& step) {
    field_ = (step + field_).substr(0, kFieldBytesMax);
    return false;
  }

  // Also takes the spaces around the value.
  bool Value(size_t depth) {
    SkipSpaces();
    if (!BareValue(depth)) return false;
    SkipSpaces();
    return true;
  }

  bool BareValue(size_t depth) {
    switch (Peek()) {
      case '{':
        return depth < kValueDepthMax && Object(depth + 1);
      case '[':
        return depth < kValueDepthMax && Array(depth + 1);
      case '"':
        return String();
      case 't':
        return Word("true");
      case 'f':
        return Word("false");
      case 'n':
        return Word("null");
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

  bool String() {
    const size_t start = ++at_;
    uint8_t bits = 0;
    do {
      size_t end = at_;
      for (; end < text_.size(); ++end) {
        const auto byte = static_cast<uint8_t>(text_[end]);
        if (byte < ' ' || byte == '"' || byte == '\\') break;
        bits |= byte;
      }
      at_ = end;
      if (Peek() != '"' && !Escape()) return false;
    } while (!Take('"'));
    if (bits < 0x80 || IsUtf8(text_.substr(start, at_ - start))) return true;
    at_ = start;
    return Expected("a string in UTF-8");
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

  bool Word(std::string_view word) {
    if (!text_.substr(at_).starts_with(word)) return Expected("a value");
    at_ += word.size();
    return true;
  }

  bool Digits() {
    const size_t start = at_;
    while (Peek() >= '0' && Peek() <= '9') ++at_;
    return at_ > start;
  }

  bool Number() {
    const bool is_negative = Take('-');
    if (!Take('0') && !Digits()) return Expected(is_negative ? "a digit" : "a value");
    if (Take('.') && !Digits()) return Expected("a digit");
    if (!Take('e') && !Take('E')) return true;
    if (!Take('+')) Take('-');
    return Digits() || Expected("a digit");
  }

  const std::string_view text_;
  size_t at_ = 0;
  const char* expected_ = nullptr;  // null after a failure: the text is too deep
  std::string field_;
};

}  // namespace

absl::Status CheckPayload(std::string_view text) { return PayloadScanner(text).Scan(); }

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
