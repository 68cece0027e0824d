// Whether data that seems to name a schema was written with it. Pure.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/batch/batch.h"
#include "base/text.h"
#include "schema/wire.h"

namespace catamaran::schema {

// In a dead letter, of a queue or of Kafka Connect, they name the topic of the copied record.
inline constexpr std::string_view kOriginHeaders[] = {"__dlq.errors.topic",
                                                      "__connect.errors.topic"};

// A key or a value.
struct Place {
  std::string_view topic;
  std::string_view side;  // "key" or "value"
  std::span<const RecordHeader> headers;
};

// Other data, such as a 64-bit number, can start like the prefix with an id. So that prefix counts
// only if the schema is in a subject that a serializer would choose for this place.
// `is_in(subject)`: whether a version of the subject has the schema, also a deleted one.
template <class IsIn>
bool IsWrittenWith(const Schema& schema, const Framed& framed, const Place& place,
                   const IsIn& is_in) {
  const bool is_in_header = framed.payload.indexes.has_value();
  if (is_in_header || !framed.guid.empty() || is_in(Cat(place.topic, "-", place.side))) return true;
  const std::string name = schema.NameOf(framed.payload);
  if (!name.empty() && (is_in(name) || is_in(Cat(place.topic, "-", name)))) return true;
  for (const std::string_view header : kOriginHeaders) {
    const std::optional<std::string_view> origin = LastHeader(place.headers, header);
    if (!origin.has_value()) continue;
    if (is_in(Cat(*origin, "-", place.side))) return true;
    if (!name.empty() && is_in(Cat(*origin, "-", name))) return true;
  }
  return false;
}

}  // namespace catamaran::schema
