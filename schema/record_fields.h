// The fields of a record that is written as a JSON object, for the command line and for HTTP. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "schema/json_text.h"

namespace catamaran {

// The bytes of a field "key" or "value": the text of a string, none for null, and any other JSON
// exactly as it's written.
inline std::optional<std::string> BytesOfRecordField(std::string_view json) {
  if (json == "null") return std::nullopt;
  std::optional<std::string> text = JsonStringOf(json);
  return text.has_value() ? text : std::string(json);
}

// Whether a read adds this field. Storing accepts it, so that what was read can be stored again.
inline bool IsFieldOfRead(std::string_view name) {
  for (const std::string_view side : {"key_", "value_"}) {
    if (!name.starts_with(side)) continue;
    name.remove_prefix(side.size());
    return name == "schema_id" || name.starts_with("decode");
  }
  return name == "topic" || name == "offset" || name == "leader_epoch";
}

}  // namespace catamaran
