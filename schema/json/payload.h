// The content of a record with a JSON Schema: JSON as RFC 8259 has it. Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "schema/json/graph.h"

namespace catamaran::schema::json {

// A value or a name. The parts of an array or an object follow it, each name before its value.
struct Token {
  Token() {}  // so that a vector doesn't fill its room
  Token(size_t from, size_t to, size_t after, Types kind, bool escapes)
      : start(static_cast<uint32_t>(from)),
        end(static_cast<uint32_t>(to)),
        next(static_cast<uint32_t>(after)),
        type(static_cast<uint8_t>(kind)),
        has_escape(escapes) {}

  uint32_t start, end;  // in the text
  uint32_t next;        // the first token after its parts
  uint8_t type;         // kFraction for all numbers with a point or an exponent, also 1.0
  bool has_escape;
};
using Tokens = std::vector<Token>;  // those after the first one's `next` are unused
inline constexpr size_t kTokensMax = 4'000'000;
inline constexpr size_t kFieldBytesMax = 200;  // of a path in an error

// INVALID_RECORD, with the byte and the field, unless `text` is one value that is nested at most
// kValueDepthMax times. Without `tokens`, it allocates nothing for a valid text. With them, `text`
// has at most kJsonBytesMax bytes.
absl::Status CheckPayload(std::string_view text, Tokens* tokens = nullptr);

// A valid text without the spaces between its tokens.
std::string OnOneLine(std::string_view text);

}  // namespace catamaran::schema::json
