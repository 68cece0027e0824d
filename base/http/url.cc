#include "base/http/url.h"

#include <arpa/inet.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "base/percent_escapes.h"
#include "base/text.h"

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
  return PercentDecoded(absl::StrReplaceAll(ToAbsl(text), {{"+", " "}}));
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
