#include "base/http/url.h"

#include <arpa/inet.h>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "base/versions/abseil.h"

namespace catamaran {

std::string UrlEncoded(std::string_view text) {
  std::string encoded;
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool is_plain = absl::ascii_isalnum(byte) || c == '-' || c == '.' || c == '_' || c == '~';
    encoded += is_plain ? std::string(1, c)
                        : absl::AsciiStrToUpper(Cat("%", absl::Hex(byte, absl::kZeroPad2)));
  }
  return encoded;
}

std::string UrlDecoded(std::string_view text) {
  const auto is_hex = [text](size_t at) {
    return at < text.size() && absl::ascii_isxdigit(static_cast<unsigned char>(text[at]));
  };
  std::string decoded;
  for (size_t at = 0; at < text.size(); ++at) {
    if (text[at] == '%' && is_hex(at + 1) && is_hex(at + 2)) {
      decoded += versions::BytesOfHex(text.substr(at + 1, 2));
      at += 2;
    } else {
      decoded += text[at] == '+' ? ' ' : text[at];
    }
  }
  return decoded;
}

bool IsLoopbackUrl(std::string_view url) {
  if (!url.starts_with("http://")) return false;
  url.remove_prefix(url.find('/') + 2);
  std::string host(url.substr(0, url.find('/')));
  const size_t colon = host.rfind(':');
  if (colon != std::string::npos && ParseNumber<uint16_t>(host.substr(colon + 1))) {
    host.resize(colon);
  }
  uint8_t address[4];
  return host == "localhost" || host == "[::1]" ||
         (inet_pton(AF_INET, host.c_str(), address) == 1 && address[0] == 127);
}

bool IsPrivateUrl(std::string_view url) {
  return url.starts_with("https://") || IsLoopbackUrl(url);
}

}  // namespace catamaran
