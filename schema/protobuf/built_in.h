// The files that a schema can import without a reference.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

// A file of google/protobuf/, or null. No reference replaces it, so its types have known fields.
const pb::FileDescriptor* WellKnownFile(std::string_view name);
// The text of a file of google/type/ or confluent/. A reference replaces it.
std::optional<std::string> CommonFileText(std::string_view name);

}  // namespace catamaran::schema::protobuf
