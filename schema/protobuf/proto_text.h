// Parses .proto text, with the grammar of libprotobuf 3.21 in every build. Pure.
#pragma once

#include <string_view>

#include "absl/status/status.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/file_errors.h"

namespace catamaran::schema::protobuf {

// Names are not yet resolved, and options not yet interpreted.
absl::Status ParseProtoText(std::string_view text, bool can_be_empty, FileErrors* errors,
                            pb::FileDescriptorProto* file);

}  // namespace catamaran::schema::protobuf
