// Refuses the files for which libprotobuf would need too much stack, memory or time.
#pragma once

#include <string>

#include "absl/status/status.h"
#include "google/protobuf/descriptor.pb.h"
#include "schema/protobuf/encoding.h"

namespace catamaran::schema::protobuf {

inline constexpr size_t kIdentifierBytesMax = 256;
inline constexpr size_t kFullNameBytesMax = 512;
// Interpreting an option recurses through all messages that its type reaches.
inline constexpr size_t kMessagesMax = 5000;
// Of the steps that grow faster than the text: see Limits::Admit.
inline constexpr size_t kComparisonsMax = 4'000'000;

inline constexpr char kDescriptorFile[] = "google/protobuf/descriptor.proto";

// Whether it has another form than the standard options have.
bool IsCustomOption(const pb::UninterpretedOption& option);

// Counts over a schema and all its imports.
class Limits {
 public:
  // Also removes the options that aren't to be interpreted: those that are newer than
  // libprotobuf 3.21, and custom ones unless `keeps_custom_options`.
  absl::Status Admit(pb::FileDescriptorProto* file, bool keeps_custom_options);
  // Of the last file.
  bool had_custom_options() const { return had_custom_options_; }

 private:
  void VisitMessage(pb::DescriptorProto* message, const std::string& scope);
  void VisitEnum(pb::EnumDescriptorProto* type);
  template <class Element>
  void VisitOptions(Element* element);
  template <class Elements>
  void VisitOptionsOfAll(Elements* elements);

  bool keeps_custom_options_ = false;
  bool had_custom_options_ = false;
  bool is_well_known_ = false;
  bool has_own_options_ = false;  // of the last file
  size_t messages_ = 0;
  size_t fields_ = 0;
  size_t elements_with_options_ = 0;
  size_t own_options_reach_ = 0;  // at most so many messages and fields
  size_t comparisons_ = 0;
  size_t fields_max_ = 0;
  size_t option_messages_ = 0;
  std::string excess_;  // empty within the limits
};

}  // namespace catamaran::schema::protobuf
