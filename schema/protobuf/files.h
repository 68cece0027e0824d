// Turns a schema and its imports into descriptors. Pure.
#pragma once

#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/checker.h"

namespace catamaran::schema::protobuf {

struct Files {
  std::unique_ptr<pb::DescriptorPool> pool;
  const pb::FileDescriptor* root = nullptr;
  std::vector<const pb::Descriptor*> messages;  // of all files
  JsonNames json_names;
  // The root as a descriptor with qualified names. Only this has all of it (linker.h).
  pb::FileDescriptorProto root_proto;
  MapEntries map_entries = MapEntries::kImplied;  // of the root, also if they are harmless
};

// `text` takes the place of the source's. It and the dependencies are .proto files, or
// FileDescriptorProtos in base64. Errors are INVALID_SCHEMA. The library logs warnings, unless the
// caller has silenced it.
absl::StatusOr<Files> LoadFiles(std::string_view text, const Source& source);

}  // namespace catamaran::schema::protobuf
