// How protobuf's parser and pool report errors, in Debian's 3.21 and in current versions
// (README.md).
#pragma once

#include <string>
#include <string_view>

#include "google/protobuf/descriptor.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/stubs/common.h"

namespace catamaran::versions {

// Takes the errors of a tokenizer, a parser and a pool, and ignores their warnings.
class ProtobufErrors : public google::protobuf::io::ErrorCollector,
                       public google::protobuf::DescriptorPool::ErrorCollector {
 public:
  // Both count from 0.
  virtual void InText(int line, int column, std::string_view message) = 0;
  // `element` is the full name of `descriptor`, which is a part of the file that is being built.
  virtual void InElement(std::string_view element, const google::protobuf::Message* descriptor,
                         ErrorLocation location, std::string_view message) = 0;

 private:
#if GOOGLE_PROTOBUF_VERSION < 4'022'000
  void AddError(int line, int column, const std::string& message) final {
    InText(line, column, message);
  }
  void AddError(const std::string&, const std::string& element,
                const google::protobuf::Message* descriptor, ErrorLocation location,
                const std::string& message) final {
    InElement(element, descriptor, location, message);
  }
#else
  void RecordError(int line, int column, std::string_view message) final {
    InText(line, column, message);
  }
  void RecordError(std::string_view, std::string_view element,
                   const google::protobuf::Message* descriptor, ErrorLocation location,
                   std::string_view message) final {
    InElement(element, descriptor, location, message);
  }
#endif
};

}  // namespace catamaran::versions
