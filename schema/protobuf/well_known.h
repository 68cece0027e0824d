// The files of google/protobuf/, as libprotobuf 3.21 has them. Thread-safe.
#pragma once

#include <string_view>

#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

// Such a file, or null. No reference replaces it, so its types have known fields.
const pb::FileDescriptor* WellKnownFile(std::string_view name);
// The type of a FileOptions, FieldOptions or the like. Its fields are the standard options.
const pb::Descriptor& StandardTypeOf(const pb::Message& options);

}  // namespace catamaran::schema::protobuf
