// From types to the text of a schema, without spaces.
#pragma once

#include <string>

#include "schema/avro/types.h"

namespace catamaran::schema::avro {

enum class Style : uint8_t {
  kAsJava,      // Schema.toString's order of members, and its short names
  kNormalized,  // full names; aliases, properties and the members of their values are sorted
};

// Imported types are printed as names, unless it `resolves` them.
std::string PrintSchema(const Type& root, Style style, bool resolves = false);

}  // namespace catamaran::schema::avro
