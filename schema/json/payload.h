// The content of a record with a JSON Schema: JSON as RFC 8259 has it. Pure.
#pragma once

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace catamaran::schema::json {

// INVALID_RECORD, with the byte and the field, unless `text` is one value that is nested at most
// kValueDepthMax times. Allocates nothing for a valid text.
absl::Status CheckPayload(std::string_view text);

// A valid text without the spaces between its tokens.
std::string OnOneLine(std::string_view text);

}  // namespace catamaran::schema::json
