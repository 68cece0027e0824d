// Encodes the options that a text has, by the rules of libprotobuf 3.21. Later pools take other
// values, and for each element with a custom option, they visit all types that the option reaches.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "google/protobuf/descriptor.pb.h"
#include "google/protobuf/dynamic_message.h"
#include "google/protobuf/text_format.h"
#include "schema/protobuf/elements.h"
#include "schema/protobuf/file_errors.h"

namespace catamaran::schema::protobuf {

// A message, and a single field of it that has the option `weak`.
using WeakFields = std::map<const pb::Descriptor*, const Field*>;

// For one file, which has been built without these options.
class OptionEncoder : private pb::TextFormat::Finder {
 public:
  OptionEncoder(const pb::FileDescriptor& file, const WeakFields& weak_fields, FileErrors* errors);

  // `encoded` has the element's earlier options. Returns false, and adds an error, if it's invalid.
  bool Append(const ElementOptions& element, const pb::UninterpretedOption& option,
              std::string* encoded);

 private:
  void SeeImport(const pb::FileDescriptor& file);
  bool IsVisible(const std::string& full_name) const;
  std::string Resolve(const std::string& name, std::string scope) const;
  const Field* FieldNamed(const std::string& full_name) const;

  // These return the problem, or nothing.
  std::string FindPath(const ElementOptions& element, const pb::UninterpretedOption& option,
                       std::vector<const Field*>* path) const;
  std::string EncodeMessage(const pb::Descriptor& type, const pb::UninterpretedOption& option,
                            std::string* bytes);
  std::string CheckValue(const pb::Message& message) const;

  const Field* FindExtension(pb::Message* message, const std::string& name) const override;
  const pb::Descriptor* FindAnyType(const pb::Message& message, const std::string& prefix,
                                    const std::string& name) const override;

  const pb::DescriptorPool& pool_;
  const WeakFields& weak_fields_;
  FileErrors& errors_;
  std::set<const pb::FileDescriptor*> files_;  // whose names the file can use
  std::set<std::string> packages_;             // theirs, and those around them
  pb::DynamicMessageFactory factory_;
};

}  // namespace catamaran::schema::protobuf
