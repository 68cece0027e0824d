// JSON as a tree that keeps the order of members, for the texts of schemas. Pure.
#pragma once

#include <nlohmann/json.hpp>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace catamaran::schema {

// Finding a member by its name takes time in proportion to the number of members.
using Json = nlohmann::ordered_json;

enum class JsonDialect : uint8_t {
  kStrict,        // no object has a name twice
  kEqualRepeats,  // unless the values are equal
  kJava,          // the last value of a name counts, and there can be comments
};

// INVALID_SCHEMA, with the line and the column, for what isn't JSON of the dialect, or is nested
// more than `depth_max` times. Takes linear time.
absl::StatusOr<Json> ParseJsonTree(std::string_view text, size_t depth_max,
                                   JsonDialect dialect = JsonDialect::kStrict);

}  // namespace catamaran::schema
