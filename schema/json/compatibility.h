// Proves that every value that is valid for a writer is valid for a reader, or says where the proof
// fails. README.md has the rules. Pure.
#pragma once

#include <string_view>
#include <vector>

#include "schema/json/graph.h"
#include "schema/schema.h"

namespace catamaran::schema::json {

// Paths start with `root_name`.
std::vector<Incompatibility> Compare(const Node& reader, const Node& writer,
                                     const Comparison& comparison, std::string_view root_name);

}  // namespace catamaran::schema::json
