// From the text of a schema and of its dependencies to types.
#pragma once

#include "schema/avro/types.h"
#include "schema/schema.h"

namespace catamaran::schema::avro {

// Of a full name, a field or a symbol. Each type inherits a copy of its namespace.
inline constexpr size_t kNameBytesMax = 512;

// `graph` must be empty. The error is INVALID_SCHEMA.
absl::Status ParseTypes(const Source& source, TypeGraph* graph);

}  // namespace catamaran::schema::avro
