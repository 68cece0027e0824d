// The messages that stand for the entries of maps, and their place among the others. Pure.
#pragma once

#include "absl/status/status.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

// Whether the index of a message depends on whether entries count.
bool HasMessageAfterEntry(const pb::FileDescriptorProto& file);
void PutEntriesLast(pb::FileDescriptorProto* file);
// For a file that is parsed, but not yet built: whether its text declares an entry as a message.
bool DeclaresEntry(const pb::FileDescriptorProto& file);
// Refuses a linked file whose text would crash version 0.4.0 if it declared the entries. That lays
// out the types of an option's value before it knows that a later message is an entry.
absl::Status CheckEntriesPrecedeOptions(pb::FileDescriptorProto file,
                                        const pb::DescriptorPool& pool);

}  // namespace catamaran::schema::protobuf
