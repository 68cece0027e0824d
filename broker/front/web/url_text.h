// The texts in URLs and cookies. Pure.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "base/http/url.h"

namespace catamaran::broker {

// Parses a query such as "a=1&b". Fails with kInvalidArgument if a name is repeated.
absl::StatusOr<std::map<std::string, std::string>> ParseUrlQuery(std::string_view query);

// Returns a cookie's value from the header "cookie", or "" if the cookie is missing.
std::string_view CookieOf(std::string_view header, std::string_view name);

}  // namespace catamaran::broker
