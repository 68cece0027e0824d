// Files with a password or a token, as editors save them. All programs get the same secret.
#pragma once

#include <fstream>
#include <optional>
#include <string>
#include <string_view>

#include "base/text_file.h"

namespace catamaran {

inline constexpr size_t kSecretFileBytesMax = 1 << 20;

// Without a byte order mark, and without the line breaks at its end. The rest is bytes, not text.
inline std::string SecretIn(std::string_view text) {
  text = WithoutByteOrderMark(text);
  return std::string(text.substr(0, text.find_last_not_of("\r\n") + 1));
}

// nullopt: it can't be read, or is too large.
inline std::optional<std::string> ReadSecretFile(const std::string& path) {
  std::ifstream file(path, std::ios::binary);
  std::string text(kSecretFileBytesMax + 1, '\0');
  file.read(text.data(), static_cast<std::streamsize>(text.size()));
  if (!file.is_open() || file.bad() || !file.eof()) return std::nullopt;
  text.resize(static_cast<size_t>(file.gcount()));
  return SecretIn(text);
}

}  // namespace catamaran
