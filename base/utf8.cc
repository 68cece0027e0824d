#include "base/utf8.h"

#include <cstdint>

namespace catamaran {

std::optional<Utf8Character> DecodeUtf8(std::string_view bytes) {
  if (bytes.empty()) return std::nullopt;
  const auto lead = static_cast<uint8_t>(bytes[0]);
  if (lead < 0x80) return Utf8Character{lead, 1};
  const size_t length = lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (lead < 0xC2 || lead > 0xF4 || bytes.size() < length) return std::nullopt;
  char32_t c = lead & (0x7Fu >> length);
  for (size_t i = 1; i < length; ++i) {
    const auto next = static_cast<uint8_t>(bytes[i]);
    if ((next & 0xC0) != 0x80) return std::nullopt;
    c = (c << 6) | (next & 0x3Fu);
  }
  constexpr char32_t kLowest[] = {0, 0, 0x80, 0x800, 0x10000};
  if (c < kLowest[length] || c > 0x10FFFF || (c >= 0xD800 && c <= 0xDFFF)) return std::nullopt;
  return Utf8Character{c, length};
}

size_t ValidUtf8Bytes(std::string_view bytes) {
  size_t at = 0;
  while (at < bytes.size()) {
    if (static_cast<uint8_t>(bytes[at]) < 0x80) {
      ++at;
    } else if (const auto character = DecodeUtf8(bytes.substr(at))) {
      at += character->length;
    } else {
      break;
    }
  }
  return at;
}

void AppendUtf8(char32_t code_point, std::string* out) {
  const int more = code_point < 0x80 ? 0 : code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  constexpr uint32_t kLeads[] = {0, 0xC0, 0xE0, 0xF0};
  *out += static_cast<char>(kLeads[more] | code_point >> (6 * more));
  for (int i = more - 1; i >= 0; --i)
    *out += static_cast<char>(0x80 | (code_point >> (6 * i) & 0x3F));
}

}  // namespace catamaran
