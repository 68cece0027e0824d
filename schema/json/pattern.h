// JSON Schema's regular expressions are ECMAScript's. RE2 runs them in linear time. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace catamaran::schema::json {

// A pattern that means the same to RE2, or that RE2 refuses, as it does a lookahead. nullopt: an
// escape that has no such form, such as a backreference.
std::optional<std::string> PatternForRe2(std::string_view pattern);

}  // namespace catamaran::schema::json
