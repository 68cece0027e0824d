// Whether a record is valid for a JSON Schema. Pure.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "schema/json/rules.h"

namespace catamaran::schema::json {

// Alternatives look at a value more than once, so a validation has a budget.
inline constexpr size_t kValidationStepsMin = 5000;
inline constexpr size_t kValidationStepsPerByte = 100;
inline constexpr size_t kValidationDepthMax = 1000;  // of subschemas

// `rules` are OK, and `text` has at most kJsonBytesMax bytes. INVALID_RECORD names the field and
// the keyword, and never shows a value.
absl::Status ValidatePayload(const Rules& rules, std::string_view text);

}  // namespace catamaran::schema::json
