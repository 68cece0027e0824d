// Whether data that seems to name a schema was written with it. Pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/text.h"
#include "schema/wire.h"

namespace catamaran::schema {

// In a dead letter, of a queue or of Kafka Connect, they name the topic of the copied record.
inline constexpr std::string_view kOriginHeaders[] = {"__dlq.errors.topic",
                                                      "__connect.errors.topic"};

// Other data, such as a 64-bit number, can start like the prefix with an id. So that prefix counts
// only if the schema is in a subject that a serializer would choose. `side` is "key" or "value".
// `is_in(subject)`: whether a version of the subject has the schema, also a deleted one.
template <class Headers, class IsIn>
bool IsWrittenWith(const Schema& schema, const Framed& framed, std::string_view topic,
                   std::string_view side, const Headers& headers, const IsIn& is_in) {
  const bool is_in_header = framed.payload.indexes.has_value();
  if (is_in_header || !framed.guid.empty() || is_in(Cat(topic, "-", side))) return true;
  const std::string name = schema.NameOf(framed.payload);
  if (!name.empty() && (is_in(name) || is_in(Cat(topic, "-", name)))) return true;
  for (const std::string_view header : kOriginHeaders) {
    const std::optional<std::string_view> origin = LastHeader(headers, header);
    if (!origin.has_value()) continue;
    if (is_in(Cat(*origin, "-", side))) return true;
    if (!name.empty() && is_in(Cat(*origin, "-", name))) return true;
  }
  return false;
}

}  // namespace catamaran::schema
