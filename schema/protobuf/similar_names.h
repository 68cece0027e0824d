// libprotobuf 3.21 refuses two fields of proto3 whose names differ only in case and underscores,
// such as `id` and `_id`. protoc takes them today, if their JSON names differ. So the pool gets one
// of them under a stand-in, which is longer than any name that a user can write. Pure.
#pragma once

#include <string>
#include <string_view>

#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

std::string DefaultJsonName(std::string_view name);

void UseStandIns(pb::FileDescriptorProto* file);
// The name that the user has written.
std::string OwnName(std::string_view field_name);

}  // namespace catamaran::schema::protobuf
