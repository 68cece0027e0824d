// Builds a parsed file in a pool, with the verdict and the result of libprotobuf 3.21 in every
// build. The pool doesn't get what later versions refuse, and we check what they no longer do.
#pragma once

#include "absl/status/statusor.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/checker.h"
#include "schema/protobuf/file_errors.h"
#include "schema/protobuf/option_values.h"

namespace catamaran::schema::protobuf {

// What a pool doesn't know about its files.
struct Withheld {
  JsonNames json_names;
  WeakFields weak_fields;
};

// The pool has the file's imports. Replaces `file` by a descriptor with qualified names and
// interpreted options. That is complete, while the pool's file lacks custom options, among others.
absl::StatusOr<const pb::FileDescriptor*> LinkFile(pb::FileDescriptorProto* file,
                                                   pb::DescriptorPool* pool, Withheld* withheld,
                                                   FileErrors* errors);

}  // namespace catamaran::schema::protobuf
