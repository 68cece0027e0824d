// The values of a JSON text, by the indexes of their tokens. 0 is the whole. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/json/graph.h"
#include "schema/json/payload.h"

namespace catamaran::schema::json {

class Values {
 public:
  // Comes first. `text` outlives this.
  absl::Status Read(std::string_view text) { return CheckPayload(text_ = text, &tokens_); }

  const Token& operator[](size_t at) const { return tokens_[at]; }
  std::string_view TextOf(size_t at) const {
    return {text_.data() + tokens_[at].start, tokens_[at].end - tokens_[at].start};
  }
  // The result can point into `buffer`. Half of a surrogate pair becomes U+FFFD.
  std::string_view StringOf(size_t at, std::string* buffer) const {
    const std::string_view quoted = TextOf(at), inside(quoted.data() + 1, quoted.size() - 2);
    return tokens_[at].has_escape ? Unescape(inside, buffer) : inside;
  }
  // A 64-bit integer, or else the nearest double.
  Number NumberOf(size_t at) const;
  // Of a number, by all its digits.
  bool IsInteger(size_t at) const;
  // Appends bytes that are the same for equal values, and only for those. Returns 0, or the token
  // of a name that an object has twice.
  size_t AppendKey(size_t at, std::string* key) const;
  // "lines[2].price". Of a name: that of its value.
  std::string PathOf(size_t at) const;

 private:
  static std::string_view Unescape(std::string_view text, std::string* buffer);

  std::string_view text_;
  Tokens tokens_;
};

// Removes the four digits of a \uXXXX from the start of `text`, and the escape after them if the
// two are a surrogate pair. Half of a pair is returned as it is. Nullopt: there are no four digits.
std::optional<uint32_t> TakeCodePoint(std::string_view* text);

// Takes both numbers as the shortest decimals that stand for them, so 0.3 is a multiple of 0.1.
bool IsExactMultiple(Number number, Number factor);

}  // namespace catamaran::schema::json
