// Turns the bytes of a file that a person has saved into text. The kind of file fixes its encoding:
// nothing is detected, and there is no fallback. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran {

inline constexpr std::string_view kByteOrderMark = "\xEF\xBB\xBF";

inline std::string_view WithoutByteOrderMark(std::string_view bytes) {
  return bytes.starts_with(kByteOrderMark) ? bytes.substr(kByteOrderMark.size()) : bytes;
}

// UTF-8 with an optional byte order mark. The result is a part of `bytes`.
// kInvalidArgument, with the detail "line": invalid UTF-8, or a zero byte. The message says what to
// do, and quotes nothing, since the file can have secrets.
absl::StatusOr<std::string_view> DecodeTextFile(std::string_view bytes);

// Latin-1, for Java's properties. The result is UTF-8. A zero byte is the same error.
absl::StatusOr<std::string> DecodeLatin1File(std::string_view bytes);

}  // namespace catamaran
