// The files that a schema can import without a reference, besides those of well_known.h.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace catamaran::schema::protobuf {

// The text of a file of google/type/ or confluent/. A reference replaces it.
std::optional<std::string> CommonFileText(std::string_view name);

}  // namespace catamaran::schema::protobuf
