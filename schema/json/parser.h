// From the texts of a JSON Schema and its dependencies to a graph. Pure: nothing is fetched.
#pragma once

#include <string>

#include "absl/status/statusor.h"
#include "schema/json/graph.h"
#include "schema/schema.h"

namespace catamaran::schema::json {

struct Parsed {
  std::string text, normalized_text, title;
  Graph graph;
};

// Fills `parsed`, or fails with INVALID_SCHEMA.
absl::Status ParseGraph(const Source& source, Parsed* parsed);

}  // namespace catamaran::schema::json
