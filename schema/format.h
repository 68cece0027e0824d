// The languages of schemas. Apart from schema.h, since all of the metadata includes it.
#pragma once

#include <cstdint>

namespace catamaran::schema {

// Stored: never renumber.
enum class Format : uint8_t { kAvro = 1, kProtobuf = 2, kJson = 3 };

}  // namespace catamaran::schema
