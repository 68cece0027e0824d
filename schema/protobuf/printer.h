// Prints a file's descriptor as .proto text, without comments. Pure.
#pragma once

#include <string>

#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

// Neither order moves a message, since records name messages by their indexes.
enum class Order : uint8_t {
  kAsDeclared,  // with the shortest names of types
  kUniform,     // with qualified names of types
};

// `file` can be invalid. `pool` has the file and its imports. Without it, custom options are left
// out, and names stay as they are. With `declares_entries`, a map is a list of a message that has
// the option map_entry.
std::string PrintFile(const pb::FileDescriptorProto& file, const pb::DescriptorPool* pool,
                      Order order, bool declares_entries = false);

}  // namespace catamaran::schema::protobuf
