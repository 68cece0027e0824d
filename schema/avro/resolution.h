// Whether one schema reads the data of another: "Schema Resolution" in Avro's specification.
#pragma once

#include <vector>

#include "schema/avro/types.h"
#include "schema/schema.h"

namespace catamaran::schema::avro {

// As Schema::WhyCantRead. The reasons that are nearest to the root come first.
std::vector<Incompatibility> FindIncompatibilities(const Type& reader, const Type& writer,
                                                   bool is_reader_newer);

}  // namespace catamaran::schema::avro
