// The rules of compatibility, under the names that Confluent's registry gives them (README.md).
#pragma once

#include <vector>

#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

std::vector<Incompatibility> CompareFiles(const pb::FileDescriptor& reader,
                                          const pb::FileDescriptor& writer, bool is_reader_newer);

}  // namespace catamaran::schema::protobuf
