#include "base/utf8.h"

#include <boost/locale/utf.hpp>
#include <iterator>

namespace catamaran {

namespace utf = boost::locale::utf;

std::optional<Utf8Character> DecodeUtf8(std::string_view bytes) {
  auto next = bytes.begin();
  const utf::code_point point = utf::utf_traits<char>::decode(next, bytes.end());
  if (point == utf::illegal || point == utf::incomplete) return std::nullopt;
  return Utf8Character{point, static_cast<size_t>(next - bytes.begin())};
}

size_t ValidUtf8Bytes(std::string_view bytes) {
  for (auto next = bytes.begin(); next != bytes.end();) {
    const auto start = next;
    const utf::code_point point = utf::utf_traits<char>::decode(next, bytes.end());
    if (point == utf::illegal || point == utf::incomplete)
      return static_cast<size_t>(start - bytes.begin());
  }
  return bytes.size();
}

void AppendUtf8(char32_t code_point, std::string* out) {
  utf::utf_traits<char>::encode(code_point, std::back_inserter(*out));
}

}  // namespace catamaran
