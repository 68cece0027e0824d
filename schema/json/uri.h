// What `$id` and `$ref` need of RFC 3986 and RFC 6901. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace catamaran::schema::json {

// Neither argument has a fragment. `base` can be relative or empty.
std::string ResolveUri(std::string_view base, std::string_view reference);

// The names in a fragment that starts with a slash, without their escapes.
std::vector<std::string> PointerSteps(std::string_view fragment);

}  // namespace catamaran::schema::json
