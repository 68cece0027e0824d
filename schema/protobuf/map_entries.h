// The messages that stand for the entries of maps, and their place among the others. Pure.
#pragma once

#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

// Whether the index of a message depends on whether entries count.
bool HasMessageAfterEntry(const pb::FileDescriptorProto& file);
void PutEntriesLast(pb::FileDescriptorProto* file);
// For a file that is parsed, but not yet built: whether its text declares an entry as a message.
bool DeclaresEntry(const pb::FileDescriptorProto& file);

}  // namespace catamaran::schema::protobuf
