// Lists the parts of a file's descriptor, in an order that building the file doesn't change. Pure.
#pragma once

#include <string>
#include <vector>

#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

struct Elements {
  std::vector<pb::DescriptorProto*> messages;
  std::vector<pb::EnumDescriptorProto*> enums;
  std::vector<pb::FieldDescriptorProto*> fields;  // without extensions
};

// Also the nested ones.
Elements ElementsOf(pb::FileDescriptorProto* file);

struct ElementOptions {
  pb::Message* options = nullptr;
  pb::RepeatedPtrField<pb::UninterpretedOption>* uninterpreted = nullptr;  // of `options`
  std::string scope;  // where the search for an option's name starts: ".package.Message"
  const pb::FieldDescriptorProto* field = nullptr;  // if the element is one
};

// Of the elements that have options, except extension ranges. In the order in which libprotobuf
// 3.21 interprets them.
std::vector<ElementOptions> OptionsIn(pb::FileDescriptorProto* file);

}  // namespace catamaran::schema::protobuf
