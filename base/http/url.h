// The texts in URLs. Pure.
#pragma once

#include <string>
#include <string_view>

namespace catamaran {

// Everything but letters, digits and "-._~" becomes %XX, in upper case as Amazon's signatures need.
std::string UrlEncoded(std::string_view text);
// '+' is a space. A '%' that begins no escape stays as it is.
std::string UrlDecoded(std::string_view text);

// Whether it's plain HTTP to a loopback address.
bool IsLoopbackUrl(std::string_view url);
// Whether no other machine can read or change a request: HTTPS, or IsLoopbackUrl.
bool IsPrivateUrl(std::string_view url);

}  // namespace catamaran
