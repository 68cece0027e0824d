// `unevaluatedProperties` beside `allOf`, `$ref` and the like. Pure.
#pragma once

#include <utility>
#include <vector>

#include "schema/json/graph.h"

namespace catamaran::schema::json {

// Nodes of a linked graph, each with its schema for the unevaluated properties.
using Unevaluated = std::vector<std::pair<Node*, const Node*>>;

// Lists in each node the properties that its subschemas evaluate, with `anything` as their schema.
// Then the keyword means `additionalProperties`. It stays undecided where the value decides which
// properties are evaluated.
void ResolveUnevaluated(const Unevaluated& nodes, const Node& anything);

}  // namespace catamaran::schema::json
