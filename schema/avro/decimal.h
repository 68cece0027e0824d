// The logical type "decimal": between a number's text and its unscaled value, which Avro stores in
// big-endian two's complement. Exact. `type` must be a decimal.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/avro/types.h"
#include "schema/avro/values.h"

namespace catamaran::schema::avro {

// Conversions take quadratic time, and JSON parsers refuse numbers beyond the range of a double.
inline constexpr size_t kDecimalDigitsMax = 300;
inline constexpr size_t kDecimalBytesMax = 128;

// {"raw": bytes} stands for what has no number. A plain string could be taken for one.
inline constexpr std::string_view kRawDecimal = "raw";

// nullopt: there are no bytes, or too many bytes or digits.
std::optional<std::string> DecimalText(const Type& type, std::string_view bytes);

// The fewest bytes, or as many as a fixed has. nullopt: `mistake` says why `text` has none.
std::optional<std::string> DecimalBytes(const Type& type, std::string_view text, Mistake* mistake);

}  // namespace catamaran::schema::avro
