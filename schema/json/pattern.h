// JSON Schema's regular expressions are ECMAScript's. RE2 runs them in linear time. Pure.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace catamaran::schema::json {

struct Re2Pattern {
  std::string text;
  bool must_match = true;
};

// Patterns that together mean the same to RE2: one for each lookahead that follows a leading ^, and
// one for the rest. RE2 refuses other lookaround. Empty: there is no such form, as for a
// backreference.
std::vector<Re2Pattern> PatternsForRe2(std::string_view pattern);

}  // namespace catamaran::schema::json
