// UTF-8 as RFC 3629 has it: no overlong forms, no surrogates, nothing above U+10FFFF. Pure.
// The client library needs it, and none of its dependencies offers it.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace catamaran {

struct Utf8Character {
  char32_t code_point = 0;
  size_t length = 1;  // in bytes
};

// The character at the front of `bytes`; nullopt if no valid one is there.
std::optional<Utf8Character> DecodeUtf8(std::string_view bytes);
// The number of bytes before the first invalid character.
size_t ValidUtf8Bytes(std::string_view bytes);
inline bool IsUtf8(std::string_view bytes) { return ValidUtf8Bytes(bytes) == bytes.size(); }

// `code_point` must be valid.
void AppendUtf8(char32_t code_point, std::string* out);

}  // namespace catamaran
